// Bundles a module twice: to find out which files and shims it needs, and then with them.
import { basename, dirname, join } from './paths.ts';
import type { Plugin } from './plugin.ts';
import { codeBytesMax } from '../../protocol/limits.ts';
import { argumentsFunction } from '../../data/text/code/task-passing.ts';
import { badInput } from '../sdk/errors.ts';
import { AssetCollector } from './asset-collector.ts';
import { assignedGlobalsPlugin } from './assigned-globals.ts';
import { footerOf } from './bundle-footer.ts';
import { globalShimsFor, parsesUrls } from '../../data/text/code/global-shims.ts';
import { host, setHost, type BundlerHost } from './host.ts';
import { ImportTracker } from './import-tracker.ts';
import { filesToPreload, jobFilesModule } from './job-files.ts';
import { refusalOf } from './load-refusal.ts';
import { extractLongStrings, stringsPath } from './long-strings.ts';
import { packageDefaultsPlugin } from './package-defaults.ts';
import { polyfillPlugin, shimPrefix } from './polyfills.ts';
import { certainRefusal } from './refused-uses.ts';
import { runBundler, type BundlerSettings } from './run-bundler.ts';
import { sourceEditsPlugin } from './source-edits.ts';
import { parse } from './syntax.ts';
import { UnusedData } from './unused-data.ts';
import { filesOfStack, type SourceMap } from './source-map.ts';
import { ownExportsName, type Assets, type TrialLoad } from './trial.ts';

export interface BuiltBundle {
  readonly code: string;
  readonly assets: Assets;
  /** It is absent if the code is the module's own text. */
  readonly map?: SourceMap;
  /** The user's files that the module reaches. */
  readonly ownFiles: readonly string[];
  /** The text of the function that items call, if the trial has found it. */
  readonly calledText?: string | undefined;
  /** A bundle of the user's own files alone, which imports the packages. It is only read. */
  readonly ownCode?: string | undefined;
}

export interface BundleOptions {
  /** The size of each of the job's shared files; absent for code that cannot read any. */
  readonly shared?: Readonly<Record<string, number>> | undefined;
  readonly trialLoad: TrialLoad;
  /** Each item is a list of arguments. */
  readonly spreadsItems?: boolean;
  /** The export that items call, instead of the default one. */
  readonly exportName?: string | undefined;
  /** What the module would find after its own name in `process.argv`. */
  readonly programArguments?: readonly string[];
}

/** Above this, long strings leave the code, which every worker parses. */
const inlineBytesMax = 4 * 2 ** 20;

const jobId = '\0lull:job';
const quote = (value: unknown) => JSON.stringify(value);
const byteLength = (text: string) => new TextEncoder().encode(text).length;
const mib = (bytes: number) => (bytes / 2 ** 20).toFixed(1);

/**
 * Gives nothing if the module can be sent as it is.
 * @throws LullError 'bad-input'
 */
export type Builder = typeof buildBundle;

export const builderOn =
  (chosen: BundlerHost): Builder =>
  (entry, text, options) => {
    setHost(chosen);
    return buildBundle(entry, text, options);
  };

async function buildBundle(
  entry: string,
  text: string,
  options: BundleOptions & Pick<BundlerSettings, 'build'> & { readonly mustChange: boolean },
): Promise<BuiltBundle | undefined> {
  const { shared, build, exportName } = options;
  const folder = dirname(entry);
  const imports = new ImportTracker(entry, shared !== undefined);
  const bundle = (input: string) => runBundler(input, { folder, build, plugins });
  const collector =
    shared &&
    new AssetCollector(entry, Object.keys(shared), async (input) => (await bundle(input)).code);
  const sizes = new Map(Object.entries(shared ?? {}));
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
  const certain = certainRefusal(parse(text, entry));
  if (certain !== undefined)
    throw badInput(`${basename(entry)} would fail on every item. ${certain}`);
  const allCode = (await collector?.finalize(chunk.code)) ?? chunk.code;
  const assets: Record<string, string | File> = {};
  for (const [path, asset] of Object.entries(collector?.files ?? {})) {
    assets[path] = asset;
    sizes.set(path, (await host.files.stat(asset))!.size);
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
  if (collector && byteLength(code) > inlineBytesMax) {
    const extracted = extractLongStrings(code);
    code = extracted.code;
    if (extracted.file) assets[stringsPath] = extracted.file;
  }
  code += footerOf(code, imports.ownCode, shared !== undefined, options.programArguments ?? []);
  if (byteLength(code) > codeBytesMax)
    throw badInput(
      `${basename(entry)} is ${mib(byteLength(code))} MiB with its imports; the limit is ${mib(codeBytesMax)} MiB. Import less, or move data to shared files.`,
    );

  const { map } = chunk;
  const { thrown, functions } = await options.trialLoad(code, assets);
  if (thrown !== undefined) {
    const files = filesOfStack(thrown.stack, map).map((file) => join(folder, file));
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
      `${basename(entry)} exports no function "${exportName}". It exports ${exported.map(quote).join(', ') || 'none at all'}.`,
    );
  modules.set(jobId, () => jobModule(entry, [], options));
  // If the files do not bundle without the other plugins, the checks read the whole bundle.
  const own = await runBundler(options.spreadsItems || exportName !== undefined ? jobId : entry, {
    folder,
    build,
    plugins: [sources, assignedGlobalsPlugin(), imports.withoutPackages],
  }).catch(() => undefined);
  const calledText = functions?.get(exportName ?? 'default');
  return { code, assets, map, ownFiles: imports.ownFiles, calledText, ownCode: own?.code };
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
