// Records what this machine has computed, job by job. Receipts are stored, shown and exportable, so that donors can show what ran here and for whom.
import * as v from 'valibot';
import { forgetOldest } from '../../lib/forget-oldest.ts';
import type { Cancel, Clock, Storage } from '../../platform.ts';
import type { RunOutcome } from '../../protocol/contracts/executor.ts';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import { receiptSchema, receiptsMax, type Receipt } from '../../protocol/contracts/scheduler.ts';

export const receiptsKey = 'scheduler/receipts';
/** The shortest interval between writes. */
const writeEveryMs = 3_000;
const keptSchema = v.pipe(v.array(receiptSchema), v.maxLength(receiptsMax));

/** The outcome of one part. It counts as a done part if any item was committed. How it ended is counted in any case. */
export interface PartDone {
  readonly ended: Exclude<RunOutcome['ended'], 'no-engine'>;
  readonly items: number;
  readonly failed: number;
  readonly cpuMs: number;
  readonly bytes: number;
}

/** The receipt with one more part in it. Pure. */
export function withPart(before: Receipt | undefined, job: Pick<JobSummary, 'id' | 'manifest'>, part: PartDone, wallMs: number): Receipt {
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
function receiptsIn(kept: unknown): Receipt[] {
  const parsed = v.safeParse(keptSchema, kept ?? []);
  return parsed.success ? parsed.output : [];
}

/** Merges the value stored under `receiptsKey` with the work done before the store opened (`since`). Not idempotent, because it adds them up. The least recently changed receipts come first, and are dropped if there are too many. Pure. */
export function mergedReceipts(before: unknown, since: unknown): Receipt[] {
  const byJob = new Map(receiptsIn(before).map((receipt) => [receipt.job, receipt]));
  for (const late of receiptsIn(since)) {
    const old = byJob.get(late.job);
    byJob.delete(late.job);
    byJob.set(late.job, old === undefined ? late : sumOf(old, late));
  }
  return [...byJob.values()].slice(-receiptsMax);
}

const sumOf = (old: Receipt, late: Receipt): Receipt => ({
  ...old,
  lastAt: late.lastAt,
  parts: old.parts + late.parts,
  items: old.items + late.items,
  failed: old.failed + late.failed,
  cpuMs: old.cpuMs + late.cpuMs,
  bytes: old.bytes + late.bytes,
  verdicts: {
    finished: old.verdicts.finished + late.verdicts.finished,
    stopped: old.verdicts.stopped + late.verdicts.stopped,
    unloadable: old.verdicts.unloadable + late.verdicts.unloadable,
    died: old.verdicts.died + late.verdicts.died,
    'no-data': old.verdicts['no-data'] + late.verdicts['no-data'],
  },
});

export class Receipts {
  /** The least recently changed first. */
  readonly #byJob = new Map<string, Receipt>();
  #writing: Cancel | undefined;
  #recalled: Promise<void> | undefined;

  constructor(
    private readonly clock: Clock,
    private readonly storage: Storage,
    private readonly complain: (message: string) => void,
  ) {}

  recall(): Promise<void> {
    return (this.#recalled = this.#recall());
  }

  async #recall(): Promise<void> {
    const kept = await this.storage.get('meta', receiptsKey);
    const since = [...this.#byJob.values()];
    this.#byJob.clear();
    for (const receipt of [...receiptsIn(kept.ok ? kept.value : undefined), ...since]) this.#byJob.set(receipt.job, receipt);
  }

  add(job: Pick<JobSummary, 'id' | 'manifest'>, part: PartDone): void {
    // It was stopped before it began.
    if (part.cpuMs === 0 && part.items === 0) return;
    const next = withPart(this.#byJob.get(job.id), job, part, this.clock.wall());
    this.#byJob.delete(job.id);
    this.#byJob.set(job.id, next);
    forgetOldest(this.#byJob, receiptsMax);
    this.#writing ??= this.clock.after(writeEveryMs, () => {
      this.#writing = undefined;
      void this.#write();
    });
  }

  /** The latest first. Waits until the stored receipts are loaded. */
  async list(): Promise<Receipt[]> {
    await this.#recalled;
    return [...this.#byJob.values()].toReversed();
  }

  /** Flushes any pending write. */
  stop(): void {
    if (this.#writing === undefined) return;
    this.#writing();
    this.#writing = undefined;
    void this.#write();
  }

  async #write(): Promise<void> {
    const outcome = await this.storage.write([{ table: 'meta', key: receiptsKey, value: [...this.#byJob.values()] }]);
    if (!outcome.ok) this.complain(`The receipts could not be saved: ${outcome.fault.message}`);
  }
}
