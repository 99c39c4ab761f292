// Runtime-specific steps that run on a job before it is stored.
import { defaultRuntime, type Runtime } from '../../api/runtimes.ts';
import { listSharedFiles, type SharedFileInput } from '../inputs/list-shared-files.ts';
import { checkPlaceholders, checkPrograms } from './program-check.ts';
import type { PackageSources } from './python-packages.ts';
import { withStoppablePrograms, type PreparationContext } from './make-programs-stoppable.ts';
import type { JobSpec } from '../../api/types.ts';
import { usesCheckpoints } from '../../../data/text/code/uses-checkpoints.ts';

/** All steps throw LullError 'bad-input' for a job that no donor could run. */
interface Preparation {
  /** Returns the files to store in place of the submitted ones. Runs first, and only once. */
  readonly files?: (
    spec: JobSpec,
    context: PreparationContext,
  ) => Promise<readonly SharedFileInput[]>;
  /**
   * Adds what follows from the code, such as Python packages and checkpoints. Stored code is not
   * inspected. Runs again if the kernel restarts meanwhile.
   */
  readonly complete?: (spec: JobSpec, sources: PackageSources) => Promise<JobSpec>;
  /** Runs once an input table has been parsed. */
  readonly checkColumns?: (spec: JobSpec, columns: readonly string[]) => void;
}

const preparations: Readonly<Record<Runtime, Preparation>> = {
  js: {
    complete: async (spec) => ({
      ...spec,
      checkpoints:
        spec.checkpoints ??
        (typeof spec.code === 'string' && (await usesCheckpoints('js', spec.code))),
    }),
  },
  python: {
    async complete(spec, sources) {
      // Loaded lazily, to keep it out of the first page.
      const { someModule, withPythonPackages } = await import('./python-packages.ts');
      const checkpoints =
        spec.checkpoints ??
        (await someModule(spec, sources, (code) => usesCheckpoints('python', code)));
      return withPythonPackages({ ...spec, checkpoints }, sources);
    },
  },
  wasi: {
    files: async (spec, context) => {
      await checkPrograms(spec);
      checkPlaceholders(spec);
      return withStoppablePrograms(listSharedFiles(spec), spec, context);
    },
    checkColumns: checkPlaceholders,
  },
};

export const preparationOf = ({ runtime = defaultRuntime }: JobSpec): Preparation =>
  preparations[runtime];
