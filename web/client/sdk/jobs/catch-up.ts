// Fetches a job's events from a member. Without this, a job that was just found would look new
// until the next ledger sync.
import type { JobId, PeerId } from '../../../lib/ids.ts';
import { eventsPerExchangeMax, eventsPerJobMax } from '../../../protocol/limits.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import type { Bus } from '../../../platform/service.ts';

const roundsMax = Math.ceil(eventsPerJobMax / eventsPerExchangeMax);
const zeroDigest = '0'.repeat(64);

/**
 * Returns whether there were new events. Events that `peer` omits, or this ledger rejects, arrive
 * with a later sync.
 */
export async function catchUpJob(
  bus: Bus,
  job: JobId,
  peer: PeerId,
): Promise<'some' | 'none' | 'no answer'> {
  let received: 'some' | 'none' = 'none';
  for (let round = 0; round < roundsMax; round++) {
    const held = await bus.ask(ledgerContract.getFold, { job });
    if (!held.ok) break;
    const { clock } = held.value.body;
    const reply = await bus.ask(
      ledgerContract.exchangeClocks, // An empty window, so that no other jobs come with it.
      {
        jobsKnown: zeroDigest,
        window: { after: job, until: job },
        clocks: [{ job, clock, digest: zeroDigest }],
        over: [],
      },
      { peer },
    );
    if (!reply.ok) return received === 'some' ? received : 'no answer';
    const missing = reply.value.body.events.find((list) => list.job === job);
    if (missing === undefined) break;
    const inserted = await bus.ask(ledgerContract.storeEvents, missing);
    if (!inserted.ok || inserted.value.body.held === 0) break;
    received = 'some';
    if (!reply.value.body.more) break;
  }
  return received;
}
