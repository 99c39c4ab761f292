// A submitter that never returns to its job signs nothing. Peers then report what they derived from
// the ledger, which cannot be verified once that is gone. The site's own store is believed. Without
// one, a report only continues a statement that is known to be unfinished, and is never saved.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { Statement } from '../../../protocol/contracts/usage.ts';
import { callsIn } from './compute-statement.ts';
import { supersedes } from './statement-order.ts';
import type { StatementStore } from './statement-store.ts';

const unconfirmedMax = 1_000;
const unconfirmedLinesMax = 256;

const continues = (report: Statement, saved: Statement): boolean =>
  report.submitter === saved.submitter &&
  (saved.unread !== undefined || !(saved.ended || saved.final)) &&
  callsIn(report) > callsIn(saved);

export class StatementReports {
  readonly #unconfirmed = new Map<string, Statement>();

  constructor(private readonly openStore: () => Promise<StatementStore>) {}

  async adopt(report: Statement): Promise<void> {
    const store = await this.openStore();
    const saved = store.get(report.id, report.submitter);
    if (saved !== undefined && saved.statement.submitter !== report.submitter) return;
    if (saved === undefined || supersedes(report, saved.statement))
      await store.put({ statement: report, events: report.events ?? 0, signed: saved?.signed });
  }

  async note(report: Statement): Promise<void> {
    const saved = (await this.openStore()).get(report.id, report.submitter)?.statement;
    if (!saved || !continues(report, saved) || report.lines.length > unconfirmedLinesMax) return;
    const other = this.#unconfirmed.get(report.id);
    if (other === undefined || supersedes(report, other))
      evictOldest(this.#unconfirmed.set(report.id, report), unconfirmedMax);
  }

  /**
   * Returns the statement of a job that is not in the ledger, continued by a report if one fits.
   */
  continued(saved: Statement, self: string): Statement & { unconfirmed?: true; outdated?: true } {
    const report = this.#unconfirmed.get(saved.id);
    if (report !== undefined && continues(report, saved))
      return { ...saved, lines: report.lines, pending: report.pending, unconfirmed: true };
    return saved.submitter === self && !saved.ended && !saved.final
      ? { ...saved, outdated: true }
      : saved;
  }
}
