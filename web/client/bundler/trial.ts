// The trial load of a bundle: a package that needs more than the sandbox has must fail before the
// job is submitted. No item is run, and nothing that happens there changes the bundle.

/** A bundle whose default export is not the module's own has the module's exports under this name. */
export const ownExportsName = 'lull$exports';

/** The files that a bundle loads at run time, by their paths in the job. A string is a host's path. */
export type Assets = Readonly<Record<string, string | File>>;

export interface ModuleLoadError {
  readonly name: string;
  readonly message: string;
  /** The stack gives positions in the bundle as `code:line:column`. */
  readonly stack: string;
}

/** Empty if the trial has timed out or given up. */
export interface Trial {
  /** What the module has thrown while loading. */
  readonly thrown?: ModuleLoadError | undefined;
  /** The text of each function that it exports. */
  readonly functions?: ReadonlyMap<string, string>;
}

export type TrialLoad = (code: string, assets: Assets) => Promise<Trial>;
