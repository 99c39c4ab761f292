// Finds this identity's jobs in remote groups. A user who returns days later, or from another machine, may be placed in a different group. The ledger looks the jobs up through the tracker and keeps them in sync with their home groups.
import type { Cancel, Clock } from '../kernel/platform.ts';
import { groupsContract } from '../kernel/protocol/contracts/groups.ts';
import { ledgerContract } from '../kernel/protocol/contracts/ledger.ts';
import type { Bus } from '../kernel/service.ts';

/** The search repeats, because another browser may have submitted a job since. */
const againMs = 120_000;

/** Searches periodically, and whenever a neighbouring group appears or becomes reachable. */
export function followJobsAbroad(bus: Bus, clock: Clock): Cancel {
  let asked = new Set<string>();
  let nextAt = 0;
  let looking = false;
  const look = async (): Promise<void> => {
    looking = true;
    await bus.ask(ledgerContract, 'finds', 'query', { submitter: bus.self.identity }, { timeoutMs: 20_000 });
    looking = false;
  };
  return bus.watch(groupsContract, 'view', ({ neighbours }) => {
    // The view is published at least every few seconds, so it serves as the clock here.
    const around = new Set(neighbours.map(({ group, up }) => `${group} ${up}`));
    const isNew = [...around].some((group) => !asked.has(group));
    if (looking || around.size === 0 || (!isNew && clock.now() < nextAt)) return;
    asked = around;
    nextAt = clock.now() + againMs;
    void look();
  });
}
