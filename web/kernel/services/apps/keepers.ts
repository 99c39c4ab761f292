// The logs that this store holds, and a keeper for each that may run. A log outlives its keeper: it is discarded only when the app is over, or
// goes on without it.
import { forgetOldest } from '../../lib/forget-oldest.ts';
import type { AppId } from '../../protocol/app.ts';
import { appsMax, type LogStatus } from '../../protocol/contracts/apps.ts';
import { Keeper, type KeeperNeeds } from './keeper.ts';
import { hasEnded, type KnownApp } from './known.ts';
import { LogStore, type AppLog, type LogHeader, type LogLabel } from './log-store.ts';
import type { OperatorRules } from './operator-rules.ts';

/** How many apps one tab keeps for others and for its own person. A store node runs none of them. */
const keptMax = { tab: 8, storeNode: 64 };

export class Keepers {
  readonly running = new Map<AppId, Keeper>();
  readonly #store: LogStore;
  /** Apps that this tab has said it would keep. */
  readonly #promised = new Set<AppId>();
  #isOpen = false;
  #isClosed = false;

  constructor(
    private readonly needs: Omit<KeeperNeeds, 'store'>,
    private readonly rules: OperatorRules,
    private readonly changed: () => void,
  ) {
    const { self, platform } = needs.context;
    this.#store = new LogStore(platform.storage, `${self.network}/${self.identity}`);
  }

  /** A second tab leaves the logs to the tab that speaks for the store. */
  async open(): Promise<void> {
    this.#isClosed = false;
    const isOpen = this.needs.platform.profileRole !== 'second' && (await this.#store.open()).ok;
    this.#isOpen = isOpen && !this.#isClosed;
  }

  close(): void {
    [this.#isOpen, this.#isClosed] = [false, true];
    for (const id of [...this.running.keys()]) this.#stop(id);
  }

  /** False where there is no room for another log. */
  promise(id: AppId): boolean {
    const held = new Set([...this.running.keys(), ...this.#store.headers.keys()]).add(id);
    if (!this.#isOpen || held.size > (this.needs.platform.profileRole === 'store' ? keptMax.storeNode : keptMax.tab)) return false;
    this.#promised.add(id);
    forgetOldest(this.#promised, appsMax);
    return true;
  }

  expects(id: AppId): boolean {
    return this.running.has(id) || this.#promised.has(id);
  }

  /** Begins a new log. Being named is not enough: this tab must have been asked, and have agreed. */
  join(app: KnownApp, joining: boolean): void {
    const { id, signed, manifest } = app;
    const { number: history, members, state } = signed.history;
    const stored = this.#store.headers.get(id);
    const hasLog = this.running.has(id) || (stored !== undefined && (stored.history === history || isChosen(stored, app)));
    if (hasLog || !this.#promised.has(id) || !this.promise(id)) return;
    this.#promised.delete(id);
    void this.#store.discard(id);
    const label = { member: this.needs.context.self.peer, history, expires: manifest.expires };
    this.#start(app, { ...label, term: 0, votedFor: undefined, joining, snapshot: { index: 0, term: 0, members, state }, entries: [] });
  }

  status(id: AppId): LogStatus | null {
    const keeper = this.running.get(id);
    if (keeper !== undefined) {
      const { last, neededMembers, leads, snapshot } = keeper.replica.raft;
      const { member, history } = keeper.label;
      return { member, history, last, members: [...neededMembers], leads, state: snapshot.state };
    }
    const header = this.#store.headers.get(id);
    if (header === undefined) return null;
    return { member: header.member, history: header.history, last: header.last, members: [], leads: false, state: header.snapshot.state };
  }

  /** Called regularly, and when an app's history or the person's wishes change. */
  look(): void {
    if (!this.#isOpen) return;
    const { registry } = this.needs;
    for (const [id, keeper] of this.running) {
      const app = registry.get(id);
      if (app?.signed.history.number !== keeper.label.history || this.rules.whyDenied(app) !== undefined) this.#stop(id);
      else if (keeper.isRemoved) {
        void this.#store.discard(id);
        this.#stop(id);
      } else keeper.look();
    }
    for (const [id, header] of this.#store.headers) {
      if (this.running.has(id) || this.#store.isBusy(id)) continue;
      const app = registry.get(id);
      const isOver = app !== undefined && (isObsolete(header, app) || this.rules.whyDenied(app) !== undefined);
      if (isOver || header.expires < this.needs.platform.clock.wall()) void this.#store.discard(id);
      else if (app !== undefined && this.#mayResume(header, app)) void this.#resume(id);
    }
  }

  #mayResume(label: LogLabel, app: KnownApp): boolean {
    return label.history === app.signed.history.number || isChosen(label, app);
  }

  async #resume(id: AppId): Promise<void> {
    const read = await this.#store.read(id);
    const app = this.needs.registry.get(id);
    if (!read.ok || !this.#isOpen || app === undefined || this.running.has(id)) return;
    const log = read.value;
    if (log === undefined) return void this.#store.discard(id);
    if (!this.#mayResume(log, app)) return;
    const history = app.signed.history.number;
    if (log.history === history) return this.#start(app, log);
    // A forced restart: this log goes on in a new term, with itself as the only member.
    const { member, expires, snapshot } = log;
    const term = log.term + 1;
    const after = snapshot.index + log.entries.length;
    const forced = { term, votedFor: member, joining: false, snapshot, after, entries: [{ term, body: null, members: [member] }] };
    const written = await this.#store.write(id, { member, history, expires }, forced, () => this.needs.registry.record(app));
    if (written.ok) this.look();
  }

  #start(app: KnownApp, log: AppLog & LogLabel): void {
    const keeper = new Keeper(app, { ...this.needs, store: this.#store }, log);
    this.running.set(app.id, keeper);
    const { registry } = this.needs;
    registry.remember(app.id);
    // After a restart the history no longer names this member, but its log may still be asked for.
    const certificate = registry.certificates.own(app);
    if (certificate !== undefined) registry.certificates.accept(app, certificate).catch(() => undefined);
    keeper.look();
    this.changed();
  }

  #stop(id: AppId): void {
    this.running.get(id)!.replica.stop();
    this.running.delete(id);
    this.changed();
  }
}

/** Whether the owner has restarted the app from this log. */
const isChosen = ({ member, history }: LogLabel, { signed: { history: next } }: KnownApp) =>
  next.number > history && next.members.length === 1 && next.members[0] === member;

/** A log of an earlier history is kept until the new one has a second copy, in case another restart needs it. */
const isObsolete = (header: LogHeader, app: KnownApp) =>
  hasEnded(app) ||
  (header.history < app.signed.history.number &&
    !isChosen(header, app) &&
    (app.standing?.members.length ?? 0) >= Math.min(2, app.manifest.replicas));
