// Ends a reader's wait for a job that cannot store its results.
import type { JobSummary } from '../../kernel/protocol/contracts/ledger.ts';
import { noStorageReason } from '../../kernel/protocol/donors/job-exclusions.ts';
import { LullError } from '../errors.ts';

/** A job has stalled for ten seconds before it gets that reason. */
const waitMsMax = 50_000;

export class StorageDeadline {
  #stall: { readonly decided: number; readonly since: number } | undefined;

  /** Call whenever a reader has to wait. @throws LullError 'storage' */
  check({ reason, committed, failed }: JobSummary, nowMs: number): void {
    if (reason !== noStorageReason) return;
    const decided = committed + failed;
    if (this.#stall?.decided !== decided) this.#stall = { decided, since: nowMs };
    if (nowMs - this.#stall.since < waitMsMax) return;
    // The next reader may have made room, which donors take a while to notice.
    this.#stall = undefined;
    throw new LullError('storage', reason);
  }
}
