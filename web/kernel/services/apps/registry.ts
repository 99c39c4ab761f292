// The known apps and the primary of each, gossiped among the tabs of a group. Owners and keepers also persist them, so that an app survives the closing of all tabs.
import { forgetOldest } from '../../lib/forget-oldest.ts';
import type { PeerId } from '../../lib/ids.ts';
import { FaultError } from '../../lib/outcome.ts';
import { parse } from '../../lib/parse.ts';
import { decodeWire, encodeWire } from '../../lib/wire-codec.ts';
import type { AppId } from '../../protocol/app.ts';
import { appsContract, appsMax, toldAppSchema, type ToldApp } from '../../protocol/contracts/apps.ts';
import type { Member } from '../../protocol/contracts/membership.ts';
import type { Call, ServiceContext } from '../../service.ts';
import type { WriteOp } from '../../platform.ts';
import { Certificates } from './certificates.ts';
import { hasEnded, isCertified, isLater, isMember, membersOf, opened, revisionOf, toldOf, warningOf, type KnownApp } from './known.ts';
import { LegacyApps } from './legacy.ts';
import { AppLocator, askedPerGroup } from './locator.ts';

export type AppsContext = ServiceContext<typeof appsContract>;

/** A freshly loaded page needs a moment to connect to its peers. */
const findMs = 6_000;
const reachablePeersMax = 8 * appsMax;
const findEveryMs = 250;

export const noMajority = "A majority of the app's keepers is unreachable. It responds again when they are back.";

export class Registry {
  people: readonly Member[] = [];
  /** The members of each neighbouring group. Bridges report who is alive there, which saves probing them. */
  abroad: readonly (readonly PeerId[])[] = [];
  readonly #apps = new Map<AppId, KnownApp>();
  /** Apps that this identity owns or has kept. */
  readonly #written = new Set<AppId>();
  /** For peers beyond the neighbouring groups: whether the last request reached them. */
  readonly #reachable = new Map<PeerId, boolean>();
  /** Requests in flight to other groups, by app and peer. */
  readonly #polls = new Map<string, Promise<boolean>>();
  readonly #locator: AppLocator;
  readonly legacy: LegacyApps;
  readonly certificates: Certificates;

  constructor(
    private readonly context: AppsContext,
    private readonly changed: (app: KnownApp, before: KnownApp | undefined) => void,
    private readonly reachabilityChanged: () => void,
    /** The leader that this tab's own replica of an app follows. */
    private readonly leaderOf: (id: AppId) => PeerId | undefined,
  ) {
    this.#locator = new AppLocator(context);
    this.legacy = new LegacyApps(context);
    this.certificates = new Certificates(context);
  }

  get all(): KnownApp[] {
    return [...this.#apps.values()];
  }

  get(id: AppId): KnownApp | undefined {
    return this.#apps.get(id);
  }

  /** @throws FaultError 'not-found' */
  living(id: AppId): KnownApp {
    const app = this.#apps.get(id);
    if (app === undefined) throw new FaultError('not-found', 'The app was not found on any online peer. It may have expired.');
    if (hasEnded(app)) throw new FaultError('not-found', 'The owner has ended this app.');
    return app;
  }

  /** Searches for the app for a while if it is unknown here. */
  async find(id: AppId): Promise<void> {
    const { clock } = this.context.platform;
    for (const until = clock.now() + findMs; !this.#apps.has(id) && clock.now() < until;) {
      for (const { peer } of this.people) void this.pull(id, peer);
      void this.#search(id);
      await new Promise<void>((resolve) => void clock.after(findEveryMs, resolve));
    }
  }

  /** Finds this identity's apps in all groups, and refreshes the known ones. `members` are queried too, because their gossip may not have reached a new tab yet. */
  async findOwn(members: readonly PeerId[] = []): Promise<void> {
    const own = () => this.all.filter((app) => app.manifest.owner === this.context.self.identity && !hasEnded(app));
    const known = own();
    const unknown = (await this.#locator.ownApps(members)).filter(({ id }) => !this.#apps.has(id));
    await Promise.all([...unknown.map(({ id, peer }) => this.#poll(id, [peer])), ...known.map((app) => this.refresh(app))]);
    for (const app of own()) if (this.isAlive(membersOf(app)[0]!)) void this.certificates.renew(app);
  }

  isAlive(peer: PeerId): boolean {
    return isAliveIn(this.people, peer) || this.#isAbroad(peer) || this.#reachable.get(peer) === true;
  }

  /** Peers of other groups that may keep the app. */
  async distantPeers(id: AppId): Promise<PeerId[]> {
    return (await this.#locator.peersKnowing(id, Infinity)).filter((peer) => !this.#isInGroup(peer));
  }

  /** Polls the members of an app that are in other groups, and searches for it again if most of them are gone. */
  async refresh(app: KnownApp): Promise<void> {
    const members = membersOf(app);
    if (this.#isInGroup(members[0]!) && this.problemOf(app) !== noMajority) return;
    const answered = await this.#poll(
      app.id,
      members.filter((peer) => !this.#isInGroup(peer)),
    );
    if (!answered || this.problemOf(this.#apps.get(app.id) ?? app) === noMajority) await this.#search(app.id);
  }

  problemOf(app: KnownApp): string {
    const members = membersOf(app);
    const reached = members.filter((peer) => this.isAlive(peer));
    if (!hasEnded(app) && reached.length * 2 <= members.length) return noMajority;
    return warningOf(app) === '' ? (app.standing?.problem ?? '') : '';
  }

  /** Gossips to members that have just joined or returned. Returns whether any member joined or left. */
  meet(people: readonly Member[]): boolean {
    const before = this.people;
    const fresh = people.filter(({ peer, status }) => status === 'alive' && !isAliveIn(before, peer)).map(({ peer }) => peer);
    this.people = people;
    for (const { peer } of people) this.#reachable.delete(peer);
    // An app that runs far away is listed for its owner, not for the owner's group.
    for (const app of this.#stored()) if (!membersOf(app).some((peer) => this.#reachable.get(peer))) this.tell(app, fresh);
    return fresh.length > 0 || before.some(({ peer, status }) => status === 'alive' && !isAliveIn(people, peer));
  }

  tell(app: KnownApp, peers: readonly PeerId[] = this.people.map(({ peer }) => peer)): void {
    const { context } = this;
    for (const peer of peers) if (peer !== context.self.peer) void context.ask(appsContract, 'apps', 'update', toldOf(app), { peer });
  }

  async hear(told: ToldApp, { from, identity }: Pick<Call, 'from' | 'identity'>): Promise<void> {
    const app = { ...(await opened(this.context.platform, told)), source: from };
    if (isCertified(app)) return this.#learnVerified(app, from, true);
    // Without certificates, an unverified report can only be checked against the known members, if any of them is online.
    const known = this.learn(this.#apps.has(app.id) ? { ...app, standing: null } : app);
    const witnesses = membersOf(known).filter((peer) => peer !== this.context.self.peer && this.isAlive(peer));
    const isOrphan = witnesses.length === 0 && !membersOf(known).includes(this.context.self.peer);
    if (isOrphan || isMember(known, from) || from === this.leaderOf(app.id) || identity === app.manifest.owner) this.learn(app);
    else if (app.standing !== null && (known.standing === null || !isLater(known.standing, app.standing)))
      await Promise.all(witnesses.map((peer) => this.pull(app.id, peer)));
  }

  /** Fetches and merges what `peer` knows of the app. Returns false if it knows nothing. */
  async pull(id: AppId, peer: PeerId, followsHints = true): Promise<boolean> {
    const told = await this.context.ask(appsContract, 'apps', 'get', { app: id }, { peer });
    this.#setReachable(peer, told.ok || told.fault.code === 'not-found');
    const app = told.ok ? await opened(this.context.platform, told.value.body).catch(() => undefined) : undefined;
    if (app?.id !== id) return false;
    // Members that a distant peer names count as alive until a request to them fails.
    if (this.#reachable.has(peer)) for (const member of membersOf(app)) if (!this.#reachable.has(member)) this.#setReachable(member, true);
    if (isCertified(app)) await this.#learnVerified({ ...app, source: peer }, peer, followsHints);
    else this.learn({ ...app, source: peer });
    return true;
  }

  /** A status is trusted only from the owner or a keeper. From any other peer it is only a hint about whom to query. */
  async #learnVerified(told: KnownApp, from: PeerId, followsHints: boolean): Promise<void> {
    const bare = { ...told, standing: null };
    const before = this.#apps.get(told.id);
    const known = before === undefined ? bare : this.learn(bare);
    if (told.standing !== null && (await this.certificates.verify(known, from))) return void this.learn(told);
    const { standing } = this.learn(bare);
    if (followsHints && told.standing !== null && (standing === null || !isLater(standing, told.standing)))
      void this.#poll(told.id, membersOf(told), false);
  }

  /** Merges a received app with the known one. The more recent data wins. */
  learn(told: KnownApp): KnownApp {
    const { self, platform } = this.context;
    const before = this.#apps.get(told.id);
    // A member knows its leader, whatever term another peer has claimed.
    const isFirstHand = told.standing !== null && told.source === told.standing.primary && told.source === this.leaderOf(told.id);
    const isRefuted =
      isFirstHand && before?.standing?.primary !== told.source && before?.signed.history.number === told.signed.history.number;
    const app = before === undefined ? told : merged(isRefuted ? { ...before, standing: null } : before, told);
    if (app === before || app.manifest.network !== self.network) return app;
    if (before === undefined && this.#apps.size >= appsMax) this.#forget(this.#leastNeeded());
    this.#apps.set(app.id, app);
    if (app.manifest.owner === self.identity) this.#written.add(app.id);
    if (this.#written.has(app.id)) void platform.storage.write([this.record(app)]);
    if (this.#written.has(app.id) && app.signed.history.number !== before?.signed.history.number) this.#announce();
    this.changed(app, before);
    return app;
  }

  /** The write that persists an app. */
  record(app: KnownApp): WriteOp {
    return { table: 'meta', key: this.#key(app.id), value: encodeWire(toldOf(app)) };
  }

  /** Persists all future updates of the app. */
  remember(id: AppId): void {
    this.#written.add(id);
    this.#announce();
  }

  async load(): Promise<void> {
    const { platform } = this.context;
    await this.certificates.load();
    const written = await platform.storage.entries('meta', this.#key(''));
    const apps: KnownApp[] = [];
    for (const [, value] of written.ok ? written.value : []) {
      const told = parse(toldAppSchema, value instanceof Uint8Array ? decodeWire(value) : undefined);
      const app = told.success ? await opened(platform, told.output).catch(() => undefined) : undefined;
      if (app?.manifest.network === this.context.self.network) apps.push(app);
    }
    if (written.ok) await this.legacy.load(apps);
    for (const app of apps) {
      this.tell(this.learn(app));
      this.remember(app.id);
    }
  }

  /** Returns whether any app had expired. */
  forgetExpired(): boolean {
    const expired = this.all.filter(({ manifest }) => manifest.expires < this.context.platform.clock.wall());
    for (const app of expired) this.#forget(app);
    return expired.length > 0;
  }

  async #search(id: AppId): Promise<void> {
    const announcers = await this.#locator.peersKnowing(id);
    // Older tabs announce nothing, but can still be found in neighbouring groups.
    await this.#poll(id, announcers.length > 0 ? announcers : this.abroad.flatMap((peers) => peers.slice(0, askedPerGroup)));
  }

  /** Resolves as soon as one of `peers` knows the app, or with false once none does. */
  #poll(id: AppId, peers: readonly PeerId[], followsHints = true): Promise<boolean> {
    return new Promise((resolve) => {
      const polls = peers.map(async (peer) => {
        const key = `${id} ${peer}`;
        const poll = this.#polls.get(key) ?? this.pull(id, peer, followsHints).finally(() => this.#polls.delete(key));
        this.#polls.set(key, poll);
        if (await poll) resolve(true);
      });
      void Promise.all(polls).then(() => resolve(false));
    });
  }

  #setReachable(peer: PeerId, reachable: boolean): void {
    if (this.#isInGroup(peer) || this.#isAbroad(peer)) return void this.#reachable.delete(peer);
    if (this.#reachable.get(peer) === reachable) return;
    this.#reachable.set(peer, reachable);
    forgetOldest(this.#reachable, reachablePeersMax);
    this.reachabilityChanged();
  }

  #stored(): KnownApp[] {
    return this.all.filter(({ id }) => this.#written.has(id));
  }

  #announce(): void {
    this.#locator.announce(this.#stored());
  }

  #isInGroup(peer: PeerId): boolean {
    return this.people.some((member) => member.peer === peer);
  }

  #isAbroad(peer: PeerId): boolean {
    return this.abroad.some((peers) => peers.includes(peer));
  }

  /** A flood of new apps must not evict those that run here. */
  #leastNeeded(): KnownApp {
    const { all } = this;
    const { peer } = this.context.self;
    return all.find((app) => hasEnded(app) || !this.#written.has(app.id)) ?? all.find((app) => !isMember(app, peer)) ?? all.at(-1)!;
  }

  #forget({ id }: KnownApp): void {
    this.#apps.delete(id);
    this.certificates.forget(id);
    if (!this.#written.delete(id)) return;
    this.#announce();
    void this.context.platform.storage.write([{ table: 'meta', key: this.#key(id), delete: true }]);
  }

  #key(id: AppId): string {
    return `app/${this.context.self.network}/${id}`;
  }
}

const isAliveIn = (people: readonly Member[], peer: PeerId) => people.some((one) => one.peer === peer && one.status === 'alive');

/** Returns `before` itself if nothing is new. */
function merged(before: KnownApp, told: KnownApp): KnownApp {
  const ahead = told.signed.history.number - before.signed.history.number;
  const placed = ahead > 0 || (ahead === 0 && told.standing !== null && isLater(told.standing, before.standing)) ? told : before;
  const { manifest, revision } = revisionOf(told.manifest) > revisionOf(before.manifest) ? told : before;
  return manifest === placed.manifest ? placed : { ...placed, manifest, revision };
}
