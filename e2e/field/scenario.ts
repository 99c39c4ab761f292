// The conditions of a field run: the site, its volunteers, and what happens to them.
import type { Random } from '../../web/platform/ports.ts';
import type { HomeLine, NatKind } from '../harness/nat-networks.ts';
import type { Volunteer, VolunteerOptions } from './volunteer.ts';

/** The bounds of a uniform distribution. */
export type Seconds = readonly [min: number, max: number];

export const drawSeconds = (random: Random, [min, max]: Seconds): number =>
  Math.round(min + random.fraction() * (max - min));

export interface Disturbance {
  readonly name: string;
  /** How often it occurs in each round of the schedule. */
  readonly count: number;
  readonly lasts: Seconds;
  begin(volunteer: Volunteer): Promise<void> | void;
  end?(volunteer: Volunteer): Promise<void> | void;
}

export interface Scenario {
  readonly serverEnv: Readonly<Record<string, string>>;
  /** Each volunteer has a home of its own, and so has the submitter. */
  readonly volunteers: readonly (VolunteerOptions & { readonly router: NatKind })[];
  readonly submitter: { readonly router: NatKind };
  readonly line: HomeLine;
  /** The server crashes once, after this share of the disturbed time. */
  readonly outage: { readonly afterShare: number; readonly seconds: number };
  readonly item: Seconds;
  /** The time between two disturbances, anywhere on the site. */
  readonly interval: Seconds;
  readonly disturbances: readonly Disturbance[];
}

export const defaultScenario: Scenario = {
  serverEnv: {},
  // The results of half an hour fill such a store six times.
  volunteers: (['open', 'open', 'strict', 'no-udp'] as const).map((router) => ({
    router,
    limits: { storageMiB: 16 },
  })),
  submitter: { router: 'open' },
  // A round trip between two homes takes 80 ms.
  line: { delayMs: 20, mbitPerSecond: 10 },
  outage: { afterShare: 0.5, seconds: 20 },
  item: [60, 120],
  interval: [10, 50],
  disturbances: [
    {
      name: 'typing',
      count: 5,
      lasts: [1, 20],
      begin: (it) => it.startTyping(),
      end: (it) => it.stopTyping(),
    },
    { name: 'reload', count: 1, lasts: [0, 0], begin: (it) => it.reload() },
    {
      name: 'closed tab',
      count: 1,
      lasts: [5, 60],
      begin: (it) => it.closeTab(),
      end: (it) => it.openTab(),
    },
    {
      name: 'killed browser',
      count: 1,
      lasts: [5, 60],
      begin: (it) => it.kill(),
      end: (it) => it.restart(),
    },
    {
      name: 'frozen browser',
      count: 1,
      lasts: [5, 60],
      begin: (it) => it.freeze(),
      end: (it) => it.thaw(),
    },
    {
      name: 'new identity',
      count: 1,
      lasts: [0, 20],
      begin: (it) => it.leave(),
      end: (it) => it.join(),
    },
  ],
};
