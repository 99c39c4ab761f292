// Donors whose machines are broken in the ways that a public network always has some of.
import type { Clock, Sandbox } from '../../../web/platform/ports.ts';
import { scriptedSandbox, type Scripted } from '../../../web/kernel/testing/scripted-sandbox.ts';

export type Computed = Extract<Scripted, { value: unknown }>;
type OddSandbox = (clock: Clock, compute: (index: number) => Computed) => Sandbox;

const never = 1e9;
const always =
  (outcome: Scripted): OddSandbox =>
  (clock) =>
    scriptedSandbox(clock, () => outcome);

export const oddDonors = {
  slow: (clock, compute) =>
    scriptedSandbox(clock, (index) => ({ ...compute(index), ms: 100 * compute(index).ms })),
  /** Claims parts and never delivers them. */
  stuck: always({ ms: never, value: null }),
  fails: always({ ms: 5, error: 'Could not allocate memory.' }),
  garbage: always({ ms: 5, raw: Uint8Array.of(0xc1) }),
  /** Nothing but a check can tell its results from right ones. */
  wrong: always({ ms: 5, value: -1 }),
  'slow-to-load': (clock, compute) =>
    scriptedSandbox(clock, compute, { loadMs: 4_000, load: () => 'time-out' }),
  'no-engine': (clock, compute) => scriptedSandbox(clock, compute, { noEngine: true }),
} satisfies Record<string, OddSandbox>;

export type Oddity = keyof typeof oddDonors;
export const isOddity = (name: string): name is Oddity => Object.hasOwn(oddDonors, name);
