// A bundler plugin that tracks imports, and explains those that cannot work in the sandbox.
import { parseSpecifier } from '../../data/packages/npm-specifier.ts';
import { host } from './host.ts';
import { isBuiltin } from './node-builtins.ts';
import { dirname, relative } from './paths.ts';
import type { Plugin } from './plugin.ts';
import { isInNodeModules, packageOf } from './packages.ts';
import { polyfillOf } from './polyfills.ts';

/** An import of a package from a CDN, without a version. */
const cdnModule =
  /^https:\/\/(?:esm\.sh|esm\.run|unpkg\.com|cdn\.jsdelivr\.net\/npm)\/((?:@[^/]+\/)?[^/@]+)(\/(?!\+esm).+?)?(?:\/\+esm)?$/;
const stub = '\0lull:missing:';

const isOwn = (id: string) => !isInNodeModules(id) && !id.startsWith('\0');

export class ImportTracker {
  /** For each file: its first importer, and the specifier that was used. */
  readonly #importers = new Map<string, { readonly importer: string; readonly source: string }>();
  readonly #ownFiles = new Map<string, string>();
  readonly #refusals = new Set<string>();

  constructor(
    private readonly entry: string,
    private readonly canReadFiles: boolean,
  ) {}

  /**
   * An unavailable import throws only when loaded, because many packages try Node's built-ins and
   * work without them.
   */
  get plugin(): Plugin {
    const [importers, { canReadFiles }] = [this.#importers, this];
    const refuse = async (source: string, importer: string) =>
      stub + this.#refuse(source, importer, await unavailableReason(source, importer));
    return {
      name: 'lull:imports',
      transform: (code, id) => void (isOwn(id) && this.#ownFiles.set(id, code)),
      async resolveId(source, importer, options) {
        if (importer === undefined) return undefined;
        const polyfill = polyfillOf(source, canReadFiles, isOwn(importer));
        const installed = source.replace(cdnModule, '$1$2');
        const resolved = await this.resolve(installed, importer, options);
        // A package's `browser` field may replace one of Node's modules. Otherwise, as in Node, the
        // name does not mean an installed package.
        const isReplaced =
          resolved?.external === false &&
          packageOf(resolved.id)?.name !== source.replace(/^node:/, '');
        const found = polyfill && !isReplaced ? { id: polyfill, external: false } : resolved;
        if (found === null || found.external !== false || found.id.endsWith('.node'))
          return refuse(source, importer);
        if (!importers.has(found.id)) importers.set(found.id, { importer, source });
        return found;
      },
      // A CommonJS stub, so that any name can be imported from it.
      load: (id) =>
        id.startsWith(stub)
          ? `exports.default = null; throw new Error(${JSON.stringify(id.slice(stub.length))});`
          : undefined,
    };
  }

  /** A plugin for a later run, which bundles only the scripts that have turned out to be the user's. */
  get withoutPackages(): Plugin {
    const files = this.#ownFiles;
    return {
      name: 'lull:without-packages',
      async resolveId(source, importer, options) {
        if (importer === undefined) return source;
        const found = await this.resolve(source, importer, options);
        const isOwnScript = found && files.has(found.id) && /\.[cm]?[jt]sx?$/.test(found.id);
        return isOwnScript ? found : { id: source, external: true };
      },
    };
  }

  get ownFiles(): string[] {
    return [...this.#ownFiles.keys()];
  }

  /** The text of the user's own files. */
  get ownCode(): string {
    return [...this.#ownFiles.values()].join('\n');
  }

  get isEmpty(): boolean {
    return this.#importers.size === 0 && this.#refusals.size === 0;
  }

  /** Whether `message` comes from the stub of an unavailable import. */
  isRefusal(message: string): boolean {
    return this.#refusals.has(message);
  }

  /**
   * The subject of an error message: the user's own file, and the package through which it imports
   * `file`.
   */
  describeImporter(file = this.entry): string {
    const name = (own: string) => relative(dirname(this.entry), own);
    let by = isOwn(file) ? undefined : this.#importers.get(file);
    while (by !== undefined && !isOwn(by.importer)) by = this.#importers.get(by.importer);
    return by === undefined ? name(file) : `${name(by.importer)} imports "${by.source}", which`;
  }

  #refuse(source: string, importer: string, reason: string): string {
    const message = `${this.describeImporter(importer)} ${isInNodeModules(importer) ? 'needs' : 'imports'} "${source}", ${reason}`;
    this.#refusals.add(message);
    return message;
  }
}

export const useAnother = 'Use a package that works there, in JavaScript or WebAssembly.';

async function unavailableReason(source: string, importer: string): Promise<string> {
  if (isBuiltin(source))
    return `which is built into Node, but jobs run in a Web Worker. ${useAnother}`;
  if (source.endsWith('.node'))
    return `which is a native addon, but jobs run in a Web Worker. ${useAnother}`;
  const { name, subpath } = parseSpecifier(source) ?? {};
  if (subpath && (await host.files.findPackage(source.slice(0, -subpath.length), importer)))
    return `but ${name} has no such file, or does not export it.`;
  if (/^[a-z]+:/i.test(source)) return `but jobs have no network access: ${host.howToInstall()}`;
  if (/^[./]/.test(source)) return 'which does not exist.';
  return `which is not installed: ${host.howToInstall(source)}`;
}
