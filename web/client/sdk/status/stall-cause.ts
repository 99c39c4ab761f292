// Names the cause of a job's stall, from what its groups and the tracker report. Pure.
import type { GroupId } from '../../../lib/ids.ts';
import { groupNameOf } from '../../../lib/identity/generated-names.ts';
import type { Census } from '../../../protocol/contracts/census.ts';
import type { Obstacle } from '../../../protocol/contracts/network.ts';
import { obstacleAdvice } from '../../../protocol/contracts/obstacle-advice.ts';
import { constraintsOf, type ExclusionCode } from '../../../protocol/donors/job-exclusions.ts';
import type { MemoryShortfall, WaitCause } from '../../../protocol/jobs/activity.ts';

export interface Voters {
  /** The most identities in one probed group that would run the job. */
  readonly willing: number;
  /** Whether one of the submitter's own machines donates, which needs no second donor. */
  readonly hasOwnMachine: boolean;
  readonly probed: readonly GroupId[];
}

export interface StallFacts {
  /** How many donors must agree on a result. */
  readonly quorum: number;
  /** Why each member of the probed groups runs nothing of the job; '' for one that does. */
  readonly exclusions: readonly string[];
  /** Only for a job with votes. */
  readonly voters?: Voters | undefined;
  /** From the members that lack memory for it. */
  readonly shortfalls?: readonly MemoryShortfall[];
  /** The job's home group, if it did not respond. */
  readonly silentHome: GroupId | undefined;
  /** A group that holds a shard and did not respond. */
  readonly silentLeaseholder: GroupId | undefined;
  /** Null while the server is unreachable. */
  readonly census: Census | null;
  /** Why some members of this tab's group cannot be reached; null if all can. */
  readonly obstacle: Obstacle | null;
}

const notDonating: readonly string[] = ['not-asked', 'not-donating', 'other-tab'];
/** A member with one of these exclusions runs the job, or may soon. */
const willing: readonly string[] = [
  '',
  'other-jobs',
  'about-to',
  'none-free',
  'nothing-wanted',
  'not-known',
  'starting',
];

export const donates = (exclusion: string): boolean => !notDonating.includes(exclusion);
export const isWilling = (exclusion: string): boolean => willing.includes(exclusion);

const noStorage: ExclusionCode = 'no-storage';
/**
 * Exclusions that do not explain a stall: the member is no donor, or has nothing against the job.
 */
const unremarkable: readonly string[] = [...notDonating, 'about-to', 'none-free', 'nothing-wanted'];

/** Undefined if a donor is running the job and can finish it, since a long item is no stall. */
export function stallCause({
  quorum,
  exclusions,
  voters,
  shortfalls = [],
  silentHome,
  silentLeaseholder,
  census,
  obstacle,
}: StallFacts): WaitCause | undefined {
  if (exclusions.includes(noStorage)) return { cause: 'no-storage' };
  const largestBesides = (probed: readonly GroupId[]) =>
    census === null
      ? Infinity
      : Math.max(
          0,
          ...census.groups.map(({ group, stats }) =>
            probed.includes(group) ? 0 : (stats?.donors ?? 0),
          ),
        );
  const needed = voters?.hasOwnMachine === true ? 1 : quorum;
  if (voters !== undefined && voters.willing > 0 && obstacle === null) {
    const largestGroup = Math.max(voters.willing, largestBesides(voters.probed));
    if (largestGroup < needed) return { cause: 'too-few-donors', quorum, largestGroup };
  }
  if (exclusions.includes('')) return undefined;
  if (obstacle !== null) return { cause: 'unreachable', message: obstacleAdvice[obstacle] };
  if (silentHome !== undefined) return { cause: 'silent-home', group: groupNameOf(silentHome) };
  if (silentLeaseholder !== undefined)
    return { cause: 'silent-leaseholder', group: groupNameOf(silentLeaseholder) };
  // Without counts, so that the cause stays the same while members come and go.
  const constraints = constraintsOf(exclusions.filter((code) => !unremarkable.includes(code))).map(
    ({ words }) => words,
  );
  if (census?.totals.donors === 0 && constraints.length === 0) return { cause: 'no-donor' };
  const largestGroup = largestBesides([]);
  if (needed > 1 && largestGroup < quorum) return { cause: 'too-few-donors', quorum, largestGroup };
  if (census === null) return { cause: 'no-server' };
  if (census.totals.cores === 0 && constraints.length === 0) return { cause: 'no-idle-donor' };
  const [memory] = shortfalls.toSorted((a, b) => b.allowedMiB - a.allowedMiB);
  return { cause: 'unclaimed', constraints: constraints.toSorted(), ...(memory && { memory }) };
}
