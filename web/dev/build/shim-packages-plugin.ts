/// <reference types="node" />
// Vite plugin that gives the page's bundler the source of the packages that the shims import. Each
// package is a chunk of strings, which the bundler downloads when a script first needs it.
import { existsSync, readFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { rolldown } from 'rolldown';
import { globSync } from 'tinyglobby';
import { normalizePath, type Plugin } from 'vite';
import { builds } from '../../client/bundler/builds.ts';
import { nodeModules } from '../../client/bundler/polyfills.ts';
import { optionsFor } from '../../client/node/bundler/rolldown-engine.ts';
import { bundledPackages } from './bundled-packages.ts';

const listId = 'virtual:shim-packages';
const shims = fileURLToPath(new URL('../../client/bundler/shims', import.meta.url));

/** The text of each package's files, by its name and their paths. */
type Packages = ReadonlyMap<string, Readonly<Record<string, string>>>;

export function shimPackages(): Plugin {
  let packages: Promise<Packages> | undefined;
  return {
    name: 'lull:shim-packages',
    resolveId: (id) => (id.startsWith(listId) ? `\0${id}` : undefined),
    async load(id) {
      if (!id.startsWith(`\0${listId}`)) return undefined;
      const all = await (packages ??= readPackages());
      const files = all.get(id.slice(listId.length + 2, -'/source'.length));
      if (files !== undefined) return `export default ${JSON.stringify(files)};`;
      const entries = [...all.keys()].map(
        (name) => `['${name}', () => import('${listId}/${name}/source')]`,
      );
      return `export const shimPackages = new Map([${entries.join()}]);`;
    },
  };
}

async function readPackages(): Promise<Packages> {
  const packages = new Map<string, Record<string, string>>();
  for (const file of [...(await reachableFiles())].toSorted()) {
    const [, top, name] = /^(.*?\/node_modules\/((?:@[^/]+\/)?[^/]+))\//.exec(file) ?? [];
    if (top === undefined) continue;
    bundledPackages.add(/^.*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(file)![0]);
    const files = packages.get(name!) ?? {};
    packages.set(name!, files);
    const add = (one: string) => (files[posix.relative(top, one)] ??= readFileSync(one, 'utf8'));
    add(file);
    for (let folder = posix.dirname(file); folder.startsWith(top); folder = posix.dirname(folder))
      if (existsSync(`${folder}/package.json`)) add(`${folder}/package.json`);
  }
  return packages;
}

async function reachableFiles(): Promise<Set<string>> {
  const required = Object.values(nodeModules).flatMap(
    (code) => /(?<=require\('(?!node:))\w[^']*/.exec(code) ?? [],
  );
  const files = new Set<string>();
  for (const resolution of Object.values(builds)) {
    const bundle = await rolldown({
      ...optionsFor(resolution),
      input: [...globSync('**/*.ts', { cwd: shims, absolute: true }), ...required],
      cwd: shims,
      external: (id) => isBuiltin(id) || id.startsWith('virtual:'),
      onLog: () => undefined,
    });
    await bundle.generate();
    for (const file of await bundle.watchFiles)
      if (existsSync(file)) files.add(normalizePath(file));
    await bundle.close();
  }
  return files;
}
