// Reads the input value of a single item, for job.inputs() and for failure reports. Locates it the
// same way as the executor.
import { slicePacked, type Packed } from '../../../kernel/lib/bytes/packed-list.ts';
import { readPage } from '../../../kernel/lib/jobs/input-pages.ts';
import { decodeItem } from '../../../data/values/table-row-codec.ts';
import { segmentBytes } from '../../../kernel/limits.ts';
import type { JobId } from '../../../kernel/lib/ids.ts';
import { ledgerClient } from '../../../kernel/clients/ledger.ts';
import type { JobInput, JobManifest } from '../../../kernel/protocol/jobs/job-manifest.ts';
import type { Bus } from '../../../kernel/service.ts';
import { unknownInput } from '../../../data/text/csv/missing-result.ts';
import { fetchObjectManifest, fetchSegment } from '../storage/put-get-objects.ts';

const shownBytesMax = 64 * 1024;

/** Caches fetched pages, because adjacent items usually share one. */
export type InputPageCache = Map<string, Promise<Packed | undefined>>;

export type ValueDecoder = (bytes: Uint8Array) => unknown;

/** Returns `unknownInput` if the value can no longer be fetched. */
export async function readItemInput(
  bus: Bus,
  job: JobId,
  manifest: JobManifest,
  index: number,
  pages: InputPageCache = new Map(),
  decode: ValueDecoder = decodeItem,
): Promise<unknown> {
  if (manifest.open !== true) return valueIn(bus, manifest.input, index, pages, decode);
  const reply = await ledgerClient.listBatches(bus, {
    job,
    from: index,
    end: index + 1,
  });
  const batch = reply.ok ? reply.value.body.batches[0] : undefined;
  return batch === undefined
    ? unknownInput
    : valueIn(bus, batch.input, index - batch.first, pages, decode);
}

async function valueIn(
  bus: Bus,
  input: JobInput,
  index: number,
  pages: InputPageCache,
  decode: ValueDecoder,
): Promise<unknown> {
  try {
    switch (input.kind) {
      case 'range':
        return index + input.offset;
      case 'items': {
        const { segment, within } = positionOf(input.perSegment, index);
        const key = `${input.object} ${segment}`;
        if (!pages.has(key))
          pages.set(
            key,
            readPage(input.perSegment, segment, (at) => fetchSegment(bus, input.object, at)),
          );
        const page = await pages.get(key);
        return page ? decode(slicePacked(page, within, within + 1).bytes) : unknownInput;
      }
      case 'lines': {
        const { segment, within } = positionOf(input.perSegment, index);
        return await lineFrom(bus, input.object, segment, within);
      }
      case 'chunks': {
        const at = index * input.bytes;
        const bytes = await fetchSegment(bus, input.object, Math.floor(at / segmentBytes));
        return bytes.slice(
          at % segmentBytes,
          Math.min((at % segmentBytes) + input.bytes, (at % segmentBytes) + shownBytesMax),
        );
      }
    }
  } catch {
    return unknownInput;
  }
}

function positionOf(
  perSegment: readonly number[],
  index: number,
): { segment: number; within: number } {
  let within = index;
  let segment = 0;
  while (segment < perSegment.length && within >= perSegment[segment]!)
    within -= perSegment[segment++]!;
  return { segment, within };
}

/** Line `within` of the lines that begin in `segment`. */
async function lineFrom(
  bus: Bus,
  object: Parameters<typeof fetchSegment>[1],
  segment: number,
  within: number,
): Promise<string> {
  const bytes = await fetchSegment(bus, object, segment);
  const { segments } = await fetchObjectManifest(bus, object);
  let at = 0;
  if (segment > 0) {
    // The segment may start with the end of a line that began before it.
    const before = await fetchSegment(bus, object, segment - 1);
    if (before.at(-1) !== 0x0a) at = bytes.indexOf(0x0a) + 1;
  }
  for (let skipped = 0; skipped < within; skipped++) at = bytes.indexOf(0x0a, at) + 1;
  let end = bytes.indexOf(0x0a, at);
  const parts = [bytes.subarray(at, end < 0 ? bytes.length : end)];
  for (let next = segment + 1; end < 0 && next < segments.length; next++) {
    const more = await fetchSegment(bus, object, next);
    end = more.indexOf(0x0a);
    parts.push(more.subarray(0, end < 0 ? more.length : end));
  }
  const decoder = new TextDecoder();
  const line =
    parts.map((part) => decoder.decode(part, { stream: true })).join('') + decoder.decode();
  return line.endsWith('\r') ? line.slice(0, -1) : line;
}
