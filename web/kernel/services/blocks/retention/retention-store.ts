// Signs, verifies and persists retention records. They are kept for as long as a stale peer could
// return with the data that they are about: if its expiry is soft, until the table needs the room.
import * as v from 'valibot';
import { union, type RangeList } from '../../../../lib/collections/range-list.ts';
import { decodeWire, encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import { expiryGraceMs, jobLifeMsMax, receivedRangesMax } from '../../../../protocol/limits.ts';
import type { Platform, WriteOp } from '../../../../platform/ports.ts';
import type { RequestOf } from '../../../../protocol/contract.ts';
import type { blocksContract } from '../../../../protocol/contracts/blocks.ts';
import {
  retentionRecordSchema,
  retentionStates,
  signedRetentionRecordSchema,
  type RetentionRecord,
  type SignedRetentionRecord,
} from '../../../../protocol/objects/retention-record.ts';
import { Semaphore } from '../../../../platform/runtime/semaphore.ts';
import { ownBytes } from '../store/slice-persistence.ts';
import { keyOf, RetentionTable, type RetentionEntry } from './retention-table.ts';
import { expiryOf, isReleased } from '../../../../protocol/objects/retention.ts';
import type { ExpiryClock } from '../../../../platform/runtime/expiry-clock.ts';

export type RetentionChange = RequestOf<typeof blocksContract.updateRetentionRecord>;
/** `displaced` retention records are forgotten before their time. */
type Listener = (added: RetentionRecord[], displaced: RetentionRecord[]) => Promise<void>;

const keyPrefix = 'release/';
/** Results are stored for two days after their job expires, and clocks differ. */
const keptAfterExpiryMs = 3 * expiryGraceMs;

const messageOf = (bytes: Uint8Array) => encodeWire(['lull release 1', bytes]);
const deletion = (record: RetentionRecord): WriteOp => ({
  table: 'meta',
  key: keyPrefix + keyOf(record),
  delete: true,
});

function decode({ bytes, signature }: SignedRetentionRecord): RetentionEntry | undefined {
  const record = decodeWire(bytes);
  if (!v.is(retentionRecordSchema, record)) return undefined;
  return { record, signed: { bytes: ownBytes(bytes), signature: ownBytes(signature) } };
}

const longestOf = (ranges: RangeList): RangeList =>
  union(ranges.toSorted((a, b) => b[1] - b[0] - (a[1] - a[0])).slice(0, receivedRangesMax));

export class RetentionStore {
  readonly table = new RetentionTable();
  /** Each change builds on the one before. */
  readonly #signing = new Semaphore(1);

  constructor(
    private readonly platform: Platform,
    private readonly expiryClock: ExpiryClock,
    private readonly listener: Listener,
  ) {}

  /** What cannot be read is fetched from other stores again. */
  async load(): Promise<void> {
    const stored = await this.platform.storage.entries('meta', keyPrefix);
    for (const [, signed] of stored.ok ? stored.value : []) {
      const entry = v.is(signedRetentionRecordSchema, signed) ? decode(signed) : undefined;
      if (entry !== undefined) this.table.add(entry);
    }
  }

  /**
   * Resolves once the retention record is in the table. `applied` resolves when its data is gone.
   */
  issue(
    change: RetentionChange,
  ): Promise<{ signed: SignedRetentionRecord; applied: Promise<void> }> {
    return this.#signing.run(async () => {
      const record = this.#changed(change);
      const bytes = ownBytes(encodeWire(record));
      const signed = { bytes, signature: await this.platform.signer.sign(messageOf(bytes)) };
      return { signed, applied: this.#add([{ record, signed }]) };
    });
  }

  /** Adopts those that are valid and new, and returns whether there were any. */
  async accept(all: readonly SignedRetentionRecord[]): Promise<boolean> {
    const { clock, signer } = this.platform;
    const latest = clock.wall() + jobLifeMsMax + 2 * keptAfterExpiryMs;
    const news = all
      .flatMap((signed) => decode(signed) ?? [])
      .filter(({ record }) => !this.#hasExpired(record) && expiryOf(record, record) <= latest)
      .filter((entry) => this.table.isNews(entry) && !this.table.isSpent(entry.record));
    const isSigned = await Promise.all(
      news.map(({ record, signed }) =>
        signer.verify(record.owner, messageOf(signed.bytes), signed.signature),
      ),
    );
    await this.#add(news.filter((_, at) => isSigned[at]));
    return isSigned.includes(true);
  }

  sweep(): void {
    const over = this.table
      .entries()
      .flatMap(({ record }) =>
        this.#hasExpired(record) || this.table.isSpent(record) ? [record] : [],
      );
    for (const record of over) this.table.delete(keyOf(record));
    if (over.length > 0) void this.platform.storage.write(over.map(deletion));
  }

  #hasExpired(record: RetentionRecord): boolean {
    if (record.softExpiry) return false;
    return expiryOf(record, record) + keptAfterExpiryMs <= this.expiryClock.time();
  }

  #changed(change: RetentionChange): RetentionRecord {
    const { clock, signer } = this.platform;
    const before = this.table.get(keyOf({ ...change, owner: signer.identity }));
    const {
      subject,
      expires,
      softExpiry = before?.softExpiry,
      usedBy,
      job = before?.job,
      evictableAt = before?.evictableAt ?? null,
      attached = before?.attached,
    } = change;
    const state =
      retentionStates.findLast((each) => each === change.state || each === before?.state) ?? 'kept';
    const at = Math.max(clock.wall(), (before?.at ?? 0) + 1);
    const extendedTo = Math.max(before?.extendedTo ?? 0, change.extendedTo ?? 0);
    const record = {
      owner: signer.identity,
      subject,
      ...(job && { job }),
      ...(usedBy && { usedBy }),
      expires,
      ...(softExpiry && { softExpiry }),
      ...(extendedTo > expires && { extendedTo }),
      at,
      state,
    };
    if (isReleased(record)) return record;
    // A lease must end after `at`, or it would say that all results have been received.
    const setAt = change.evictableAt === undefined ? (before?.at ?? 0) : clock.wall();
    const earliest = evictableAt !== null && evictableAt > setAt ? at + 1 : 0;
    const received = longestOf(union([...(before?.received ?? []), ...(change.received ?? [])]));
    return {
      ...record,
      ...(received.length > 0 && { received }),
      ...(attached === true && state === 'kept' && { attached }),
      ...(evictableAt !== null &&
        state === 'kept' && { evictableAt: Math.max(evictableAt, earliest) }),
    };
  }

  async #add(entries: readonly RetentionEntry[]): Promise<void> {
    const added: RetentionRecord[] = [];
    const displaced: RetentionRecord[] = [];
    const writes: WriteOp[] = [];
    for (const entry of entries) {
      if (!this.table.isNews(entry)) continue;
      const loser = this.table.add(entry);
      if (loser === entry) continue;
      added.push(entry.record);
      writes.push({ table: 'meta', key: keyPrefix + keyOf(entry.record), value: entry.signed });
      if (loser === undefined) continue;
      displaced.push(loser.record);
      writes.push(deletion(loser.record));
    }
    if (added.length === 0) return;
    // A store that loses one of these in a crash only keeps data for longer.
    const transient = added.every(
      ({ evictableAt, attached, extendedTo }) =>
        (evictableAt !== undefined || attached === true) && extendedTo === undefined,
    );
    // If the disk is full, the retention record still applies, and other stores remember it.
    await Promise.all([
      this.platform.storage.write(writes, { transient }),
      this.listener(added, displaced),
    ]);
  }
}
