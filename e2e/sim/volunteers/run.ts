// Runs one job through the public API on a population of volunteers, with odd donors among them.
import type { Clock, Sandbox } from '../../../web/platform/ports.ts';
import { executorContract } from '../../../web/protocol/contracts/executor.ts';
import { scriptedSandbox } from '../../../web/kernel/testing/scripted-sandbox.ts';
import { pauseDelayMs } from '../../../web/kernel/testing/scripted-thread.ts';
import { lullOf } from '../../../web/client/sdk/testing/lull-of.ts';
import { Cluster } from '../scaling/cluster.ts';
import { centralQueueMs } from './central-queue.ts';
import { oddDonors, type Computed, type Oddity } from './odd-donors.ts';
import {
  donatedMs,
  drawItemTimes,
  drawSteadyVisits,
  drawVisits,
  freeIntervalsOf,
  isBlocked,
  leadMs,
  quietMs,
} from './population.ts';
import { timeAccountOf, type TimeAccount } from './time-account.ts';
import { VisitRecorder } from './visit-log.ts';

const keyEveryMs = 5_000;
const itemMsLimit = 3_600_000;

export interface VolunteerScenario {
  readonly seed: string;
  /** Honest tabs that are open at any time. */
  readonly donors: number;
  readonly groupSize: number;
  /** The mean, on a median core. */
  readonly itemSeconds: number;
  /** How long the job would take if nothing that the honest tabs offer were wasted. */
  readonly idealSeconds: number;
  /** Only speeds differ: donors have one core, stay free and all connect, and items are equal. */
  readonly steady?: boolean;
  /** Whether the job's code can be paused, like Python. Otherwise it is killed. */
  readonly pausable?: boolean;
  /** One donor for each. They stay throughout. */
  readonly odd: readonly Oddity[];
}

export interface VolunteerRun {
  readonly items: number;
  readonly wrong: number;
  /** From the submission until all results were read. */
  readonly seconds: number;
  /** The job's work, as a share of what the honest tabs offered in that time. */
  readonly efficiency: number;
  /** What they offered, in ms of a median core, and where it went. */
  readonly donatedMs: number;
  readonly account: TimeAccount;
  readonly central: { readonly seconds: number; readonly efficiency: number };
}

/**
 * @throws Error if an item fails (S15), the job does not end (L), a kernel reports a bug (S12), or a
 * result is wrong although no donor lies (S1).
 */
export async function simulateVolunteers(scenario: VolunteerScenario): Promise<VolunteerRun> {
  const {
    seed,
    donors,
    groupSize,
    itemSeconds,
    idealSeconds,
    steady,
    pausable = false,
    odd,
  } = scenario;
  const deadlineMs = 5_000 * idealSeconds + 100_000 * itemSeconds;
  const visits = (steady ? drawSteadyVisits : drawVisits)(seed, donors, deadlineMs);
  const items = Math.ceil(donatedMs(visits, 1_000 * idealSeconds) / (1_000 * itemSeconds));
  const itemTimes = steady
    ? Array.from({ length: items }, () => 1_000 * itemSeconds)
    : drawItemTimes(seed, items, 1_000 * itemSeconds);
  const computing =
    (speed: number) =>
    (index: number): Computed => ({ ms: Math.ceil(itemTimes[index]! / speed), value: 3 * index });

  const cluster = new Cluster({ seed, groupSize, ...(!steady && { isBlocked }) });
  const { clock } = cluster;
  const limits = { cores: 1 };
  const submitter = await clock.finish(
    cluster.open({ donating: false, limits, sandbox: (own) => scriptedSandbox(own, computing(1)) }),
  );
  const submittedAt = clock.now() + leadMs;
  const logs = visits.map((visit) => new VisitRecorder(visit, () => clock.now() - submittedAt));
  const lateMs = 2 + (pausable ? pauseDelayMs : 0);
  for (const log of logs) {
    const { visit } = log;
    const compute = (index: number) => {
      // Otherwise the efficiency would count time that was never offered.
      const now = clock.now() - submittedAt;
      if (!freeIntervalsOf(visit).some(([from, end]) => from - 2 <= now && now <= end + lateMs))
        cluster.bugs.push(`${visit.profile} began an item at ${now} ms, and was not free.`);
      return computing(visit.speed)(index);
    };
    play(cluster, log, submittedAt, (own) => log.sandbox(own, compute, pausable));
  }
  for (const [n, oddity] of odd.entries())
    clock.after((5_000 * (n + 0.5)) / odd.length, () => {
      const sandbox = (tabClock: Clock) => oddDonors[oddity](tabClock, computing(1));
      void cluster.open({ donating: true, limits, sandbox });
    });
  await clock.advance(leadMs);

  const job = lullOf(cluster, submitter).map(
    'export default (n) => 3 * n',
    { range: [0, items] },
    { limits: { itemMs: itemMsLimit } },
  );
  const results = await clock.finish(job.results(), deadlineMs).catch((error: unknown) => {
    const { committed } = job.progress;
    throw new Error(`L: ${committed} of ${items} items are done. ${job.reason}`, { cause: error });
  });
  const tookMs = clock.now() - submittedAt;

  for (const result of results)
    if ('error' in result)
      throw new Error(`S15: item ${result.index} failed. ${result.error.message}`);
  const right = results.filter((result, n) => 'value' in result && result.value === 3 * n).length;
  if (right < items && !odd.includes('wrong')) throw new Error(`S1: ${items - right} are wrong.`);
  if (cluster.bugs.length > 0) throw new Error(`S12: ${cluster.bugs[0]}`);
  const workMs = itemTimes.reduce((sum, ms) => sum + ms);
  const timing = (ms: number) => ({
    seconds: ms / 1_000,
    efficiency: workMs / donatedMs(visits, ms),
  });
  const central = timing(centralQueueMs(visits, itemTimes));
  return {
    items,
    wrong: items - right,
    ...timing(tookMs),
    donatedMs: donatedMs(visits, tookMs),
    account: timeAccountOf(logs, items, tookMs),
    central,
  };
}

/** Schedules a visit's tab, with its pauses. */
function play(
  cluster: Cluster,
  log: VisitRecorder,
  submittedAt: number,
  sandbox: (clock: Clock) => Sandbox,
): void {
  const { profile, cores, during, pauses } = log.visit;
  const { clock } = cluster;
  const at = (ms: number, act: () => void) =>
    void clock.after(Math.max(0, Math.round(submittedAt + ms - clock.now())), act);
  const visit = async () => {
    const limits = { cores, idleAfterSeconds: quietMs / 1_000 };
    const tab = await cluster.open({ profile, donating: true, limits, sandbox });
    tab.kernel.bus.watch(executorContract, 'running', ({ running }) => log.setRunning(running));
    at(during[1], tab.close);
    for (const { kind, during: pause } of pauses) {
      const [from, end] = pause;
      if (kind === 'keyboard') {
        for (let ms = from; ms < end - quietMs; ms += keyEveryMs) at(ms, tab.pressKey);
        at(Math.max(from, end - quietMs), tab.pressKey);
      } else {
        at(from, tab.sleep);
        if (end < during[1]) at(end, tab.wake);
      }
    }
  };
  at(during[0], () => void visit());
}
