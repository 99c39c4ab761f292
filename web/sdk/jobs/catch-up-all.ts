// Fetches all of the group's jobs from other members. A freshly loaded page knows only some, so its
// lists and totals would be incomplete.
import type { JobId, PeerId } from '../../kernel/lib/ids.ts';
import { ledgerContract } from '../../kernel/protocol/contracts/ledger.ts';
import type { Bus } from '../../kernel/service.ts';
import { catchUpJob } from './catch-up.ts';
import { membershipContract } from '../../kernel/protocol/contracts/membership.ts';

/** More than one, because a member may have just joined too. */
const membersQueried = 2;

export async function catchUpAllJobs(bus: Bus): Promise<void> {
  const view = await bus.ask(membershipContract, 'members', 'query', {});
  const others = view.ok
    ? view.value.body.members.filter(
        ({ peer, status }) => peer !== bus.self.peer && status === 'alive',
      )
    : [];
  await Promise.all(
    others.slice(0, membersQueried).map(({ peer }) => catchUpWith(bus, peer, null)),
  );
}

async function catchUpWith(bus: Bus, peer: PeerId, from: JobId | null): Promise<void> {
  let after = from;
  const request = {
    jobsKnown: '0'.repeat(64),
    window: { after: from, until: null },
    clocks: [],
    over: [],
  };
  const reply = await bus.ask(ledgerContract, 'clocks', 'query', request, { peer });
  if (!reply.ok) return;
  for (const signed of reply.value.body.jobs) {
    const inserted = await bus.ask(ledgerContract, 'jobs', 'insert', signed);
    if (!inserted.ok || inserted.value.body.job <= (after ?? '')) continue;
    after = inserted.value.body.job;
    if ((await catchUpJob(bus, after, peer)) === 'no answer') return;
  }
  if (after !== from && reply.value.body.more) await catchUpWith(bus, peer, after);
}
