// Records what this machine has computed, job by job. Receipts are stored, shown and exportable, so
// that donors can show what ran here and for whom.
import * as v from 'valibot';
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { Storage } from '../../../../platform/ports.ts';
import type { RunOutcome } from '../../../../protocol/contracts/executor.ts';
import type { JobSummary } from '../../../../protocol/contracts/ledger.ts';
import {
  receiptSchema,
  receiptsMax,
  type Receipt,
} from '../../../../protocol/contracts/scheduler.ts';
import type { Scope } from '../../../../platform/runtime/scope.ts';

export const receiptsKey = 'scheduler/receipts';
/** The shortest interval between writes. */
const writeEveryMs = 3_000;
const storedReceiptsSchema = v.pipe(v.array(receiptSchema), v.maxLength(receiptsMax));

/** What a run has committed. It counts as a done part if that is any item. */
type Committed = Pick<Receipt, 'items' | 'failed' | 'bytes'>;
type ReceiptJob = Pick<JobSummary, 'id' | 'manifest'>;

/** The receipt for a run that ended at `wallMs`. Pure. */
export function receiptOf(
  { id, manifest: { name, submitter, codeHash } }: ReceiptJob,
  { ended, workerMs }: { ended: keyof Receipt['verdicts']; workerMs: number },
  { items, failed, bytes }: Committed,
  wallMs: number,
): Receipt {
  return {
    job: id,
    name,
    submitter,
    codeHash,
    firstAt: Math.max(0, wallMs - workerMs),
    lastAt: wallMs,
    parts: items > 0 ? 1 : 0,
    items,
    failed,
    cpuMs: workerMs,
    bytes,
    verdicts: { finished: 0, stopped: 0, unloadable: 0, died: 0, 'no-data': 0, [ended]: 1 },
  };
}

/** The receipts in a stored value; none if it holds something else. */
function receiptsIn(stored: unknown): Receipt[] {
  const parsed = v.safeParse(storedReceiptsSchema, stored ?? []);
  return parsed.success ? parsed.output : [];
}

/**
 * Merges the value stored under `receiptsKey` with the work done before the store opened (`since`).
 * Not idempotent, because it adds them up. The least recently changed receipts come first, and are
 * dropped if there are too many. Pure.
 */
export function mergeReceipts(before: unknown, since: unknown): Receipt[] {
  const byJob = new Map<string, Receipt>();
  for (const receipt of [...receiptsIn(before), ...receiptsIn(since)]) addReceipt(byJob, receipt);
  return [...byJob.values()];
}

function addReceipt(byJob: Map<string, Receipt>, recent: Receipt): void {
  const old = byJob.get(recent.job);
  byJob.delete(recent.job);
  evictOldest(byJob.set(recent.job, old ? sumOf(old, recent) : recent), receiptsMax);
}

const sumOf = (old: Receipt, recent: Receipt): Receipt => ({
  ...old,
  firstAt: Math.min(old.firstAt, recent.firstAt),
  lastAt: recent.lastAt,
  parts: old.parts + recent.parts,
  items: old.items + recent.items,
  failed: old.failed + recent.failed,
  cpuMs: old.cpuMs + recent.cpuMs,
  bytes: old.bytes + recent.bytes,
  verdicts: {
    finished: old.verdicts.finished + recent.verdicts.finished,
    stopped: old.verdicts.stopped + recent.verdicts.stopped,
    unloadable: old.verdicts.unloadable + recent.verdicts.unloadable,
    died: old.verdicts.died + recent.verdicts.died,
    'no-data': old.verdicts['no-data'] + recent.verdicts['no-data'],
  },
});

export class ReceiptStore {
  /** The least recently changed first. */
  #byJob = new Map<string, Receipt>();
  #isWritePending = false;
  #loaded: Promise<void> | undefined;

  constructor(
    private readonly scope: Scope,
    private readonly storage: Storage,
    private readonly warn: (message: string) => void,
  ) {}

  load(): Promise<void> {
    return (this.#loaded = this.#load());
  }

  async #load(): Promise<void> {
    const stored = await this.storage.get('meta', receiptsKey);
    const merged = mergeReceipts(stored.ok ? stored.value : undefined, [...this.#byJob.values()]);
    this.#byJob = new Map(merged.map((receipt) => [receipt.job, receipt]));
  }

  add(
    job: ReceiptJob,
    { ended, workerMs }: Pick<RunOutcome, 'ended' | 'workerMs'>,
    committed: Committed = { items: 0, failed: 0, bytes: 0 },
  ): void {
    // It never began.
    if (ended === 'no-engine' || ended === 'no-allowance') return;
    if (workerMs === 0 && committed.items === 0) return;
    const run = { ended: ended === 'browser-limit' ? 'stopped' : ended, workerMs };
    addReceipt(this.#byJob, receiptOf(job, run, committed, this.scope.wall()));
    if (this.#isWritePending) return;
    this.#isWritePending = true;
    // Closing the scope ends the sleep, so that no receipt is lost.
    void this.scope.sleep(writeEveryMs).then(() => this.#write());
  }

  hasItemsOf(job: string): boolean {
    return (this.#byJob.get(job)?.items ?? 0) > 0;
  }

  /** The latest first. Waits until the stored receipts are loaded. */
  async list(): Promise<Receipt[]> {
    await this.#loaded;
    return [...this.#byJob.values()].toReversed();
  }

  async #write(): Promise<void> {
    this.#isWritePending = false;
    const outcome = await this.storage.write([
      { table: 'meta', key: receiptsKey, value: [...this.#byJob.values()] },
    ]);
    if (!outcome.ok) this.warn(`The receipts could not be saved: ${outcome.fault.message}`);
  }
}
