// Runs one job on equal donors with full kernels, through the public API.
import { unwrap } from '../../../web/lib/outcome.ts';
import { ledgerContract } from '../../../web/protocol/contracts/ledger.ts';
import { scriptedSandbox } from '../../../web/kernel/testing/scripted-sandbox.ts';
import { lullOf } from '../../../web/client/sdk/testing/lull-of.ts';
import { SeededRng } from '../seeded-rng.ts';
import { Cluster } from './cluster.ts';
import {
  deadlineMsOf,
  itemsOf,
  rampUpSecondsOf,
  type ScalingMeasurement,
  type ScalingScenario,
} from './scenario.ts';

const joinWithinMs = 3_000;
const settleMs = 15_000;
const progressEveryMs = 30_000;

/** @throws Error if the job does not finish, a result is wrong, or a kernel reports a bug. */
export async function simulateScaling(
  scenario: ScalingScenario,
  log: (line: string) => void = () => undefined,
): Promise<ScalingMeasurement> {
  const { donors, idealSeconds, itemSeconds, churn, seed } = scenario;
  const cluster = new Cluster(scenario);
  const { clock } = cluster;
  const startsMs: number[] = [];
  let runs = 0;
  const open = (donating: boolean) => {
    let hasStarted = false;
    const script = (index: number) => {
      if (!hasStarted) startsMs.push(clock.now());
      hasStarted = true;
      runs++;
      return { ms: 1_000 * itemSeconds, value: 3 * index };
    };
    return cluster.open({
      donating,
      limits: { cores: 1, idleAfterSeconds: 0, whenBusy: 'ignore' },
      sandbox: (tabClock) => scriptedSandbox(tabClock, script),
    });
  };
  const submitter = await clock.finish(open(false));
  const lull = lullOf(cluster, submitter);
  const tabs: (typeof submitter)[] = [];
  for (let n = 1; n <= donors; n++)
    clock.after((n * joinWithinMs) / donors, () => void open(true).then((tab) => tabs.push(tab)));
  await clock.advance(settleMs);

  const draw = new SeededRng(`${seed} churn`);
  for (const victim of churn ? draw.sample(donors, Math.round(donors / 3)) : [])
    clock.after(1_000 * idealSeconds * draw.fraction(), () => {
      tabs[victim]!.crash();
      void open(true);
    });

  const items = itemsOf(scenario);
  const submittedAt = clock.now();
  const elapsed = () => (clock.now() - submittedAt) / 1_000;
  const limits = { itemMs: Math.max(60_000, 2_000 * itemSeconds) };
  const job = await clock.finish(
    lull.submit({
      name: 'triple',
      code: 'export default (n) => 3 * n',
      inputs: { range: [0, items] },
      limits,
    }),
  );
  clock.setBarrier(progressEveryMs, () =>
    log(
      `${elapsed().toFixed(0)} s: ${job.progress.committed} of ${items} items, ${runs} runs, ${startsMs.length} donors`,
    ),
  );
  const state = await clock.finish(job.done, deadlineMsOf(scenario));
  if (state !== 'done') throw new Error(`The job ended as ${state}: ${job.reason}`);
  const seconds = elapsed();
  const runsPerItem = runs / items;
  const { events } = unwrap(await submitter.kernel.bus.ask(ledgerContract.listJobs, {})).body
    .jobs[0]!;
  log(
    `Done after ${seconds} s. The busiest tab sent ${((8e-6 * Math.max(...cluster.bytesSent)) / seconds).toFixed(2)} Mbit/s on average.`,
  );

  const values = await clock.finish(job.values(), deadlineMsOf(scenario));
  if (values.length !== items || values.some((value, index) => value !== 3 * index))
    throw new Error('The job returned wrong results.');
  if (cluster.bugs.length > 0) throw new Error(`A kernel reported a bug: ${cluster.bugs[0]}`);
  log(`All ${items} results are correct. Reading them took ${(elapsed() - seconds).toFixed(1)} s.`);
  return {
    seconds,
    runsPerItem,
    rampUpSeconds: rampUpSecondsOf(scenario, startsMs, submittedAt),
    rootEvents: events,
  };
}
