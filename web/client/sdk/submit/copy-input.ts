// Copies the input of an earlier job, or its unsuccessful items, into a new one. Items are copied
// as they are stored, so nothing about them changes.
import { indexSegments } from '../../../protocol/formats/rerun-indices.ts';
import { countItems, intersect, union } from '../../../lib/collections/range-list.ts';
import { RangeSet } from '../../../lib/collections/range-map.ts';
import { encodeValue } from '../../../lib/encoding/value-codec.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { InputBatch, Rerun } from '../../../protocol/jobs/job-manifest.ts';
import { itemsType } from '../../../protocol/objects/object-manifest.ts';
import type { Range } from '../../../protocol/schemas.ts';
import type { Bus } from '../../../platform/service.ts';
import type { EarlierInput } from '../../api/data.ts';
import { badInput, LullError, messageOf } from '../errors.ts';
import type { JobHandle } from '../jobs/job-handle.ts';
import { checkInputNames } from '../inputs/input-forms.ts';
import { batchesOf, joinerOf, storedItems } from '../inputs/stored-inputs.ts';
import {
  uploadEncoded,
  type InputUploadContext,
  type UploadedInput,
} from '../inputs/upload-inputs.ts';

/** @throws LullError */
export async function copyInput(
  upload: InputUploadContext,
  inputs: EarlierInput,
  find: (id: string) => Promise<JobHandle>,
): Promise<UploadedInput> {
  checkInputNames(inputs);
  const { job, failed } = inputs;
  const earlier = await find(job);
  const summary = await earlier.lifecycle.loaded();
  const { id, manifest } = summary;
  if (failed !== true) {
    // A rerun itself has only some of the items.
    const whole = manifest.rerun ? await find(manifest.rerun.origin.job) : earlier;
    const source = await whole.lifecycle.loaded();
    return copyItems(upload, source, [[0, source.items]]);
  }
  if (upload.mayBeEmpty === true) throw badInput('A rerun of failed items cannot be open.');
  const { ranges, indices } = await earlier.beginRerun(upload.expires);
  const { put, expires, signal } = upload;
  const [copied, listed] = await Promise.all([
    copyItems(upload, summary, ranges),
    put(
      async function* () {
        yield* indexSegments(indices);
      },
      { name: 'indices', type: itemsType, expires, signal },
    ),
  ]);
  const rerun: Rerun = {
    of: id,
    items: earlier.progress.items,
    indices: listed.object,
    origin: manifest.rerun?.origin ?? { job: id, createdAt: manifest.createdAt },
  };
  return { ...copied, rerun };
}

async function copyItems(
  upload: InputUploadContext,
  job: JobSummary,
  ranges: readonly Range[],
): Promise<UploadedInput> {
  const { columns } = job.manifest;
  const items = () => encodedItems(upload.bus, job, ranges);
  return {
    ...(await uploadEncoded(upload, items, countItems(ranges))),
    ...(columns && { columns }),
  };
}

async function* encodedItems(
  bus: Bus,
  { id, manifest, items }: JobSummary,
  ranges: readonly Range[],
): AsyncGenerator<Uint8Array, void> {
  const wanted = new RangeSet();
  for (const range of ranges) wanted.add(...range);
  let missing = wanted.size;
  const join = joinerOf(bus, id, manifest);
  try {
    for (const batch of await batchesOf(bus, id, manifest, [0, items]))
      for await (const item of storedItems(bus, join, batch, rangesToRead(batch, ranges))) {
        if (!wanted.has(item.index)) continue;
        missing--;
        yield 'encoded' in item ? item.encoded : encodeValue(item.value);
      }
    if (missing > 0) throw new Error('Some of it has not reached this tab yet.');
  } catch (error) {
    throw new LullError('not-found', `The earlier job's input cannot be read. ${messageOf(error)}`);
  }
}

/** Finding an item takes a pass over its segment, so nearby ranges are read as one. */
function rangesToRead({ first, input }: InputBatch, ranges: readonly Range[]): Range[] {
  const slack = 'perSegment' in input ? Math.floor(input.items / input.perSegment.length) : 0;
  const own = intersect([[first, first + input.items]], ranges);
  const last = own.at(-1)?.[1] ?? 0;
  return union(own.map(([from, end]) => [from, Math.min(end + Math.max(slack - 1, 0), last)]));
}
