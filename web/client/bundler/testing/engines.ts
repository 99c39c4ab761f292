// The two hosts behind one function, so that the same tests run on both.
import { readdir, readFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { build } from 'esbuild';
import { normalize } from 'pathe';
import type { NpmInstaller } from '../../../data/packages/npm-installer.ts';
import { bundleModule, readersOf, type BundledModule } from '../../node/bundler/bundle-module.ts';
import { trialLoad } from '../../node/bundler/trial-load.ts';
import { builderOn } from '../build-bundle.ts';
import { bundleOnHost } from '../bundle-on-host.ts';
import { MemoryFiles } from '../page/memory-files.ts';
import { scriptFolder } from '../page/package-folders.ts';
import { pageHost } from '../page/page-host.ts';
import { mapStack } from '../source-map.ts';
import type { Assets } from '../trial.ts';

export type Files = Readonly<Record<string, string | Uint8Array>>;

export interface Engine {
  readonly name: 'rolldown' | 'esbuild';
  /** `entry` is relative to `folder`, which has the project and its packages. */
  bundleIn(folder: string, entry: string, shared?: Files): Promise<BundledModule>;
}

const rolldown: Engine = {
  name: 'rolldown',
  async bundleIn(folder, entry, shared) {
    const file = join(folder, entry);
    return bundleModule(file, await readFile(file, 'utf8'), { shared });
  },
};

const esbuild: Engine = {
  name: 'esbuild',
  async bundleIn(folder, entry, shared) {
    const files = await copyOf(folder);
    const noRegistry = { resolve: async () => undefined } as unknown as NpmInstaller;
    // A page has no variables, but the code that guards them is the same.
    const variables = () => process.env;
    // As on disk, the project is not in the working folder.
    const host = {
      ...pageHost(build, files, noRegistry),
      variables,
      workingFolder: () => '/other',
    };
    const asFiles = (assets: Assets) =>
      Object.fromEntries(
        Object.entries(assets).map(([path, asset]) => [
          path,
          typeof asset === 'string' ? new File([files.read(asset)], path) : asset,
        ]),
      );
    const file = `${scriptFolder}/${entry}`;
    const sizes = Object.entries(shared ?? {}).map(
      ([path, data]) => [path, Buffer.byteLength(data)] as const,
    );
    const { map, ...bundle } = await bundleOnHost(
      async () => builderOn(host),
      file,
      files.readText(file),
      {
        shared: shared && Object.fromEntries(sizes),
        programArguments: process.argv.slice(2),
        trialLoad: (code, assets) => trialLoad(code, readersOf(shared ?? {}, asFiles(assets))),
      },
    );
    return {
      ...bundle,
      assets: asFiles(bundle.assets),
      mapStack: (stack) => mapStack(stack, map!),
    };
  },
};

async function copyOf(folder: string): Promise<MemoryFiles> {
  const files = new MemoryFiles();
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue;
    const file = join(entry.parentPath, entry.name);
    files.add(scriptFolder, [[normalize(relative(folder, file)), await readFile(file)]]);
  }
  return files;
}

export const engines: readonly Engine[] = [rolldown, esbuild];
