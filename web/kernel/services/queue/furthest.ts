// Selects which checkpoints of an item are retained. Pure, and independent of arrival order.
import { laneKeyOf, type Checkpoint } from '../../protocol/checkpoint.ts';

/** The furthest checkpoint, and another donor's furthest as a fallback for when the first is unavailable or broken. */
const peopleMax = 2;
/** The newest lanes are kept, or one that restarts would never catch up with those that were abandoned. */
const lanesMax = 8;

const order = (a: Checkpoint, b: Checkpoint) => b.step - a.step || (nameOf(a) < nameOf(b) ? -1 : 1);
const nameOf = ({ object, by }: Checkpoint) => `${object} ${by}`;

/** How much of an item's history is retained. */
const stretchesMax = 16;

/** The last checkpoint of each recent run segment (one donor's uninterrupted work): who computed the item, and how far each got. */
export const stretchEnds = (all: readonly Checkpoint[]): Checkpoint[] => byLane(all).flatMap(stretchEndsOfLane);

const stretchEndsOfLane = (all: readonly Checkpoint[]): Checkpoint[] =>
  all
    .toSorted((a, b) => order(b, a))
    .filter(({ by }, place, sorted) => sorted[place + 1]?.by !== by)
    .slice(-stretchesMax);

/** The furthest checkpoints of each lane; a job without lanes has one. */
export const furthest = (all: readonly Checkpoint[]): Checkpoint[] => byLane(all).flatMap(furthestOfLane);

function byLane(all: readonly Checkpoint[]): Checkpoint[][] {
  const newestFirst = all.toSorted((a, b) => (b.lane?.number ?? 0) - (a.lane?.number ?? 0) || (laneKeyOf(a) < laneKeyOf(b) ? -1 : 1));
  const lanes = [...new Set(newestFirst.map(laneKeyOf))].slice(0, lanesMax);
  return lanes.map((lane) => all.filter((one) => laneKeyOf(one) === lane));
}

function furthestOfLane(all: readonly Checkpoint[]): Checkpoint[] {
  const people = new Set<string>();
  return all
    .toSorted(order)
    .filter(({ by }) => !people.has(by) && people.add(by))
    .slice(0, peopleMax);
}
