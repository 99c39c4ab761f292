/// <reference types="node" />
// The published types: the compiler's declarations, bundled into one file for each entry.
import { execFile } from 'node:child_process';
import { mkdtemp, readdir, realpath, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { format } from 'oxfmt';
import { build, type Plugin, type ResolveIdResult } from 'rolldown';
import { dts } from 'rolldown-plugin-dts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const plainIds = 'web/client/sdk/public/plain-ids.ts';
const plainContracts = 'web/client/sdk/public/plain-contracts.ts';

/** dist/site/sdk.d.ts, which has no imports. */
export async function sdkTypes(): Promise<string> {
  const entry = 'web/client/sdk/remote/sdk.ts';
  const types = await bundle(entry, [entry, plainIds, plainContracts], (source) => {
    if (source === 'web/lib/ids.ts') return plainIds;
    return source.startsWith('web/protocol/contracts/') ? plainContracts : source;
  });
  const [imported] = /^import .*|\bimport\(["'].*/m.exec(types) ?? [];
  if (imported !== undefined)
    throw new Error(`sdk.d.ts must not depend on another file: ${imported}`);
  return types;
}

/**
 * dist/terminal/index.d.ts, which imports everything that is not specific to Node from sdk.d.ts.
 */
export async function nodeTypes(): Promise<string> {
  const sources = (await readdir(join(root, 'web/client/node')))
    .filter((name) => /^[\w-]+\.ts$/.test(name))
    .map((name) => `web/client/node/${name}`);
  // Following the imports would compile the whole kernel, for seconds.
  return bundle('web/client/node/index.ts', ['--noResolve', ...sources], (source) =>
    source.startsWith('web/client/node/') ? source : { id: '../site/sdk.js', external: true },
  );
}

/**
 * Maps an imported source file, by its path from the root, to the one to use instead or to an
 * external module.
 */
type Redirect = (source: string) => ResolveIdResult;

async function bundle(
  entry: string,
  compilerArgs: readonly string[],
  redirect: Redirect,
): Promise<string> {
  const folder = await realpath(await mkdtemp(join(tmpdir(), 'lull-types-')));
  try {
    await compile([...compilerArgs, '--outDir', folder]);
    const { output } = await build({
      input: declarationFile(folder, entry),
      cwd: folder,
      write: false,
      treeshake: { moduleSideEffects: false },
      experimental: { attachDebugInfo: 'none' },
      plugins: [
        resolveIn(folder, redirect),
        dts({ dtsInput: true, emitDtsOnly: true, tsconfig: false }),
      ],
    });
    return await formatted(output[0].code);
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** The bundler moves some doc comments to the end of the line before, where editors ignore them. */
async function formatted(types: string): Promise<string> {
  const spread = types.replaceAll(/\s*(\/\*\*.*?\*\/)\s*/gs, '\n$1\n');
  return (await format('types.d.ts', spread, { singleQuote: true, printWidth: 140 })).code;
}

const declarationFile = (folder: string, source: string) =>
  join(folder, source.replace(/\.ts$/, '.d.ts'));

/** Checking is left to `tsc -b`. */
async function compile(args: readonly string[]): Promise<void> {
  const flags = [
    '--ignoreConfig --declaration --emitDeclarationOnly --noCheck --strict --exactOptionalPropertyTypes',
    '--target es2023 --module esnext --moduleResolution bundler --allowImportingTsExtensions --rootDir . --pretty false',
  ].flatMap((line) => line.split(' '));
  try {
    await promisify(execFile)(
      process.execPath,
      [join(root, 'node_modules/typescript/bin/tsc'), ...flags, ...args],
      { cwd: root },
    );
  } catch (error) {
    const { stdout = '' } = error as { stdout?: string };
    // Some of the kernel's schemas have types that cannot be written out (TS4023). Bundling fails
    // if it needs such a file.
    const errors = stdout.match(/error TS\d+/g) ?? [];
    if (errors.length === 0 || errors.some((code) => code !== 'error TS4023'))
      throw new Error(`The types could not be compiled.\n${stdout}`, { cause: error });
  }
}

const resolveIn = (folder: string, redirect: Redirect): Plugin => ({
  name: 'lull:resolve-declarations',
  resolveId: {
    order: 'pre',
    handler(id, importer) {
      if (importer === undefined) return undefined;
      if (!id.startsWith('.')) return { id, external: true, moduleSideEffects: false };
      const target = redirect(
        relative(folder, resolve(dirname(importer), id)).replaceAll(sep, '/'),
      );
      return typeof target === 'string' ? declarationFile(folder, target) : target;
    },
  },
});
