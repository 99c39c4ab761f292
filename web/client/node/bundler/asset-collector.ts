/// <reference types="vite/client" />
// Finds the files that bundled code loads at run time: WebAssembly, its data, models, and Worker
// scripts. They are sent as shared files, and the code reads them through shims for `fetch` and
// similar APIs (shims/).
//
// The user's own files are looked up by path, and those of packages by name alone. If two files
// have the same path or name, the strings that refer to them are rewritten.
import { readFile, stat } from 'node:fs/promises';
import { basename, dirname, join, posix } from 'node:path';
import { compileFunction } from 'node:vm';
import type { Plugin, PluginContext } from 'rolldown';
import { isInNodeModules } from './import-tracker.ts';

/** The value of `import.meta.url` in a job. */
export const moduleUrl = 'https://job.invalid/job.mjs';
/** The entry point of a bundle with shims. */
export const entryWithShims = '\0lull:entry';

const packageFolder = '.lull/assets/';
const [urlPrefix, scriptPrefix, shimPrefix] = ['\0lull:url:', '\0lull:script:', '\0lull:stand-in:'];
const shims = {
  fetch: () => import('./shims/fetch.ts?raw'),
  worker: () => import('./shims/worker.ts?raw'),
};

const isBinary = (file: string) => /\.(?:wasm|data|onnx|ort)$/.test(file);
const fileNames =
  /(?<lead>\b(?:from|import|require|new\s+URL)\s*\(?\s*)?(?<quote>["'`])(?<path>[\w@./-]*(?:\.(?:wasm|data|onnx|ort)|worker[\w.-]*\.js))\k<quote>/g;

interface Asset {
  readonly file: string;
  /** Its path in the job. For a script, only the name matters. */
  path: string;
  /** The text of a Worker's script. */
  readonly script: string | undefined;
}

/**
 * Bundle once with `plugin` to find the files. If `finalize` returns true, bundle again from
 * `entryWithShims`.
 */
export class AssetCollector {
  /** Keyed by file and requested path. */
  readonly #assets = new Map<string, Asset>();
  /** The user's code loads a file in a way that works only with the shims. */
  #isExplicit = false;
  #namesSharedFile = false;

  /** `shared`: the paths of the job's other shared files. */
  constructor(
    private readonly entry: string,
    private readonly shared: readonly string[],
    private readonly spreadsItems: boolean,
  ) {}

  /** The files to share, by their paths in the job. */
  get files(): Record<string, string> {
    return Object.fromEntries(
      [...this.#assets.values()]
        .filter(({ script }) => script === undefined)
        .map(({ path, file }) => [path, file]),
    );
  }

  /** Whether the bundle loads files. If so, each gets a unique path. */
  finalize(bundle: string): boolean {
    const code = [bundle, ...[...this.#assets.values()].map(({ script }) => script)].join('\n');
    // Tree shaking may have removed the code that named it.
    for (const [key, { path }] of this.#assets)
      if (!code.includes(posix.basename(path))) this.#assets.delete(key);
    const paths = Object.keys(this.files);
    const isFetched = (paths.length > 0 || this.#namesSharedFile) && /\bfetch\b/.test(code);
    if (
      !this.spreadsItems &&
      !this.#isExplicit &&
      !isFetched &&
      !paths.some((path) => path.startsWith(packageFolder))
    )
      return false;
    // All colliding files are renamed, so that a computed name finds no file rather than the wrong
    // one.
    const all = [...this.#assets.values()].toSorted((a, b) => (a.file < b.file ? -1 : 1));
    for (const [at, asset] of all.filter((one) => this.#collides(one, all)).entries())
      asset.path = asset.path.replace(/(?=\.[^.]+$)/, `.lull${at + 1}`);
    return true;
  }

  get plugin(): Plugin {
    const resolveImport = this.#resolveImport.bind(this);
    const [load, rewrite] = [this.#load.bind(this), this.#rewrite.bind(this)];
    return {
      name: 'lull:assets',
      resolveId(source, importer) {
        return source.startsWith('\0lull:') ? source : resolveImport(this, source, importer);
      },
      load(id) {
        return load(this, id);
      },
      async transform(code, id) {
        if (id.startsWith('\0') && !id.startsWith(scriptPrefix)) return undefined;
        const rewritten = await rewrite(this, code, id.replace(scriptPrefix, ''));
        // Line numbers do not change, so no source map is needed.
        return rewritten === code ? undefined : { code: rewritten, map: null };
      },
    };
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

  /** As in Vite and webpack, importing such a file gives its URL. */
  async #resolveImport(
    context: PluginContext,
    source: string,
    importer: string | undefined,
  ): Promise<string | undefined> {
    const isUrl = source.endsWith('?url');
    if (importer === undefined || !(isUrl || isBinary(source))) return undefined;
    const found = await context.resolve(source.replace(/\?url$/, ''), importer, { skipSelf: true });
    return found !== null && !found.id.startsWith('\0') && (isUrl || isBinary(found.id))
      ? urlPrefix + found.id
      : found?.id;
  }

  async #load(context: PluginContext, id: string) {
    if (id === entryWithShims) {
      const scripts = [...this.#assets.values()]
        .filter(({ script }) => script !== undefined)
        .map(({ file }) => scriptPrefix + file);
      const imports = [`${shimPrefix}fetch`, ...scripts]
        .map((one) => `import ${JSON.stringify(one)};\n`)
        .join('');
      const entry = JSON.stringify(this.entry);
      const run = this.spreadsItems ? '(given, task) => run(...given, task)' : 'run';
      return `${imports}import run from ${entry};\nexport * from ${entry};\nexport default ${run};`;
    }
    if (id.startsWith(shimPrefix)) {
      const { default: code } = await shims[id.slice(shimPrefix.length) as keyof typeof shims]();
      return { code, moduleType: 'ts' };
    }
    if (id.startsWith(urlPrefix)) {
      this.#isExplicit = true;
      const file = id.slice(urlPrefix.length);
      const { path } = await this.#add(context, file, packageFolder + basename(file));
      return {
        code: `export default ${JSON.stringify(new URL(encodeURIComponent(posix.basename(path)), moduleUrl))};`,
        moduleType: 'js',
      };
    }
    if (!id.startsWith(scriptPrefix)) return undefined;
    const file = id.slice(scriptPrefix.length);
    const { path, script } = await this.#add(context, file, packageFolder + basename(file));
    return { code: workerModule(posix.basename(path), script!), moduleType: 'js' };
  }

  /**
   * Records the files that the module's string literals refer to, and rewrites those literals to
   * the files' names in the job.
   */
  async #rewrite(context: PluginContext, code: string, module: string): Promise<string> {
    let rewritten = '';
    let done = 0;
    for (const { groups, index, 0: match } of code.matchAll(fileNames)) {
      const { lead = '', path = '' } = groups!;
      // Emscripten's data files come with WebAssembly. Others are too likely to be private.
      if (
        /^(?:from|import|require)/.test(lead) ||
        (path.endsWith('.data') && !code.includes('.wasm'))
      )
        continue;
      const asset = await this.#resolveAsset(context, path, module, lead !== '');
      if (asset === undefined) continue;
      const end = index + match.length - 1;
      rewritten += code.slice(done, end - posix.basename(path).length) + posix.basename(asset.path);
      done = end;
    }
    return rewritten + code.slice(done);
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
    if (
      isOwn &&
      this.shared.includes(ownPath) &&
      (!isUrl || beside === join(dirname(this.entry), ownPath))
    ) {
      this.#namesSharedFile = true;
      return undefined;
    }
    const file =
      isUrl && !(await isFile(beside))
        ? (await context.resolve(path, module))?.id.replace(urlPrefix, '')
        : beside;
    if (
      file === undefined ||
      !(await isFile(file)) ||
      !(isBinary(file) || (await classicScriptIn(file)) !== undefined)
    )
      return undefined;
    this.#isExplicit ||= isOwn && isUrl && !isBinary(file);
    return this.#add(
      context,
      file,
      isOwn && isBinary(file) && !isInNodeModules(file) ? ownPath : packageFolder + basename(file),
    );
  }

  async #add(context: PluginContext, file: string, path: string): Promise<Asset> {
    const [key, script] = [`${file}\0${path}`, await classicScriptIn(file)];
    const existing = this.#assets.get(key);
    if (existing !== undefined) return existing;
    const asset = { file, path, script };
    this.#assets.set(key, asset);
    // A script is bundled only in the second pass, but its files must be found in the first.
    if (script !== undefined) await this.#rewrite(context, script, file);
    return asset;
  }
}

/**
 * Parameters shadow the globals that differ from the job's, and Node's globals, which the bundler
 * would resolve.
 */
const workerModule = (
  name: string,
  script: string,
) => `import { registerScript } from ${JSON.stringify(`${shimPrefix}worker`)};
registerScript(${JSON.stringify(name)}, (scope) => (function (self, globalThis, postMessage, addEventListener, close, onmessage, require, module, exports) {
${script}
;return onmessage;
}).call(scope, scope, scope, scope.postMessage, scope.addEventListener, scope.close));`;

const isFile = async (path: string) => (await stat(path).catch(() => undefined))?.isFile() === true;

/** Undefined unless the file's text is a valid function body in strict mode. */
async function classicScriptIn(file: string): Promise<string | undefined> {
  if (!file.endsWith('.js')) return undefined;
  try {
    const text = await readFile(file, 'utf8');
    compileFunction(`'use strict';${text}`);
    return text;
  } catch {
    return undefined;
  }
}
