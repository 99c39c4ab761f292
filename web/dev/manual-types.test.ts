// Compiles every script of the manual against the published types, with strict settings.
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { examplesOf } from '../../e2e/harness/markdown-examples.ts';
import { nodeTypes, sdkTypes } from './build/bundle-declarations.ts';

const root = path.resolve(import.meta.dirname, '../..');
const pages = readdirSync(path.join(root, 'docs'), { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.md'))
  .map((name) => path.join('docs', name))
  .concat('README.md');

/** What the fragments for a browser's console take for granted. */
const context = `
declare const lull: import('./site/sdk.js').Lull;
declare const sqlite3: Blob;
declare module '@huggingface/transformers';
`;

/** Types a script as TypeScript, unless it has to stay JavaScript and uses JSDoc. */
const extensionOf = (code: string) => (code.includes('/** @') ? 'mjs' : 'ts');

/** The scripts of a page, by file name. Blocks marked `javascript` continue each other. */
function scriptsOf(page: string): Map<string, string> {
  const scripts = new Map<string, string>();
  for (const { language, info, code, line } of examplesOf(pathToFileURL(path.join(root, page)))) {
    const name = /^file=(.*)/.exec(info)?.[1] ?? `line-${line}.${extensionOf(code)}`;
    if (language === 'js' || language === 'ts') scripts.set(name, code);
    if (language === 'html') scripts.set(name, /<script.*>([^]*)<\/script>/.exec(code)?.[1] ?? '');
    if (language === 'javascript')
      scripts.set('console.ts', (scripts.get('console.ts') ?? '') + code);
  }
  return scripts;
}

test('every script of the manual passes strict tsc', async () => {
  const cache = path.join(root, 'node_modules', '.cache');
  mkdirSync(cache, { recursive: true });
  const folder = mkdtempSync(path.join(cache, 'manual-types-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const scripts = pages.flatMap((page) =>
    Array.from(scriptsOf(page), ([name, code]) => [path.join(page, name), code] as const),
  );
  const compilerOptions = {
    strict: true,
    noEmit: true,
    checkJs: true,
    allowImportingTsExtensions: true,
    target: 'es2022',
    module: 'preserve',
    moduleDetection: 'force',
    lib: ['esnext', 'dom'],
    types: ['node'],
    paths: { lull: ['./terminal/index.d.ts'], 'https://lull.example/sdk.js': ['./site/sdk.d.ts'] },
  };
  const files = [
    ...scripts,
    ['site/sdk.d.ts', await sdkTypes()],
    ['terminal/index.d.ts', await nodeTypes()],
    ['context.d.ts', context],
    ['tsconfig.json', JSON.stringify({ compilerOptions })],
  ] as const;
  for (const [name, text] of files) {
    mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    writeFileSync(path.join(folder, name), text);
  }
  const compiler = path.join(root, 'node_modules/typescript/bin/tsc');
  const { stdout, status } = spawnSync(process.execPath, [compiler, '--pretty', 'false'], {
    cwd: folder,
    encoding: 'utf8',
  });
  expect({ stdout, status }).toEqual({ stdout: '', status: 0 });
  expect(scripts.length).toBeGreaterThan(30);
});
