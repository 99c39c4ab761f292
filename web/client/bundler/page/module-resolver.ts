// Node's algorithm for finding an imported file, with the additions of bundlers: the fields `module`
// and `browser`, and TypeScript's extensions. esbuild's own resolver needs a disk.
import { dirname, join } from 'pathe';
import { exports as exportsOf, imports as importsOf } from 'resolve.exports';
import { parseSpecifier } from '../../../data/packages/npm-specifier.ts';
import type { ResolutionRules } from '../host.ts';
import { isBuiltin } from '../node-builtins.ts';
import { nodeModules } from '../polyfills.ts';
import type { MemoryFiles } from './memory-files.ts';

/** The id of a module that a `browser` field has turned off. */
export const emptyModule = '\0lull:empty';

export interface Manifest {
  readonly name: string;
  readonly type?: unknown;
  readonly main?: unknown;
  readonly module?: unknown;
  readonly browser?: unknown;
  readonly sideEffects?: unknown;
  readonly exports?: string;
}

/** Gives the folder of the package. It may first have to install it. */
export type FindPackage = (specifier: string, importer: string) => Promise<string | undefined>;

interface Request {
  readonly conditions: readonly string[];
  readonly mainFields: readonly ('browser' | 'module' | 'main')[];
}

const extensions = ['', '.tsx', '.ts', '.jsx', '.js', '.json'];
const isPath = (source: string) => /^(?:\.\.?(?:\/|$)|\/)/.test(source);

export class ModuleResolver {
  readonly #manifests = new Map<string, Manifest | undefined>();

  constructor(
    private readonly files: MemoryFiles,
    private readonly findPackage: FindPackage,
  ) {}

  resolveImport(source: string, importer: string, rules: ResolutionRules, isRequire: boolean) {
    return this.#resolve(source, importer, {
      conditions: [...rules.conditions, isRequire ? 'require' : 'import'],
      mainFields: rules.isBrowser ? ['browser', 'module', 'main'] : ['module', 'main'],
    });
  }

  /** As in Node, the name of one of its modules stands for itself. */
  async resolveRequire(source: string, importer: string): Promise<string | undefined> {
    if (isBuiltin(source)) return source;
    return this.#resolve(source, importer, {
      conditions: ['node', 'require'],
      mainFields: ['main'],
    });
  }

  /** The nearest package.json above the file. */
  scopeOf(file: string): { folder: string; manifest: Manifest } | undefined {
    const folder = dirname(file);
    if (folder === file) return undefined;
    const manifest = this.#manifestIn(folder);
    return manifest ? { folder, manifest } : this.scopeOf(folder);
  }

  async #resolve(source: string, importer: string, request: Request): Promise<string | undefined> {
    const replacement = this.#replacementsFor(importer, request).find(([key]) => key === source);
    const file =
      replacement && !isPath(source)
        ? await this.#replace(replacement, request)
        : await this.#find(source, importer, request);
    if (file === undefined || file === emptyModule) return file;
    const other = this.#replacementsFor(file, request).find(
      ([key, , folder]) => /^\.\/|\.\w+$/.test(key) && this.#asFile(join(folder, key)) === file,
    );
    return other ? this.#replace(other, request) : file;
  }

  /** The entries of the `browser` field that applies to the file, each with its folder. */
  #replacementsFor(file: string, { mainFields }: Request): [string, unknown, string][] {
    if (!mainFields.includes('browser')) return [];
    let scope = this.scopeOf(file);
    // A package may have further manifests that only set the type of a folder's modules.
    while (scope && !scope.manifest.name) scope = this.scopeOf(scope.folder);
    const browser = scope?.manifest.browser;
    if (!scope || typeof browser !== 'object' || browser === null) return [];
    return Object.entries(browser).map(([key, value]) => [key, value, scope.folder]);
  }

  async #replace([, value, folder]: [string, unknown, string], request: Request) {
    if (typeof value !== 'string') return emptyModule;
    return (
      (await this.#find(value, join(folder, 'package.json'), request)) ??
      this.#asFile(join(folder, value))
    );
  }

  async #find(source: string, importer: string, request: Request): Promise<string | undefined> {
    if (isPath(source))
      return this.#asPath(
        source.startsWith('/') ? source : join(dirname(importer), source),
        request,
      );
    if (source.startsWith('#')) {
      const scope = this.scopeOf(importer);
      const [target] = scope ? targetsOf(importsOf, scope.manifest, source, request) : [];
      return target && this.#find(target, join(scope!.folder, 'package.json'), request);
    }
    // A polyfill would replace the package of this name, so it is not worth a download.
    if (Object.hasOwn(nodeModules, source)) return undefined;
    const folder = await this.findPackage(source, importer);
    if (folder === undefined) return undefined;
    const { subpath } = parseSpecifier(source)!;
    const manifest = this.#manifestIn(folder);
    if (!manifest?.exports) return this.#asPath(folder + (subpath || '/'), request);
    return targetsOf(exportsOf, manifest, `.${subpath.replace(/^\/$/, '')}`, request)
      .map((target) => join(folder, target))
      .find((file) => this.files.isFile(file));
  }

  #asFile(path: string): string | undefined {
    return [
      ...extensions.map((extension) => path + extension),
      // TypeScript imports a file by the name that it will have when compiled.
      path.replace(/\.([cm]?)js(x?)$/, '.$1ts$2'),
      path.replace(/\.js$/, '.tsx'),
    ].find((file) => this.files.isFile(file));
  }

  #asPath(path: string, { mainFields }: Request): string | undefined {
    const file = this.#asFile(join(path));
    if (file !== undefined) return file;
    const manifest = this.#manifestIn(path);
    const mains = mainFields
      .map((field) => manifest?.[field])
      .filter((one) => typeof one === 'string');
    return [...mains.flatMap((main) => [main, `${main}/index`]), 'index']
      .map((one) => this.#asFile(join(path, one)))
      .find((one) => one !== undefined);
  }

  #manifestIn(folder: string): Manifest | undefined {
    const file = join(folder, 'package.json');
    if (!this.files.isFile(file)) return undefined;
    if (!this.#manifests.has(file))
      this.#manifests.set(file, parseManifest(this.files.readText(file)));
    return this.#manifests.get(file);
  }
}

function parseManifest(text: string): Manifest | undefined {
  try {
    return Object(JSON.parse(text)) as Manifest;
  } catch {
    return undefined;
  }
}

function targetsOf(
  lookUp: typeof exportsOf | typeof importsOf,
  manifest: Manifest,
  path: string,
  { conditions }: Request,
): readonly string[] {
  try {
    return lookUp(manifest as never, path, { unsafe: true, conditions }) ?? [];
  } catch {
    // The package does not export this path.
    return [];
  }
}
