// Draws all disturbances in advance, so that a seed gives the same ones whatever the timing.
import type { Random } from '../../web/platform/ports.ts';
import { drawSeconds, type Disturbance, type Scenario } from './scenario.ts';

export interface Incident {
  readonly disturbance: Disturbance;
  readonly volunteer: number;
  /** In seconds since the script started. */
  readonly from: number;
  readonly until: number;
}

/** Draws without replacement, so that each round has every kind. */
export function drawSchedule(scenario: Scenario, seconds: number, random: Random): Incident[] {
  const take = <T>(list: T[]) => list.splice(Math.floor(random.fraction() * list.length), 1)[0];
  const interval = () => drawSeconds(random, scenario.interval);
  const incidents: Incident[] = [];
  let round: Disturbance[] = [];
  for (let from = interval(); from < seconds; from += interval()) {
    const busy = incidents.filter(({ until }) => until >= from).map(({ volunteer }) => volunteer);
    const volunteer = take([...scenario.volunteers.keys()].filter((at) => !busy.includes(at)));
    if (volunteer === undefined) continue;
    if (round.length === 0)
      round = scenario.disturbances.flatMap((kind) =>
        Array.from({ length: kind.count }, () => kind),
      );
    const disturbance = take(round)!;
    incidents.push({
      disturbance,
      volunteer,
      from,
      until: from + drawSeconds(random, disturbance.lasts),
    });
  }
  return incidents;
}
