// The known apps and the primary of each, gossiped among the tabs of a group. Owners and keepers
// also persist them, so that an app survives the closing of all tabs.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { PeerId } from '../../../../lib/ids.ts';
import { FaultError } from '../../../../lib/outcome.ts';
import { encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import { hasAppExpired, type AppId } from '../../../../protocol/app-schemas.ts';
import {
  appsContract,
  appsMax,
  type AppAnnouncement,
} from '../../../../protocol/contracts/apps.ts';
import type { Member } from '../../../../protocol/contracts/membership.ts';
import type { Call, ServiceContext } from '../../../../platform/service.ts';
import type { WriteOp } from '../../../../platform/ports.ts';
import { KeeperCertificates } from './keeper-certificates.ts';
import {
  hasAppEnded,
  isCertified,
  isNewerStatus,
  isAppMember,
  appMembersOf,
  verifyApp,
  revisionOf,
  toWireApp,
  type RegisteredApp,
} from './registered-app.ts';
import { LegacyApps } from './legacy-apps.ts';
import { AppLocator, contactsPerGroup } from './app-locator.ts';
import { decodeStoredApp } from '../../../../protocol/formats/stored-app.ts';

export type AppsContext = ServiceContext<typeof appsContract>;

/** A freshly loaded page needs a moment to connect to its peers. */
const findTimeoutMs = 6_000;
const reachablePeersMax = 8 * appsMax;
const findEveryMs = 250;

export const noMajorityMessage =
  "A majority of the app's keepers is unreachable. It responds again when they are back.";

export class AppRegistry {
  groupMembers: readonly Member[] = [];
  /**
   * The members of each neighbouring group. Bridges report who is alive there, which saves probing
   * them.
   */
  neighbourMembers: readonly (readonly PeerId[])[] = [];
  readonly #apps = new Map<AppId, RegisteredApp>();
  /** Apps that this identity owns or has kept. */
  readonly #persisted = new Set<AppId>();
  /** For peers beyond the neighbouring groups: whether the last request reached them. */
  readonly #reachable = new Map<PeerId, boolean>();
  /** Requests in flight to other groups, by app and peer. */
  readonly #polls = new Map<string, Promise<boolean>>();
  readonly #locator: AppLocator;
  readonly legacy: LegacyApps;
  readonly certificates: KeeperCertificates;

  constructor(
    private readonly context: AppsContext,
    private readonly changed: (app: RegisteredApp, before: RegisteredApp | undefined) => void,
    private readonly reachabilityChanged: () => void,
    /** The leader that this tab's own replica of an app follows. */
    private readonly leaderOf: (id: AppId) => PeerId | undefined,
  ) {
    this.#locator = new AppLocator(context);
    this.legacy = new LegacyApps(context);
    this.certificates = new KeeperCertificates(context);
  }

  get all(): RegisteredApp[] {
    return [...this.#apps.values()];
  }

  get(id: AppId): RegisteredApp | undefined {
    return this.#apps.get(id);
  }

  /** @throws FaultError 'not-found' */
  requireLive(id: AppId): RegisteredApp {
    const app = this.#apps.get(id);
    if (app === undefined)
      throw new FaultError(
        'not-found',
        'The app was not found on any online peer. It may have expired.',
      );
    if (hasAppEnded(app)) throw new FaultError('not-found', 'The owner has ended this app.');
    return app;
  }

  /** Searches for the app for a while if it is unknown here. */
  async find(id: AppId): Promise<void> {
    const { clock } = this.context.platform;
    for (const until = clock.now() + findTimeoutMs; !this.#apps.has(id) && clock.now() < until;) {
      for (const { peer } of this.groupMembers) void this.pull(id, peer);
      void this.#search(id);
      if (!(await this.context.scope.sleep(findEveryMs))) return;
    }
  }

  /**
   * Finds this identity's apps in all groups, and refreshes the known ones. `members` are queried
   * too, because their gossip may not have reached a new tab yet.
   */
  async findOwn(members: readonly PeerId[] = []): Promise<void> {
    const own = () =>
      this.all.filter(
        (app) => app.manifest.owner === this.context.self.identity && !hasAppEnded(app),
      );
    const known = own();
    const unknown = (await this.#locator.ownApps(members)).filter(({ id }) => !this.#apps.has(id));
    await Promise.all([
      ...unknown.map(({ id, peer }) => this.#poll(id, [peer])),
      ...known.map((app) => this.refresh(app)),
    ]);
    for (const app of own())
      if (this.isAlive(appMembersOf(app)[0]!)) void this.certificates.renew(app);
  }

  isAlive(peer: PeerId): boolean {
    return (
      isAliveIn(this.groupMembers, peer) ||
      this.#isInNeighbourGroup(peer) ||
      this.#reachable.get(peer) === true
    );
  }

  /** Peers of other groups that may keep the app. */
  async distantPeers(id: AppId): Promise<PeerId[]> {
    return (await this.#locator.peersKnowing(id, Infinity)).filter(
      (peer) => !this.#isInGroup(peer),
    );
  }

  /**
   * Polls the members of an app that are in other groups, and searches for it again if most of them
   * are gone.
   */
  async refresh(app: RegisteredApp): Promise<void> {
    const members = appMembersOf(app);
    if (this.#isInGroup(members[0]!) && !this.lacksMajority(app)) return;
    const answered = await this.#poll(
      app.id,
      members.filter((peer) => !this.#isInGroup(peer)),
    );
    if (!answered || this.lacksMajority(this.#apps.get(app.id) ?? app)) await this.#search(app.id);
  }

  /** Whether most keepers are unreachable, from this tab or by a keeper's own report. */
  lacksMajority(app: RegisteredApp): boolean {
    const members = appMembersOf(app);
    const reached = members.filter((peer) => this.isAlive(peer));
    if (!hasAppEnded(app) && reached.length * 2 <= members.length) return true;
    // A standing has no code for its problem, on the wire or on disk.
    return app.standing?.problem === noMajorityMessage;
  }

  errorOf(app: RegisteredApp): string {
    return this.lacksMajority(app) ? noMajorityMessage : (app.standing?.problem ?? '');
  }

  /**
   * Gossips to members that have just joined or returned. Returns whether any member joined or
   * left.
   */
  setGroupMembers(members: readonly Member[]): boolean {
    const before = this.groupMembers;
    const fresh = members
      .filter(({ peer, status }) => status === 'alive' && !isAliveIn(before, peer))
      .map(({ peer }) => peer);
    this.groupMembers = members;
    for (const { peer } of members) this.#reachable.delete(peer);
    // An app that runs far away is listed for its owner, not for the owner's group.
    for (const app of this.#stored())
      if (!appMembersOf(app).some((peer) => this.#reachable.get(peer))) this.gossip(app, fresh);
    return (
      fresh.length > 0 ||
      before.some(({ peer, status }) => status === 'alive' && !isAliveIn(members, peer))
    );
  }

  gossip(
    app: RegisteredApp,
    peers: readonly PeerId[] = this.groupMembers.map(({ peer }) => peer),
  ): void {
    const { context } = this;
    for (const peer of peers)
      if (peer !== context.self.peer)
        void context.ask(appsContract.announceApp, toWireApp(app), { peer });
  }

  async onGossip(
    received: AppAnnouncement,
    { from, identity }: Pick<Call, 'from' | 'identity'>,
  ): Promise<void> {
    const app = { ...(await verifyApp(this.context.platform, received)), source: from };
    if (isCertified(app)) return this.#mergeVerified(app, from, true);
    // Without certificates, an unverified report can only be checked against the known members, if
    // any of them is online.
    const known = this.merge(this.#apps.has(app.id) ? { ...app, standing: null } : app);
    const witnesses = appMembersOf(known).filter(
      (peer) => peer !== this.context.self.peer && this.isAlive(peer),
    );
    const isOrphan =
      witnesses.length === 0 && !appMembersOf(known).includes(this.context.self.peer);
    if (
      isOrphan ||
      isAppMember(known, from) ||
      from === this.leaderOf(app.id) ||
      identity === app.manifest.owner
    )
      this.merge(app);
    else if (
      app.standing !== null &&
      (known.standing === null || !isNewerStatus(known.standing, app.standing))
    )
      await Promise.all(witnesses.map((peer) => this.pull(app.id, peer)));
  }

  /** Fetches and merges what `peer` knows of the app. Returns false if it knows nothing. */
  async pull(id: AppId, peer: PeerId, followsHints = true): Promise<boolean> {
    const received = await this.context.ask(appsContract.getAnnouncement, { app: id }, { peer });
    this.#setReachable(peer, received.ok || received.fault.code === 'not-found');
    const app = received.ok
      ? await verifyApp(this.context.platform, received.value.body).catch(() => undefined)
      : undefined;
    if (app?.id !== id) return false;
    // Members that a distant peer names count as alive until a request to them fails.
    if (this.#reachable.has(peer))
      for (const member of appMembersOf(app))
        if (!this.#reachable.has(member)) this.#setReachable(member, true);
    if (isCertified(app)) await this.#mergeVerified({ ...app, source: peer }, peer, followsHints);
    else this.merge({ ...app, source: peer });
    return true;
  }

  /**
   * A status is trusted only from the owner or a keeper. From any other peer it is only a hint
   * about whom to query.
   */
  async #mergeVerified(
    received: RegisteredApp,
    from: PeerId,
    followsHints: boolean,
  ): Promise<void> {
    const bare = { ...received, standing: null };
    const before = this.#apps.get(received.id);
    const known = before === undefined ? bare : this.merge(bare);
    if (received.standing !== null && (await this.certificates.verify(known, from)))
      return void this.merge(received);
    const { standing } = this.merge(bare);
    if (
      followsHints &&
      received.standing !== null &&
      (standing === null || !isNewerStatus(standing, received.standing))
    )
      void this.#poll(received.id, appMembersOf(received), false);
  }

  /** Merges a received app with the known one. The more recent data wins. */
  merge(received: RegisteredApp): RegisteredApp {
    const { self, platform } = this.context;
    const before = this.#apps.get(received.id);
    // A member knows its leader, whatever term another peer has claimed.
    const isFirstHand =
      received.standing !== null &&
      received.source === received.standing.primary &&
      received.source === this.leaderOf(received.id);
    const isRefuted =
      isFirstHand &&
      before?.standing?.primary !== received.source &&
      before?.signed.history.number === received.signed.history.number;
    const app =
      before === undefined
        ? received
        : mergeApps(isRefuted ? { ...before, standing: null } : before, received);
    if (app === before || app.manifest.network !== self.network) return app;
    if (before === undefined && this.#apps.size >= appsMax) this.#evict(this.#evictionCandidate());
    this.#apps.set(app.id, app);
    if (app.manifest.owner === self.identity) this.#persisted.add(app.id);
    if (this.#persisted.has(app.id)) void platform.storage.write([this.writeOpFor(app)]);
    if (this.#persisted.has(app.id) && app.signed.history.number !== before?.signed.history.number)
      this.#announce();
    this.changed(app, before);
    return app;
  }

  /** The write that persists an app. */
  writeOpFor(app: RegisteredApp): WriteOp {
    return { table: 'meta', key: this.#key(app.id), value: encodeWire(toWireApp(app)) };
  }

  /** Persists all future updates of the app. */
  persist(id: AppId): void {
    this.#persisted.add(id);
    this.#announce();
  }

  async load(): Promise<void> {
    const { platform } = this.context;
    await this.certificates.load();
    const written = await platform.storage.entries('meta', this.#key(''));
    const apps: RegisteredApp[] = [];
    for (const [, value] of written.ok ? written.value : []) {
      const stored = value instanceof Uint8Array ? decodeStoredApp(value) : undefined;
      const app = stored && (await verifyApp(platform, stored).catch(() => undefined));
      if (app?.manifest.network === this.context.self.network) apps.push(app);
    }
    if (written.ok) await this.legacy.load(apps);
    for (const app of apps) {
      this.gossip(this.merge(app));
      this.persist(app.id);
    }
  }

  /** Returns whether any app had expired. */
  evictExpired(): boolean {
    const expired = this.all.filter(({ manifest }) =>
      hasAppExpired(manifest, this.context.expiryClock.time()),
    );
    for (const app of expired) this.#evict(app);
    return expired.length > 0;
  }

  async #search(id: AppId): Promise<void> {
    const announcers = await this.#locator.peersKnowing(id);
    // Without the server nothing is announced, but neighbouring groups can still be asked.
    await this.#poll(
      id,
      announcers.length > 0
        ? announcers
        : this.neighbourMembers.flatMap((peers) => peers.slice(0, contactsPerGroup)),
    );
  }

  /** Resolves as soon as one of `peers` knows the app, or with false once none does. */
  #poll(id: AppId, peers: readonly PeerId[], followsHints = true): Promise<boolean> {
    return new Promise((resolve) => {
      const polls = peers.map(async (peer) => {
        const key = `${id} ${peer}`;
        const poll =
          this.#polls.get(key) ??
          this.pull(id, peer, followsHints).finally(() => this.#polls.delete(key));
        this.#polls.set(key, poll);
        if (await poll) resolve(true);
      });
      void Promise.all(polls).then(() => resolve(false));
    });
  }

  #setReachable(peer: PeerId, reachable: boolean): void {
    if (this.#isInGroup(peer) || this.#isInNeighbourGroup(peer))
      return void this.#reachable.delete(peer);
    if (this.#reachable.get(peer) === reachable) return;
    this.#reachable.set(peer, reachable);
    evictOldest(this.#reachable, reachablePeersMax);
    this.reachabilityChanged();
  }

  #stored(): RegisteredApp[] {
    return this.all.filter(({ id }) => this.#persisted.has(id));
  }

  #announce(): void {
    this.#locator.announce(this.#stored());
  }

  #isInGroup(peer: PeerId): boolean {
    return this.groupMembers.some((member) => member.peer === peer);
  }

  #isInNeighbourGroup(peer: PeerId): boolean {
    return this.neighbourMembers.some((peers) => peers.includes(peer));
  }

  /** A flood of new apps must not evict those that run here. */
  #evictionCandidate(): RegisteredApp {
    const { all } = this;
    const { peer } = this.context.self;
    return (
      all.find((app) => hasAppEnded(app) || !this.#persisted.has(app.id)) ??
      all.find((app) => !isAppMember(app, peer)) ??
      all.at(-1)!
    );
  }

  #evict({ id }: RegisteredApp): void {
    this.#apps.delete(id);
    this.certificates.delete(id);
    if (!this.#persisted.delete(id)) return;
    this.#announce();
    void this.context.platform.storage.write([{ table: 'meta', key: this.#key(id), delete: true }]);
  }

  #key(id: AppId): string {
    return `app/${this.context.self.network}/${id}`;
  }
}

const isAliveIn = (members: readonly Member[], peer: PeerId) =>
  members.some((one) => one.peer === peer && one.status === 'alive');

/** Returns `before` itself if nothing is new. */
function mergeApps(before: RegisteredApp, received: RegisteredApp): RegisteredApp {
  const ahead = received.signed.history.number - before.signed.history.number;
  const newer =
    ahead > 0 ||
    (ahead === 0 && received.standing !== null && isNewerStatus(received.standing, before.standing))
      ? received
      : before;
  const { manifest, revision } =
    revisionOf(received.manifest) > revisionOf(before.manifest) ? received : before;
  return manifest === newer.manifest ? newer : { ...newer, manifest, revision };
}
