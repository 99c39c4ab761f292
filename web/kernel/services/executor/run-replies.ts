// Converts a run's results and saved state to reply bodies, which refer to their bytes by buffer
// index.
import type { Range } from '../../../protocol/schemas.ts';
import type { CollectedBlob } from './result-collector.ts';
import type { TimedBlob } from './phase-recorder.ts';
import type { LocalItemState } from './item-resume-states.ts';

export const blobBuffersOf = (blobs: readonly CollectedBlob[]) => blobs.map(({ bytes }) => bytes);

const pair = ([first, end]: Range): [number, number] => [first, end];

export const describeItemState = (saved: LocalItemState | undefined, first: number) =>
  saved === undefined
    ? null
    : {
        item: saved.item,
        step: saved.step,
        before: saved.before,
        inherited: [...saved.inherited],
        data: saved.chunks.map((_, index) => first + index),
      };

export const describeBlobs = (blobs: readonly TimedBlob[]) =>
  blobs.map(({ range, batch, failed, tookMs, endedAt, used, hasReceipts, phases }, data) => ({
    used,
    hasReceipts,
    range: pair(range),
    batch: batch,
    failed: failed.map(pair),
    data,
    tookMs,
    endedAt,
    ...(phases.length > 0 && { phases }),
  }));
