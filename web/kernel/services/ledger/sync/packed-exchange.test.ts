import { describe, expect, it } from 'vitest';
import type { JobId } from '../../../../lib/ids.ts';
import { unwrap } from '../../../../lib/outcome.ts';
import { ledgerContract } from '../../../../protocol/contracts/ledger.ts';
import type { LedgerEvent } from '../../../../protocol/jobs/ledger-event.ts';
import { LedgerCluster, type LedgerTab } from '../../../testing/ledger-cluster.ts';
import { computed } from '../../../testing/fake-jobs.ts';
import { VirtualClock } from '../../../testing/virtual-clock.ts';
import { EventTable } from '../events/event-table.ts';
import { signEvent } from '../events/signatures.ts';

/** Two packed events that name `author` but are signed by `signer`. */
async function packedBy(signer: LedgerTab, author: LedgerTab, job: JobId): Promise<Uint8Array> {
  const table = new EventTable();
  for (const n of [1, 2]) {
    const identity = author.platform.signer.identity;
    const event: LedgerEvent = {
      v: 1,
      job,
      actor: author.peer,
      n,
      identity,
      at: n,
      body: computed([n, n + 1]),
    };
    const opened = unwrap(await signEvent(signer.platform, event));
    table.add(opened.id, opened.event, opened.signed);
  }
  return table.pack([0, 1]);
}

async function group() {
  const cluster = new LedgerCluster(new VirtualClock(), 'packed');
  const tabs = await cluster.of('ada', 'bob', 'mal');
  const [ada, bob, mal] = tabs as [LedgerTab, LedgerTab, LedgerTab];
  const job = await cluster.createJob(ada, 10);
  const bring = (packed: Uint8Array) =>
    cluster.clock.finish(
      mal.bus.ask(ledgerContract.storeEvents, { job, events: [], packed }, { peer: ada.peer }),
    );
  return { cluster, ada, bob, mal, job, bring };
}

describe('packed events', () => {
  it('count like single events, whoever sends them', async () => {
    const { cluster, ada, bob, job, bring } = await group();
    expect(unwrap(await bring(await packedBy(bob, bob, job))).body).toMatchObject({
      held: 2,
      refused: [],
    });
    expect((await cluster.summary(ada, job))?.committed).toBe(2);
    await cluster.stop();
  });

  it('are rejected with a reason if not signed by their author, and the sender is logged', async () => {
    const { cluster, ada, bob, mal, job, bring } = await group();
    const reason = 'The event is not signed by its author.';
    expect(unwrap(await bring(await packedBy(mal, bob, job))).body).toEqual({
      held: 0,
      refused: [
        { at: 0, why: reason },
        { at: 1, why: reason },
      ],
    });
    expect((await cluster.summary(ada, job))?.committed).toBe(0);
    expect(ada.reports).toEqual([
      `warning: ${mal.peer} sent events with invalid signatures: 2. ${job}`,
    ]);
    await cluster.stop();
  });

  it('are all rejected if malformed, and the sender is logged', async () => {
    const { cluster, ada, mal, job, bring } = await group();
    expect(await bring(new Uint8Array([1, 2, 3]))).toMatchObject({
      ok: false,
      fault: { code: 'malformed' },
    });
    expect(ada.reports).toEqual([`warning: ${mal.peer} sent malformed packed events. ${job}`]);
    await cluster.stop();
  });
});
