// Names the cause of a job's stall, from what its groups and the tracker report. Pure.
import type { GroupId } from '../../../kernel/lib/ids.ts';
import { groupNameOf } from '../../../kernel/lib/identity/generated-names.ts';
import type { Census } from '../../../kernel/protocol/contracts/census.ts';
import type { Obstacle } from '../../../kernel/protocol/contracts/network.ts';
import { obstacleAdvice } from '../../../kernel/protocol/contracts/obstacle-advice.ts';
import {
  constraintsOf,
  type ExclusionCode,
} from '../../../kernel/protocol/donors/job-exclusions.ts';
import type { MemoryShortfall, WaitCause } from '../../../kernel/lib/jobs/activity.ts';

export interface StallFacts {
  /** How many donors must agree on a result. */
  readonly quorum: number;
  /** Why each member of the probed groups runs nothing of the job; '' for one that does. */
  readonly exclusions: readonly string[];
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

const noStorage: ExclusionCode = 'no-storage';
/**
 * Exclusions that do not explain a stall: the member is no donor, or has nothing against the job.
 */
const unremarkable: readonly string[] = [
  'not-asked',
  'not-donating',
  'other-tab',
  'about-to',
  'none-free',
  'nothing-wanted',
];

/** Undefined if a donor is running the job, since a long item is no stall. */
export function stallCause({
  quorum,
  exclusions,
  shortfalls = [],
  silentHome,
  silentLeaseholder,
  census,
  obstacle,
}: StallFacts): WaitCause | undefined {
  if (exclusions.includes(noStorage)) return { cause: 'no-storage' };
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
  const largestGroup =
    census === null
      ? Infinity
      : Math.max(0, ...census.groups.map(({ stats }) => stats?.donors ?? 0));
  if (quorum > 1 && largestGroup < quorum) return { cause: 'too-few-donors', quorum, largestGroup };
  if (census === null) return { cause: 'no-server' };
  if (census.totals.cores === 0 && constraints.length === 0) return { cause: 'no-idle-donor' };
  const [memory] = shortfalls.toSorted((a, b) => b.allowedMiB - a.allowedMiB);
  return { cause: 'unclaimed', constraints: constraints.toSorted(), ...(memory && { memory }) };
}
