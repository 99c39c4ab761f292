// Copies the results of an earlier job into an input. They are copied as they are stored, a page at
// a time, so nothing about them changes and they need not fit in memory.
import { describeSkipped, describeShortfall } from '../../../data/text/describe-skipped.ts';
import { decodeForPython } from '../../../data/values/decode-value.ts';
import { RangeSet } from '../../../lib/collections/range-map.ts';
import { encodeValue } from '../../../lib/encoding/value-codec.ts';
import { describeOversize, itemBytesMaxOf } from '../../../protocol/jobs/item-size.ts';
import { wasStopped } from '../../../protocol/jobs/terminal-states.ts';
import type { ResultsInput } from '../../api/data.ts';
import { badInput, LullError, unlessAborted } from '../errors.ts';
import type { JobHandle } from './job-handle.ts';
import { withoutEffects } from '../../../data/text/json/without-effects.ts';
import { earlierJobOf } from '../inputs/earlier-job.ts';
import {
  uploadEncoded,
  type InputUploadContext,
  type UploadedInput,
} from '../inputs/upload-inputs.ts';

const remedy = 'To leave out what is missing, set failed: "skip" (--skip-failed).';

/**
 * Copies the results of an earlier job, which must have ended. `report` receives what the copy is
 * doing, and finally ''.
 * @throws LullError
 */
export async function copyResults(
  upload: InputUploadContext,
  inputs: ResultsInput,
  find: (id: string) => Promise<JobHandle>,
  report?: (message: string) => void,
): Promise<UploadedInput> {
  const earlier = await earlierJobOf(inputs, find);
  await earlier.lifecycle.loaded();
  const { items, committed } = earlier.progress;
  const skips = inputs.failed === 'skip';
  if (committed === 0) throw new LullError('job-ended', describeShortfall(earlier, items));
  const refusal = (missing: number) =>
    new LullError('job-ended', `${describeShortfall(earlier, missing)} ${remedy}`);
  // An open job that was stopped may have all of its results, but not all of its items.
  if (!skips && (committed < items || wasStopped(earlier))) throw refusal(items - committed);

  let copied = new RangeSet();
  async function* values(): AsyncGenerator<Uint8Array, void> {
    // An upload may read its source again.
    copied = new RangeSet();
    for await (const { index, bytes } of storedValues(earlier, upload)) {
      copied.add(index, index + 1);
      yield bytes;
    }
    // Only reading a result shows that it is invalid, or has gone with its cancelled job.
    if (copied.size === 0) throw new LullError('job-ended', describeShortfall(earlier, items));
    if (!skips && copied.size < items) throw refusal(items - copied.size);
  }
  // A result whose holders are offline holds up the copy, and the earlier job says so.
  const explain = () =>
    report?.(
      `Reading the results of "${earlier.name}". ${wasStopped(earlier) ? '' : earlier.reason}`.trim(),
    );
  const unsubscribe = earlier.subscribe(explain);
  explain();
  try {
    const uploaded = await uploadEncoded(upload, values, committed);
    const isWhole = copied.size === items && !wasStopped(earlier);
    return isWhole
      ? uploaded
      : { ...uploaded, notes: [describeSkipped(earlier, [...copied.gaps(0, items)])] };
  } finally {
    unsubscribe();
    report?.('');
  }
}

/** Yields the successful results, in input order. */
async function* storedValues(earlier: JobHandle, upload: InputUploadContext) {
  const bytesMax = itemBytesMaxOf(upload);
  const results = earlier.readStored({ decode: checkedBytes });
  try {
    for (;;) {
      const { done, value: result } = await unlessAborted(results.next(), upload.signal);
      if (done) return;
      if ('error' in result) {
        // This item of a rerun has succeeded, so it is not one that the caller agreed to skip.
        if (result.error.name === 'MissingResult')
          throw new LullError('not-found', `Item ${result.index}: ${result.error.message}`);
        continue;
      }
      const bytes = result.value as Uint8Array;
      if (bytes.length > bytesMax)
        throw badInput(
          `The result of item ${result.index} has ${describeOversize(bytes.length, bytesMax)}.`,
        );
      yield { index: result.index, bytes };
    }
  } finally {
    // After an abort, this queues behind a result that may never come.
    results.return().catch(() => undefined);
  }
}

/**
 * Checks a result's bytes, which a donor wrote, and strips a Python call's effects from them.
 * @throws Error if they are not a value
 */
function checkedBytes(bytes: Uint8Array): Uint8Array {
  const value = decodeForPython(bytes);
  const returned = withoutEffects(value);
  // A view would hold on to the logs and the other results of its part.
  return returned === value ? bytes.slice() : encodeValue(returned);
}
