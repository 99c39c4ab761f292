// What the bundler needs from the place where it runs: Node with rolldown and the disk
// (web/client/node/bundler), or a page's Worker with esbuild and files in memory (page/).
import type { Program } from 'acorn';
import type { Plugin } from './plugin.ts';
import type { SourceMap } from './source-map.ts';

export interface EngineRun {
  readonly input: string;
  /** Paths in the source map are relative to it. */
  readonly folder: string;
  readonly plugins: readonly Plugin[];
  readonly resolution: ResolutionRules;
  /** The code that replaces each global, member of a global, or `typeof` of a global. */
  readonly define: Readonly<Record<string, string>>;
  /** The import that replaces each global, resolved from the module that uses it. */
  readonly inject: Readonly<Record<string, [module: string, name: string]>>;
}

/** These choose among a package's builds. */
export interface ResolutionRules {
  /** The conditions of `exports`, apart from `import`, `require` and `default`. */
  readonly conditions: readonly string[];
  /** Whether the `browser` field of package.json counts. */
  readonly isBrowser: boolean;
}

/** One ES module. */
export interface Chunk {
  readonly code: string;
  readonly exports: readonly string[];
  readonly map: SourceMap;
}

/** An engine rejects with this, for the first error in the code. */
export class EngineError extends Error {
  constructor(
    message: string,
    readonly id?: string,
    /** Lines count from 1, and columns from 0. */
    readonly place?: { readonly line: number; readonly column: number },
  ) {
    super(message);
  }
}

export interface FileStats {
  readonly isFile: boolean;
  readonly size: number;
}

/** Paths are absolute. */
export interface Files {
  read(file: string): Promise<Uint8Array<ArrayBuffer>>;
  /** Gives nothing if there is neither a file nor a folder. */
  stat(path: string): Promise<FileStats | undefined>;
  /** All files below the folder, without links, hidden files and nested packages. */
  list(folder: string): Promise<string[]>;
  /** The folder of the package that `importer` would get by this name. A page may install `version`. */
  findPackage(name: string, importer: string, version?: string): Promise<string | undefined>;
  /** What `require.resolve(name)` gives in `importer`, or nothing if it throws. */
  resolveRequire(name: string, importer: string): Promise<string | undefined>;
}

/** A subset of `node:path`. */
export interface Paths {
  readonly sep: string;
  basename(path: string): string;
  dirname(path: string): string;
  extname(path: string): string;
  isAbsolute(path: string): boolean;
  join(...parts: string[]): string;
  relative(from: string, to: string): string;
}

export interface BundlerHost {
  /** @throws EngineError */
  bundle(run: EngineRun): Promise<Chunk>;
  /** The extension picks the syntax. Code with a syntax error may give an empty program. */
  parse(code: string, extension: string): Program;
  /** Whether the text is a valid function body in strict mode. */
  isClassicScript(text: string): boolean;
  readonly files: Files;
  readonly paths: Paths;
  /** Messages and the paths in a job are relative to it. */
  workingFolder(): string;
  /** The shims import their packages as this file would. */
  readonly shimImporter: string;
  /** The submitter's environment variables. */
  variables(): Readonly<Record<string, string | undefined>>;
  /** Returns the end of a sentence that tells the user how to get the package. */
  howToInstall(specifier?: string): string;
}

export let host: BundlerHost;

/** A thread has one host at a time, which must be set before it bundles. */
export function setHost(chosen: BundlerHost): void {
  host = chosen;
}
