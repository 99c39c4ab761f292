// Runs a job's reduce step before it has all results, for the job's page. A step may rely on
// `values[i]` being the value of item i, so it gets only the results before the first gap.
import { decodeForPython } from '../../../data/values/decode-value.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { stoppable } from '../../../platform/requests/stoppable-run.ts';
import { evaluationBytesMax } from '../../../protocol/limits.ts';
import type { Bus } from '../../../platform/service.ts';
import type { Job, Result, Span } from '../../api/types.ts';
import { valueOf } from '../errors.ts';
import type { JobHandle } from './job-handle.ts';
import { fetchObjectManifest } from '../storage/put-get-objects.ts';
import { fetchReduceStep, PackedValues, runReduceStep } from '../results/reduce-step.ts';

const itemsPerReadMax = 4_000;
const bytesPerRead = 4 * 1024 * 1024;
const sizeSamples = 4;

/** Says why the step did not get the next item. */
export type Gap = 'unfinished' | 'failed' | 'withdrawn' | 'unconfirmed' | 'offline' | 'too-large';

export interface PartialResult {
  /** The step got the values of this many items, from the first on. With 0, it has not run. */
  readonly items: number;
  readonly gap: Gap;
  readonly value: unknown;
}

export interface PartialReducer {
  /** Aborting the signal stops the download and the code, and the call rejects. */
  run(
    job: Job,
    signal: AbortSignal,
    onProgress: (read: number, of: number) => void,
  ): Promise<PartialResult>;
  /** Estimates the mean size of a result, without downloading any. */
  bytesPerResult(job: Job): Promise<number>;
}

/** The jobs must be handles of this tab's own kernel. */
export const partialReducer = (bus: () => Bus): PartialReducer => ({
  async run(job, signal, onProgress) {
    const handle = job as JobHandle;
    const summary = await handle.lifecycle.loaded();
    const program = await fetchReduceStep(bus(), summary);
    const { values, gap } = await readUntilGap(handle, signal, onProgress);
    if (values.count === 0) return { items: 0, gap, value: undefined };
    const value = await stoppable(bus(), signal, (id) =>
      runReduceStep(bus(), { ...program, id }, summary.manifest.args, values),
    );
    return { items: values.count, gap, value };
  },

  async bytesPerResult(job) {
    const { id, items, committed } = await (job as JobHandle).lifecycle.loaded();
    const sizes: number[] = [];
    for (let sample = 0; sample < sizeSamples; sample++) {
      // The first part is avoided, because it is tiny and so consists mostly of overhead.
      const from = Math.floor(((sample + 0.5) * committed) / sizeSamples);
      const reply = await bus().ask(ledgerContract.listDecided, {
        job: id,
        from,
        end: items,
        max: 1,
      });
      const [span] = valueOf(reply, 'The ledger did not respond').body.spans;
      if (span?.outcome !== 'ok') continue;
      const { size } = await fetchObjectManifest(bus(), span.result);
      sizes.push(size / (span.range[1] - span.range[0]));
    }
    return sizes.reduce((sum, size) => sum + size, 0) / Math.max(1, sizes.length);
  },
});

export async function readUntilGap(
  job: Pick<JobHandle, 'overview' | 'readAvailable'>,
  signal: AbortSignal,
  onProgress: (read: number, of: number) => void,
  bytesMax = evaluationBytesMax,
): Promise<{ values: PackedValues; gap: Gap }> {
  const { end, gap } = firstGapIn((await job.overview()).spans);
  const values = new PackedValues();
  while (values.count < end) {
    signal.throwIfAborted();
    const from = values.count;
    onProgress(from, end);
    // Reads start small, because the size of the results is not known yet.
    const fitting = Math.ceil((bytesPerRead * from) / Math.max(1, values.bytes));
    const count = Math.min(end - from, Math.max(1, Math.min(3 * from, fitting, itemsPerReadMax)));
    const results = await job.readAvailable(from, count, decodeForPython);
    for (let i = 0; i < count; i++) {
      const result: Result | undefined = results[i];
      if (result?.index !== from + i) return { values, gap: 'offline' };
      if (result.checked === 'pending') return { values, gap: 'unconfirmed' };
      if ('error' in result) return { values, gap: 'failed' };
      if (!values.add(result.value, bytesMax)) return { values, gap: 'too-large' };
    }
  }
  onProgress(end, end);
  return { values, gap };
}

function firstGapIn(spans: readonly Span[]): { end: number; gap: Gap } {
  let end = 0;
  for (const { range, state } of spans) {
    if (range[0] > end || state === 'claimed' || state === 'waiting') break;
    if (state !== 'committed') return { end, gap: state };
    end = range[1];
  }
  return { end, gap: 'unfinished' };
}
