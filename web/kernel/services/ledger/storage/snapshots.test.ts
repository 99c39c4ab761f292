import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { hexOf } from '../../../../lib/bytes/bytes.ts';
import type { PeerId } from '../../../../lib/ids.ts';
import { failure, unwrap } from '../../../../lib/outcome.ts';
import { expiryGraceMs } from '../../../../protocol/limits.ts';
import { memoryStorage } from '../../../../platform/memory-storage.ts';
import type { Platform, Storage } from '../../../../platform/ports.ts';
import type { EventBody, LedgerEvent } from '../../../../protocol/jobs/ledger-event.ts';
import {
  computed,
  manifestOf,
  someActor,
  someIdentity,
  someObject,
} from '../../../testing/fake-jobs.ts';
import { seededRandom } from '../../../testing/seeded-random.ts';
import { testDigest, testSigner } from '../../../testing/test-crypto.ts';
import { VirtualClock } from '../../../testing/virtual-clock.ts';
import { LedgerStore } from './ledger-store.ts';
import type { JobLog } from './job-log.ts';
import { signEvent, signJob, type VerifiedEvent } from '../events/signatures.ts';

const items = 24;
const crypto = { digest: testDigest, signer: testSigner('ann') };
const submitter = crypto.signer.identity;
const manifest = manifestOf(items, { submitter });
const nothing = {
  changed: () => undefined,
  dropped: () => undefined,
  fetchRetentionRecord: async () => undefined,
};

interface Profile {
  readonly platform: Platform;
  readonly storage: Storage;
  readonly reports: string[];
}

function profileOf(clock = new VirtualClock(manifest.createdAt)): Profile {
  const reports: string[] = [];
  const storage = memoryStorage(seededRandom('snapshots'));
  const platform = {
    ...crypto,
    clock,
    storage,
    report: (_: string, message: string) => reports.push(message),
  } as unknown as Platform;
  return { platform, storage, reports };
}

const bookOf = ({ platform }: Profile, whole = 3) =>
  new LedgerStore(
    platform,
    'public',
    { ...nothing, expiryTime: () => platform.clock.wall() },
    { whole, last: 1 },
  );
const job = async () => unwrap(await signJob(crypto, manifest));

async function signed(by: number, n: number, body: EventBody): Promise<VerifiedEvent> {
  const identity = by === 0 ? submitter : someIdentity(by);
  const event: LedgerEvent = {
    v: 1,
    job: (await job()).id,
    actor: someActor(identity),
    n,
    identity,
    at: n,
    body,
  };
  return unwrap(await signEvent(crypto, event));
}

/** The state after a reload, from disk alone. */
async function reloaded(profile: Profile): Promise<JobLog> {
  const book = bookOf(profile);
  unwrap(await book.load());
  return book.index.get((await job()).id)!;
}

const pictureOf = (log: JobLog) => ({
  state: log.fold.state,
  decided: log.fold.decidedSpans(0, 1_000),
  undecided: log.fold.undecided(0, items, 1_000),
  contributors: log.fold.contributors(100),
  surplus: log.fold.surplus,
  clock: log.clock.toRecord(),
  digest: log.digest,
  bytes: log.bytes,
  events: [...log.clock.actors()]
    .flatMap((actor) =>
      [...log.eventsOf(actor as PeerId, 1, 50)].map(
        ({ bytes, signature }) => `${hexOf(bytes)} ${hexOf(signature)}`,
      ),
    )
    .toSorted(),
});

const keysOf = async ({ storage }: Profile) => unwrap(await storage.keys('events', ''));
const snapshotsIn = (keys: readonly string[]) => keys.filter((key) => key.includes('snapshot'));

const range = fc
  .tuple(fc.nat(items - 1), fc.integer({ min: 1, max: 9 }))
  .map(([a, length]): [number, number] => [a, Math.min(items, a + length)]);
type Step = { readonly by: number; readonly body: (known: readonly VerifiedEvent[]) => EventBody };
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc
      .record({
        by: fc.integer({ min: 1, max: 3 }),
        range,
        fails: fc.boolean(),
        result: fc.nat(50),
      })
      .map(({ by, range: of, fails, result }) => ({
        by,
        body: () => computed(of, { failed: fails ? [of] : [], result: someObject(result) }),
      })),
  },
  {
    weight: 2,
    arbitrary: fc.record({ range, of: fc.nat(40) }).map(({ range: taken, of }) => ({
      by: 0,
      body: (known: readonly VerifiedEvent[]): EventBody =>
        known.length === 0
          ? { kind: 'unloadable', message: 'no' }
          : { kind: 'accepted', spans: [{ range: taken, event: known[of % known.length]!.id }] },
    })),
  },
  {
    weight: 1,
    arbitrary: range.map((retried) => ({
      by: 0,
      body: (known: readonly VerifiedEvent[]): EventBody => ({
        kind: 'setting',
        version: known.length + 1,
        round: { round: 7, ranges: [retried] },
      }),
    })),
  },
);

async function eventsOf(steps: readonly Step[]): Promise<VerifiedEvent[]> {
  const events: VerifiedEvent[] = [];
  const numbers = new Map<number, number>();
  for (const { by, body } of steps) {
    const n = (numbers.get(by) ?? 0) + 1;
    numbers.set(by, n);
    events.push(await signed(by, n, body(events)));
  }
  return events;
}

describe('snapshots', () => {
  it('fold to the same state as the loose events, wherever they were taken, also after a reload', async () => {
    await fc.assert(
      fc.asyncProperty(
        fc.array(step, { maxLength: 30 }),
        fc.array(fc.boolean(), { minLength: 30, maxLength: 30 }),
        fc.integer({ min: 1, max: 5 }),
        fc.array(fc.nat(), { minLength: 30, maxLength: 30 }),
        async (steps, packs, whole, order) => {
          const events = await eventsOf(steps);
          const [loose, packed] = [profileOf(), profileOf()];
          const all = unwrap(await bookOf(loose).storeVerifiedJob(await job()));
          const looseBook = bookOf(loose);
          unwrap(await looseBook.load());
          unwrap(await looseBook.events.storeVerifiedEvents(looseBook.index.get(all.id)!, events));
          const book = bookOf(packed, whole);
          const log = unwrap(await book.storeVerifiedJob(await job()));
          const shuffled = events
            .map((event, i) => [order[i]!, event] as const)
            .toSorted(([a], [b]) => a - b);
          for (const [i, [, event]] of shuffled.entries()) {
            unwrap(await book.events.storeVerifiedEvents(log, [event]));
            if (packs[i]) await book.compact();
          }
          const expected = pictureOf(looseBook.index.get(all.id)!);
          expect(pictureOf(log)).toEqual(expected);
          expect(pictureOf(await reloaded(packed))).toEqual(expected);
          expect(pictureOf(await reloaded(loose))).toEqual(expected);
        },
      ),
      { numRuns: 40 },
    );
  });

  async function withEvents(
    profile: Profile,
    count: number,
  ): Promise<{ book: LedgerStore; log: JobLog }> {
    const book = bookOf(profile);
    const log = unwrap(await book.storeVerifiedJob(await job()));
    for (let n = 1; n <= count; n++)
      unwrap(
        await book.events.storeVerifiedEvents(log, [await signed(1, n, computed([n - 1, n]))]),
      );
    return { book, log };
  }

  it('replace their events on disk, except for settings', async () => {
    const profile = profileOf();
    const { book, log } = await withEvents(profile, 7);
    unwrap(
      await book.events.storeVerifiedEvents(log, [
        await signed(0, 1, { kind: 'setting', version: 1, priority: 3 }),
      ]),
    );
    expect(await keysOf(profile)).toHaveLength(8);
    await book.compact();
    const keys = await keysOf(profile);
    expect([keys.length, snapshotsIn(keys).length]).toEqual([4, 2]);
    expect((await reloaded(profile)).size).toBe(8);
  });

  it('change nothing when the write fails, and are taken later', async () => {
    const profile = profileOf();
    const { book, log } = await withEvents(profile, 7);
    const { write } = profile.storage;
    const refused: Storage['write'] = () =>
      Promise.resolve(failure('storage', 'The disk is full.'));
    (profile.storage as { write: Storage['write'] }).write = refused;
    await book.compact();
    expect([log.looseCount, (await keysOf(profile)).length]).toEqual([7, 7]);
    (profile.storage as { write: Storage['write'] }).write = write;
    await book.compact();
    expect([log.looseCount, (await keysOf(profile)).length]).toEqual([1, 3]);
  });

  it('lose nothing in a crash, even if the loose events were not yet deleted', async () => {
    const profile = profileOf();
    const { book, log } = await withEvents(profile, 6);
    const before = unwrap(await profile.storage.entries('events', ''));
    await book.compact();
    unwrap(
      await profile.storage.write(
        before.slice(2).map(([key, value]) => ({ table: 'events', key, value })),
      ),
    );
    expect(pictureOf(await reloaded(profile))).toEqual(pictureOf(log));
  });

  it('are skipped with a warning when damaged, and the rest is loaded', async () => {
    const profile = profileOf();
    const { book } = await withEvents(profile, 7);
    await book.compact();
    const [damaged] = snapshotsIn(await keysOf(profile));
    const bytes = (unwrap(await profile.storage.get('events', damaged!)) as Uint8Array).slice();
    bytes[40]! ^= 1;
    unwrap(await profile.storage.write([{ table: 'events', key: damaged!, value: bytes }]));
    expect((await reloaded(profile)).size).toBe(4);
    expect(profile.reports).toEqual([
      `The stored ledger entry ${damaged} is damaged and was skipped.`,
    ]);
  });

  it('survive a cancel during their write', async () => {
    const profile = profileOf();
    const { book, log } = await withEvents(profile, 7);
    const { write } = profile.storage;
    let cancelled = false;
    (profile.storage as { write: Storage['write'] }).write = async (ops) => {
      if (!cancelled && ops.some(({ key }) => key.includes('snapshot'))) {
        cancelled = true;
        unwrap(
          await book.events.storeVerifiedEvents(log, [
            await signed(0, 1, { kind: 'setting', version: 1, cancelled: true }),
          ]),
        );
      }
      return write(ops);
    };
    await book.compact();
    const again = await reloaded(profile);
    expect([again.size, again.fold.state]).toEqual([8, 'cancelled']);
  });

  it('are deleted when the job expires', async () => {
    const clock = new VirtualClock(manifest.createdAt);
    const profile = profileOf(clock);
    const { book } = await withEvents(profile, 7);
    await book.compact();
    await clock.advance(manifest.expires - manifest.createdAt + expiryGraceMs + 1_000);
    await book.compact();
    expect([book.index.size, await keysOf(profile)]).toEqual([0, []]);
  });
});
