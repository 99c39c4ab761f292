// The bundler's engine in a page. It runs Rollup's kind of plugins on esbuild, whose WebAssembly,
// unlike rolldown's, needs no threads and so no cross-origin isolation.
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import type * as esbuild from 'esbuild-wasm';
import { basename, relative } from 'pathe';
import { EngineError, type Chunk, type EngineRun } from '../host.ts';
import { isInNodeModules } from '../packages.ts';
import type { Plugin, PluginContext, Resolution, ResolveOptions } from '../plugin.ts';
import type { SourceMap } from '../source-map.ts';
import { editForEsbuild, withClassNames, withoutComments } from './esbuild-edits.ts';
import type { MemoryFiles } from './memory-files.ts';
import { emptyModule, type ModuleResolver } from './module-resolver.ts';
import { withoutStore } from './package-folders.ts';

/** Both the WebAssembly and the native build of esbuild have this function. */
export type Build = (options: esbuild.BuildOptions) => Promise<esbuild.BuildResult>;

/** A plugin that resolves an import through the others is not asked about that import again. */
type Skipped = readonly (readonly [plugin: Plugin, source: string, importer: string | undefined])[];

const namespace = 'lull';
const pathPattern = new RegExp(`${namespace}:([\\da-f]{12}/\\w+\\.\\w+)`, 'g');
/**
 * esbuild indents JSON, which can take a package's data past the limit for code. So a larger file
 * stays one string, which a large bundle moves to a shared file. That holds only if the file is
 * required, because an import lets esbuild drop what is unused.
 */
const literalBytesMax = 64 * 1024;
const asString = '?string';
const loaders: Readonly<Record<string, esbuild.Loader>> = {
  ts: 'ts',
  cts: 'ts',
  mts: 'ts',
  tsx: 'tsx',
  jsx: 'jsx',
  json: 'json',
  txt: 'text',
};

export class EsbuildEngine {
  /** The id of each module, by the path under which esbuild knows it. */
  readonly #ids = new Map<string, string>();
  /** The last edit of each module. A job is bundled more than once. */
  readonly #edited = new Map<string, readonly [before: string, after: string]>();

  constructor(
    private readonly build: Build,
    private readonly files: MemoryFiles,
    private readonly resolver: ModuleResolver,
  ) {}

  async bundle(run: EngineRun): Promise<Chunk> {
    const { outputFiles, metafile } = await this.build({
      entryPoints: ['entry'],
      outfile: 'bundle.js',
      bundle: true,
      format: 'esm',
      charset: 'utf8',
      define: Object.fromEntries(
        Object.entries(run.define).filter(([name]) => !name.startsWith('typeof ')),
      ),
      legalComments: 'inline',
      sourcemap: 'external',
      sourcesContent: false,
      metafile: true,
      write: false,
      logLevel: 'silent',
      plugins: [{ name: 'lull', setup: (build) => this.#setUp(build, run) }],
    }).catch((error: unknown) => Promise.reject(this.#errorOf(error, run)));
    const textOf = (ending: string) => outputFiles!.find(({ path }) => path.endsWith(ending))!.text;
    const { sources, mappings } = JSON.parse(textOf('.map')) as SourceMap;
    return {
      code: withClassNames(textOf('.js')),
      exports: Object.values(metafile!.outputs).flatMap(({ exports }) => exports),
      map: { sources: sources.map((source) => this.#withNames(source, run)), mappings },
    };
  }

  #setUp(build: esbuild.PluginBuild, run: EngineRun): void {
    build.onResolve({ filter: /^/ }, async ({ path, importer, kind }) => {
      const [source, options] = [kind === 'entry-point' ? run.input : path, optionsFor(kind)];
      const found = await this.#resolve(run, source, this.#ids.get(importer), options, []);
      if (found === null) return { errors: [{ text: `Could not resolve "${source}".` }] };
      if (found.external) return { path: found.id, external: true };
      const { type, sideEffects } = this.#manifestOf(found.id);
      const own = pathOf(found.id, type === 'module');
      this.#ids.set(own, found.id);
      const suffix = kind === 'require-call' && this.#isLargeData(found.id) ? asString : '';
      return { path: own, namespace, suffix, sideEffects: sideEffects !== false };
    });
    build.onLoad({ filter: /^/ }, async ({ path, suffix }) => {
      const loaded = await this.#load(run, this.#ids.get(path)!);
      if (suffix !== asString || loaded.loader !== 'json') return loaded;
      return { contents: `module.exports = JSON.parse(${JSON.stringify(loaded.contents)});` };
    });
  }

  #isLargeData(id: string): boolean {
    const isData = id.endsWith('.json') && isInNodeModules(id) && this.files.isFile(id);
    return isData && this.files.read(id).length > literalBytesMax;
  }

  #manifestOf(id: string): { readonly type?: unknown; readonly sideEffects?: unknown } {
    return (this.files.isFile(id) && this.resolver.scopeOf(id)?.manifest) || {};
  }

  #contextOf(run: EngineRun, skip: (source: string, importer?: string) => Skipped): PluginContext {
    return {
      resolve: (source, importer, options = {}) =>
        this.#resolve(run, source, importer, options, skip(source, importer)),
    };
  }

  async #resolve(
    run: EngineRun,
    source: string,
    importer: string | undefined,
    options: ResolveOptions,
    skipped: Skipped,
  ): Promise<Resolution | null> {
    for (const plugin of run.plugins) {
      if (plugin.resolveId === undefined) continue;
      if (skipped.some(([one, what, by]) => one === plugin && what === source && by === importer))
        continue;
      const context = this.#contextOf(run, (what, by) => [...skipped, [plugin, what, by]]);
      const found = await plugin.resolveId.call(context, source, importer, options);
      if (found) return typeof found === 'string' ? { id: found, external: false } : found;
    }
    const from = importer?.startsWith('/') ? importer : `${run.folder}/entry`;
    const isRequire = options.kind === 'require-call';
    const id = await this.resolver.resolveImport(source, from, run.resolution, isRequire);
    return id === undefined ? null : { id, external: false };
  }

  async #load(run: EngineRun, id: string): Promise<esbuild.OnLoadResult> {
    if (id === emptyModule) return { contents: 'module.exports = {};' };
    const contextOf = (plugin: Plugin) => this.#contextOf(run, (what, by) => [[plugin, what, by]]);
    let loaded;
    for (const plugin of run.plugins) loaded ??= await plugin.load?.call(contextOf(plugin), id);
    const { code: text, moduleType = /\.(\w+)$/.exec(id)?.[1] ?? '' } =
      loaded && typeof loaded === 'object' ? loaded : { code: loaded ?? this.files.readText(id) };
    let code = text;
    for (const plugin of run.plugins)
      code = (await plugin.transform?.call(contextOf(plugin), code, id))?.code ?? code;
    const loader = Object.hasOwn(loaders, moduleType) ? loaders[moduleType]! : 'js';
    if (loader === 'json' || loader === 'text') return { contents: code, loader };
    if (this.files.isFile(id) && !isInNodeModules(id)) code = withoutComments(code, `.${loader}`);
    if (this.#edited.get(id)?.[0] !== code)
      this.#edited.set(id, [code, editForEsbuild(code, `module.${loader}`, run)]);
    return { contents: this.#edited.get(id)![1], loader };
  }

  /** Replaces esbuild's paths of modules by their own. */
  #withNames(text: string, { folder }: EngineRun): string {
    return text.replaceAll(pathPattern, (before, path: string) => {
      const id = this.#ids.get(path);
      return id?.startsWith('/') ? relative(folder, id) : before;
    });
  }

  #errorOf(error: unknown, run: EngineRun): Error {
    const [first] = (error as Partial<esbuild.BuildFailure>).errors ?? [];
    if (first === undefined) return error as Error;
    const { text, location, detail } = first;
    // A plugin or the installer has thrown this.
    if (detail instanceof Error) return detail;
    const message = withoutStore(this.#withNames(text, run)).replace(
      /^No matching export in (".*") for import (".*")$/,
      '$2 is not exported by $1.',
    );
    const id = this.#ids.get(location?.file.slice(namespace.length + 1) ?? '');
    return new EngineError(message, id, location ?? undefined);
  }
}

const optionsFor = (kind: esbuild.ImportKind): ResolveOptions =>
  kind === 'require-call' || kind === 'dynamic-import' ? { kind } : {};

/**
 * esbuild writes a module's path into the bundle, whose text is later searched for the names of
 * files and globals. So the path has none of them as a word. Its extension tells esbuild whether
 * the module imports CommonJS as Node does.
 */
function pathOf(id: string, isInModulePackage: boolean): string {
  const hash = bytesToHex(sha256(utf8ToBytes(id))).slice(0, 12);
  const stem = /\w*/.exec(basename(id))![0].slice(0, 40);
  const isModule = /\.m[jt]s$/.test(id) || (isInModulePackage && /\.[jt]sx?$/.test(id));
  return `${hash}/_${stem}.${isModule ? 'mjs' : 'js'}`;
}
