// Persists this store's Raft logs: a header per log and a row per entry. The table `meta` is
// written with strict durability.
import * as v from 'valibot';
import { failure, success, type Outcome } from '../../../../lib/outcome.ts';
import { parse } from '../../../../lib/encoding/fast-validate.ts';
import { totalLength } from '../../../../lib/bytes/buffer-list.ts';
import { decodeWire, encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import type { ObjectId } from '../../../../lib/ids.ts';
import type { Storage, WriteOp } from '../../../../platform/ports.ts';
import {
  entrySchema,
  positionSchema,
  snapshotSchema,
  type AppId,
  type AppLogCommand,
} from '../../../../protocol/app-schemas.ts';
import { softExpirySchema } from '../../../../protocol/objects/retention-record.ts';
import { amount, hashSchema, natural, peerIdSchema } from '../../../../protocol/schemas.ts';
import type { LogQuota } from './log-quota.ts';
import type { PersistentState } from './raft-types.ts';
import type { UnstableState } from './raft.ts';

const headerSchema = v.strictObject({
  app: hashSchema,
  /** The history in which the log was created. A restart from it raises only `history`. */
  origin: natural,
  member: peerIdSchema,
  history: natural,
  expires: amount,
  softExpiry: softExpirySchema,
  term: natural,
  votedFor: v.optional(peerIdSchema),
  joining: v.boolean(),
  snapshot: snapshotSchema,
  last: positionSchema,
  /** The total size of the entries. */
  bytes: natural,
});
export type LogHeader = v.InferOutput<typeof headerSchema>;
/** Identifies a log and its member. */
export type LogLabel = Pick<
  LogHeader,
  'app' | 'origin' | 'member' | 'history' | 'expires' | 'softExpiry'
>;
export const logLabelOf = ({
  app,
  origin,
  member,
  history,
  expires,
  softExpiry,
}: LogLabel): LogLabel => ({
  app,
  origin,
  member,
  history,
  expires,
  ...(softExpiry && { softExpiry }),
});
export type AppLog = PersistentState<AppLogCommand, ObjectId | null>;

type LogId = string;
const logIdOf = ({ app, origin }: LogLabel): LogId => `${app}.${origin}`;
/** An estimate. */
const headerBytes = 1_024;

const decoded = <T>(schema: v.GenericSchema<unknown, T>, value: unknown): T | undefined => {
  const parsed = parse(schema, value instanceof Uint8Array ? decodeWire(value) : undefined);
  return parsed.success ? parsed.output : undefined;
};
const deletion = (key: string): WriteOp => ({ table: 'meta', key, delete: true });

export const storageLimitMessage = "A keeper's storage limit is reached.";

export class LogStore {
  /** Mirrors the disk. */
  readonly headers = new Map<LogId, LogHeader>();
  /** Entry sizes by index, for the logs that were read or written. */
  readonly #sizes = new Map<LogId, Map<number, number>>();
  /** The operations on one log run in order. */
  readonly #tails = new Map<LogId, Promise<unknown>>();
  #writingBytes = 0;

  /** `scope` keeps the logs of other networks and identities apart. */
  constructor(
    private readonly storage: Storage,
    private readonly scope: string,
    readonly quota: LogQuota,
  ) {}

  get usedBytes(): number {
    return [...this.headers.values()].reduce(
      (sum, { bytes }) => sum + headerBytes + bytes,
      this.#writingBytes,
    );
  }

  /** Reads the headers. */
  async open(): Promise<Outcome<void>> {
    const found = await this.storage.entries('meta', this.#headerKey(''));
    if (!found.ok) return found;
    for (const [, value] of found.value) {
      const header = decoded(headerSchema, value);
      if (header !== undefined) this.headers.set(logIdOf(header), header);
    }
    return success(undefined);
  }

  /** The latest history first. */
  logsOf(app: AppId): LogHeader[] {
    return [...this.headers.values()]
      .filter((header) => header.app === app)
      .toSorted((a, b) => b.history - a.history);
  }

  /** Undefined if there is no log, or entries are missing. */
  read(label: LogLabel): Promise<Outcome<(AppLog & LogLabel) | undefined>> {
    return this.#serialize(label, async (id) => {
      const header = this.headers.get(id);
      if (header === undefined) return success(undefined);
      const found = await this.storage.entries('meta', this.#entryKey(id, ''));
      if (!found.ok) return found;
      const byKey = new Map(found.value);
      const records = indexes(header.snapshot.index, header.last.index).map(
        (at) => [at, byKey.get(this.#entryKey(id, at))] as const,
      );
      const entries = records.map(([, record]) => decoded(entrySchema, record));
      if (!entries.every((entry) => entry !== undefined)) return success(undefined);
      this.#sizes.set(
        id,
        new Map(records.map(([at, record]) => [at, (record as Uint8Array).length])),
      );
      return success({ ...header, votedFor: header.votedFor, entries });
    });
  }

  /**
   * `extra` is written atomically with the first header of a history. Only calls are refused for
   * lack of space: the other entries are small, and are needed to free space or to transfer
   * leadership.
   */
  write(
    label: LogLabel,
    unstable: UnstableState<AppLogCommand, ObjectId | null>,
    extra: () => WriteOp,
    blocksCommit = false,
  ): Promise<Outcome<void>> {
    return this.#serialize(label, async (id) => {
      const { after, entries, snapshot, ...hardState } = unstable;
      const before = this.headers.get(id);
      const sizes = this.#sizes.get(id) ?? new Map<number, number>();
      const index = after + entries.length;
      const term =
        entries.at(-1)?.term ?? (index === snapshot.index ? snapshot.term : before!.last.term);
      const obsolete = before
        ? [
            ...indexes(before.snapshot.index, Math.min(snapshot.index, after, before.last.index)),
            ...indexes(after, before.last.index),
          ]
        : [];
      const records = entries.map((entry) => encodeWire(entry));
      const growth =
        totalLength(records) - obsolete.reduce((sum, at) => sum + (sizes.get(at) ?? 0), 0);
      const hasCalls = entries.some(({ body }) => body?.kind === 'calls');
      if (hasCalls && growth > 0 && !(await this.quota.admit(this.usedBytes, growth, blocksCommit)))
        return failure('storage', storageLimitMessage);
      const header = {
        ...label,
        ...hardState,
        snapshot: { ...snapshot, members: [...snapshot.members] },
        last: { index, term },
        bytes: (before?.bytes ?? 0) + growth,
      };
      this.#writingBytes += Math.max(0, growth);
      const written = await this.storage.write([
        ...(before?.history === label.history ? [] : [extra()]),
        ...obsolete
          .filter((at) => at <= after || at > index)
          .map((at) => deletion(this.#entryKey(id, at))),
        ...records.map((value, i): WriteOp => ({
          table: 'meta',
          key: this.#entryKey(id, after + 1 + i),
          value,
        })),
        { table: 'meta', key: this.#headerKey(id), value: encodeWire(header) },
      ]);
      this.#writingBytes -= Math.max(0, growth);
      if (!written.ok) return written;
      for (const at of obsolete) sizes.delete(at);
      for (const [i, { length }] of records.entries()) sizes.set(after + 1 + i, length);
      this.#sizes.set(id, sizes);
      this.headers.set(id, header);
      return written;
    });
  }

  discard(label: LogLabel): Promise<Outcome<void>> {
    return this.#serialize(label, async (id) => {
      const keys = await this.storage.keys('meta', this.#entryKey(id, ''));
      const written = keys.ok
        ? await this.storage.write([this.#headerKey(id), ...keys.value].map(deletion))
        : keys;
      if (written.ok) for (const map of [this.headers, this.#sizes]) map.delete(id);
      return written;
    });
  }

  isBusy(label: LogLabel): boolean {
    return this.#tails.has(logIdOf(label));
  }

  #serialize<T>(label: LogLabel, operation: (id: LogId) => Promise<T>): Promise<T> {
    const id = logIdOf(label);
    const result: Promise<T> = (this.#tails.get(id) ?? Promise.resolve())
      .then(() => operation(id))
      .finally(() => {
        if (this.#tails.get(id) === result) this.#tails.delete(id);
      });
    this.#tails.set(id, result);
    return result;
  }

  #headerKey(id: LogId): string {
    return `raft/${this.scope}/header/${id}`;
  }

  #entryKey(id: LogId, index: number | ''): string {
    return `raft/${this.scope}/entry/${id}/${index}`;
  }
}

const indexes = (after: number, upTo: number) =>
  Array.from({ length: Math.max(0, upTo - after) }, (_, i) => after + 1 + i);
