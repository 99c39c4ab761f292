// Bundles a job's module with all its imports, because the sandbox has no file system or network to
// load them from.
import { realpath } from 'node:fs/promises';
import { SourceMap } from 'node:module';
import { basename, dirname, extname, join, relative } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import type { OutputChunk, Plugin } from 'rolldown';
import { allowedGlobals } from '../../../data/values/allowed-globals.ts';
import { AssetCollector, entryWithShims, moduleUrl } from './asset-collector.ts';
import { badInput } from '../../sdk/errors.ts';
import type { JobSpec } from '../../api/types.ts';
import { trialLoad } from './trial-load.ts';
import { ImportTracker } from './import-tracker.ts';

export interface BundledModule {
  readonly code: string;
  /**
   * Files that the code loads at run time: their paths on disk, keyed by their paths in the job.
   */
  readonly assets: Readonly<Record<string, string>>;
  /** Maps a stack trace from the sandbox to the user's source files. */
  mapStack(stack: string): string;
}

export interface BundleOptions {
  /** The job's shared files; absent for code that cannot read any. */
  readonly shared?: JobSpec['shared'] | undefined;
  /** Each item is a list of arguments. */
  readonly spreadsItems?: boolean;
}

/** The SDK's limit. */
const codeBytesMax = 4 * 2 ** 20;
const mib = (bytes: number) => (bytes / 2 ** 20).toFixed(1);
const codeLocation = /\bcode:(\d+):(\d+)/g;
const isTypeScript = (file: string) => /^\.([cm]?ts|[jt]sx)$/.test(extname(file));

/**
 * `text` is the content of `file`, and is sent unchanged if it imports nothing.
 * @throws LullError 'bad-input' for an import that cannot be resolved, or cannot work in the sandbox
 */
export async function bundleModule(
  file: string,
  text: string,
  { shared, spreadsItems = false }: BundleOptions = {},
): Promise<BundledModule> {
  const plain = {
    code: text,
    assets: {},
    mapStack: (stack: string) => stack.replaceAll(codeLocation, `${basename(file)}:$1:$2`),
  };
  if (!spreadsItems && !isTypeScript(file) && !/\b(import|from|require|fetch|Worker)\b/.test(text))
    return plain;
  const entry = await realpath(file);
  const folder = dirname(entry);
  const imports = new ImportTracker(folder);
  const assets = shared && new AssetCollector(entry, Object.keys(shared), spreadsItems);
  const plugins = [...(assets ? [assets.plugin] : []), imports.plugin];
  const first = await runBundler(entry, entry, text, plugins);
  const hasAssets = assets?.finalize(first.code) === true;
  if (!isTypeScript(file) && imports.isEmpty && !hasAssets) return plain;
  // Read before the second pass, which rediscovers the files that tree shaking removed.
  const files = hasAssets ? assets.files : {};
  const { code, map } = hasAssets ? await runBundler(entryWithShims, entry, text, plugins) : first;

  const origins = new SourceMap({ ...map!, sourceRoot: '', sourcesContent: [] });
  const sourceLocationOf = (line: number, column: number) => {
    const found = origins.findEntry(line - 1, column - 1);
    if (!('originalSource' in found)) return undefined;
    return {
      file: join(folder, found.originalSource),
      line: found.originalLine + 1,
      column: found.originalColumn + 1,
    };
  };
  if (Buffer.byteLength(code) > codeBytesMax)
    throw badInput(
      `${basename(file)} is ${mib(Buffer.byteLength(code))} MiB with its imports; the limit is ${mib(codeBytesMax)} MiB.`,
    );
  const thrown = await trialLoad(code);
  if (thrown !== undefined && imports.isRefusal(thrown.message)) throw badInput(thrown.message);
  // Other errors are ignored: the sandbox may behave differently from Node.
  const [, name] = /^(\w+) is not defined$/.exec(thrown?.message ?? '') ?? [];
  if (name !== undefined && !allowedGlobals.has(name)) {
    const user = imports.describeImporter(
      sourceLocationOf(thrown!.line, thrown!.column)?.file ?? entry,
    );
    throw badInput(
      `${user} uses "${name}" while loading, but jobs run in a Web Worker with no DOM, file system or network.`,
    );
  }
  return {
    code,
    assets: files,
    mapStack: (stack) =>
      stack.replaceAll(codeLocation, (before, line: string, column: string) => {
        const location = sourceLocationOf(Number(line), Number(column));
        return location === undefined
          ? before
          : `${relative(folder, location.file)}:${location.line}:${location.column}`;
      }),
  };
}

async function runBundler(
  input: string,
  entry: string,
  text: string,
  plugins: readonly Plugin[],
): Promise<OutputChunk> {
  // Loaded lazily, because most modules import nothing.
  const { rolldown } = await import('rolldown');
  try {
    const bundle = await rolldown({
      input,
      cwd: dirname(entry),
      platform: 'browser',
      // Packages expect bundlers to define these.
      transform: {
        define: {
          'process.env.NODE_ENV': '"production"',
          global: 'globalThis',
          ...(input === entryWithShims && { 'import.meta.url': JSON.stringify(moduleUrl) }),
        },
      },
      plugins: [
        { name: 'lull:entry', load: (id) => (id === entry ? text : undefined) },
        ...plugins,
      ],
      onLog: () => undefined,
    });
    const { output } = await bundle.generate({
      dir: dirname(entry),
      format: 'es',
      sourcemap: 'hidden',
      codeSplitting: false,
    });
    await bundle.close();
    return output[0];
  } catch (error) {
    const [first = error] = (error as { errors?: readonly unknown[] }).errors ?? [];
    const {
      message,
      id = entry,
      loc,
    } = first as { message: string; id?: string; loc?: { line: number; column: number } };
    const [firstLine] = stripVTControlCharacters(message)
      .replace(/^\[\w+\] /, '')
      .split('\n');
    throw badInput(
      `${relative('', id)}${loc === undefined ? '' : `:${loc.line}:${loc.column + 1}`}: ${firstLine}`,
    );
  }
}
