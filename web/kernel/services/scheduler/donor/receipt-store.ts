// Records what this machine has computed, job by job. Receipts are stored, shown and exportable, so
// that donors can show what ran here and for whom.
import * as v from 'valibot';
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { Storage } from '../../../platform.ts';
import type { RunOutcome } from '../../../protocol/contracts/executor.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import { receiptSchema, receiptsMax, type Receipt } from '../../../protocol/contracts/scheduler.ts';
import type { Scope } from '../../../runtime/scope.ts';

export const receiptsKey = 'scheduler/receipts';
/** The shortest interval between writes. */
const writeEveryMs = 3_000;
const storedReceiptsSchema = v.pipe(v.array(receiptSchema), v.maxLength(receiptsMax));

/**
 * The outcome of one part. It counts as a done part if any item was committed. How it ended is
 * counted in any case.
 */
export interface PartOutcome {
  readonly ended: Exclude<RunOutcome['ended'], 'no-engine'>;
  readonly items: number;
  readonly failed: number;
  readonly cpuMs: number;
  readonly bytes: number;
}

/** The receipt with one more part in it. Pure. */
export function addPartToReceipt(
  before: Receipt | undefined,
  job: Pick<JobSummary, 'id' | 'manifest'>,
  part: PartOutcome,
  wallMs: number,
): Receipt {
  const { id, manifest } = job;
  const base: Receipt = before ?? {
    job: id,
    name: manifest.name,
    submitter: manifest.submitter,
    codeHash: manifest.codeHash,
    firstAt: wallMs,
    lastAt: wallMs,
    parts: 0,
    items: 0,
    failed: 0,
    cpuMs: 0,
    bytes: 0,
    verdicts: { finished: 0, stopped: 0, unloadable: 0, died: 0, 'no-data': 0 },
  };
  return {
    ...base,
    lastAt: wallMs,
    parts: base.parts + (part.items > 0 ? 1 : 0),
    items: base.items + part.items,
    failed: base.failed + part.failed,
    cpuMs: base.cpuMs + part.cpuMs,
    bytes: base.bytes + part.bytes,
    verdicts: { ...base.verdicts, [part.ended]: base.verdicts[part.ended] + 1 },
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
  const byJob = new Map(receiptsIn(before).map((receipt) => [receipt.job, receipt]));
  for (const recent of receiptsIn(since)) {
    const old = byJob.get(recent.job);
    byJob.delete(recent.job);
    byJob.set(recent.job, old === undefined ? recent : sumOf(old, recent));
  }
  return [...byJob.values()].slice(-receiptsMax);
}

const sumOf = (old: Receipt, recent: Receipt): Receipt => ({
  ...old,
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
  readonly #byJob = new Map<string, Receipt>();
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
    const since = [...this.#byJob.values()];
    this.#byJob.clear();
    for (const receipt of [...receiptsIn(stored.ok ? stored.value : undefined), ...since])
      this.#byJob.set(receipt.job, receipt);
  }

  add(job: Pick<JobSummary, 'id' | 'manifest'>, part: PartOutcome): void {
    // It was stopped before it began.
    if (part.cpuMs === 0 && part.items === 0) return;
    const next = addPartToReceipt(this.#byJob.get(job.id), job, part, this.scope.wall());
    this.#byJob.delete(job.id);
    this.#byJob.set(job.id, next);
    evictOldest(this.#byJob, receiptsMax);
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
