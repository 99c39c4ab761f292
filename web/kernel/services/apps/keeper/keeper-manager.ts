// Manages the Raft logs in this store, and a `Keeper` for each log that may run. A log outlives its
// keeper: it is discarded only when the app has ended, its members have replaced it, or it is overdue
// and another app needs the room. A log fenced off by a restart is retained, so that the owner can go
// back to it.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { ObjectId } from '../../../../lib/ids.ts';
import { hasAppExpired, successorOf, type AppId } from '../../../../protocol/app-schemas.ts';
import {
  appsContract,
  appsMax,
  type HistoryPosition,
  type LogStatus,
} from '../../../../protocol/contracts/apps.ts';
import { Keeper, type KeeperDeps } from './keeper.ts';
import { hasAppEnded, appMembersOf, type RegisteredApp } from '../registry/registered-app.ts';
import { LogQuota } from '../raft/log-quota.ts';
import {
  logLabelOf,
  LogStore,
  type AppLog,
  type LogHeader,
  type LogLabel,
} from '../raft/log-store.ts';
import type { OperatorRules } from '../registry/operator-rules.ts';

/** How many apps one tab keeps, including its user's own. A store node runs none of them. */
const replicasMax = { tab: 8, storeNode: 64 };
/** Including fenced logs. */
const logsPerAppMax = 16;
const forkSyncEveryMs = 10_000;

export class KeeperManager {
  readonly running = new Map<AppId, Keeper>();
  readonly #store: LogStore;
  /** Apps that this tab has agreed to keep. */
  readonly #reserved = new Set<AppId>();
  /** The last call in each fenced log. Fenced logs never change. */
  readonly #lastCalls = new WeakMap<LogHeader, HistoryPosition | null>();
  #forkSyncAt = 0;
  #isOpen = false;

  constructor(
    private readonly deps: Omit<KeeperDeps, 'store'>,
    private readonly rules: OperatorRules,
    private readonly changed: () => void,
  ) {
    const { self, platform } = deps.context;
    this.#store = new LogStore(
      platform.storage,
      `${self.network}/${self.identity}`,
      new LogQuota(deps.context, platform.clock),
    );
  }

  /** A second tab leaves the logs to the store's leader tab. */
  async open(): Promise<void> {
    await this.deps.forks.load();
    const isOpen = this.deps.platform.profileRole !== 'second' && (await this.#store.open()).ok;
    this.#isOpen = isOpen && !this.deps.context.scope.isClosed;
  }

  close(): void {
    this.#isOpen = false;
    for (const id of [...this.running.keys()]) this.#stop(id);
  }

  /** Agrees to keep the app. Returns false if there is no capacity for another log. */
  async reserve({ id, manifest }: RegisteredApp): Promise<boolean> {
    const store = this.#store;
    // Overdue apps would otherwise displace each other for ever.
    const mayEvict = manifest.expires >= this.deps.context.expiryClock.time();
    if (mayEvict && this.#isOpen && !this.#hasPlaceFor(id)) await this.#evictOverdue();
    if (!this.#hasCapacityFor(id) || !(await store.quota.reserveNewLog(store.usedBytes)))
      return false;
    this.#reserved.add(id);
    evictOldest(this.#reserved, appsMax);
    return true;
  }

  expects(id: AppId): boolean {
    return this.running.has(id) || this.#reserved.has(id);
  }

  /**
   * Starts a new log. Being named as a member is not enough: this tab must have agreed in
   * `reserve`.
   */
  join(app: RegisteredApp, joining: boolean): void {
    const { id, signed, manifest } = app;
    const { number: history, members, state } = signed.history;
    if (this.hasCurrentLog(id) || !this.#reserved.has(id) || !this.#hasCapacityFor(id)) return;
    this.#reserved.delete(id);
    const label = {
      app: id,
      origin: history,
      member: this.deps.context.self.peer,
      history,
      expires: manifest.expires,
      softExpiry: manifest.softExpiry,
    };
    this.#start(app, {
      ...label,
      term: 0,
      votedFor: undefined,
      joining,
      snapshot: { index: 0, term: 0, members, state },
      entries: [],
    });
  }

  hasCurrentLog(id: AppId): boolean {
    return this.running.has(id) || this.#store.logsOf(id).some((log) => !this.#isFenced(log));
  }

  /** The snapshots on which fenced logs build. */
  fencedSnapshots(id: AppId): (ObjectId | null)[] {
    return this.#store
      .logsOf(id)
      .flatMap((log) => (this.#isFenced(log) ? [log.snapshot.state] : []));
  }

  /** The status of the latest log, or of the `requested` history. */
  status(id: AppId, requested?: number): LogStatus | null {
    const keeper = this.running.get(id);
    if (keeper !== undefined && (requested ?? keeper.label.history) === keeper.label.history) {
      const { last, neededMembers, isLeader: leads, snapshot } = keeper.replica.raft;
      const { member, history } = keeper.label;
      return { member, history, last, members: [...neededMembers], leads, state: snapshot.state };
    }
    const header = this.#store.logsOf(id).find(({ history }) => (requested ?? history) === history);
    if (header === undefined) return null;
    return {
      member: header.member,
      history: header.history,
      last: header.last,
      members: [],
      leads: false,
      state: header.snapshot.state,
    };
  }

  /** Called periodically, and when an app's history or the donor's settings change. */
  tick(): void {
    if (!this.#isOpen) return;
    const { registry } = this.deps;
    for (const [id, keeper] of this.running) {
      const app = registry.get(id);
      if (
        app?.signed.history.number !== keeper.label.history ||
        this.rules.denialReason(app) !== undefined
      )
        this.#stop(id);
      else if (keeper.isRemoved) {
        void this.#store.discard(keeper.label);
        this.#stop(id);
      } else keeper.tick();
    }
    for (const header of this.#store.headers.values()) {
      if (this.running.has(header.app) || this.#store.isBusy(header)) continue;
      const app = registry.get(header.app);
      const isOver =
        app !== undefined && (hasAppEnded(app) || this.rules.denialReason(app) !== undefined);
      if (isOver || hasAppExpired(header, this.deps.context.expiryClock.time()))
        void this.#store.discard(header);
      else if (app !== undefined && mayResume(header, app)) void this.#resume(header);
    }
    this.#store.quota.tick(this.#store.usedBytes, this.running.size > 0);
    if (this.deps.platform.clock.now() >= this.#forkSyncAt) this.#syncForks();
  }

  #syncForks(): void {
    const { forks, platform } = this.deps;
    this.#forkSyncAt = platform.clock.now() + forkSyncEveryMs;
    forks.retain((id) => this.running.has(id) || this.#store.logsOf(id).length > 0);
    for (const [id, { label, primary, replica }] of this.running)
      if (label.history > 1 && primary !== undefined && !replica.raft.isLeader)
        void forks.copyFrom(primary, id, label.history);
    for (const header of this.#store.headers.values())
      if (this.#isFenced(header)) void this.#reportFenced(header);
  }

  async #reportFenced(header: LogHeader): Promise<void> {
    const { context, registry } = this.deps;
    if (!this.#lastCalls.has(header)) {
      const read = await this.#store.read(header);
      if (read.ok) this.#lastCalls.set(header, read.value ? lastCallIn(read.value) : null);
    }
    const [lastCall, registered] = [this.#lastCalls.get(header), registry.get(header.app)];
    if (!lastCall || registered === undefined || hasAppEnded(registered)) return;
    await registry.refresh(registered);
    const app = registry.get(registered.id) ?? registered;
    // A restart from a snapshot includes a log that has no calls after it.
    const isIncluded =
      header.snapshot.state === app.signed.history.state &&
      lastCall.index === header.snapshot.index;
    const [primary] = appMembersOf(app);
    if (!isIncluded && primary !== undefined)
      context.tell(appsContract.reportFork, { app: app.id, lastCall }, primary);
  }

  /** Gives up the app that has been overdue for longest, if there is one. */
  async #evictOverdue(): Promise<void> {
    const [oldest] = this.#currentLogs().toSorted((a, b) => a.expires - b.expires);
    if (oldest === undefined || oldest.expires >= this.deps.context.expiryClock.time()) return;
    if (this.running.has(oldest.app)) this.#stop(oldest.app);
    await Promise.all(this.#store.logsOf(oldest.app).map((log) => this.#store.discard(log)));
  }

  #currentLogs(): LogHeader[] {
    return [...this.#store.headers.values()].filter((log) => !this.#isFenced(log));
  }

  #hasPlaceFor(id: AppId): boolean {
    const current = this.#currentLogs().map(({ app }) => app);
    const max =
      this.deps.platform.profileRole === 'store' ? replicasMax.storeNode : replicasMax.tab;
    return new Set([...this.running.keys(), ...current, id]).size <= max;
  }

  #hasCapacityFor(id: AppId): boolean {
    return this.#isOpen && this.#hasPlaceFor(id) && this.#store.logsOf(id).length < logsPerAppMax;
  }

  #isFenced(label: LogLabel): boolean {
    const app = this.deps.registry.get(label.app);
    return app !== undefined && label.history < app.signed.history.number && !isChosen(label, app);
  }

  async #resume(label: LogLabel): Promise<void> {
    const read = await this.#store.read(label);
    const app = this.deps.registry.get(label.app);
    if (!read.ok || !this.#isOpen || app === undefined || this.running.has(app.id)) return;
    const log = read.value;
    if (log === undefined) return void this.#store.discard(label);
    if (!mayResume(log, app)) return;
    const history = app.signed.history.number;
    if (log.history === history) return this.#start(app, log);
    // A forced restart: this log continues in a new term, with itself as the only member.
    const { snapshot } = log;
    const [member, term] = [successorOf(log), log.term + 1];
    const after = snapshot.index + log.entries.length;
    const forced = {
      term,
      votedFor: member,
      joining: false,
      snapshot,
      after,
      entries: [{ term, body: null, members: [member] }],
    };
    this.deps.forks.begin(app.id, history, {
      history: log.history,
      index: after,
      term: (log.entries.at(-1) ?? snapshot).term,
    });
    const written = await this.#store.write({ ...logLabelOf(log), member, history }, forced, () =>
      this.deps.registry.writeOpFor(app),
    );
    if (written.ok) this.tick();
  }

  #start(app: RegisteredApp, log: AppLog & LogLabel): void {
    const keeper = new Keeper(app, { ...this.deps, store: this.#store }, log);
    this.running.set(app.id, keeper);
    const { registry } = this.deps;
    registry.persist(app.id);
    // After a restart the history no longer names this member, but its log may still be requested.
    const certificate = registry.certificates.own(app);
    if (certificate !== undefined)
      registry.certificates.accept(app, certificate).catch(() => undefined);
    keeper.tick();
    this.changed();
  }

  #stop(id: AppId): void {
    this.running.get(id)!.replica.stop();
    this.running.delete(id);
    this.changed();
  }
}

/** Calls before the snapshot count as made at the snapshot's position. */
function lastCallIn({ history, snapshot, entries }: AppLog & LogLabel): HistoryPosition | null {
  const at = entries.findLastIndex(({ body }) => body?.kind === 'calls');
  if (at >= 0) return { history, index: snapshot.index + 1 + at, term: entries[at]!.term };
  return snapshot.index === 0 ? null : { history, index: snapshot.index, term: snapshot.term };
}

/** Whether the owner has restarted the app from this log. */
const isChosen = (label: LogLabel, { signed: { history: next } }: RegisteredApp) =>
  next.number > label.history && next.members[0] === successorOf(label);

const mayResume = (label: LogLabel, app: RegisteredApp) =>
  label.history === app.signed.history.number || isChosen(label, app);
