// A module on disk as a job's code. Only Node can read and bundle one.
import { jobNameCharsMax } from '../../../protocol/limits.ts';
import type { JobSpec, ModuleOptions } from '../../api/types.ts';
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
    readonly exportName?: string,
    readonly spreadsItems = false,
  ) {}

  get name(): string {
    return moduleNameOf(decodeURIComponent(this.url.pathname.split('/').at(-1)!), this.exportName);
  }

  /** Bundles once, so that all jobs of a wrapped function run the same code. */
  bundle(bundler: ModuleBundler | undefined, shared: JobSpec['shared']): Promise<ModuleBundle> {
    if (bundler === undefined)
      throw badInput('Only Node takes the URL of a module. In a page, pass its bundled source.');
    return (this.#bundle ??= bundler(this, shared));
  }
}

/** The default name of a module's job. */
export const moduleNameOf = (file: string, exportName: string | undefined): string =>
  (exportName === undefined ? file : `${file}#${exportName}`).slice(0, jobNameCharsMax);

/**
 * The module that a job's code refers to, if any.
 * @throws LullError 'bad-input' for an invalid `export`
 */
export function moduleFileOf(
  code: unknown,
  options: object | undefined,
  spreadsItems = false,
): ModuleFile | undefined {
  if (code instanceof ModuleFile) return code;
  const name: unknown = (options as ModuleOptions | undefined)?.export;
  if (name !== undefined && typeof name !== 'string')
    throw badInput('"export" must be the name of a function that the module exports.');
  if (code instanceof URL) return new ModuleFile(code, name, spreadsItems);
  if (name !== undefined) throw badInput('"export" works only with the URL of a module.');
  return undefined;
}
