// Selects which checkpoints of an item are retained. Pure, and independent of arrival order.
import {
  laneKeyOf,
  objectsOf,
  type Checkpoint,
} from '../../../../protocol/checkpoints/checkpoint.ts';

/**
 * The furthest checkpoint, and another donor's furthest as a fallback for when the first is
 * unavailable or broken.
 */
const donorsMax = 2;
/**
 * The newest lanes are kept, or one that restarts would never catch up with those that were
 * abandoned.
 */
const lanesMax = 8;

/** A merged chain has the step of the longer one that it replaces. */
const order = (a: Checkpoint, b: Checkpoint) =>
  b.step - a.step || objectsOf(a).length - objectsOf(b).length || (nameOf(a) < nameOf(b) ? -1 : 1);
const nameOf = ({ object, by }: Checkpoint) => `${object} ${by}`;

/** How much of an item's history is retained. */
const runSegmentsMax = 16;

/**
 * The last checkpoint of each recent run segment (one donor's uninterrupted work): who computed the
 * item, and how far each got.
 */
export const runSegmentEnds = (all: readonly Checkpoint[]): Checkpoint[] =>
  byLane(all).flatMap(runSegmentEndsOfLane);

const runSegmentEndsOfLane = (all: readonly Checkpoint[]): Checkpoint[] =>
  all
    .toSorted((a, b) => order(b, a))
    .filter(({ by, since }, index, sorted) =>
      since === undefined
        ? sorted[index + 1]?.by !== by
        : index === sorted.findLastIndex((one) => one.by === by && one.since === since),
    )
    .slice(-runSegmentsMax);

/** The furthest checkpoints of each lane; a job without lanes has one. */
export const furthestCheckpoints = (all: readonly Checkpoint[]): Checkpoint[] =>
  byLane(all).flatMap(furthestOfLane);

function byLane(all: readonly Checkpoint[]): Checkpoint[][] {
  const newestFirst = all.toSorted(
    (a, b) =>
      (b.lane?.number ?? 0) - (a.lane?.number ?? 0) || (laneKeyOf(a) < laneKeyOf(b) ? -1 : 1),
  );
  const lanes = [...new Set(newestFirst.map(laneKeyOf))].slice(0, lanesMax);
  return lanes.map((lane) => all.filter((one) => laneKeyOf(one) === lane));
}

function furthestOfLane(all: readonly Checkpoint[]): Checkpoint[] {
  const donors = new Set<string>();
  return all
    .toSorted(order)
    .filter(({ by }) => !donors.has(by) && donors.add(by))
    .slice(0, donorsMax);
}
