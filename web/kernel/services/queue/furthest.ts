// Which checkpoints of one item are kept. Pure, and the same in whatever order they arrive.
import { laneKeyOf, type Checkpoint } from '../../protocol/checkpoint.ts';

/** The furthest one, and the furthest of somebody else: where a state cannot be had or does not work, an item goes on from the other. */
const peopleMax = 2;
/** The newest lanes are kept, or one that restarts would never catch up with those that were abandoned. */
const lanesMax = 8;

const order = (a: Checkpoint, b: Checkpoint) => b.step - a.step || (nameOf(a) < nameOf(b) ? -1 : 1);
const nameOf = ({ object, by }: Checkpoint) => `${object} ${by}`;

/** Of who has computed the item before, so much is remembered. */
const stretchesMax = 16;

/** Where each stretch of one person's work has ended, the last ones: who has computed the item, and how far each of them came. */
export const stretchEnds = (all: readonly Checkpoint[]): Checkpoint[] => byLane(all).flatMap(stretchEndsOfLane);

const stretchEndsOfLane = (all: readonly Checkpoint[]): Checkpoint[] =>
  all
    .toSorted((a, b) => order(b, a))
    .filter(({ by }, place, sorted) => sorted[place + 1]?.by !== by)
    .slice(-stretchesMax);

/** Of each lane, in a job that has lanes. */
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
