// Finds this identity's jobs in remote groups. A user who returns days later, or from another
// machine, may be placed in a different group. The ledger looks the jobs up through the tracker and
// keeps them in sync with their home groups.
import type { Cancel, Clock } from '../../../platform/ports.ts';
import { groupsContract } from '../../../protocol/contracts/groups.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import type { Bus } from '../../../platform/service.ts';

/** The search repeats, because another browser may have submitted a job since. */
const searchEveryMs = 120_000;

/** Searches periodically, and whenever a neighbouring group appears or becomes reachable. */
export function followRemoteGroupJobs(bus: Bus, clock: Clock): Cancel {
  let searched = new Set<string>();
  let nextAt = 0;
  let isSearching = false;
  const search = async (): Promise<void> => {
    isSearching = true;
    await bus.ask(
      ledgerContract.findJobs,
      { submitter: bus.self.identity, background: true },
      { timeoutMs: 20_000 },
    );
    isSearching = false;
  };
  return bus.watch(groupsContract, 'view', ({ neighbours }) => {
    // The view is published at least every few seconds, so it serves as the clock here.
    const current = new Set(neighbours.map(({ group, up }) => `${group} ${up}`));
    const isNew = [...current].some((group) => !searched.has(group));
    if (isSearching || current.size === 0 || (!isNew && clock.now() < nextAt)) return;
    searched = current;
    nextAt = clock.now() + searchEveryMs;
    void search();
  });
}
