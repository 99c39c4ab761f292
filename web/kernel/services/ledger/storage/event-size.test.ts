// Measures what a committed part costs each member: on disk, in memory and in a message.
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { describe, expect, it } from 'vitest';
import { IntervalClock } from '../../../../lib/distributed/interval-clock.ts';
import { unwrap } from '../../../../lib/outcome.ts';
import { decodeWire, encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import { eventsPerSnapshotMax } from '../../../../protocol/limits.ts';
import { memoryStorage } from '../../../../platform/memory-storage.ts';
import type { Platform, Storage } from '../../../../platform/ports.ts';
import type {
  EventBody,
  LedgerEvent,
  SignedEvent,
} from '../../../../protocol/jobs/ledger-event.ts';
import {
  computed,
  hexNumber,
  manifestOf,
  someActor,
  someIdentity,
  someObject,
} from '../../../testing/fake-jobs.ts';
import { seededRandom } from '../../../testing/seeded-random.ts';
import { testDigest, testSigner } from '../../../testing/test-crypto.ts';
import { VirtualClock } from '../../../testing/virtual-clock.ts';
import { LedgerStore } from './ledger-store.ts';
import { missingChunks } from '../sync/clock-exchange.ts';
import { JobLog } from './job-log.ts';
import { idOfEvent, signEvent, signJob, type VerifiedEvent } from '../events/signatures.ts';
import { decodeEvent } from '../../../../protocol/formats/signed-event.ts';

const parts = 8 * eventsPerSnapshotMax;
const itemsEach = 20;
/** Three hashes and a signature take 160 of these bytes. */
const snapshotBytesMax = 200;
const aloneBytesMax = 350;
/**
 * The measurement includes other activity of the process; without it the figures are 364 and 528.
 */
const memoryBytesMax = 900;
const acceptedMemoryBytesMax = 1_300;

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;
const crypto = { digest: testDigest, signer: testSigner('ann') };

async function usedBytes(): Promise<number> {
  collect();
  await new Promise(setImmediate);
  collect();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

const job = unwrap(await signJob(crypto, manifestOf(parts * itemsEach)));

async function signedBy(
  identity: number,
  n: number,
  body: EventBody,
  at: number,
): Promise<Uint8Array> {
  const by = someIdentity(identity);
  const event: LedgerEvent = { v: 1, job: job.id, actor: someActor(by), n, identity: by, at, body };
  return encodeWire(unwrap(await signEvent(crypto, event)).signed);
}

/** As 24 donors would send them, one event a part. */
async function written(): Promise<Uint8Array[]> {
  const events: Uint8Array[] = [];
  for (let i = 0; i < parts; i++) {
    const body = computed([i * itemsEach, (i + 1) * itemsEach], {
      record: hexNumber(7 * i + 1) as never,
      result: someObject(11 * i + 2),
      resultHash: hexNumber(13 * i + 3),
      tookMs: 1_000.5 + i,
    });
    events.push(
      await signedBy(1 + (i % 24), 1 + Math.floor(i / 24), body, Date.UTC(2026, 0, 1) + 40 * i),
    );
  }
  return events;
}

/** As if received from a peer: shares no memory with existing objects. */
async function arrived(bytes: Uint8Array): Promise<VerifiedEvent> {
  const signed = decodeWire(bytes) as SignedEvent;
  return { id: await idOfEvent(crypto, signed), event: decodeEvent(signed)!, signed };
}

async function diskBytes(storage: Storage): Promise<number> {
  const entries = unwrap(await storage.entries('events', ''));
  return entries.reduce((sum, [key, value]) => sum + key.length + (value as Uint8Array).length, 0);
}

describe('a committed part', () => {
  it('has a bounded size in memory, in the clock and in a message, whoever ran it', async () => {
    const events = await written();
    const log = new JobLog(job);
    const before = await usedBytes();
    for (const bytes of events) log.add(await arrived(bytes));
    const computedBytes = ((await usedBytes()) - before) / parts;
    const chunks = [...missingChunks(log, new IntervalClock())];
    const caughtUp = chunks.reduce((sum, chunk) => sum + encodeWire(chunk).length, 0) / parts;
    const alone = encodeWire(log.chunk([parts - 1])).length;
    const clock = encodeWire(log.exchangeEntry()).length;
    for (let from = 0; from < parts; from += 512) {
      const spans = log.fold
        .decidedSpans(from * itemsEach, 512)
        .map(({ range, event }) => ({ range, event }));
      log.add(await arrived(await signedBy(0, 1 + from / 512, { kind: 'accepted', spans }, 0)));
    }
    const acceptedBytes = ((await usedBytes()) - before) / parts;
    console.info(
      `  a part in memory: ${computedBytes.toFixed(0)} bytes with its event (2891 as objects), ${acceptedBytes.toFixed(0)} when it was accepted (3206); clock of 24 tabs ${clock} bytes`,
    );
    console.info(
      `  a part in a message: ${alone} bytes alone (${events.at(-1)!.length} as it was signed), ${caughtUp.toFixed(0)} among many`,
    );
    expect(alone).toBeLessThan(aloneBytesMax);
    expect(caughtUp).toBeLessThan(snapshotBytesMax);
    expect([events.length, log.fold.committed]).toEqual([parts, parts * itemsEach]);
    expect(computedBytes).toBeLessThan(memoryBytesMax);
    expect(acceptedBytes).toBeLessThan(acceptedMemoryBytesMax);
  });

  it('takes a bounded share of a snapshot on disk, however many there are', async () => {
    const platform = {
      ...crypto,
      clock: new VirtualClock(),
      storage: memoryStorage(seededRandom('size')),
      report: () => undefined,
    } as unknown as Platform;
    const book = new LedgerStore(platform, 'public', {
      changed: () => undefined,
      dropped: () => undefined,
      expiryTime: () => 0,
      fetchRetentionRecord: async () => undefined,
    });
    const log = unwrap(await book.storeVerifiedJob(job));
    const events = await written();
    unwrap(await book.events.storeVerifiedEvents(log, await Promise.all(events.map(arrived))));
    const loose = (await diskBytes(platform.storage)) / parts;
    await book.compact();
    const packed = (await diskBytes(platform.storage)) / parts;
    console.info(
      `  a part on disk: ${loose.toFixed(0)} bytes with its key, ${packed.toFixed(0)} in a snapshot`,
    );
    expect(log.looseCount).toBe(0);
    expect(packed).toBeLessThan(snapshotBytesMax);
  });
});
