// Stores usage statements beyond the life of their jobs: a job is gone after two weeks, but monthly
// totals are needed later than that.
import * as v from 'valibot';
import { encodeWire } from '../../../lib/encoding/wire-codec.ts';
import type { IdentityId } from '../../../lib/ids.ts';
import {
  statementRetentionMs,
  statementsBytesMax,
  statementsMax,
} from '../../../protocol/limits.ts';
import type { Platform, WriteOp } from '../../../platform/ports.ts';
import {
  signedStatementSchema,
  statementKeyPrefix,
  statementSchema,
  type Statement,
} from '../../../protocol/contracts/usage.ts';
import { amount, natural } from '../../../protocol/schemas.ts';
import type { ExpiryClock } from '../../../platform/runtime/expiry-clock.ts';

/** Eviction empties the store to this share. It ranks all statements, so it makes room for many. */
const fillAfterEviction = 0.95;

const entrySchema = v.object({
  statement: statementSchema,
  /** How many events the job had here when the statement was last compared with them. */
  events: natural,
  at: amount,
  /** The submitter's latest signed statement. `statement` may be ahead of it. */
  signed: v.optional(signedStatementSchema),
  /** This is set if this tab never saw the job, so only the signer says that the id is its own. */
  unwitnessed: v.optional(v.literal(true)),
});
export type StoredStatement = v.InferOutput<typeof entrySchema>;

interface Slot {
  readonly entry: StoredStatement;
  readonly bytes: number;
  readonly sequence: number;
}

interface StoreContext {
  readonly platform: Pick<Platform, 'clock' | 'storage' | 'report'>;
  readonly self: { readonly identity: IdentityId };
  readonly expiryClock: Pick<ExpiryClock, 'time'>;
}

/**
 * The key of an unwitnessed statement includes its signer, so that nobody can occupy the id of
 * another's job.
 */
const unwitnessedKey = ({ id, submitter }: Pick<Statement, 'id' | 'submitter'>) =>
  `${id}-${submitter}`;
const keyOf = ({ statement, unwitnessed }: StoredStatement): string =>
  unwitnessed ? unwitnessedKey(statement) : statement.id;

/**
 * Upgrades an old entry. Before format 19, a job's statement did not name its submitter, nor a
 * signature its network.
 */
function upgraded(entry: StoredStatement): StoredStatement {
  const { statement, events, at } = entry;
  if (statement.submitter !== undefined || events === 0) return entry;
  return { statement: { ...statement, submitter: statement.lines[0]?.taker, events }, events, at };
}

export class StatementStore {
  /** The statements, in the order of their last changes. */
  readonly #slots = new Map<string, Slot>();
  #bytes = 0;
  #sequence = 0;

  private constructor(
    private readonly context: StoreContext,
    private readonly onChange: () => void,
  ) {}

  static async open(context: StoreContext, onChange: () => void): Promise<StatementStore> {
    const { storage, report } = context.platform;
    const stored = await storage.entries('meta', statementKeyPrefix);
    if (!stored.ok)
      report('warning', `Earlier usage statements could not be read: ${stored.fault.message}`);
    const entries = (stored.ok ? stored.value : []).flatMap(([, entry]) =>
      v.is(entrySchema, entry) ? [upgraded(entry)] : [],
    );
    const store = new StatementStore(context, onChange);
    for (const entry of entries.toSorted((a, b) => a.at - b.at)) store.#add(entry);
    return store;
  }

  /** Returns a job's statement. If `submitter` is given, that may be an unwitnessed one. */
  get(id: string, submitter?: IdentityId): StoredStatement | undefined {
    return (this.#slots.get(id) ?? this.#slots.get(unwitnessedKey({ id, submitter })))?.entry;
  }

  /** Lists the statements that have changed since the sequence number `after`, the oldest first. */
  list(after = 0): Slot[] {
    return [...this.#slots.values()].filter(
      ({ entry, sequence }) =>
        sequence > after && !(entry.unwitnessed && this.#slots.has(entry.statement.id)),
    );
  }

  /** Stores a statement, which is visible at once. Resolves when it is on disk. */
  async put(fields: Omit<StoredStatement, 'at'>): Promise<void> {
    const { clock, storage, report } = this.context.platform;
    const entry = { ...fields, at: clock.wall() };
    const writes = entry.unwitnessed ? [] : this.#remove(unwitnessedKey(entry.statement));
    this.#add(entry);
    if (storage.durable || this.#isOwn(entry))
      writes.push({ table: 'meta', key: statementKeyPrefix + keyOf(entry), value: entry });
    writes.push(...this.#expire(), ...this.#evict());
    this.onChange();
    const written = await storage.write(writes);
    if (!written.ok)
      report('warning', `A usage statement could not be saved: ${written.fault.message}`);
  }

  #isOwn({ statement: { submitter, lines } }: StoredStatement): boolean {
    const { identity } = this.context.self;
    return submitter === identity || lines.some(({ taker }) => taker === identity);
  }

  #add(entry: StoredStatement): void {
    const bytes = encodeWire(entry).length;
    this.#remove(keyOf(entry));
    this.#slots.set(keyOf(entry), { entry, bytes, sequence: ++this.#sequence });
    this.#bytes += bytes;
  }

  #remove(key: string): WriteOp[] {
    this.#bytes -= this.#slots.get(key)?.bytes ?? 0;
    return this.#slots.delete(key)
      ? [{ table: 'meta', key: statementKeyPrefix + key, delete: true }]
      : [];
  }

  *#expire(): Generator<WriteOp> {
    const oldest = this.context.expiryClock.time() - statementRetentionMs;
    for (const [key, { entry }] of this.#slots) {
      if (entry.at >= oldest) return;
      yield* this.#remove(key);
    }
  }

  /**
   * Evicts statements from a full store. Anybody can sign statements, so unwitnessed ones go first,
   * and this identity's last. Within each class, the submitter that takes the most room loses its
   * oldest.
   */
  *#evict(): Generator<WriteOp> {
    const fill = () => Math.max(this.#slots.size / statementsMax, this.#bytes / statementsBytesMax);
    if (fill() <= 1) return;
    const shares = new Map<string, number>();
    const ranked = [...this.#slots].toReversed().map(([key, { entry, bytes, sequence }]) => {
      const { id, submitter = id } = entry.statement;
      const worth = entry.unwitnessed ? 0 : submitter === this.context.self.identity ? 2 : 1;
      const share =
        (shares.get(submitter) ?? 0) + Math.max(1 / statementsMax, bytes / statementsBytesMax);
      shares.set(submitter, share);
      return { key, worth, share, sequence };
    });
    ranked.sort((a, b) => a.worth - b.worth || b.share - a.share || a.sequence - b.sequence);
    for (const { key } of ranked) if (fill() > fillAfterEviction) yield* this.#remove(key);
  }
}
