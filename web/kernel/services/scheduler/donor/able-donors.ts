// Asks the group which other donors could run a job. Offers do not tell: a donor with idle cores may
// have excluded the job, or lack its runtime.
import type { IdentityId, JobId } from '../../../../lib/ids.ts';
import type { Member } from '../../../../protocol/contracts/membership.ts';
import { schedulerContract } from '../../../../protocol/contracts/scheduler.ts';
import type { ExclusionCode } from '../../../../protocol/donors/job-exclusions.ts';
import type { Bus } from '../../../../platform/service.ts';
import { pollTimeoutMs } from '../timing.ts';

export interface AbleDonor {
  readonly identity: IdentityId;
  readonly isRunning: boolean;
}

/** A donor that gives one of these reasons may claim a part at any moment. */
const passingReasons: ReadonlySet<string> = new Set<ExclusionCode | ''>([
  '',
  'other-jobs',
  'none-free',
  'about-to',
  'nothing-wanted',
  'not-known',
]);

/** The members of other identities that offer a core. */
export const otherDonors = (members: readonly Member[], self: IdentityId): Member[] =>
  members.filter(
    ({ identity, status, offer }) =>
      identity !== self && status === 'alive' && (offer?.sandbox.workersAllowed ?? 0) > 0,
  );

/** A donor that does not reply in time counts as able. */
export async function findAbleDonors(
  bus: Bus,
  members: readonly Member[],
  job: JobId,
): Promise<AbleDonor[]> {
  const donors = await Promise.all(
    otherDonors(members, bus.self.identity).map(async ({ peer, identity }) => {
      const options = { peer, timeoutMs: pollTimeoutMs };
      const reply = await bus.ask(schedulerContract.getMemberStatus, { job }, options);
      if (!reply.ok) return [{ identity, isRunning: false }];
      const { excludedBy, runs } = reply.value.body;
      return passingReasons.has(excludedBy) ? [{ identity, isRunning: runs.length > 0 }] : [];
    }),
  );
  return donors.flat();
}
