// Names the cause of a job's stall, from what its groups and the tracker report. Pure.
import type { GroupId } from '../../kernel/lib/ids.ts';
import { groupNameOf } from '../../kernel/lib/identity/generated-names.ts';
import type { Census } from '../../kernel/protocol/signaling/census.ts';
import {
  constraintsOf,
  noDonorReason,
  noDonorRunningReason,
  noIdleDonorReason,
  noStorageReason,
  type ExclusionCode,
} from '../../kernel/protocol/donors/job-exclusions.ts';

export interface StallFacts {
  /** How many donors must agree on a result. */
  readonly quorum: number;
  /** Why each member of the probed groups runs nothing of the job; '' for one that does. */
  readonly exclusions: readonly string[];
  /** The job's home group, if it did not respond. */
  readonly silentHome: GroupId | undefined;
  /** A group that holds a shard and did not respond. */
  readonly silentLeaseholder: GroupId | undefined;
  /** Null while the server is unreachable. */
  readonly census: Census | null;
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

/** '' if a donor is running the job, since a long item is no stall. */
export function stallReason({
  quorum,
  exclusions,
  silentHome,
  silentLeaseholder,
  census,
}: StallFacts): string {
  if (exclusions.includes(noStorage)) return noStorageReason;
  if (exclusions.includes('')) return '';
  if (silentHome !== undefined)
    return `Waiting for group ${groupNameOf(silentHome)}, which coordinates the job and does not respond.`;
  if (silentLeaseholder !== undefined)
    return `Waiting for group ${groupNameOf(silentLeaseholder)}, which has items of the job and does not respond.`;
  // Without counts, so that the reason stays the same while members come and go.
  const causes = constraintsOf(exclusions.filter((code) => !unremarkable.includes(code))).map(
    ({ words }) => words,
  );
  if (census?.totals.donors === 0 && causes.length === 0) return noDonorReason;
  const largestGroup =
    census === null
      ? Infinity
      : Math.max(0, ...census.groups.map(({ stats }) => stats?.donors ?? 0));
  if (quorum > 1 && largestGroup < quorum)
    return `Waiting for more donors: ${quorum} in one group must agree on each result, and no group has more than ${largestGroup}.`;
  if (census === null)
    return `${noDonorRunningReason} The server is unreachable, so no other group can join it.`;
  if (causes.length > 0)
    return `${noDonorRunningReason} Donors report: ${causes.toSorted().join('; ')}.`;
  return census.totals.cores === 0 ? noIdleDonorReason : noDonorRunningReason;
}
