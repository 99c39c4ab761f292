// Runs one job on full kernels in virtual time, through the public API. Only items and the network
// take time.
import { startKernel } from '../../kernel/kernel.ts';
import { unwrap } from '../../kernel/lib/outcome.ts';
import { memoryStorage } from '../../kernel/memory-storage.ts';
import type { Binding } from '../../kernel/network/binding.ts';
import type { Platform } from '../../kernel/platform.ts';
import { ledgerContract } from '../../kernel/protocol/contracts/ledger.ts';
import { resourcesContract } from '../../kernel/protocol/contracts/resources.ts';
import { scriptedSandbox } from '../../kernel/testing/scripted-sandbox.ts';
import { seededRandom } from '../../kernel/testing/seeded-random.ts';
import { testCoder } from '../../kernel/testing/test-coder.ts';
import { testDigest, testSigner } from '../../kernel/testing/test-crypto.ts';
import { SharedUplink } from '../../kernel/testing/shared-uplink.ts';
import { lullOf } from '../../sdk/testing/lull-of.ts';
import { SeededRng } from '../seeded-rng.ts';
import { ObjectBinding } from '../scale/network/object-binding.ts';
import { ScaleDirectory } from '../scale/network/directory.ts';
import { ScaleNetwork } from '../scale/network/network.ts';
import { scaleBootDocument, networkName } from '../scale/world.ts';
import { TrafficMeter } from '../scale/network/traffic-meter.ts';
import { ProcessClock, WheelClock } from '../scale/wheel-clock.ts';
import {
  deadlineMsOf,
  itemsOf,
  rampUpSecondsOf,
  roundTripMs,
  uplinkBytesPerMs,
  type ScalingMeasurement,
  type ScalingScenario,
} from './scenario.ts';

const joinWithinMs = 3_000;
const settleMs = 15_000;
const progressEveryMs = 30_000;

class Cluster {
  readonly clock = new WheelClock();
  readonly startsMs: number[] = [];
  readonly bugs: string[] = [];
  runs = 0;
  readonly #frames = new ObjectBinding(new TrafficMeter(), false);
  readonly #network: ScaleNetwork;
  readonly #directory: ScaleDirectory;
  readonly #senders: { readonly uplink: SharedUplink; readonly control: TrafficMeter }[] = [];

  constructor(private readonly scenario: ScalingScenario) {
    this.#network = new ScaleNetwork(
      this.clock,
      seededRandom(`${scenario.seed} network`),
      new TrafficMeter(),
      {
        delayMs: 0.45 * roundTripMs,
        jitterMs: 0.1 * roundTripMs,
        lossShare: 0,
        retransmitMs: 200,
        noticeMs: 3_000,
        frames: this.#frames,
      },
    );
    this.#directory = new ScaleDirectory(this.clock, seededRandom(`${scenario.seed} directory`), {
      groupPeersMax: scenario.groupSize,
      delayMs: roundTripMs / 2,
      verify: testSigner('directory').verify,
    });
  }

  /**
   * The uplink delays only data channels. This includes control messages, to show that they would
   * fit too.
   */
  get bytesSentMax(): number {
    return Math.max(
      ...this.#senders.map(({ uplink, control }) => uplink.sentBytes + control.bytes),
    );
  }

  async open(donating: boolean) {
    const clock = new ProcessClock(this.clock, 0, 0);
    const [uplink, control] = [new SharedUplink(clock, uplinkBytesPerMs), new TrafficMeter()];
    const rank = this.#senders.push({ uplink, control });
    const name = `${this.scenario.seed} tab ${rank}`;
    const random = seededRandom(name);
    let runs = 0;
    const platform: Platform = {
      clock,
      random,
      digest: testDigest,
      coder: testCoder,
      signer: testSigner(name),
      storage: memoryStorage(random, { durable: true, quotaBytes: 2 ** 33 }),
      transport: uplink.wrap(this.#network.transport()),
      directory: this.#directory.directory(rank),
      sandbox: scriptedSandbox(clock, (index) => {
        if (runs++ === 0) this.startsMs.push(clock.now());
        this.runs++;
        return { ms: 1_000 * this.scenario.itemSeconds, value: 3 * index };
      }),
      machine: { cores: 2, memoryMiB: 16_384, visible: () => true, watch: () => () => undefined },
      report: (level, message, detail) =>
        void (level === 'bug' && this.bugs.push(`${message}: ${String(detail)}`)),
    };
    const binding: Binding = {
      name: this.#frames.name,
      encode: (frame) => {
        control.frame(frame);
        return this.#frames.put(frame);
      },
      decode: (bytes) => this.#frames.decode(bytes),
    };
    const kernel = unwrap(
      await startKernel(platform, {
        bootDocument: scaleBootDocument,
        network: networkName,
        bindings: [binding],
      }),
    );
    unwrap(
      await kernel.bus.ask(resourcesContract, 'limits', 'update', {
        cores: 1,
        idleAfterSeconds: 0,
        whenBusy: 'ignore',
      }),
    );
    unwrap(await kernel.bus.ask(resourcesContract, 'consent', 'replace', { donating }));
    const crash = () => {
      clock.alive = false;
      this.#network.crash(kernel.self.peer);
      this.#directory.crash(kernel.self.peer);
    };
    return { name, kernel, crash };
  }
}

/** @throws Error if the job does not finish, a result is wrong, or a kernel reports a bug. */
export async function simulateScaling(
  scenario: ScalingScenario,
  log: (line: string) => void = () => undefined,
): Promise<ScalingMeasurement> {
  const { donors, idealSeconds, itemSeconds, churn, seed } = scenario;
  const cluster = new Cluster(scenario);
  const { clock } = cluster;
  const submitter = await clock.finish(cluster.open(false));
  const lull = lullOf(cluster, submitter);
  const tabs: (typeof submitter)[] = [];
  for (let n = 1; n <= donors; n++)
    clock.after(
      (n * joinWithinMs) / donors,
      () => void cluster.open(true).then((tab) => tabs.push(tab)),
    );
  await clock.advance(settleMs);

  const draw = new SeededRng(`${seed} churn`);
  for (const victim of churn ? draw.sample(donors, Math.round(donors / 3)) : [])
    clock.after(1_000 * idealSeconds * draw.fraction(), () => {
      tabs[victim]!.crash();
      void cluster.open(true);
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
      `${elapsed().toFixed(0)} s: ${job.progress.committed} of ${items} items, ${cluster.runs} runs, ${cluster.startsMs.length} donors`,
    ),
  );
  const state = await clock.finish(job.done, deadlineMsOf(scenario));
  if (state !== 'done') throw new Error(`The job ended as ${state}: ${job.reason}`);
  const seconds = elapsed();
  const runsPerItem = cluster.runs / items;
  const { events } = unwrap(await submitter.kernel.bus.ask(ledgerContract, 'jobs', 'query', {}))
    .body.jobs[0]!;
  log(
    `Done after ${seconds} s. The busiest tab sent ${((8e-6 * cluster.bytesSentMax) / seconds).toFixed(2)} Mbit/s on average.`,
  );

  const values = await clock.finish(job.values(), deadlineMsOf(scenario));
  if (values.length !== items || values.some((value, index) => value !== 3 * index))
    throw new Error('The job returned wrong results.');
  if (cluster.bugs.length > 0) throw new Error(`A kernel reported a bug: ${cluster.bugs[0]}`);
  log(`All ${items} results are correct. Reading them took ${(elapsed() - seconds).toFixed(1)} s.`);
  return {
    seconds,
    runsPerItem,
    rampUpSeconds: rampUpSecondsOf(scenario, cluster.startsMs, submittedAt),
    rootEvents: events,
  };
}
