/// <reference types="node" />
// Writes third-party-notices.txt: the licences of everything that a build bundles or copies.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Plugin } from 'vite';
import { bundledPackages } from './bundled-packages.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const read = (...path: string[]) => readFileSync(join(...path), 'utf8').trim();
const standardText = (license: string) => join(root, 'web/dev/build/licenses', `${license}.txt`);

export interface Notice {
  readonly title: string;
  readonly text: string;
}

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly license?: string;
  readonly author?: string | { readonly name: string };
  readonly homepage?: string;
  readonly repository?: string | { readonly url: string };
}

/**
 * @throws Error if the package has no licence file, and licenses/ has no text of the licence that
 * it names
 */
export function packageNotice(folder: string): Notice {
  const {
    name,
    version,
    license = 'see below',
    author,
    homepage,
    repository,
  } = JSON.parse(read(folder, 'package.json')) as Manifest;
  const files = readdirSync(folder)
    .filter((file) => /^(?:licen[cs]e|copying|notice)\b/i.test(file))
    .toSorted()
    .map((file) => join(folder, file));
  if (files.length === 0 && existsSync(standardText(license))) files.push(standardText(license));
  if (files.length === 0)
    throw new Error(
      `${name} has no licence file: add the text of its licence to web/dev/build/licenses.`,
    );
  const source = (typeof repository === 'object' ? repository.url : repository) ?? homepage;
  const credits = Object.entries({
    Author: typeof author === 'object' ? author.name : author,
    Source: source,
  });
  const texts = [
    ...credits.flatMap(([label, value]) => (value ? [`${label}: ${value}`] : [])),
    ...files.map((file) => read(file)),
  ];
  return { title: `${name} ${version} (${license})`, text: texts.join('\n\n') };
}

/** What the site ships without bundling it: copied files, and what is compiled into them. */
export const siteNotices = (): Notice[] => [
  // AssemblyScript's runtime is part of the sample programs.
  ...['pyodide', '@sqlite.org/sqlite-wasm', 'assemblyscript'].map((name) =>
    packageNotice(join(root, 'node_modules', name)),
  ),
  {
    title: 'Python and its standard library, in Pyodide (Python-2.0)',
    text: `Changed by Lull to poll for signals less often.\n\n${read(standardText('Python-2.0'))}`,
  },
  {
    title: 'Other software compiled into Pyodide, SQLite and Binaryen',
    text: [
      'Emscripten and musl (MIT): https://github.com/emscripten-core/emscripten/blob/main/LICENSE',
      'Software incorporated in Python: https://docs.python.org/3/license.html',
    ].join('\n'),
  },
  {
    title: "Go's runtime and standard library, compiled into esbuild (BSD-3-Clause)",
    text: 'Copyright 2009 The Go Authors: https://go.dev/LICENSE',
  },
  {
    title: "fdlibm, from which the sandbox's Math functions are ported",
    text: [
      'Copyright (C) 1993-2004 by Sun Microsystems, Inc. All rights reserved.',
      'Permission to use, copy, modify, and distribute this software is freely granted, provided that this notice is preserved.',
    ].join('\n'),
  },
  { title: 'Sample data', text: read(root, 'public/samples/SOURCES.md') },
];

/**
 * Must come after the plugins that run nested builds. Each build, nested or not, needs
 * `recordPackages`.
 */
export const thirdPartyNotices = (more: () => Notice[] = () => []): Plugin => ({
  name: 'lull:third-party-notices',
  apply: 'build',
  enforce: 'post',
  generateBundle() {
    const notices = [...[...bundledPackages].toSorted().map(packageNotice), ...more()];
    const rule = '='.repeat(80);
    const sections = new Set(
      notices.map(({ title, text }) => `${rule}\n${title}\n${rule}\n\n${text}\n`),
    );
    const source = [
      'Lull includes the following third-party software and data.\n',
      ...sections,
    ].join('\n');
    this.emitFile({ type: 'asset', fileName: 'third-party-notices.txt', source });
  },
});
