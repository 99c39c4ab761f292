// Who imports what, and what of it the sandbox cannot have.
import { isBuiltin } from 'node:module';
import { relative } from 'node:path';
import type { Plugin } from 'rolldown';

const stub = '\0lull:missing:';
export const isOfPackage = (file: string) => /[\\/]node_modules[\\/]/.test(file);

export class Imports {
  /** By file: who has imported it first, and as what. */
  readonly #importers = new Map<string, { readonly importer: string; readonly source: string }>();
  readonly #refusals = new Set<string>();

  constructor(private readonly folder: string) {}

  /** What is missing throws when it is loaded, not before: many packages ask for parts of Node, and do without them. */
  get plugin(): Plugin {
    const importers = this.#importers;
    const refuse = (source: string, importer: string) => stub + this.#refuse(source, importer);
    return {
      name: 'lull:imports',
      async resolveId(source, importer, options) {
        if (importer === undefined) return undefined;
        const found = await this.resolve(source, importer, { ...options, skipSelf: true });
        if (found === null || found.external !== false || found.id.endsWith('.node')) return refuse(source, importer);
        if (!importers.has(found.id)) importers.set(found.id, { importer, source });
        return found;
      },
      // As CommonJS, of which any name can be imported.
      load: (id) =>
        id.startsWith(stub) ? `exports.default = null; throw new Error(${JSON.stringify(id.slice(stub.length))});` : undefined,
    };
  }

  get areNone(): boolean {
    return this.#importers.size === 0 && this.#refusals.size === 0;
  }

  /** Whether an error of this message is one of ours. */
  refuses(message: string): boolean {
    return this.#refusals.has(message);
  }

  /** For people, the beginning of a sentence: their own file, and the package by which it leads to `file`. */
  userOf(file: string): string {
    const name = (own: string) => relative(this.folder, own);
    let by = isOfPackage(file) ? this.#importers.get(file) : undefined;
    while (by !== undefined && isOfPackage(by.importer)) by = this.#importers.get(by.importer);
    return by === undefined ? name(file) : `${name(by.importer)} imports "${by.source}", which`;
  }

  #refuse(source: string, importer: string): string {
    const sentence = `${this.userOf(importer)} ${isOfPackage(importer) ? 'needs' : 'imports'} "${source}", ${whyNot(source)}`;
    this.#refusals.add(sentence);
    return sentence;
  }
}

function whyNot(source: string): string {
  if (isBuiltin(source)) return 'which is a part of Node: jobs run in a Worker of a browser.';
  if (source.endsWith('.node')) return 'which is compiled for this machine: jobs run in a Worker of a browser.';
  if (/^[a-z]+:/i.test(source)) return 'and jobs have no network to fetch it from: install it with npm.';
  if (/^[./]/.test(source)) return 'and there is no such file.';
  return `which is not installed: run "npm install ${source}".`;
}
