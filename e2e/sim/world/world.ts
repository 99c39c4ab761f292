// The world with every fault and online checker: slow and failing disks, drifting clocks, second
// tabs, corrupt messages and instrumented services.
import { equalBytes } from '../../../web/lib/bytes/bytes.ts';
import type { PeerId, StoreId } from '../../../web/lib/ids.ts';
import { decodeWire } from '../../../web/lib/encoding/wire-codec.ts';
import { groupPeersMax } from '../../../web/protocol/limits.ts';
import { migrateStorage } from '../../../web/kernel/storage-migration.ts';
import { memoryStorage } from '../../../web/platform/memory-storage.ts';
import type { Storage, WriteOp } from '../../../web/platform/ports.ts';
import type { AnyServiceFactory } from '../../../web/kernel/service-catalogue.ts';
import { resourcesContract } from '../../../web/protocol/contracts/resources.ts';
import type { ObjectManifest } from '../../../web/protocol/objects/object-manifest.ts';
import type { SandboxSpan } from '../../../web/protocol/sandbox/sandbox-types.ts';
import { MemoryDirectory } from '../../../web/kernel/testing/memory-directory.ts';
import { MemoryNetwork } from '../../../web/kernel/testing/memory-transport.ts';
import { scriptedSandbox, type Scripted } from '../../../web/kernel/testing/scripted-sandbox.ts';
import { seededRandom } from '../../../web/kernel/testing/seeded-random.ts';
import { testSigner } from '../../../web/kernel/testing/test-crypto.ts';
import { VirtualClock } from '../../../web/kernel/testing/virtual-clock.ts';
import { bootDocument } from '../boot-document.ts';
import { CheckpointChecker } from '../monitors/checkpoint-checker.ts';
import { SeededRng } from '../seeded-rng.ts';
import { withForgedSlices } from './slice-forger.ts';
import { ForgeryChecker } from '../monitors/forgery-checker.ts';
import { LedgerDurabilityChecker } from '../monitors/ledger-durability-checker.ts';
import type { SimPlan, TabPlan } from '../scenario/plan.ts';
import { QueueChecker } from '../monitors/queue-checker.ts';
import { TabClock } from '../../../web/kernel/testing/tab-clock.ts';
import { TabStorage, type StorageFaults } from './tab-storage.ts';
import { instrumentedServices } from '../monitors/instrumented-services.ts';
import {
  CheckedWorld,
  networkName,
  quotaBytes,
  type CheckedTab,
  type TabProcess,
} from './checked-world.ts';
import { configureDonor } from '../../../web/kernel/testing/world.ts';

/** A bug injected into a tab's ports or services, to test the checkers. */
export interface PlantedBug {
  readonly service?: (
    name: string,
    factory: AnyServiceFactory,
    tab: { readonly storage: Storage; readonly draw: SeededRng },
  ) => AnyServiceFactory;
  readonly storage?: (storage: Storage, draw: SeededRng) => Storage;
}

export interface SimWorldOptions {
  readonly trace?: (line: string) => void;
  readonly plant?: PlantedBug;
}

export interface SimProcess extends TabProcess {
  readonly storage: TabStorage;
  /** How many parts it currently believes it owns. */
  readonly owns: () => number;
  /** The next item silently kills every sandbox of the tab. */
  sandboxDies: boolean;
  /** Some of its messages have a flipped bit. */
  junk: boolean;
  leaving: boolean;
  /** The in-memory store used until the tab's database opens. It is lost with the page. */
  readonly memory: Storage | undefined;
}

export interface SimTab extends CheckedTab {
  readonly plan: TabPlan;
  readonly faults: StorageFaults;
  process: SimProcess | undefined;
  /** A second tab of the same browser, with the same identity and only an in-memory store. */
  twin: SimProcess | undefined;
}

const junkShare = 0.01;
/** A tab waits this long for its database, then starts without it. */
const databaseWaitMs = 3_000;
const noStorageFaults: StorageFaults = { refuse: 0, full: false, writeMsMax: 0 };

export class SimWorld extends CheckedWorld<SimTab> {
  readonly clock = new VirtualClock();
  readonly network: MemoryNetwork;
  readonly directory: MemoryDirectory;
  readonly tabs: readonly SimTab[];
  readonly queueChecker: QueueChecker;
  readonly checkpointChecker = new CheckpointChecker();
  readonly ledgerChecker: LedgerDurabilityChecker;
  readonly forgeryChecker: ForgeryChecker;
  readonly #stores = new Map<StoreId, Storage>();
  readonly #storeOf = new Map<PeerId, StoreId>();
  readonly #tabOf = new Map<PeerId, number>();
  readonly #openingSecondTabs = new Set<SimTab>();
  #lives = 0;

  constructor(
    seed: string,
    readonly plan: SimPlan,
    private readonly options: SimWorldOptions,
    /** Scripts item `index` of a span. */
    private readonly script: (index: number, span: SandboxSpan, tab: number) => Scripted,
  ) {
    super(seed, options.trace);
    const draw = new SeededRng(`${seed} network`);
    const bytes = seededRandom(`${seed} bindings`);
    const fraction = () => (plan.heavy ? draw.heavyTail(8) : draw.fraction());
    this.network = new MemoryNetwork(
      this.clock,
      { bytes: (length) => bytes.bytes(length), fraction },
      {
        delayMs: plan.delayMs,
        jitterMs: plan.heavy ? 100 : plan.jitterMs,
        noticeMs: plan.noticeMs,
      },
    );
    this.network.intercept = (message, { self, remote }) => {
      const from = this.#tabOf.get(self) ?? -1;
      const process = this.tabs[from]?.process;
      if (process?.junk && process.kernel.self.peer === self && draw.chance(junkShare))
        message[draw.int(0, message.length - 1)]! ^= 1 << draw.int(0, 7);
      this.log.message(this.clock.now(), from, this.#tabOf.get(remote) ?? -1, message);
      return message;
    };
    this.directory = new MemoryDirectory(this.clock, seededRandom(`${seed} directory`), {
      // With room for second tabs, or the server would split the group.
      groupPeersMax: plan.groupSize ?? Math.max(groupPeersMax, 2 * plan.tabs.length),
    });
    this.queueChecker = new QueueChecker(this.violations, this.#stores);
    this.ledgerChecker = new LedgerDurabilityChecker(this.violations);
    const identityOf = (tab: number) => testSigner(`${seed} ${tab}`).identity;
    const garbled = plan.faults.flatMap(([, fault]) =>
      fault.kind === 'junk' ? [identityOf(fault.tab)] : [],
    );
    this.forgeryChecker = new ForgeryChecker(
      this.violations,
      plan.forger === null ? undefined : identityOf(plan.forger),
      new Set(garbled),
    );
    this.tabs = plan.tabs.map((tab, number) => ({
      number,
      plan: tab,
      faults: { refuse: 0, full: false, writeMsMax: tab.writeMsMax },
      store: this.#newStore(`${seed} store ${number}`),
      process: undefined,
      twin: undefined,
      lost: false,
      starting: false,
    }));
  }

  /**
   * Opens the tab, unless it is open. If its database takes too long (`databaseMs`), it starts
   * without it and restarts once it opens.
   */
  async start(tab: SimTab, databaseMs = 0): Promise<void> {
    if (tab.process !== undefined || tab.starting || tab.lost) return;
    tab.starting = true;
    const life = `${this.seed} tab ${tab.number} life ${this.#lives++}`;
    const memory = databaseMs > databaseWaitMs ? this.#memory(life) : undefined;
    if (memory !== undefined) {
      this.note(`tab ${tab.number} begins without its database`);
      this.later(databaseMs, () => void this.openLate(tab, memory));
    }
    tab.process = await this.#open(tab, life, memory, 'leader');
    tab.starting = false;
    if (tab.process === undefined) return;
    const { kernel } = tab.process;
    this.note(`tab ${tab.number} is ${kernel.self.peer}`);
    const { cores, donates } = tab.plan;
    await configureDonor(kernel, { cores, idleAfterSeconds: 1, whenBusy: 'ignore' }, donates);
  }

  /** Returns undefined if the kernel cannot start. The user would see why, and retry later. */
  async #open(
    tab: SimTab,
    life: string,
    memory: Storage | undefined,
    profileRole: 'leader' | 'second',
  ): Promise<SimProcess | undefined> {
    const own = memory ?? tab.store;
    const draw = new SeededRng(`${life} ports`);
    const clock = new TabClock(this.clock, {
      originMs: draw.int(0, 1_000_000),
      wallOffMs: tab.plan.wallOffMs,
      rate: tab.plan.rate,
    });
    const storage = new TabStorage(
      own,
      clock,
      draw,
      memory === undefined ? tab.faults : noStorageFaults,
      {
        writing: (ops) => this.queueChecker.deleting(own.store, ops),
        written: (ops) => this.#written(tab, own.store, ops),
      },
    );
    const planted = this.options.plant?.storage?.(storage, draw) ?? storage;
    const catalogue = instrumentedServices({
      violations: this.violations,
      queue: this.queueChecker,
      checkpoints: this.checkpointChecker,
      ledger: this.ledgerChecker,
      store: own.store,
      clock,
      alive: () => clock.alive,
      onAddress: (peer) => {
        this.#storeOf.set(peer, own.store);
        this.#tabOf.set(peer, tab.number);
      },
      storeOf: (peer) => this.#storeOf.get(peer),
      forgery: this.forgeryChecker,
      plant: (name, factory) => {
        const made =
          this.options.plant?.service?.(name, factory, { storage: planted, draw }) ?? factory;
        return this.plan.forger === tab.number
          ? withForgedSlices(name, made, this.forgeryChecker)
          : made;
      },
    });
    const started = await this.openTab({
      name: `${this.seed} ${tab.number}`,
      boot: { bootDocument, network: networkName, catalogue },
      cores: tab.plan.cores,
      clock,
      random: seededRandom(life),
      storage: planted,
      profileRole,
      sandbox: scriptedSandbox(clock, (index, span) => this.#item(tab, index, span), {
        // Not every browser can suspend code.
        isPausable: () => tab.number % 3 !== 0,
      }),
      report: this.reporterOf(tab, clock),
      trace: this.tracerOf(tab),
    });
    if (!started.ok) {
      this.note(`tab ${tab.number} did not start: ${started.fault.message}`);
      clock.die();
      storage.die();
      return undefined;
    }
    const { peer } = started.value.kernel.self;
    const process = {
      ...started.value,
      number: tab.number,
      clock,
      storage,
      owns: () => this.queueChecker.ownedBy(peer),
      sandboxDies: false,
      junk: false,
      leaving: false,
      memory,
    };
    this.processes.set(peer, process);
    return process;
  }

  /** Does nothing without a first tab, or if there is a second one already. */
  async openSecondTab(tab: SimTab): Promise<void> {
    if (
      tab.process === undefined ||
      tab.twin !== undefined ||
      tab.lost ||
      this.#openingSecondTabs.has(tab)
    )
      return;
    this.#openingSecondTabs.add(tab);
    const life = `${this.seed} tab ${tab.number} life ${this.#lives++}`;
    const twin = await this.#open(tab, life, this.#memory(life), 'second');
    // The tab or its browser was closed meanwhile.
    if (!this.#openingSecondTabs.delete(tab) && twin !== undefined) this.#end(twin);
    else tab.twin = twin;
    if (tab.twin !== undefined)
      this.note(`a second tab of ${tab.number} is ${tab.twin.kernel.self.peer}`);
  }

  closeSecondTab(tab: SimTab): void {
    this.#openingSecondTabs.delete(tab);
    const { twin } = tab;
    tab.twin = undefined;
    if (twin === undefined) return;
    this.note(`the second tab of ${tab.number} is closed`);
    this.#end(twin);
  }

  /** Closes the first tab. The second restarts on the store, carrying over its in-memory data. */
  async takeOver(tab: SimTab): Promise<void> {
    const { twin } = tab;
    const memory = twin?.memory;
    if (twin === undefined || memory === undefined || tab.starting || tab.lost)
      return this.closeSecondTab(tab);
    tab.twin = undefined;
    this.crash(tab);
    this.note(`the second tab of ${tab.number} takes over`);
    tab.starting = true;
    await this.shutDown(twin);
    this.#end(twin);
    await this.#carryOver(tab, memory);
    tab.starting = false;
    await this.start(tab);
  }

  /** Creates the store of a process without a database. */
  #memory(life: string): Storage {
    const memory = memoryStorage(seededRandom(`${life} memory`));
    this.#stores.set(memory.store, memory);
    return memory;
  }

  /**
   * The database has opened for a tab that started without it (on `memory`, if given). The tab
   * restarts, carrying over its in-memory data.
   */
  async openLate(tab: SimTab, memory = tab.process?.memory): Promise<void> {
    if (memory === undefined || tab.process?.memory !== memory || tab.process.leaving) return;
    this.note(`the database of tab ${tab.number} has opened`);
    await this.leave(tab);
    if (tab.process !== undefined || tab.starting || tab.lost) return;
    tab.starting = true;
    await this.#carryOver(tab, memory);
    tab.starting = false;
    await this.start(tab);
  }

  async #carryOver(tab: SimTab, memory: Storage): Promise<void> {
    const { store } = tab.store;
    await migrateStorage(memory, {
      ...tab.store,
      write: (ops) => {
        this.#written(tab, store, ops);
        return tab.store.write(ops);
      },
    });
  }

  #written(tab: SimTab, store: StoreId, ops: readonly WriteOp[]): void {
    for (const op of ops)
      this.note(`tab ${tab.number} ${'delete' in op ? 'drops' : 'keeps'} ${op.table} ${op.key}`);
    this.queueChecker.written(store, ops);
    this.ledgerChecker.written(store, ops);
  }

  async consent(tab: SimTab, donating: boolean): Promise<void> {
    await tab.process?.kernel.bus.ask(resourcesContract.setConsent, { donating });
  }

  /** Kills the tab without a shutdown, and any second tab of the same browser. */
  crash(tab: SimTab): void {
    const { process } = tab;
    this.closeSecondTab(tab);
    if (process === undefined) return;
    this.note(`tab ${tab.number} crashes`);
    tab.process = undefined;
    this.#end(process);
  }

  /** Stops the process's timers, writes and messages. */
  #end(process: SimProcess): void {
    process.storage.die();
    this.kill(process);
  }

  /** Deletes the records and locks from a closed tab's store. */
  async wipeRecords({ number, store }: SimTab): Promise<void> {
    for (const table of ['records', 'locks'] as const) {
      const stored = await store.keys(table, '');
      const ops = (stored.ok ? stored.value : []).map((key) => ({
        table,
        key,
        delete: true as const,
      }));
      this.queueChecker.deleting(store.store, ops);
      await store.write(ops);
      this.queueChecker.written(store.store, ops);
    }
    this.note(`tab ${number} forgets its records`);
  }

  /**
   * Flips one bit of a stored slice. Spares the last copy of a segment, whose loss no protocol
   * could repair.
   */
  async flipStoredBit({ number, store }: SimTab, which: number): Promise<void> {
    const stored = await store.entries('slices', '');
    if (!stored.ok || stored.value.length === 0) return;
    const [key, value] = stored.value[which % stored.value.length]!;
    if (
      !(value instanceof Uint8Array) ||
      value.length === 0 ||
      (await this.#isLastCopy(store, key, value))
    )
      return;
    const damaged = value.slice();
    damaged[which % damaged.length]! ^= 1 << (which % 8);
    await store.write([{ table: 'slices', key, value: damaged }]);
    this.note(`tab ${number} has a wrong bit in ${key}`);
  }

  /**
   * Whether the bytes are a complete segment that no other surviving store has. A coded slice may
   * be lost, because the others replace it.
   */
  async #isLastCopy(store: Storage, key: string, bytes: Uint8Array): Promise<boolean> {
    const objects = await store.entries('objects', '');
    const hash = key.split('/')[0]!;
    const isSegment = ([, document]: readonly [string, unknown]) =>
      document instanceof Uint8Array &&
      (decodeWire(document) as ObjectManifest).segments.some((segment) => segment.hash === hash);
    if (!objects.ok || !objects.value.some(isSegment)) return false;
    const willBeLost = new Set(
      this.plan.faults.flatMap(([, fault]) => (fault.kind === 'lost' ? [fault.tab] : [])),
    );
    const others = this.tabs.filter((tab) => tab.store !== store && !willBeLost.has(tab.number));
    const found = await Promise.all(others.map((tab) => tab.store.get('slices', key)));
    return !found.some(
      (copy) => copy.ok && copy.value instanceof Uint8Array && equalBytes(copy.value, bytes),
    );
  }

  /** Shuts down gracefully. */
  async leave(tab: SimTab): Promise<void> {
    const { process } = tab;
    if (process === undefined) return;
    this.note(`tab ${tab.number} leaves`);
    process.leaving = true;
    await this.shutDown(process);
    if (tab.process === process) this.crash(tab);
  }

  /** The leader tab of the store. A tab that started without its database does not count. */
  leaderOf(store: StoreId): PeerId | undefined {
    const process = this.tabs.find((tab) => tab.store.store === store)?.process;
    return process?.memory === undefined ? process?.kernel.self.peer : undefined;
  }

  peersOf(numbers: readonly number[]): PeerId[] {
    return numbers.flatMap((number) => this.tabs[number]?.process?.kernel.self.peer ?? []);
  }

  #newStore(seed: string): Storage {
    const store = memoryStorage(seededRandom(seed), { durable: true, quotaBytes });
    this.#stores.set(store.store, store);
    return store;
  }

  #item(tab: SimTab, index: number, span: SandboxSpan): Scripted {
    const { process } = tab;
    if (process?.sandboxDies === true) {
      process.sandboxDies = false;
      return 'die';
    }
    return this.script(index, span, tab.number);
  }
}
