// The rules that differ for jobs with an earlier manifest version. A stored job keeps the rules
// under which it was submitted, because its events were written under them.
import { integersVersion, nondeterministicRunMin } from '../limits.ts';
import { isVoted, hasCheckpoints, type JobManifest } from '../jobs/job-manifest.ts';

const fieldsSinceVersion2: readonly (keyof JobManifest)[] = [
  'purpose',
  'shared',
  'columns',
  'checkpoints',
  'close',
  'comparator',
  'math',
  'votes',
  'known',
  'layers',
];

function lowestVersionFor(manifest: JobManifest): number {
  if (manifest.timeZone !== undefined || manifest.locale !== undefined) return 5;
  if (manifest.own !== undefined || manifest.keepFiles !== undefined) return 5;
  if (manifest.rerun !== undefined) return 4;
  if (manifest.redundancy === 'audited' || manifest.wrongMax !== undefined) return 4;
  if (manifest.seed !== undefined) return 3;
  const isPlain =
    manifest.runtime === 'js' &&
    manifest.redundancy === 1 &&
    fieldsSinceVersion2.every((field) => manifest[field] === undefined);
  return isPlain ? 1 : 2;
}

/** Whether the manifest uses only what its version had. */
export const fitsItsVersion = (manifest: JobManifest): boolean =>
  manifest.v >= lowestVersionFor(manifest);

/** Before version 3, a job runs only in its home group. */
export const isShardable = (manifest: JobManifest): boolean => manifest.v >= 3;

/** Before version 4, a disputed part fails as a whole, and one lost vote bans a donor. */
export const votesByItem = (manifest: JobManifest): boolean => manifest.v >= 4 && isVoted(manifest);

/** How many disputed items in a row fail the job. Before `votes: 3`, no number does. */
export const nondeterministicRunOf = ({ votes }: JobManifest): number =>
  votes === 3 ? nondeterministicRunMin : Infinity;

/**
 * Whether a long item's copies run in lanes, which any donor may resume (rule 14). With
 * 'intervals', only once it is in doubt.
 */
export const hasLanes = (manifest: JobManifest): boolean =>
  votesByItem(manifest) && hasCheckpoints(manifest);

/** Before version 5, a JavaScript result lost `undefined`, references and classes, as JSON does. */
export const hasFormerValues = ({ v, runtime }: JobManifest): boolean => v < 5 && runtime === 'js';

/**
 * Whether a Python job began under other rules for default integers. Its remaining items fail,
 * because their answers might disagree with those that it has.
 */
export const hasFormerIntegers = ({ runtime, integers }: JobManifest): boolean =>
  runtime === 'python' && integers !== integersVersion;
