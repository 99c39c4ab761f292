// Stores usage statements beyond the life of their jobs: a job is gone after two weeks, but monthly
// totals are needed later than that.
import * as v from 'valibot';
import type { Platform, WriteOp } from '../../platform.ts';
import {
  signedStatementSchema,
  statementSchema,
  type SignedStatement,
} from '../../protocol/contracts/usage.ts';
import { amount, natural } from '../../protocol/schemas.ts';

const prefix = 'usage/';
const retentionMs = 400 * 86_400_000;
const statementsMax = 20_000;

/**
 * `events`: how many the job had when the statement was made. `signed`: a final statement in its
 * wire form.
 */
const entrySchema = v.object({
  statement: statementSchema,
  events: natural,
  at: amount,
  signed: v.optional(signedStatementSchema),
});
type StoredStatement = v.InferOutput<typeof entrySchema>;

export class StatementStore {
  private constructor(
    private readonly platform: Platform,
    /** The oldest first. */
    readonly entries: Map<string, StoredStatement>,
  ) {}

  static async open(platform: Platform): Promise<StatementStore> {
    const stored = await platform.storage.entries('meta', prefix);
    if (!stored.ok)
      platform.report(
        'warning',
        `Earlier usage statements could not be read: ${stored.fault.message}`,
      );
    const entries = (stored.ok ? stored.value : []).flatMap(([, entry]) =>
      v.is(entrySchema, entry) ? [entry] : [],
    );
    return new StatementStore(
      platform,
      new Map(entries.toSorted((a, b) => a.at - b.at).map((entry) => [entry.statement.id, entry])),
    );
  }

  async put(
    statement: StoredStatement['statement'],
    events: number,
    signed?: SignedStatement,
  ): Promise<void> {
    if (signed === undefined && this.entries.get(statement.id)?.signed !== undefined) return;
    const { clock, storage, report } = this.platform;
    const entry = { statement, events, at: clock.wall(), ...(signed && { signed }) };
    this.entries.delete(statement.id);
    this.entries.set(statement.id, entry);
    const writes: WriteOp[] = [{ table: 'meta', key: prefix + statement.id, value: entry }];
    for (const [id, { at }] of this.entries) {
      if (this.entries.size <= statementsMax && entry.at - at <= retentionMs) break;
      this.entries.delete(id);
      writes.push({ table: 'meta', key: prefix + id, delete: true });
    }
    const written = await storage.write(writes);
    if (!written.ok)
      report('warning', `A usage statement could not be saved: ${written.fault.message}`);
  }
}
