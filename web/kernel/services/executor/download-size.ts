// Finds out before a run whether its files fit in what the donor may still download today.
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import { locateItem } from '../../../protocol/formats/input-spans.ts';
import type { JobId, ObjectId } from '../../../lib/ids.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { slowTransferMsMax } from '../../../protocol/limits.ts';
import type { executorContract } from '../../../protocol/contracts/executor.ts';
import {
  sharedFilesOf,
  type JobInput,
  type JobManifest,
} from '../../../protocol/jobs/job-manifest.ts';
import type { Range } from '../../../protocol/schemas.ts';
import type { ServiceContext } from '../../../platform/service.ts';
import type { JobDataSource } from './job-data-source.ts';

/** With this much left besides the shared files, the exact sizes are not worth looking up. */
const ampleBytes = 2 ** 30;

export interface RunInput {
  readonly job: JobId;
  readonly ranges: readonly Range[];
}

/** Segments of an object; by default all. */
interface Segments {
  readonly object: ObjectId;
  readonly from?: number;
  readonly end?: number;
}

const sum = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b, 0);

/**
 * The size of the runtime, code, shared files and items that this tab lacks, if it exceeds the
 * allowance. The user's own jobs have no limit.
 * @throws FaultError
 */
export async function excessDownloadOf(
  context: ServiceContext<typeof executorContract>,
  source: JobDataSource,
  manifest: JobManifest,
  { job, ranges }: RunInput,
): Promise<number | undefined> {
  const { self, traffic, platform } = context;
  const shared = sharedFilesOf(manifest);
  const isAmple =
    traffic.leftBytes('download') > sum(shared.map(({ bytes }) => bytes)) + ampleBytes;
  if (isAmple || manifest.submitter === self.identity) return undefined;
  const needed: Segments[] = [
    { object: manifest.code },
    ...shared.map(({ object }) => ({ object })),
  ];
  for (const [from, end] of ranges)
    for (const { first, input } of await source.batches(job, manifest, [from, end])) {
      const items: Range = [Math.max(0, from - first), Math.min(end - first, input.items)];
      if (input.kind !== 'range' && items[0] < items[1])
        needed.push(await segmentsOf(source, input, items));
    }
  let bytes = (await platform.sandbox.missingEngineBytes?.(manifest.runtime)) ?? 0;
  // Neighbouring ranges often lie in the same segments.
  for (const segments of new Map(needed.map((each) => [JSON.stringify(each), each])).values()) {
    const options = { timeoutMs: slowTransferMsMax };
    bytes += unwrap(await context.ask(blocksContract.countMissingBytes, segments, options)).body
      .missingBytes;
  }
  return bytes > traffic.leftBytes('download') ? bytes : undefined;
}

async function segmentsOf(
  source: JobDataSource,
  input: Exclude<JobInput, { kind: 'range' }>,
  [first, end]: Range,
): Promise<Segments> {
  const { object } = input;
  if (input.kind === 'chunks') {
    const sizes = await source.reader(object).sizes();
    const segmentAt = (byte: number) => locateItem(sizes, Math.min(byte, sum(sizes) - 1)).segment;
    return {
      object,
      from: segmentAt(first * input.bytes),
      end: segmentAt(end * input.bytes - 1) + 1,
    };
  }
  const { perSegment } = input;
  let last = locateItem(perSegment, end - 1).segment;
  // A large item continues in segments in which no other begins.
  while (perSegment[last + 1] === 0) last++;
  return { object, from: locateItem(perSegment, first).segment, end: last + 1 };
}
