// The resources service: decides how many workers may run now. It tracks consent, limits, the last
// input and the machine's signals, and decides again on each event (worker-policy.ts). It publishes
// the result immediately, and advertises it to the group in membership's offer.
import * as v from 'valibot';
import { waitAtMost } from '../../../lib/async/wait-at-most.ts';
import { isHex64, jobId, type JobId } from '../../../lib/ids.ts';
import { FaultError } from '../../../lib/outcome.ts';
import { membershipContract } from '../../../protocol/contracts/membership.ts';
import {
  pauseMsMax,
  resourcesContract,
  type Limits,
  type ResourceState,
  type WorkerCounts,
} from '../../../protocol/contracts/resources.ts';
import type { Offer } from '../../../protocol/donors/offer.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import type { Service, ServiceContext, ServiceFactory } from '../../../platform/service.ts';
import { consentKey, limitsKey, pauseKey } from '../../../protocol/donors/choice-keys.ts';
import { chosenLimitsSchema, withoutUndefined, type ChosenLimits } from './chosen-limits.ts';
import { defaultLimits } from '../../../protocol/contracts/default-limits.ts';
import {
  decideWorkers,
  initialPolicyMemory,
  inUseMs,
  noMachineSignals,
  type ResourceDecision,
  type ResourceFacts,
  type PolicyMemory,
} from './worker-policy.ts';
import { ForeignLoadMonitor, noForeignLoad } from './foreign-load-monitor.ts';
import { offerOf, sameOffer } from './build-offer.ts';
import { typicalIdleSeconds, addIdlePeriod, idlePeriodsMax } from './idle-period-estimate.ts';
import { TrafficMeter, trafficLimitsOf } from './traffic-meter.ts';

const idlePeriodsKey = 'resources/stretches';
const forcedJobKey = 'resources/anyway';
/**
 * The shortest interval between offers that only update figures. A change of state is sent
 * immediately.
 */
const offerEveryMs = 1_000;
/** The longest quiet time that a donor may choose. Anything longer must be a typo. */
const idleAfterSecondsMax = 24 * 3_600;
/** Workers that ran this recently may still show in what the machine reports. */
const recentMs = 5_000;
/** With less free storage than this, there would be no room for a result. */
const freeBytesMin = 16 * 1024 * 1024;
/** The system reports the user as away after a minute without input. */
const awayMs = 60_000;
/** A choice takes effect before it is stored, so a slow disk must not make its request time out. */
const storeWaitMs = 2_000;

const idlePeriodsSchema = v.pipe(
  v.array(v.pipe(v.number(), v.finite(), v.minValue(0))),
  v.maxLength(idlePeriodsMax),
);

export const resourcesService: ServiceFactory<typeof resourcesContract> = (context) =>
  new ResourcesService(context);

class ResourcesService implements Service<typeof resourcesContract> {
  readonly contract = resourcesContract;
  readonly handlers: Service<typeof resourcesContract>['handlers'] = {
    getState: () => this.#decideNow().state,
    setLimits: (change) => this.#updateLimits(change),
    pause: ({ ms }) => this.#pause(ms),
    forceJob: ({ job }) => this.#forceJob(job),
    reportActivity: ({
      workers,
      itemsPerSecond = this.#itemsPerSecond,
      storedBytes = this.#storedBytes,
      evictableBytes = this.#evictableBytes,
    }) => {
      [this.#itemsPerSecond, this.#storedBytes] = [itemsPerSecond, storedBytes];
      this.#evictableBytes = evictableBytes;
      if (workers === undefined) this.#offerSoon();
      else this.#onWorkerCounts(workers);
      return {};
    },
    measureDisk: () => this.#measureDisk().then(() => ({})),
    reportContention: (measurement) => {
      this.#foreignLoad.onProbe(measurement);
      return {};
    },
    setConsent: ({ donating, finish }) => this.#replaceConsent(donating, finish === true),
  };
  #consent: boolean | null = null;
  #chosen: ChosenLimits = {};
  #openedAt = 0;
  #lastInteraction: { readonly atMs: number; readonly kind: 'input' | 'view' } | undefined;
  #userWasActive = false;
  #finishing = false;
  /** By the wall clock, because it outlives the page. */
  #pausedUntil = 0;
  #forcedJob: JobId | null = null;
  #memory: PolicyMemory = initialPolicyMemory;
  #idlePeriods: readonly number[] = [];
  #workedAt = -Infinity;
  readonly #foreignLoad: ForeignLoadMonitor;
  readonly #traffic: TrafficMeter;
  #published: ResourceState | undefined;
  readonly #updateTimer: Timer;
  #counts: WorkerCounts = { claimed: 0, running: 0, stopping: 0 };
  #itemsPerSecond = 0;
  /** By the whole site, its other networks included. */
  #usedBytes = 0;
  #quotaBytes = 0;
  #refusesWrites = false;
  /** In this network only. The donor's limit applies to this. */
  #storedBytes = 0;
  #evictableBytes = 0;
  #offered: Offer | undefined;
  #offeredAt = -Infinity;
  readonly #offerTimer: Timer;

  constructor(private readonly context: ServiceContext<typeof resourcesContract>) {
    const { clock, machine } = context.platform;
    this.#updateTimer = new Timer(clock, () => this.#update());
    this.#offerTimer = new Timer(clock, () => this.#offerSoon());
    this.#foreignLoad = new ForeignLoadMonitor({
      clock,
      machine,
      workers: () => {
        const { running, starting = 0, suspended = 0 } = this.#counts;
        return { allowed: this.#limits().cores, running, starting, computing: running - suspended };
      },
      transferredBytes: () => this.#traffic.totalBytes(),
      changed: () => void this.#update(),
    });
    this.#traffic = new TrafficMeter(
      context,
      () => this.#localMs(),
      () => void this.#update(),
    );
  }

  async start(): Promise<void> {
    const { platform, scope } = this.context;
    this.#openedAt = platform.clock.now();
    await this.#restore();
    if (scope.isClosed) return;
    scope.defer(() => this.#foreignLoad.setActive(false));
    scope.defer(
      platform.machine.watch({
        input: () => this.#onInteraction('input'),
        visible: () => this.#onInteraction('view'),
        signals: () => this.#onSignals(),
        slow: (ms) => this.#foreignLoad.onLag(ms),
      }),
    );
    this.#userWasActive = this.#signals().person === 'active';
    this.#traffic.start();
    this.#update();
    void this.#watchStorage();
  }

  async #restore(): Promise<void> {
    const { storage } = this.context.platform;
    const [consent, limits, idlePeriods, pause, forced] = await Promise.all([
      storage.get('meta', consentKey),
      storage.get('meta', limitsKey),
      storage.get('meta', idlePeriodsKey),
      storage.get('meta', pauseKey),
      storage.get('meta', forcedJobKey),
      this.#traffic.load(),
    ]);
    this.#consent = consent.ok && typeof consent.value === 'boolean' ? consent.value : null;
    const parsed = v.safeParse(chosenLimitsSchema, limits.ok ? (limits.value ?? {}) : {});
    if (parsed.success) this.#chosen = parsed.output;
    if (pause.ok && typeof pause.value === 'number') this.#pausedUntil = pause.value;
    if (forced.ok && typeof forced.value === 'string' && isHex64(forced.value))
      this.#forcedJob = jobId(forced.value);
    const periods = v.safeParse(idlePeriodsSchema, idlePeriods.ok ? (idlePeriods.value ?? []) : []);
    if (periods.success) this.#idlePeriods = periods.output;
  }

  /**
   * On input, and when the tab is shown or hidden. Runs inside the browser's event, so that the
   * workers stop without delay.
   */
  #onInteraction(kind: 'input' | 'view'): void {
    const atMs = this.context.platform.clock.now();
    const before = this.#lastInteraction;
    this.#lastInteraction = { atMs, kind };
    // A pointer can move a thousand times a second. Once the state shows the user as present, the
    // timer takes care of the next decision.
    const isPublished =
      this.#published?.reasons.some(({ code }) => code === 'in-use' || code === 'shown') === true;
    if (isPublished && before?.kind === kind && atMs - before.atMs < inUseMs) return;
    this.#update();
  }

  #onSignals(): void {
    const active = this.#signals().person === 'active';
    // The system has seen no input for a minute, so the last use was a minute ago.
    if (this.#userWasActive && !active) {
      const atMs = this.context.platform.clock.now() - awayMs;
      if (atMs > (this.#lastInteraction?.atMs ?? -Infinity))
        this.#lastInteraction = { atMs, kind: 'input' };
    }
    this.#userWasActive = active;
    this.#update();
  }

  #onWorkerCounts(counts: WorkerCounts): void {
    if (this.#counts.claimed > 0) this.#workedAt = this.context.platform.clock.now();
    this.#counts = counts;
    this.#foreignLoad.onWorkersChanged();
    if (this.#finishing && counts.claimed === 0) void this.#replaceConsent(false, false);
    else this.#offerSoon();
  }

  #workers(): number {
    return this.#counts.running;
  }

  #signals() {
    return this.context.platform.machine.signals?.() ?? noMachineSignals;
  }

  #localMs(): number {
    const { clock, machine } = this.context.platform;
    return clock.wall() + (machine.utcOffsetMinutes?.() ?? 0) * 60_000;
  }

  #limits(): Limits {
    const { cores, memoryMiB } = this.context.platform.machine;
    const limits = { ...defaultLimits(cores, memoryMiB), ...withoutUndefined(this.#chosen) };
    // A script may allow more cores than there are.
    return {
      ...limits,
      cores: Math.min(cores, limits.cores),
      coresInUse: Math.min(cores, limits.coresInUse),
    };
  }

  #facts(): ResourceFacts {
    const { clock, machine, profileRole } = this.context.platform;
    const nowMs = clock.now();
    const limits = this.#limits();
    return {
      nowMs,
      localMs: this.#localMs(),
      consent: this.#consent,
      secondTab: profileRole === 'second',
      finishing: this.#finishing,
      // A clock that was set back must not extend the pause beyond the maximum.
      pausedMs: Math.min(pauseMsMax, Math.max(0, this.#pausedUntil - clock.wall())),
      forcedJob: this.#forcedJob,
      visible: machine.visible(),
      quietMs: Math.max(0, nowMs - (this.#lastInteraction?.atMs ?? this.#openedAt)),
      touch: this.#lastInteraction?.kind ?? null,
      limits,
      coresOfMachine: machine.cores,
      signals: this.#signals(),
      today: this.#traffic.today(),
      storageFull: this.#quotaBytes > 0 && this.#quotaBytes - this.#usedBytes < freeBytesMin,
      isWorking:
        this.#counts.claimed > 0 ||
        nowMs - Math.max(this.#workedAt, this.#traffic.bulkAt) < recentMs,
      load: limits.whenBusy === 'yield' ? this.#foreignLoad.state : noForeignLoad,
    };
  }

  #decideNow(): ResourceDecision {
    return decideWorkers(this.#memory, this.#facts());
  }

  /** Decides, publishes before returning, and sets the timer for the next decision. */
  #update(): ResourceState {
    const before = this.#memory;
    const { memory, state, againInMs } = this.#decideNow();
    if (this.context.scope.isClosed) return state;
    this.#memory = memory;
    this.#published = state;
    this.context.traffic.limits = trafficLimitsOf(state);
    this.context.publish('state', state);
    const bulkLeftMs = this.#traffic.bulkAt + recentMs - this.context.platform.clock.now();
    this.#updateTimer.restart(
      Math.min(againInMs ?? Infinity, bulkLeftMs > 0 ? bulkLeftMs : Infinity),
    );
    this.#foreignLoad.setActive(memory.started && state.limits.whenBusy === 'yield');
    if (before.started && !memory.started && before.startedAtMs !== null && state.donating)
      this.#onIdlePeriodEnded(before.startedAtMs);
    this.#offerSoon();
    return state;
  }

  #onIdlePeriodEnded(startedAtMs: number): void {
    const idlePeriods = addIdlePeriod(
      this.#idlePeriods,
      this.context.platform.clock.now() - startedAtMs,
    );
    if (idlePeriods === this.#idlePeriods) return;
    this.#idlePeriods = idlePeriods;
    void this.#persist(idlePeriodsKey, idlePeriods);
  }

  /** The donor has just made an explicit choice, so earlier reasons to hold back are cleared. */
  #resetAndUpdate(): ResourceState {
    this.#memory = initialPolicyMemory;
    this.#foreignLoad.reset();
    return this.#update();
  }

  async #updateLimits(change: ChosenLimits): Promise<ResourceState> {
    const merged = { ...this.#chosen, ...withoutUndefined(change) };
    const parsed = v.safeParse(chosenLimitsSchema, merged);
    if (!parsed.success)
      throw new FaultError('malformed', `Invalid limits: ${parsed.issues[0].message}`);
    if ((parsed.output.idleAfterSeconds ?? 0) > idleAfterSecondsMax)
      throw new FaultError('malformed', 'The quiet time cannot exceed one day.');
    this.#chosen = parsed.output;
    const state = this.#resetAndUpdate();
    await this.#persist(limitsKey, parsed.output);
    return state;
  }

  async #replaceConsent(donating: boolean, finish: boolean): Promise<ResourceState> {
    if (donating && this.context.platform.profileRole === 'second') {
      throw new FaultError(
        'refused',
        'Another Lull tab is already open in this browser. Start donating there.',
      );
    }
    // If nothing runs there is nothing to finish.
    if (!donating && finish && this.#consent === true && this.#workers() > 0) {
      this.#finishing = true;
      return this.#update();
    }
    this.#finishing = false;
    // Starting to donate again ends a pause from last time.
    if (donating && this.#consent !== true && this.#pausedUntil !== 0) await this.#pause(0);
    this.#consent = donating;
    if (!donating && this.#forcedJob !== null) await this.#forceJob(null);
    const state = this.#resetAndUpdate();
    await this.#persist(consentKey, donating);
    return state;
  }

  async #pause(ms: number): Promise<ResourceState> {
    this.#pausedUntil = ms === 0 ? 0 : this.context.platform.clock.wall() + ms;
    const state = ms === 0 ? this.#resetAndUpdate() : this.#update();
    await this.#persist(pauseKey, this.#pausedUntil);
    return state;
  }

  async #forceJob(job: JobId | null): Promise<ResourceState> {
    this.#forcedJob = job;
    const state = this.#resetAndUpdate();
    await this.#persist(forcedJobKey, job);
    return state;
  }

  /** The choice applies immediately. If it cannot be stored, the user is asked again next time. */
  async #persist(key: string, value: unknown): Promise<void> {
    const { platform } = this.context;
    const stored = platform.storage.write([{ table: 'meta', key, value }]).then((outcome) => {
      if (!outcome.ok)
        platform.report('warning', `The setting could not be saved: ${outcome.fault.message}`);
    });
    await waitAtMost(platform.clock, storeWaitMs, stored);
  }

  #offer(): Offer {
    const { clock, machine, storage, profileRole } = this.context.platform;
    const { traffic } = this.context;
    return offerOf({
      resources: this.#published ?? this.#decideNow().state,
      memoryMiB: machine.memoryMiB,
      durable: storage.durable,
      isStoreNode: profileRole === 'store',
      storedBytes: this.#storedBytes,
      evictableBytes: this.#evictableBytes,
      quotaBytes: this.#quotaBytes,
      refusesWrites: this.#refusesWrites,
      downloadBytes: traffic.isExhausted ? 0 : traffic.leftBytes('download'),
      workers: this.#counts,
      itemsPerSecond: this.#itemsPerSecond,
      webKit: this.context.platform.sandbox.webKit?.(),
      idleSeconds: typicalIdleSeconds(
        this.#idlePeriods,
        this.#memory.started ? clock.now() - (this.#memory.startedAtMs ?? 0) : 0,
      ),
    });
  }

  #offerSoon(): void {
    if (this.context.scope.isClosed) return;
    const offer = this.#offer();
    const before = this.#offered;
    if (before !== undefined && sameOffer(before, offer)) return;
    const urgent =
      before === undefined ||
      before.state !== offer.state ||
      before.reason !== offer.reason ||
      before.storage.keeps !== offer.storage.keeps ||
      before.sandbox.workersAllowed !== offer.sandbox.workersAllowed;
    const { clock } = this.context.platform;
    const wait = this.#offeredAt + offerEveryMs - clock.now();
    if (!urgent && wait > 0) return this.#offerTimer.start(wait);
    this.#offered = offer;
    this.#offeredAt = clock.now();
    void this.context.ask(membershipContract.setOffer, offer).then((outcome) => {
      // A tab without a group has no membership service.
      if (!outcome.ok && outcome.fault.code !== 'unknown-uri')
        this.context.platform.report(
          'warning',
          `The offer could not be published: ${outcome.fault.message}`,
        );
    });
  }

  async #watchStorage(): Promise<void> {
    do await this.#measureDisk();
    while (await this.context.scope.sleep(30_000));
  }

  async #measureDisk(): Promise<void> {
    const { storage } = this.context.platform;
    const { usedBytes, quotaBytes, refusesWrites = false } = await storage.estimate();
    this.#usedBytes = usedBytes;
    this.#quotaBytes = quotaBytes;
    this.#refusesWrites = refusesWrites;
    this.#update();
  }
}
