// Very many tabs in one process, each a full kernel on lightweight ports. A tab is a user with a
// store, and may or may not have a running process.
import { startKernel, type Kernel } from '../../kernel/kernel.ts';
import type { PeerId } from '../../kernel/lib/ids.ts';
import { memoryStorage } from '../../kernel/memory-storage.ts';
import type { Outcome } from '../../kernel/lib/outcome.ts';
import type { Platform, Storage } from '../../kernel/platform.ts';
import { resourcesContract } from '../../kernel/protocol/contracts/resources.ts';
import { scriptedSandbox, type Scripted } from '../../kernel/testing/scripted-sandbox.ts';
import { seededRandom } from '../../kernel/testing/seeded-random.ts';
import { testCoder } from '../../kernel/testing/test-coder.ts';
import { testDigest, testSigner } from '../../kernel/testing/test-crypto.ts';
import { bootDocument as bootDocumentOfTabs } from '../boot-document.ts';
import { SeededRng } from '../seeded-rng.ts';
import { SimEventHash } from '../world/event-hash.ts';
import { Violations } from '../checkers/violations.ts';
import { ObjectBinding } from './network/object-binding.ts';
import { ScaleDirectory, type DirectoryChange } from './network/directory.ts';
import { ScaleNetwork, type CrossThreadEvent } from './network/network.ts';
import type { ScaleOptions, ScalePlan } from './plan.ts';
import {
  allGather,
  inOrderOfStart,
  oneShard,
  shardsOfTabs,
  type SimShards,
} from './thread-partition.ts';
import { TrafficMeter } from './network/traffic-meter.ts';
import { WheelClock } from './wheel-clock.ts';
import { TabClock } from '../../kernel/testing/tab-clock.ts';

/** The normal boot document, with the object binding instead of MessagePack. */
export const scaleBootDocument = bootDocumentOfTabs.replace(
  '<binding name="msgpack"/>',
  '<binding name="objects"/>',
);
export const networkName = 'sim';
/** The minimum delay of a message. */
const networkDelayMs = 5;
/** The delay to another shard. Most such traffic goes to other groups, which are further away. */
const crossingMs = 20;
/** From this many peers on, a smaller share of the messages is a good enough sample. */
const manyPeers = 2_000;
/** Below this many peers, every message is measured. */
const fewPeers = 10;
const quotaBytes = 64 * 1024 * 1024;
const machine = { cores: 1, memoryMiB: null, visible: () => true, watch: () => () => undefined };

export interface ScaleProcess {
  readonly tab: ScaleTab;
  readonly kernel: Kernel;
  readonly clock: TabClock;
}

export interface ScaleTab {
  readonly number: number;
  /** Its position in the start order. */
  readonly rank: number;
  /** How many times it has started. */
  lives: number;
  /** Determines its identity. Changes when the user is replaced. */
  user: number;
  store: Storage;
  process: ScaleProcess | undefined;
  starting: boolean;
}

export class ScaleWorld {
  readonly clock = new WheelClock();
  readonly traffic: TrafficMeter;
  readonly log = new SimEventHash();
  readonly violations: Violations;
  readonly network: ScaleNetwork;
  readonly directory: ScaleDirectory;
  /** Only this shard's tabs. */
  readonly tabs: readonly ScaleTab[];
  readonly #byNumber: ReadonlyMap<number, ScaleTab>;
  readonly #binding: ObjectBinding;
  readonly #byPeer = new Map<PeerId, ScaleProcess>();

  constructor(
    readonly options: ScaleOptions,
    plan: Pick<ScalePlan, 'startMs'>,
    private readonly script: (offset: number, index: number) => Scripted,
    readonly shards: SimShards = oneShard,
  ) {
    const { seed, peers, groups } = options;
    const { index, count } = shards;
    const groupPeersMax = Math.ceil(peers / groups);
    this.traffic = new TrafficMeter(peers < fewPeers ? 1 : peers < manyPeers ? 32 : 256);
    this.violations = new Violations(this.log, () => this.clock.now());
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
        retransmitMs: 200,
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
    const shardOf = shardsOfTabs(plan.startMs, groupPeersMax, count);
    this.tabs = inOrderOfStart(plan.startMs)
      .flatMap((number, rank): ScaleTab[] => {
        if (shardOf[number] !== index) return [];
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
    this.#byNumber = new Map(this.tabs.map((tab) => [tab.number, tab]));
    // A message between shards takes at least one exchange interval, so none arrives late.
    if (count > 1) this.clock.setBarrier(crossingMs, () => this.#exchange());
  }

  /** Undefined if the tab is on another shard. */
  tabAt(number: number): ScaleTab | undefined {
    return this.#byNumber.get(number);
  }

  /**
   * Collects one value from every shard, in order. All must be at the same barrier, named `what`.
   */
  gather<T>(what: string, mine: T): readonly T[] {
    return allGather(this.shards, what, mine);
  }

  /** The running processes. */
  get live(): ScaleProcess[] {
    return this.tabs.flatMap(({ process }) => process ?? []);
  }

  processAt(peer: PeerId): ScaleProcess | undefined {
    return this.#byPeer.get(peer);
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
    const platform: Platform = {
      clock,
      random: seededRandom(life),
      digest: testDigest,
      coder: testCoder,
      signer: testSigner(`${this.options.seed} person ${tab.user}`),
      storage: whileAlive(tab.store, clock),
      transport: this.network.transport(),
      directory: this.directory.directory(tab.rank),
      sandbox: scriptedSandbox(clock, (index, span) => this.script(span.offset, index)),
      machine,
      report: (level, message, detail) => {
        if (level !== 'bug' || !clock.alive) return;
        const text = detail instanceof Error ? (detail.stack ?? detail.message) : String(detail);
        this.violations.add('S12', `tab ${tab.number}: ${message}: ${text}`);
      },
    };
    const started = await startKernel(platform, {
      bootDocument: scaleBootDocument,
      network: networkName,
      bindings: [this.#binding],
    });
    tab.starting = false;
    if (!started.ok) {
      clock.die();
      this.violations.add('S12', `tab ${tab.number} did not start: ${started.fault.message}`);
      return;
    }
    const kernel = started.value;
    tab.process = { tab, kernel, clock };
    this.#byPeer.set(kernel.self.peer, tab.process);
    await kernel.bus.ask(resourcesContract, 'limits', 'update', {
      cores: 1,
      idleAfterSeconds: 0,
      whenBusy: 'ignore',
    });
    await kernel.bus.ask(resourcesContract, 'consent', 'replace', { donating: true });
  }

  /** Kills the process without a shutdown. */
  crash(tab: ScaleTab): void {
    const { process } = tab;
    if (process === undefined) return;
    const { peer } = process.kernel.self;
    tab.process = undefined;
    process.clock.die();
    this.#byPeer.delete(peer);
    this.network.crash(peer);
    this.directory.crash(peer);
  }

  /** Shuts down gracefully. */
  async leave(tab: ScaleTab): Promise<void> {
    const { process } = tab;
    if (process === undefined) return;
    await Promise.race([
      process.kernel.stop(),
      new Promise<void>((resolve) => void this.clock.after(1_000, resolve)),
    ]);
    if (tab.process === process) this.crash(tab);
  }

  /** Replaces the tab's user and store with new ones. */
  replace(tab: ScaleTab): void {
    tab.user += this.options.peers;
    tab.store = this.#newStore(`${this.options.seed} store ${tab.user}`);
  }

  #exchange(): void {
    const { index, count } = this.shards;
    const crossings = Array.from({ length: count }, (_, shard) =>
      shard === index ? [] : this.network.takeCrossings(shard),
    );
    const all = this.gather<{
      readonly crossings: readonly (readonly CrossThreadEvent[])[];
      readonly changes: readonly DirectoryChange[];
    }>('a pause', {
      crossings,
      changes: this.directory.takeChanges(),
    });
    this.directory.receiveChanges(all.flatMap(({ changes }) => changes));
    all.forEach((received, shard) => {
      if (shard !== index) this.network.receiveCrossings(shard, received.crossings[index] ?? []);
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
