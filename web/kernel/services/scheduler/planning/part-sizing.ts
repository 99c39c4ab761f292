// Sizes parts: long enough to repay their cost, and shorter towards the end of a job. Pure.
import {
  partBytesMax,
  partTargetMs,
  partTargetMsMax,
  recordItemsMax,
  segmentBytes,
  shardPartTargetMs,
} from '../../../../protocol/limits.ts';
import type { JobSummary } from '../../../../protocol/contracts/ledger.ts';
import { isVoted, type InputBatch, type JobInput } from '../../../../protocol/jobs/job-manifest.ts';
import type { GroupLoad, PartLoad } from '../load/group-load.ts';
import { meanItemMs, totalOf, type PartTiming } from '../load/item-times.ts';

/**
 * What an item costs besides its own time, to be packed, hashed and stored. This limits parts whose
 * items take no time.
 */
const itemOverheadMs = 0.005;
/** What claiming and committing a part costs on a fast network. No part is planned to be shorter. */
const partOverheadMs = 100;
/**
 * The next part may have three times as many items as the last few together, or 32 times if those
 * were shorter than their overhead.
 */
const briefGrowth = 32;
const normalGrowth = 3;
/** At the end of a job, parts are shorter, but not than this many round trips. */
const tailRoundTrips = 2;
const recentTimings = 3;
const growthTimings = 4;
const partsPerWorkerUsual = 3;

/**
 * How long the job's parts should take. Every part costs the submitter and each store the same
 * processor time, so more workers get longer ones.
 */
export function partMsOf({ manifest, open, sharding }: JobSummary, workers: number): number {
  // Other groups may join in at any moment, and can take only what has not begun.
  if (sharding?.here === 0) return partTargetMs;
  // The new items of an open job are queued at home before they are shared out.
  const leastMs = sharding === undefined || open ? partTargetMs : shardPartTargetMs;
  // A part that is voted on cannot be split, and is lost whole if it is interrupted.
  if (isVoted(manifest)) return leastMs;
  return Math.max(leastMs, Math.min(workers * partTargetMs, partTargetMsMax));
}

/**
 * How many items the next part should have, at least 1.
 * @param recent what was measured, latest last
 * @param remaining items that are in no part yet
 * @param workers how many workers share them
 * @param rttMs the round trip between members
 */
export function nextPartSize(
  recent: readonly PartTiming[],
  remaining: number,
  workers: number,
  rttMs: number,
  partMs = partTargetMs,
): number {
  // A single worker has no others to wait for.
  const share = Math.max(1, Math.ceil(remaining / (workers === 1 ? 1 : 2 * Math.max(1, workers))));
  // An unmeasured item may take an hour.
  if (recent.length === 0) return 1;
  // The longer of the two averages: parts that are too small cost little, but one that is too large
  // keeps everybody waiting for the last worker.
  const itemMs =
    Math.max(meanItemMs(recent), meanItemMs(recent.slice(-recentTimings))) + itemOverheadMs;
  const seen = totalOf(recent.slice(-growthTimings));
  const growth = seen.tookMs < partOverheadMs ? briefGrowth : normalGrowth;
  const target = Math.min(partMs / itemMs, seen.items * growth, recordItemsMax);
  const itemsMin = Math.max(partOverheadMs, tailRoundTrips * rttMs) / itemMs;
  return Math.max(1, Math.floor(Math.min(target, Math.max(share, itemsMin))));
}

/**
 * Sizes parts before any result has arrived. A worker has one part that runs, one ahead, and at times
 * one that it commits. If it has more, its items end faster than they are committed, and a part may
 * have that many items. With single ones it would mostly wait for its claims.
 */
export function itemsPerCommit({ members }: GroupLoad, parts: readonly PartLoad[]): number {
  const perWorker = members
    .filter(({ workers }) => workers > 0)
    .map(({ peer, workers }) => {
      const short = parts.filter(({ owner, run }) => owner === peer && run === undefined);
      return Math.floor(short.length / workers);
    });
  return Math.max(1, ...perWorker.filter((held) => held > partsPerWorkerUsual));
}

/**
 * Like `inputEnd`, for a job whose input has several batches. No part reaches into the next batch.
 */
export function batchEnd(batches: readonly InputBatch[], first: number): number {
  const batch = batches.find((each) => first < each.first + each.input.items);
  if (batch === undefined) return first + 1;
  return batch.first + Math.min(batch.input.items, inputEnd(batch.input, first - batch.first));
}

/**
 * One past the last item of a part that begins at `first` and fetches at most `partBytesMax` of
 * input. It has at least one item.
 */
export function inputEnd(input: JobInput, first: number): number {
  switch (input.kind) {
    case 'range':
      return input.items;
    case 'chunks':
      return first + Math.max(1, Math.floor(partBytesMax / input.bytes));
    case 'items':
    case 'lines': {
      const segments = Math.max(1, Math.floor(partBytesMax / segmentBytes));
      let begun = 0;
      for (let i = 0; i < input.perSegment.length; i++) {
        begun += input.perSegment[i]!;
        if (begun > first)
          return (
            begun +
            input.perSegment.slice(i + 1, i + segments).reduce((sum, items) => sum + items, 0)
          );
      }
      return input.items;
    }
  }
}
