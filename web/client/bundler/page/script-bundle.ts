// What a page gives to the bundler, and what it gets back.
import type { Lock } from '../../../data/packages/npm-lock.ts';
import type { RegistryClient } from '../../../data/packages/registry-client.ts';
import type { ModuleFile } from '../../../data/text/code/attached-source.ts';
import type { SourceMap } from '../source-map.ts';
import type { Trial } from '../trial.ts';

export interface Script {
  /** The entry comes first. A file's extension picks its syntax. */
  readonly files: readonly ModuleFile[];
  /** The job's shared files; absent for code that cannot read any, such as a reduce step. */
  readonly shared?: Readonly<Record<string, { readonly size: number }>> | undefined;
  /** Imports that it lacks get the newest version that fits. */
  readonly lock?: Lock | undefined;
}

export interface BundleControls {
  /** Loads the code in the sandbox, where it can read the job's shared files and `assets`. */
  readonly trialLoad: (code: string, assets: Readonly<Record<string, File>>) => Promise<Trial>;
  /** Receives a phrase that says what is being done. */
  readonly onProgress?: ((text: string) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface ScriptBundle {
  /** One module. If the script has `shared`, it is the code as a job runs it. */
  readonly code: string;
  /** The files that the code loads at run time, by their paths among the job's shared files. */
  readonly assets: Readonly<Record<string, File>>;
  /** It holds exactly the packages that this bundle uses. */
  readonly lock: Lock;
  /** The paths of the script's files that the entry reaches, its own included. */
  readonly usedFiles: readonly string[];
  /** Its sources include the paths of the script's files. It is absent if the entry is unchanged. */
  readonly map?: SourceMap | undefined;
}

/** Rejects with the signal's reason, or with an error that names the file or the package. */
export type BundleScript = (script: Script, controls: BundleControls) => Promise<ScriptBundle>;

export type NpmRegistry = Pick<RegistryClient, 'npmPackage' | 'npmTarball'>;
