// Adds up a job's transfers in one direction. They may overlap, and the gaps between them do not
// lower the rate.
import type { Transfer } from '../../../protocol/jobs/activity.ts';
import { TransferMeter } from '../../../protocol/jobs/transfer-meter.ts';

/** A shorter download would only make the job's activity flicker. */
export const shownAfterMs = 1_000;

export type ReportProgress = (doneBytes: number, totalBytes: number, isBehind?: boolean) => void;
/** Runs a transfer that reports its progress. */
export type TrackTransfer = <T>(transfer: (report: ReportProgress) => Promise<T>) => Promise<T>;
export const untracked: TrackTransfer = (transfer) => transfer(() => undefined);

export class Transfers {
  readonly meter: TransferMeter;
  #running = 0;
  #doneBytes = 0;
  #totalBytes = 0;

  constructor(
    clock: { now(): number },
    /** The sum is undefined once no transfer runs. */
    private readonly onChange: (sum: Transfer | undefined, isBehind: boolean) => void,
  ) {
    this.meter = new TransferMeter(clock);
  }

  get isIdle(): boolean {
    return this.#running === 0;
  }

  readonly track: TrackTransfer = async (transfer) => {
    let [done, total] = [0, 0];
    if (this.#running++ === 0) this.meter.resume();
    try {
      return await transfer((doneBytes, totalBytes, isBehind = false) => {
        this.#doneBytes += doneBytes - done;
        this.#totalBytes += totalBytes - total;
        [done, total] = [doneBytes, totalBytes];
        this.onChange(this.meter.read(this.#doneBytes, this.#totalBytes), isBehind);
      });
    } finally {
      // The rest of a failed transfer will not come.
      this.#totalBytes -= total - done;
      if (--this.#running === 0) this.onChange(undefined, false);
    }
  };
}
