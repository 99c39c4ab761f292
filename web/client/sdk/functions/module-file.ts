// A module on disk as a job's code. Only Node can read and bundle one.
import type { JobSpec } from '../../api/types.ts';
import { badInput } from '../errors.ts';

export interface ModuleBundle {
  readonly code: string;
  /** The job's shared files, and those that the code loads by itself. */
  readonly shared: NonNullable<JobSpec['shared']>;
  /** Maps a stack trace from a donor to the source files. */
  mapStack(stack: string): string;
}

/** @throws LullError 'bad-input' if the module cannot work on donors */
export type ModuleBundler = (file: ModuleFile, shared: JobSpec['shared']) => Promise<ModuleBundle>;

export class ModuleFile {
  #bundle: Promise<ModuleBundle> | undefined;

  /** @param spreadsItems each item is a list of arguments, as for a wrapped function */
  constructor(
    readonly url: URL,
    readonly spreadsItems = false,
  ) {}

  get name(): string {
    return decodeURIComponent(this.url.pathname.split('/').at(-1)!);
  }

  /** Bundles once, so that all jobs of a wrapped function run the same code. */
  bundle(bundler: ModuleBundler | undefined, shared: JobSpec['shared']): Promise<ModuleBundle> {
    if (bundler === undefined)
      throw badInput('Only Node takes the URL of a module. In a page, pass its bundled source.');
    return (this.#bundle ??= bundler(this, shared));
  }
}

export const moduleFileOf = (code: unknown): ModuleFile | undefined =>
  code instanceof URL ? new ModuleFile(code) : code instanceof ModuleFile ? code : undefined;
