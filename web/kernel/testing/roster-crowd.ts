// Scripted donors that speak only to the tracker, for rosters of more machines than kernels could
// be run.
import type { PeerId } from '../../lib/ids.ts';
import type { StatusReport } from '../../protocol/contracts/roster.ts';
import type { Announcement } from '../../protocol/signaling/tracker.ts';
import { ReportCipher } from '../services/roster/report-cipher.ts';
import { fakeOffer } from './fake-resources.ts';
import { seededRandom } from './seeded-random.ts';

/** The network of the tests' kernels, and of a site without invitations. */
type Network = 'test' | 'public';
const random = seededRandom('crowd');

/** What the elected members of a crowd's group announce. */
export const crowdStats: Announcement = { stats: { donors: 24, cores: 96, busy: 84, jobs: 0 } };

/**
 * Returns the report of donor `n`, which computes on four cores, so its figures always change.
 * Every eighth is paused, and every fiftieth slow.
 */
export function crowdReport(
  peer: PeerId,
  n: number,
  elapsedMs: number,
  network: Network = 'test',
): Announcement {
  const isPaused = n % 8 === 7;
  const itemMs = n % 50 === 20 ? 600 : 90 + (n % 30);
  const cores = isPaused ? 0 : 4;
  const { sandbox } = fakeOffer({ workersAllowed: cores, workersRunning: cores, claimed: cores });
  const report: StatusReport = {
    name: n % 3 === 0 ? '' : `Workstation ${n} in the lab`,
    browser: n % 5 === 0 ? 'Firefox' : 'Chrome',
    offer: { state: isPaused ? 'constrained' : 'idle', reason: isPaused ? 'paused' : '', sandbox },
    items: Math.round((cores * elapsedMs) / itemMs),
    itemTime: { job: 'a'.repeat(12), itemMs, items: 100, isCurrent: true },
  };
  return { report: new ReportCipher({ network }, random).seal(peer, report) };
}
