// Bundles a module twice: to find out which files and shims it needs, and then with them.
import { readFile, realpath, stat } from 'node:fs/promises';
import { SourceMap } from 'node:module';
import { basename, dirname, join, relative } from 'node:path';
import type { OutputChunk, Plugin } from 'rolldown';
import { codeBytesMax } from '../../../kernel/limits.ts';
import type { JobSpec, SharedData } from '../../api/types.ts';
import { argumentsFunction } from '../../../data/text/code/task-passing.ts';
import { badInput } from '../../sdk/errors.ts';
import { AssetCollector } from './asset-collector.ts';
import { assignedGlobalsPlugin } from './assigned-globals.ts';
import { footerOf } from './bundle-footer.ts';
import { ImportTracker } from './import-tracker.ts';
import { filesToPreload, jobFilesModule, sizeOf } from './job-files.ts';
import { refusalOf } from './load-refusal.ts';
import { extractLongStrings, stringsPath } from './long-strings.ts';
import { packageDefaultsPlugin } from './package-defaults.ts';
import { globalShimsFor, parsesUrls, polyfillPlugin, shimPrefix } from './polyfills.ts';
import { certainRefusal } from './refused-uses.ts';
import { runBundler, type BundlerSettings } from './run-bundler.ts';
import { sourceEditsPlugin } from './source-edits.ts';
import { parse } from './syntax.ts';
import { UnusedData } from './unused-data.ts';
import { ownExportsName, trialLoad, type FileReader } from './trial-load.ts';

export interface BundledModule {
  readonly code: string;
  /** Files that the code loads at run time, by their paths in the job. A string is a path on disk. */
  readonly assets: Readonly<Record<string, string | File>>;
  /** Maps a stack trace from the sandbox to the user's source files. */
  readonly mapStack: (stack: string) => string;
  /**
   * Returns the code as a job runs it, with the task passed only to a parameter that is meant for it.
   * @throws LullError 'bad-input' if items could get wrong results
   */
  readonly jobCode: () => string;
}

export interface BuiltBundle extends Omit<BundledModule, 'jobCode'> {
  /** The text of the function that items call, if the trial has found it. */
  readonly calledText?: string | undefined;
  /** A bundle of the user's own files alone, which imports the packages. It is only read. */
  readonly ownCode?: string | undefined;
}

export interface BundleOptions {
  /** The job's shared files; absent for code that cannot read any. */
  readonly shared?: JobSpec['shared'] | undefined;
  /** Each item is a list of arguments. */
  readonly spreadsItems?: boolean;
  /** The export that items call, instead of the default one. */
  readonly exportName?: string | undefined;
  /** What the module would find after its own name in `process.argv`. The default is what is there. */
  readonly programArguments?: readonly string[];
}

/** Above this, long strings leave the code, which every worker parses. */
const inlineBytesMax = 4 * 2 ** 20;
/** More would outlast the trial, and compiling WebAssembly cannot be interrupted. */
const trialBytesMax = 12 * 2 ** 20;

const jobId = '\0lull:job';
const quote = (value: unknown) => JSON.stringify(value);
const mib = (bytes: number) => (bytes / 2 ** 20).toFixed(1);
const codeLocation = /\bcode:(\d+):(\d+)/g;

/**
 * Gives nothing if the module can be sent as it is.
 * @throws LullError 'bad-input'
 */
export async function buildBundle(
  file: string,
  text: string,
  options: BundleOptions & Pick<BundlerSettings, 'build'> & { readonly mustChange: boolean },
): Promise<BuiltBundle | undefined> {
  const { shared, build, exportName } = options;
  const entry = await realpath(file);
  const folder = dirname(entry);
  const imports = new ImportTracker(entry, shared !== undefined);
  const bundle = (input: string) => runBundler(input, { folder, build, plugins });
  const collector =
    shared &&
    new AssetCollector(entry, Object.keys(shared), async (input) => (await bundle(input)).code);
  const sizes = new Map(Object.entries(shared ?? {}).map(([path, data]) => [path, sizeOf(data)]));
  const modules = new Map([[entry, () => text]]).set('\0lull:files', () => jobFilesModule(sizes));
  const sources: Plugin = {
    name: 'lull:sources',
    resolveId: (source) => (source === 'virtual:job-files' ? '\0lull:files' : undefined),
    load: (id) => modules.get(id)?.(),
  };
  const unused = new UnusedData(entry);
  const plugins: Plugin[] = [
    sources,
    unused.plugin,
    assignedGlobalsPlugin(),
    polyfillPlugin,
    packageDefaultsPlugin,
    sourceEditsPlugin(),
    ...(collector ? [collector.plugin] : []),
    imports.plugin,
  ];

  let chunk = await bundle(entry);
  const declaredExports = chunk.exports;
  const certain = certainRefusal(parse(text, file));
  if (certain !== undefined)
    throw badInput(`${basename(file)} would fail on every item. ${certain}`);
  const allCode = (await collector?.finalize(chunk.code)) ?? chunk.code;
  const assets: Record<string, string | File> = {};
  for (const [path, asset] of Object.entries(collector?.files ?? {})) {
    assets[path] = asset;
    sizes.set(path, (await stat(asset)).size);
  }

  const isPruned = unused.finalize(collector && allCode);
  if (unused.refusal !== undefined) throw badInput(unused.refusal);
  const shims = collector ? globalShimsFor(allCode) : [];
  if (Object.keys(assets).length > 0) shims.push('fetch.ts');
  if (collector?.scripts.length) shims.push('fetch.ts', 'worker.ts');
  if (!imports.isEmpty && parsesUrls(imports.ownCode)) shims.unshift('standard-url.ts');
  const preloaded = [
    ...(collector?.packageFiles.keys() ?? []),
    ...(collector?.readsSynchronously ? filesToPreload(sizes, allCode) : []),
  ];
  modules.set('\0lull:preload', () => preloadModule(preloaded));
  const prelude = [
    ...shims.map((shim) => shimPrefix + shim),
    ...(preloaded.length > 0 ? ['\0lull:preload'] : []),
    ...(collector?.scripts ?? []),
  ];
  if (prelude.length > 0 || options.spreadsItems || exportName !== undefined) {
    modules.set(jobId, () => jobModule(entry, prelude, options));
    chunk = await bundle(jobId);
  } else if (isPruned) chunk = await bundle(entry);
  else if (imports.isEmpty && !options.mustChange) return undefined;

  let { code } = chunk;
  if (collector && Buffer.byteLength(code) > inlineBytesMax) {
    const extracted = extractLongStrings(code);
    code = extracted.code;
    if (extracted.file) assets[stringsPath] = extracted.file;
  }
  code += footerOf(
    code,
    imports.ownCode,
    shared !== undefined,
    options.programArguments ?? process.argv.slice(2),
  );
  if (Buffer.byteLength(code) > codeBytesMax)
    throw badInput(
      `${basename(file)} is ${mib(Buffer.byteLength(code))} MiB with its imports; the limit is ${mib(codeBytesMax)} MiB. Import less, or move data to shared files.`,
    );

  const locate = sourceLocator(chunk, folder);
  const { thrown, functions } = await trialLoad(code, readersOf(shared ?? {}, assets, sizes));
  if (thrown !== undefined) {
    const files = [...thrown.stack.matchAll(codeLocation)].flatMap(
      ([, line, column]) => locate(line!, column!)?.file ?? [],
    );
    const refusal = refusalOf(thrown, files, imports);
    // Node may fail where the sandbox would not, but a second choice has to prove itself.
    if (refusal !== undefined || build === 'portable') throw badInput(refusal ?? thrown.message);
  }
  // Those of CommonJS are known only once it has loaded.
  const exported = functions
    ? [...functions.keys()]
    : declaredExports.join() === 'default'
      ? undefined
      : declaredExports;
  if (exportName !== undefined && exported?.includes(exportName) === false)
    throw badInput(
      `${basename(file)} exports no function "${exportName}". It exports ${exported.map(quote).join(', ') || 'none at all'}.`,
    );
  const mapStack = (stack: string) =>
    stack.replaceAll(codeLocation, (before, line: string, column: string) => {
      const place = locate(line, column);
      return place ? `${relative(folder, place.file)}:${place.line}:${place.column}` : before;
    });
  modules.set(jobId, () => jobModule(entry, [], options));
  // If the files do not bundle without the other plugins, the checks read the whole bundle.
  const own = await runBundler(options.spreadsItems || exportName !== undefined ? jobId : entry, {
    folder,
    build,
    plugins: [sources, assignedGlobalsPlugin(), imports.withoutPackages],
  }).catch(() => undefined);
  const calledText = functions?.get(exportName ?? 'default');
  return { code, assets, mapStack, calledText, ownCode: own?.code };
}

const preloadModule = (paths: readonly string[]) =>
  `import { preload } from ${quote(`${shimPrefix}files.ts`)};
await preload(${quote([...new Set(paths)].toSorted())});`;

function jobModule(
  entry: string,
  prelude: readonly string[],
  { spreadsItems, exportName }: BundleOptions,
): string {
  const called = exportName === undefined ? 'job.default' : `job[${quote(exportName)}]`;
  return `${prelude.map((id) => `import ${quote(id)};`).join('\n')}
import * as job from ${quote(entry)};
export * from ${quote(entry)};
export default ${spreadsItems ? `(args, task) => ${called}(...${argumentsFunction}(args, task))` : called};
${spreadsItems || exportName !== undefined ? `export { job as ${ownExportsName} };` : ''}`;
}

function sourceLocator({ map }: OutputChunk, folder: string) {
  // Decoding takes a while, and only errors need it.
  let origins: SourceMap | undefined;
  return (line: string, column: string) => {
    origins ??= new SourceMap({ ...map!, sourceRoot: '', sourcesContent: [] });
    const found = origins.findEntry(Number(line) - 1, Number(column) - 1);
    // Generated code has no source. The entry for it is the last one of the module before it.
    if (!('originalSource' in found) || found.generatedLine !== Number(line) - 1) return undefined;
    if (!found.originalSource || found.originalSource.includes('lull:')) return undefined;
    return {
      file: join(folder, found.originalSource.replace(/\?.*/, '')),
      line: found.originalLine + 1,
      column: found.originalColumn + 1,
    };
  };
}

function readersOf(
  shared: Readonly<Record<string, SharedData>>,
  assets: BundledModule['assets'],
  sizes: ReadonlyMap<string, number>,
): Map<string, FileReader> {
  let bytes = 0;
  const read = async (path: string) => {
    const asset = assets[path];
    bytes += sizes.get(path) ?? sizeOf(asset!);
    if (bytes > trialBytesMax) return undefined;
    const data = typeof asset === 'string' ? await readFile(asset) : (asset ?? shared[path]!);
    if (typeof data === 'object' && 'object' in data) return undefined;
    return new Uint8Array(await new Blob([data as BlobPart]).arrayBuffer());
  };
  return new Map(Object.keys({ ...shared, ...assets }).map((path) => [path, () => read(path)]));
}
