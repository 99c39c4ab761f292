// Finds jobs of this identity that only other groups know. Somebody who comes back after days, or from another machine, may be placed in
// another group than their jobs. The ledger then asks the tracker for them, and keeps them in step with their homes.
import type { Cancel, Clock } from '../kernel/platform.ts';
import { groupsContract } from '../kernel/protocol/contracts/groups.ts';
import { ledgerContract } from '../kernel/protocol/contracts/ledger.ts';
import type { Bus } from '../kernel/service.ts';

/** How long to wait before looking again: a job may have been submitted from yet another browser. */
const againMs = 120_000;

/** Looks whenever a neighbouring group is new or comes into reach, and now and then. */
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
