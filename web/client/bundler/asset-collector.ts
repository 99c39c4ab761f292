// Finds the files that bundled code loads at run time. WebAssembly, data and models are sent as
// shared files, and scripts become functions in the bundle. The code reaches both through shims.
//
// The user's own files are looked up by path, and those of packages by name alone. If two files
// have the same path or name, the strings that refer to them are rewritten.
import * as posix from 'pathe';
import { LullError } from '../sdk/errors.ts';
import { host } from './host.ts';
import { basename, dirname, join } from './paths.ts';
import type { Plugin, PluginContext } from './plugin.ts';
import type { CdnFile } from './cdn-files.ts';
import {
  classicScriptModule,
  moduleScriptEntry,
  moduleScriptModule,
  viteModules,
  wasmInstanceModule,
} from './generated-modules.ts';
import { scanModule, type ModuleScan } from './module-scan.ts';
import { jobPathOf } from './node-paths.ts';
import { isFile, isInNodeModules, packageOf, readText } from './packages.ts';
import { base } from './shims/files.ts';
import { applyEdits, isSourceFile } from './syntax.ts';

const packageFolder = '.lull/assets/';
const inlinePrefix = '\0lull:inline:';
const exportsPrefix = '\0lull:exports:';
const withQuery = /^(.*)\?(url|worker|init|instance|lull-script)(?:&(?:url|inline))?$/;

const isBinary = (file: string) => /\.(?:wasm|data|onnx|ort)$/.test(file);
/**
 * Code may fetch a script in order to run it from a Blob. A CDN's large ones come in many variants,
 * and are not worth sending twice.
 */
const mayBeFetched = (script: string, guess: CdnFile | undefined) =>
  /\.m?js$/.test(script) && (guess === undefined || guess.size <= 2 ** 20);
const fileNames =
  /(?<lead>\b(?:from|import|require|importScripts|(?:new\s+Worker\s*\(\s*)?new\s+URL|new\s+Worker)\s*\(?\s*)?(?<quote>["'`])(?<path>[\w@./-]*\.(?:wasm|data|onnx|ort|m?[jt]s))\k<quote>/g;

interface Asset {
  readonly file: string;
  /** Its path in the job. For a script, only the name matters. */
  path: string;
  readonly isScript: boolean;
  readonly isShared: boolean;
  /** It is needed if the bundle contains this text. */
  readonly mention: string;
  /** A CDN address may name it. */
  isGuess: boolean;
}

/** Bundles a module with the collector's plugin. */
type Bundle = (input: string) => Promise<string>;

/** Bundle once with `plugin`, call `finalize`, and bundle again with the `scripts`. */
export class AssetCollector {
  /** Keyed by file and requested path. */
  readonly #assets = new Map<string, Asset>();
  readonly #scans = new Map<string, Promise<ModuleScan>>();
  /** The folders of the packages whose files are imported as URLs. */
  readonly #importedFrom = new Set<string | undefined>();
  readonly #inlineScripts = new Set<string>();
  /** The files that packages read through `fs`, by their paths in the job. */
  readonly packageFiles = new Map<string, string>();
  /** Some module calls `readFileSync` or `readSync` for files that are not its own. */
  readsSynchronously = false;
  usesFs = false;
  #isFinal = false;

  /** `shared`: the paths of the job's other shared files. */
  constructor(
    private readonly entry: string,
    private readonly shared: readonly string[],
    private readonly bundle: Bundle,
  ) {}

  /** The files to share, by their paths in the job. */
  get files(): Record<string, string> {
    const files = [...this.#assets.values()].filter(({ isShared }) => isShared);
    return Object.fromEntries([
      ...files.map(({ path, file }) => [path, file] as const),
      ...[...this.packageFiles].filter(([path]) => !this.shared.includes(path)),
    ]);
  }

  /** The ids of the modules that register scripts. */
  get scripts(): string[] {
    const scripts = [...this.#assets.values()].filter(({ isScript }) => isScript);
    return [
      ...scripts.map(({ file }) => `${file}?lull-script`),
      ...[...this.#inlineScripts].map((text) => inlinePrefix + encodeURIComponent(text)),
    ].toSorted();
  }

  /** Keeps the files that `bundle` needs, with unique paths. Returns all code, scripts included. */
  async finalize(bundle: string): Promise<string> {
    let code = bundle;
    const needed = new Set<Asset>();
    const isNeeded = (asset: Asset) =>
      !needed.has(asset) && code.includes(asset.mention) && !this.#isOverridden(asset);
    // A script may name further files. Tree shaking may have removed the code that named one.
    for (let asset; (asset = [...this.#assets.values()].find(isNeeded)); needed.add(asset))
      if (asset.isScript) code += await this.bundle(`${asset.file}?lull-script`);
    const canLoad = this.usesFs || /\b(?:fetch|XMLHttpRequest)\b/.test(code);
    for (const [key, asset] of this.#assets) {
      const isOwnData = !asset.path.startsWith(packageFolder);
      if (!needed.has(asset) || (isOwnData && !canLoad)) this.#assets.delete(key);
    }
    // All colliding files are renamed, so that a computed name finds no file rather than the wrong
    // one.
    const all = [...this.#assets.values()].toSorted((a, b) => (a.file < b.file ? -1 : 1));
    for (const [at, asset] of all.filter((one) => this.#collides(one, all)).entries())
      asset.path = asset.path.replace(/(?=\.[^.]+$)/, `.lull${at + 1}`);
    this.#isFinal = true;
    return code;
  }

  get plugin(): Plugin {
    const [load, rewrite] = [this.#load.bind(this), this.#rewrite.bind(this)];
    return {
      name: 'lull:assets',
      resolveId(source, importer) {
        return source.endsWith('?lull-script') ? source : resolveImport(this, source, importer);
      },
      load(id) {
        return load(this, id);
      },
      async transform(code, id) {
        if (id.startsWith('\0') || !isSourceFile(id)) return undefined;
        const rewritten = await rewrite(this, code, id);
        // Line numbers do not change, so no source map is needed.
        return rewritten === code ? undefined : { code: rewritten, map: null };
      },
    };
  }

  /** A CDN address is a package's default, which a file that the code names replaces. */
  #isOverridden({ isGuess, file, path }: Asset): boolean {
    if (!isGuess) return false;
    if (this.#importedFrom.has(packageOf(file)?.folder)) return true;
    return [...this.#assets.values()].some((one) => !one.isGuess && one.path === path);
  }

  #collides({ file, path }: Asset, all: readonly Asset[]): boolean {
    const others = [
      ...this.shared,
      ...all.filter((other) => other.file !== file).map((other) => other.path),
    ];
    if (path.startsWith(packageFolder))
      return others.some((other) => posix.basename(other) === posix.basename(path));
    const isAtThatPath = file === join(dirname(this.entry), path);
    return this.shared.includes(path) || (others.includes(path) && !isAtThatPath);
  }

  async #load(context: PluginContext, id: string) {
    if (id.startsWith(exportsPrefix))
      return { code: moduleScriptEntry(id.slice(exportsPrefix.length)), moduleType: 'js' };
    if (id.startsWith(inlinePrefix)) {
      const text = decodeURIComponent(id.slice(inlinePrefix.length));
      return { code: classicScriptModule(text, text), moduleType: 'js' };
    }
    const [, file, query] = withQuery.exec(id) ?? [];
    if (file === undefined) return undefined;
    if (query === 'url' && isInNodeModules(file)) this.#importedFrom.add(packageOf(file)!.folder);
    const name = posix.basename(this.#add(file, packageFolder + basename(file)).path);
    const url = new URL(encodeURIComponent(name), base).href;
    const code =
      query === 'lull-script'
        ? await this.#scriptModule(context, file, name)
        : query === 'instance'
          ? await wasmInstanceModule(file, url)
          : viteModules[query!]!(url);
    return { code, moduleType: 'js' };
  }

  async #scriptModule(context: PluginContext, file: string, name: string): Promise<string> {
    const text = await readText(file);
    if (/\.c?js$/.test(file) && host.isClassicScript(text))
      return classicScriptModule(name, await this.#rewrite(context, text, file));
    // A package may name a script that it never starts in a browser.
    const bundle = await this.bundle(exportsPrefix + file).catch((error: Error) => {
      if (!isInNodeModules(file) || !(error instanceof LullError)) throw error;
      return `throw new Error(${JSON.stringify(error.message)});`;
    });
    return moduleScriptModule(name, bundle);
  }

  /** Records the files that a module refers to, and rewrites it for their places in the job. */
  async #rewrite(context: PluginContext, source: string, module: string): Promise<string> {
    const key = `${module}\0${source}`;
    if (!this.#scans.has(key)) this.#scans.set(key, this.#scan(source, module));
    const { edits, importEdits } = await this.#scans.get(key)!;
    const canImport = this.#isFinal && this.scripts.length > 0;
    const code = applyEdits(source, canImport ? [...edits, ...importEdits] : edits);
    const renames = [];
    for (const { groups, index, 0: match } of code.matchAll(fileNames)) {
      const { lead = '', path = '' } = groups!;
      if (/^(?:from|import|require)\b/.test(lead)) continue;
      // Emscripten's data files come with WebAssembly. Others are too likely to be private.
      if (path.endsWith('.data') && !code.includes('.wasm')) continue;
      const isStarted = /Worker|importScripts/.test(lead) || /worker/i.test(posix.basename(path));
      if (isSourceFile(path) && !isStarted) continue;
      const asset = await this.#resolveAsset(context, path, module, lead.includes('URL'));
      if (asset === undefined) continue;
      const end = index + match.length - 1;
      const start = end - posix.basename(path).length;
      renames.push({ start, end, text: posix.basename(asset.path) });
    }
    return applyEdits(code, renames);
  }

  async #scan(code: string, module: string): Promise<ModuleScan> {
    const scan = await scanModule(code, module, this.entry);
    for (const guess of scan.cdnFiles)
      this.#add(guess.file, packageFolder + basename(guess.file), guess);
    for (const file of scan.filesToRead) this.packageFiles.set(jobPathOf(file, this.entry), file);
    for (const text of scan.inlineScripts) this.#inlineScripts.add(text);
    this.usesFs ||= scan.usesFs;
    this.readsSynchronously ||= scan.readsSynchronously;
    return scan;
  }

  /**
   * `isUrl`: the path is in `new URL(path, import.meta.url)`, where bundlers also accept a package
   * name.
   */
  async #resolveAsset(
    context: PluginContext,
    path: string,
    module: string,
    isUrl: boolean,
  ): Promise<Asset | undefined> {
    const ownPath = posix.normalize(`/${path}`).slice(1);
    const beside = join(dirname(module), path);
    const isOwn = !isInNodeModules(module);
    const isShared =
      this.shared.includes(ownPath) && (!isUrl || beside === join(dirname(this.entry), ownPath));
    if (isOwn && isShared && isBinary(path)) return undefined;
    if (this.packageFiles.has(jobPathOf(beside, this.entry))) return undefined;
    const file =
      isUrl && !(await isFile(beside))
        ? (await context.resolve(path, module))?.id.replace(/\?url$/, '')
        : beside;
    if (file === undefined || file === module || !(await isFile(file))) return undefined;
    return this.#add(
      file,
      isOwn && isBinary(file) && !isInNodeModules(file) ? ownPath : packageFolder + basename(file),
    );
  }

  /** `guess`: only a CDN address may name the file. */
  #add(file: string, path: string, guess?: CdnFile): Asset {
    const key = `${file}\0${path}`;
    const asset = this.#assets.get(key) ?? {
      file,
      path,
      isScript: isSourceFile(file),
      isShared: !isSourceFile(file) || mayBeFetched(file, guess),
      mention: guess?.mention ?? posix.basename(path),
      isGuess: true,
    };
    asset.isGuess &&= guess !== undefined;
    if (!this.#isFinal) this.#assets.set(key, asset);
    return asset;
  }
}

/** As in Vite and webpack, importing a binary file gives its URL. */
async function resolveImport(context: PluginContext, source: string, importer?: string) {
  const [, path = source, query] = withQuery.exec(source) ?? [];
  if (query === undefined && !isBinary(source)) return undefined;
  const found = await context.resolve(path, importer);
  if (found === null || found.id.startsWith('\0')) return found?.id;
  if (query === undefined) return isBinary(found.id) ? `${found.id}?url` : found.id;
  return `${found.id}?${source.endsWith('&url') ? 'url' : query}`;
}
