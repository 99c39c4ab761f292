// Estimates how much of a job's results is still to arrive. Large ones may do so long after they
// were computed.
import type { Transfer } from '../../../protocol/jobs/activity.ts';
import type { ResultBlob } from '../../../protocol/jobs/result-blob.ts';
import { shownAfterMs, Transfers, type ReportProgress } from '../storage/transfers.ts';

/** Smaller downloads would only make the job's activity flicker. */
const shownBytesMin = 1024 * 1024;

type Fetched = Promise<ResultBlob | undefined>;
export type TrackDownload = (fetch: (report: ReportProgress) => Fetched) => Fetched;

export class ResultDownload {
  readonly transfers: Transfers;
  readonly #fetched = { items: 0, bytes: 0 };

  constructor(
    clock: { now(): number },
    expectedItems: () => number,
    show: (download: Transfer | undefined) => void,
  ) {
    this.transfers = new Transfers(clock, (sum) => {
      if (sum === undefined || this.transfers.meter.elapsedMs < shownAfterMs)
        return show(undefined);
      const { items, bytes } = this.#fetched;
      const expectedBytes = items === 0 ? 0 : Math.round((bytes / items) * expectedItems());
      const totalBytes = Math.max(sum.totalBytes, expectedBytes);
      show(totalBytes - sum.doneBytes < shownBytesMin ? undefined : { ...sum, totalBytes });
    });
  }

  readonly track: TrackDownload = async (fetch) => {
    const blob = await this.transfers.track(fetch);
    this.#fetched.items += blob?.values.ends.length ?? 0;
    this.#fetched.bytes += blob?.values.bytes.length ?? 0;
    return blob;
  };
}
