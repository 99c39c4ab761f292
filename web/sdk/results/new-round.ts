// Lets a submitter have items computed again (rule 6).
import type { IdentityId, JobId } from '../../kernel/lib/ids.ts';
import { groupsContract } from '../../kernel/protocol/contracts/groups.ts';
import { ledgerContract } from '../../kernel/protocol/contracts/ledger.ts';
import { membershipContract } from '../../kernel/protocol/contracts/membership.ts';
import { failedRangesMax } from '../../kernel/protocol/jobs/ledger-event.ts';
import type { Bus } from '../../kernel/service.ts';

/** Resolves to whether it was recorded. Ranges beyond the limit of one event are left for later. */
export async function openRound(
  bus: Bus,
  job: JobId,
  ranges: readonly [number, number][],
): Promise<boolean> {
  // The ledger chooses the version and the round.
  const body = {
    kind: 'setting' as const,
    version: 1,
    round: { round: 1, ranges: ranges.slice(0, failedRangesMax) },
  };
  return (await bus.ask(ledgerContract, 'events', 'create', { job, body })).ok;
}

/** Whether another tab in this group or a neighbouring one could compute now. */
export async function hasDonors(bus: Bus, excluded: readonly IdentityId[] = []): Promise<boolean> {
  const [group, around] = await Promise.all([
    bus.ask(membershipContract, 'members', 'query', {}),
    bus.ask(groupsContract, 'neighbours', 'query', {}),
  ]);
  if (!group.ok || !around.ok || group.value.body.signaling !== 'up') return false;
  return (
    group.value.body.members.some(
      ({ peer, identity, offer }) =>
        peer !== bus.self.peer &&
        !excluded.includes(identity) &&
        (offer?.sandbox.workersAllowed ?? 0) > 0,
    ) || around.value.body.neighbours.some(({ up, states }) => up && states.includes('idle'))
  );
}
