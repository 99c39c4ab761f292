// Breaks the ties of fair queueing. Each donor counts only its own time, so donors that chose
// independently would serve some submitters several times before others got a turn. Pure.
import { hash53 } from '../../../../lib/distributed/rendezvous-hashing.ts';
import type { JobId } from '../../../../lib/ids.ts';
import type { GroupLoad } from '../load/group-load.ts';

/**
 * Orders jobs by how many of their parts the whole group has finished or claimed. Each donor draws
 * its own lots among equal ones, so that they do not all choose the same.
 */
export const leastServedFirst = (load: GroupLoad, jobs: readonly JobId[]): JobId[] =>
  jobs
    .map((id) => {
      const { parts, times } = load.job(id);
      const claimed = parts.filter(({ state }) => state === 'claimed').length;
      return { id, served: times.parts + claimed, lot: hash53(`${load.self} ${id}`) };
    })
    .toSorted((a, b) => a.served - b.served || a.lot - b.lot)
    .map(({ id }) => id);
