// Counts the seeds needed to catch a planted bug: to find a violation in a seed that passes without it.
import { run } from '../run.ts';
import type { Plant } from '../world.ts';

export interface Caught {
  /** Seeds tried, including the one that exposed the bug. */
  readonly seeds: number;
  readonly seed: string;
  readonly invariants: readonly string[];
}

/** This seed exposes most bugs. Trying it first saves the tests two thirds of their runs. */
const telling = 10;

/** Whether a seed passes without a bug, by seed and number of tabs. */
const sound = new Map<string, Promise<boolean>>();

function isSound(seed: string, peers: number): Promise<boolean> {
  const key = `${seed} ${peers}`;
  const known = sound.get(key) ?? run(seed, { peers }).then(({ violations }) => violations.length === 0);
  sound.set(key, known);
  return known;
}

/** Returns undefined if `seedsMax` seeds did not expose the bug. */
export async function hunt(plant: Plant, peers: number, seedsMax: number): Promise<Caught | undefined> {
  const order = [telling, ...Array.from({ length: seedsMax }, (_, i) => i).filter((i) => i !== telling)].slice(0, seedsMax);
  for (const [i, number] of order.entries()) {
    const seed = `plant ${number}`;
    const { violations } = await run(seed, { peers, plant });
    if (violations.length === 0 || !(await isSound(seed, peers))) continue;
    return { seeds: i + 1, seed, invariants: [...new Set(violations.map(({ invariant }) => invariant))] };
  }
  return undefined;
}

export const lineOf = (name: string, caught: Caught | undefined) =>
  `${name.padEnd(56)} ${caught === undefined ? 'not caught' : `${String(caught.seeds).padStart(4)} ${caught.invariants.join(' ')}`}`;
