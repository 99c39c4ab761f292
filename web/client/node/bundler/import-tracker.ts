// A bundler plugin that tracks imports, and explains those that cannot work in the sandbox.
import { isBuiltin } from 'node:module';
import { relative } from 'node:path';
import type { Plugin } from 'rolldown';

const stub = '\0lull:missing:';
export const isInNodeModules = (file: string) => /[\\/]node_modules[\\/]/.test(file);

export class ImportTracker {
  /** For each file: its first importer, and the specifier that was used. */
  readonly #importers = new Map<string, { readonly importer: string; readonly source: string }>();
  readonly #refusals = new Set<string>();

  constructor(private readonly folder: string) {}

  /**
   * An unavailable import throws only when loaded, because many packages try Node's built-ins and
   * work without them.
   */
  get plugin(): Plugin {
    const importers = this.#importers;
    const refuse = (source: string, importer: string) => stub + this.#refuse(source, importer);
    return {
      name: 'lull:imports',
      async resolveId(source, importer, options) {
        if (importer === undefined) return undefined;
        const found = await this.resolve(source, importer, { ...options, skipSelf: true });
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
  describeImporter(file: string): string {
    const name = (own: string) => relative(this.folder, own);
    let by = isInNodeModules(file) ? this.#importers.get(file) : undefined;
    while (by !== undefined && isInNodeModules(by.importer)) by = this.#importers.get(by.importer);
    return by === undefined ? name(file) : `${name(by.importer)} imports "${by.source}", which`;
  }

  #refuse(source: string, importer: string): string {
    const message = `${this.describeImporter(importer)} ${isInNodeModules(importer) ? 'needs' : 'imports'} "${source}", ${unavailableReason(source)}`;
    this.#refusals.add(message);
    return message;
  }
}

function unavailableReason(source: string): string {
  if (isBuiltin(source)) return 'which is built into Node, but jobs run in a Web Worker.';
  if (source.endsWith('.node')) return 'which is a native addon, but jobs run in a Web Worker.';
  if (/^[a-z]+:/i.test(source)) return 'but jobs have no network access: install it with npm.';
  if (/^[./]/.test(source)) return 'which does not exist.';
  return `which is not installed: run "npm install ${source}".`;
}
