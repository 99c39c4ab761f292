// The Raft logs of this store on disk: for each app a header, and one record for each entry. The table `meta` is written with strict durability.
import * as v from 'valibot';
import { success, type Outcome } from '../../lib/outcome.ts';
import { parse } from '../../lib/parse.ts';
import { decodeWire, encodeWire } from '../../lib/wire-codec.ts';
import type { ObjectId } from '../../lib/ids.ts';
import type { Storage, WriteOp } from '../../platform.ts';
import { entrySchema, positionSchema, snapshotSchema, type AppId, type Turn } from '../../protocol/app.ts';
import { amount, natural, peerIdSchema } from '../../protocol/schemas.ts';
import type { PersistentState } from './raft-types.ts';
import type { Unstable } from './raft.ts';

const headerSchema = v.strictObject({
  member: peerIdSchema,
  history: natural,
  expires: amount,
  term: natural,
  votedFor: v.optional(peerIdSchema),
  joining: v.boolean(),
  snapshot: snapshotSchema,
  last: positionSchema,
});
export type LogHeader = v.InferOutput<typeof headerSchema>;
/** Whose log it is. */
export type LogLabel = Pick<LogHeader, 'member' | 'history' | 'expires'>;
export type AppLog = PersistentState<Turn, ObjectId | null>;

const decoded = <T>(schema: v.GenericSchema<unknown, T>, value: unknown): T | undefined => {
  const parsed = parse(schema, value instanceof Uint8Array ? decodeWire(value) : undefined);
  return parsed.success ? parsed.output : undefined;
};
const deletion = (key: string): WriteOp => ({ table: 'meta', key, delete: true });

export class LogStore {
  /** As they are on disk. */
  readonly headers = new Map<AppId, LogHeader>();
  /** The operations on one log run in order. */
  readonly #tails = new Map<AppId, Promise<unknown>>();

  /** `scope` keeps the logs of other networks and identities apart. */
  constructor(
    private readonly storage: Storage,
    private readonly scope: string,
  ) {}

  /** Reads the headers. */
  async open(): Promise<Outcome<void>> {
    const prefix = this.#headerKey('');
    const found = await this.storage.entries('meta', prefix);
    if (!found.ok) return found;
    for (const [key, value] of found.value) {
      const header = decoded(headerSchema, value);
      if (header !== undefined) this.headers.set(key.slice(prefix.length), header);
    }
    return success(undefined);
  }

  /** Undefined where there is no log, or entries are missing. */
  read(app: AppId): Promise<Outcome<(AppLog & LogLabel) | undefined>> {
    return this.#inOrder(app, async () => {
      const header = this.headers.get(app);
      if (header === undefined) return success(undefined);
      const found = await this.storage.entries('meta', this.#entryKey(app, ''));
      if (!found.ok) return found;
      const records = new Map(found.value);
      const entries = indexes(header.snapshot.index, header.last.index).map((index) =>
        decoded(entrySchema, records.get(this.#entryKey(app, index))),
      );
      return success(entries.every((entry) => entry !== undefined) ? { ...header, votedFor: header.votedFor, entries } : undefined);
    });
  }

  /** `extra` is written atomically with the first header of a log. */
  write(app: AppId, label: LogLabel, unstable: Unstable<Turn, ObjectId | null>, extra: () => WriteOp): Promise<Outcome<void>> {
    return this.#inOrder(app, async () => {
      const { after, entries, snapshot, ...hardState } = unstable;
      const before = this.headers.get(app);
      const index = after + entries.length;
      const term = entries.at(-1)?.term ?? (index === snapshot.index ? snapshot.term : before!.last.term);
      const header = { ...label, ...hardState, snapshot: { ...snapshot, members: [...snapshot.members] }, last: { index, term } };
      const obsolete = before && [
        ...indexes(before.snapshot.index, Math.min(snapshot.index, before.last.index)),
        ...indexes(index, before.last.index),
      ];
      const written = await this.storage.write([
        ...(before?.history === label.history ? [] : [extra()]),
        ...(obsolete ?? []).map((at) => deletion(this.#entryKey(app, at))),
        ...entries.map((entry, i): WriteOp => ({ table: 'meta', key: this.#entryKey(app, after + 1 + i), value: encodeWire(entry) })),
        { table: 'meta', key: this.#headerKey(app), value: encodeWire(header) },
      ]);
      if (written.ok) this.headers.set(app, header);
      return written;
    });
  }

  discard(app: AppId): Promise<Outcome<void>> {
    return this.#inOrder(app, async () => {
      const keys = await this.storage.keys('meta', this.#entryKey(app, ''));
      const written = keys.ok ? await this.storage.write([this.#headerKey(app), ...keys.value].map(deletion)) : keys;
      if (written.ok) this.headers.delete(app);
      return written;
    });
  }

  isBusy(app: AppId): boolean {
    return this.#tails.has(app);
  }

  #inOrder<T>(app: AppId, operation: () => Promise<T>): Promise<T> {
    const result: Promise<T> = (this.#tails.get(app) ?? Promise.resolve()).then(operation).finally(() => {
      if (this.#tails.get(app) === result) this.#tails.delete(app);
    });
    this.#tails.set(app, result);
    return result;
  }

  #headerKey(app: AppId): string {
    return `raft/${this.scope}/header/${app}`;
  }

  #entryKey(app: AppId, index: number | ''): string {
    return `raft/${this.scope}/entry/${app}/${index}`;
  }
}

const indexes = (after: number, upTo: number) => Array.from({ length: Math.max(0, upTo - after) }, (_, i) => after + 1 + i);
