// Reads the input values of items, for job.inputs() and for failure reports.
import { decodeItem } from '../../../data/values/table-row-codec.ts';
import type { JobId } from '../../../lib/ids.ts';
import type { InputBatch, JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import type { Range } from '../../../protocol/schemas.ts';
import type { Bus } from '../../../platform/service.ts';
import { unknownInput } from '../../../data/text/csv/missing-result.ts';
import { batchesOf, joinerOf, storedItems, type StoredItem } from './stored-inputs.ts';

const shownBytesMax = 64 * 1024;

export type ValueDecoder = (bytes: Uint8Array) => unknown;

/**
 * Has `unknownInput` for each value that can no longer be fetched. Without `decode`, the values
 * are only for showing, and a long chunk is cut short.
 */
export async function readItemInputs(
  bus: Bus,
  job: JobId,
  manifest: JobManifest,
  range: Range,
  decode?: ValueDecoder,
): Promise<unknown[]> {
  const inputs = Array.from({ length: range[1] - range[0] }, (): unknown => unknownInput);
  if (inputs.length === 0) return inputs;
  const join = joinerOf(bus, job, manifest);
  const read = async (batch: InputBatch) => {
    for await (const item of storedItems(bus, join, batch, [range]))
      inputs[item.index - range[0]] = valueIn(item, decode);
  };
  const batches = await batchesOf(bus, job, manifest, range).catch(() => []);
  await Promise.allSettled(batches.map(read));
  return inputs;
}

export const readItemInput = async (
  bus: Bus,
  job: JobId,
  manifest: JobManifest,
  index: number,
): Promise<unknown> => (await readItemInputs(bus, job, manifest, [index, index + 1]))[0];

function valueIn(item: StoredItem, decode: ValueDecoder | undefined): unknown {
  if ('value' in item)
    return item.value instanceof Uint8Array
      ? item.value.slice(0, decode ? undefined : shownBytesMax)
      : item.value;
  try {
    // A decoded value may be a view, which must not hold on to the other items.
    return (decode ?? decodeItem)(item.encoded.slice());
  } catch {
    return unknownInput;
  }
}
