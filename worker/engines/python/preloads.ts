// Decides which modules are imported before a job's code and files are there, so that the next job
// can start from the same state. The job declares them (lull/_shipping/preloads.py).
import type { EngineContext } from '../engine.ts';

/**
 * What these wheels do at import depends on nothing else of a job, as python-rewind.full.test.ts
 * checks. Any other wheel might be an optional dependency of theirs, or prepare their import. The
 * pure ones may be the submitter's versions: only jobs with identical wheels share an interpreter
 * (`reuseKeyOf`).
 */
const knownWheels = new Set([
  ...['numpy', 'pandas', 'python_dateutil', 'pytz', 'six', 'tzdata'],
  ...['scipy', 'scikit_learn', 'joblib', 'cloudpickle', 'threadpoolctl'],
  ...['matplotlib', 'contourpy', 'cycler', 'fonttools', 'kiwisolver', 'packaging', 'pillow'],
  'pyparsing',
]);

/**
 * If a job has this file, `open` and `os.path` are replaced, and modules keep those that they find
 * at import.
 */
const platformFile = '.lull/platform.json';

export function preloadsOf({ isRewindable, code, shared, packed }: EngineContext): string[] {
  const declared = /^_preload = "([\w. ]+)"$/m.exec(code)?.[1];
  if (declared === undefined || isRewindable !== true) return [];
  const hasOtherWheels = shared.some(
    ({ role, path }) => role === 'package' && !knownWheels.has(path.split('-')[0]!),
  );
  // A module among the job's files would shadow a library's.
  const affectsImports = [...shared, ...(packed?.files ?? [])].some(
    ({ path }) => /\.(py|pyc|so)$/.test(path) || path === platformFile,
  );
  return hasOtherWheels || affectsImports ? [] : declared.split(' ');
}
