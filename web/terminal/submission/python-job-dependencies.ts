// Collects a Python job's local modules and packages, and samples its results for --cross-check.
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { importsOf } from '../../client/sdk/runtimes/scan-python-imports.ts';
import { allowsVersion } from '../../client/sdk/runtimes/script-metadata.ts';
import type { Job } from '../../client/api/types.ts';
import { withoutEffects } from '../../data/text/json/without-effects.ts';
import { pathExists, type InputFiles } from '../input/input-files.ts';
import {
  LocalPythonError,
  type LocalPackages,
  type LocalPython,
  type PackageIndex,
  type PythonProgram,
} from './local-python.ts';
import { withoutComments, withoutUnused } from './unused-python.ts';

export interface PythonImports {
  /** The job's own code, without what it does not use. */
  readonly code: string;
  /**
   * The modules beside the job's file that it imports, directly or not, by their paths in the job.
   */
  readonly files: Readonly<Record<string, File>>;
  /** Its other imports, except the standard library. */
  readonly libraries: readonly string[];
}

/** Files in `shared` win over those beside `file`. */
export async function pythonImportsOf(
  file: string,
  code: string,
  reduce: string,
  shared: Readonly<Record<string, File>>,
  inputFiles: InputFiles,
): Promise<PythonImports> {
  const onDisk = (path: string) => join(dirname(file), path);
  const read = async (path: string) => shared[path]?.text() ?? readFile(onDisk(path), 'utf8');
  const { imports, files } = await importsOf(`${code}\n${reduce}`, {
    has: (path) => Object.hasOwn(shared, path) || pathExists(onDisk(path)),
    text: read,
  });
  const modules = await Promise.all(files.map(async (path) => ({ path, text: await read(path) })));
  const own = [code, reduce].map((text) => ({ path: '', text }));
  const [used = code, , ...texts] = withoutUnused([...own, ...modules]);
  const added = files.map(async (path, at) => {
    if (shared[path]) return [path, shared[path]] as const;
    const whole = await inputFiles.add(onDisk(path));
    // The text was read as UTF-8, and its first lines may declare another encoding.
    if (/^(?:.*\n)?#.*coding[:=](?!\s*utf-?8)/i.test(texts[at]!)) return [path, whole] as const;
    const { name, type, lastModified } = whole;
    return [path, new File([withoutComments(texts[at]!)], name, { type, lastModified })] as const;
  });
  const libraries = imports.map(({ module }) => module);
  return { code: used, files: Object.fromEntries(await Promise.all(added)), libraries };
}

/**
 * Ignores failures of the local Python: the job may not need these wheels, and is refused with a
 * clear message if it does.
 */
export async function localPackages(
  python: LocalPython | undefined,
  program: PythonProgram,
  site: PackageIndex,
): Promise<LocalPackages> {
  try {
    if (python && program.libraries?.length) {
      const { wheels, shared } = await python.packages(program, site);
      // The script's own demands outrank what happens to be installed here.
      const isAllowed = ({ name }: File) =>
        allowsVersion(program.code, ...(name.split('-', 2) as [string, string]));
      return { wheels: wheels.filter(isAllowed), shared };
    }
  } catch (error) {
    if (!(error instanceof LocalPythonError)) throw error;
  }
  return { wheels: [], shared: {} };
}

/** The items and results at `indexes`, which ascend. */
export async function crossCheckSample(
  job: Job,
  indexes: readonly number[],
): Promise<[index: number, item: unknown, value: unknown][]> {
  const pending = indexes.toReversed();
  const cases: [number, unknown, unknown][] = [];
  for await (const result of job.stream({ encoded: true })) {
    // The next item replaces one that failed.
    if (result.index < pending.at(-1)! || 'error' in result) continue;
    const [item] = await job.encodedInputs(result.index, 1);
    cases.push([result.index, item ?? null, withoutEffects(result.value) ?? null]);
    pending.pop();
    if (pending.length === 0) break;
  }
  return cases;
}
