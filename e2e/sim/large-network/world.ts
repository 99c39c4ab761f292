// The world for very many tabs: lightweight ports, no online checkers, and optionally threads.
import { memoryStorage } from '../../../web/platform/memory-storage.ts';
import type { Outcome } from '../../../web/lib/outcome.ts';
import type { Storage } from '../../../web/platform/ports.ts';
import { scriptedSandbox } from '../../../web/kernel/testing/scripted-sandbox.ts';
import { seededRandom } from '../../../web/kernel/testing/seeded-random.ts';
import { testSigner } from '../../../web/kernel/testing/test-crypto.ts';
import { bootDocument as bootDocumentOfTabs } from '../boot-document.ts';
import { SeededRng } from '../seeded-rng.ts';
import { ObjectBinding } from './network/object-binding.ts';
import { ScaleDirectory, type DirectoryChange } from './network/directory.ts';
import { ScaleNetwork, type CrossThreadEvent } from './network/network.ts';
import type { ScaleOptions, ScalePlan } from './plan.ts';
import { inOrderOfStart, threadsOfTabs, type SimThreads } from '../world/thread-partition.ts';
import { TrafficMeter } from './network/traffic-meter.ts';
import { WheelClock } from './wheel-clock.ts';
import { TabClock } from '../../../web/kernel/testing/tab-clock.ts';
import { CheckedWorld, networkName, quotaBytes, type CheckedTab } from '../world/checked-world.ts';
import { configureDonor } from '../../../web/kernel/testing/world.ts';
import type { itemScriptOf } from '../scenario/item-scripts.ts';

/** The normal boot document, with the object binding instead of MessagePack. */
export const scaleBootDocument = bootDocumentOfTabs.replace(
  '<binding name="msgpack"/>',
  '<binding name="objects"/>',
);
/** The minimum delay of a message. */
const networkDelayMs = 5;
/** The delay to another thread. Most such traffic goes to other groups, which are further away. */
const crossingMs = 20;
/** From this many peers on, a smaller share of the messages is a good enough sample. */
const manyPeers = 2_000;
/** Below this many peers, every message is measured. */
const fewPeers = 10;

export interface ScaleTab extends CheckedTab {
  /** Its position in the start order. */
  readonly rank: number;
  /** How many times it has started. */
  lives: number;
  /** Determines its identity. Changes when the user is replaced. */
  user: number;
}

export class ScaleWorld extends CheckedWorld<ScaleTab> {
  readonly clock = new WheelClock();
  readonly traffic: TrafficMeter;
  readonly network: ScaleNetwork;
  readonly directory: ScaleDirectory;
  readonly tabs: readonly ScaleTab[];
  readonly #binding: ObjectBinding;

  constructor(
    readonly options: ScaleOptions,
    plan: Pick<ScalePlan, 'startMs'>,
    private readonly script: ReturnType<typeof itemScriptOf>,
    threads?: SimThreads,
  ) {
    super(options.seed, undefined, threads);
    const { seed, peers, groups } = options;
    const { index, count } = this.threads;
    const groupPeersMax = Math.ceil(peers / groups);
    this.traffic = new TrafficMeter(peers < fewPeers ? 1 : peers < manyPeers ? 32 : 256);
    this.#binding = new ObjectBinding(this.traffic, options.freezes ?? false);
    this.network = new ScaleNetwork(
      this.clock,
      seededRandom(`${seed} network ${index}`),
      this.traffic,
      {
        delayMs: networkDelayMs,
        crossingMs,
        jitterMs: 10,
        lossShare: options.lossShare ?? 0.05,
        noticeMs: 3_000,
        frames: this.#binding,
        thread: index,
        threads: count,
      },
    );
    this.directory = new ScaleDirectory(this.clock, seededRandom(`${seed} directory ${index}`), {
      groupPeersMax,
      delayMs: crossingMs,
      verify: testSigner('directory').verify,
    });
    this.directory.isReplicated = count > 1;
    const threadOf = threadsOfTabs(plan.startMs, groupPeersMax, count);
    this.tabs = inOrderOfStart(plan.startMs)
      .flatMap((number, rank): ScaleTab[] => {
        if (threadOf[number] !== index) return [];
        return [
          {
            number,
            rank,
            lives: 0,
            user: number,
            store: this.#newStore(`${seed} store ${number}`),
            process: undefined,
            starting: false,
          },
        ];
      })
      .toSorted((a, b) => a.number - b.number);
    // A message between threads takes at least one exchange interval, so none arrives late.
    if (count > 1) this.clock.setBarrier(crossingMs, () => this.#exchange());
  }

  /** Opens the tab, unless it is open. */
  async start(tab: ScaleTab): Promise<void> {
    if (tab.process !== undefined || tab.starting) return;
    tab.starting = true;
    const life = `${this.options.seed} ${tab.number} life ${tab.lives++}`;
    const draw = new SeededRng(life);
    const clock = new TabClock(this.clock, {
      originMs: draw.int(0, 1_000_000),
      wallOffMs: draw.chance(0.1) ? draw.int(-60_000, 60_000) : 0,
    });
    const started = await this.openTab({
      name: `${this.seed} person ${tab.user}`,
      boot: { bootDocument: scaleBootDocument, network: networkName, bindings: [this.#binding] },
      cores: 1,
      clock,
      random: seededRandom(life),
      storage: whileAlive(tab.store, clock),
      directory: this.directory.directory(tab.rank),
      sandbox: scriptedSandbox(clock, (index, span) => this.script(index, span, tab.number)),
      report: this.reporterOf(tab, clock),
      trace: this.tracerOf(tab),
    });
    tab.starting = false;
    if (!started.ok) {
      clock.die();
      this.violations.add('S12', `tab ${tab.number} did not start: ${started.fault.message}`);
      return;
    }
    const { kernel } = started.value;
    tab.process = { ...started.value, number: tab.number, clock };
    this.processes.set(kernel.self.peer, tab.process);
    await configureDonor(kernel, { cores: 1, idleAfterSeconds: 0, whenBusy: 'ignore' });
  }

  /** Kills the process without a shutdown. */
  crash(tab: ScaleTab): void {
    if (tab.process !== undefined) this.kill(tab.process);
    tab.process = undefined;
  }

  /** Shuts down gracefully. */
  async leave(tab: ScaleTab): Promise<void> {
    const { process } = tab;
    if (process === undefined) return;
    await this.shutDown(process);
    if (tab.process === process) this.crash(tab);
  }

  /** Replaces the tab's user and store with new ones. */
  replace(tab: ScaleTab): void {
    tab.user += this.options.peers;
    tab.store = this.#newStore(`${this.options.seed} store ${tab.user}`);
  }

  #exchange(): void {
    const { index, count } = this.threads;
    const crossings = Array.from({ length: count }, (_, thread) =>
      thread === index ? [] : this.network.takeCrossings(thread),
    );
    const all = this.gather<{
      readonly crossings: readonly (readonly CrossThreadEvent[])[];
      readonly changes: readonly DirectoryChange[];
    }>('a pause', {
      crossings,
      changes: this.directory.takeChanges(),
    });
    this.directory.receiveChanges(all.flatMap(({ changes }) => changes));
    all.forEach((received, thread) => {
      if (thread !== index) this.network.receiveCrossings(thread, received.crossings[index] ?? []);
    });
  }

  #newStore(seed: string): Storage {
    return memoryStorage(seededRandom(seed), { durable: true, quotaBytes });
  }
}

/** The store outlives the process, but a dead process can neither read nor write. */
function whileAlive(store: Storage, life: { readonly alive: boolean }): Storage {
  const never = <T>() => new Promise<Outcome<T>>(() => undefined);
  return {
    store: store.store,
    durable: store.durable,
    get: (table, key) => (life.alive ? store.get(table, key) : never()),
    entries: (table, prefix) => (life.alive ? store.entries(table, prefix) : never()),
    keys: (table, prefix) => (life.alive ? store.keys(table, prefix) : never()),
    write: (ops) => (life.alive ? store.write(ops) : never()),
    estimate: () => store.estimate(),
    close: () => undefined,
  };
}
