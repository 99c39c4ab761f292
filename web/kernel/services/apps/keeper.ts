// One app that this tab keeps, as a member of its Raft cluster. A follower reports its condition to the primary. The primary announces its leadership, replaces members, and transfers leadership when the app is moved or cannot run here.
import { equalBytes } from '../../lib/bytes.ts';
import type { PeerId } from '../../lib/ids.ts';
import { FaultError } from '../../lib/outcome.ts';
import { encodeWire } from '../../lib/wire-codec.ts';
import { appsContract, warningPrefix, whyCharsMax, type Condition, type Standing } from '../../protocol/contracts/apps.ts';
import { Addresses } from './addresses.ts';
import { DivergenceCheck } from './divergence.ts';
import type { Forks } from './forks.ts';
import type { InstanceNeeds } from './instance.ts';
import { isCertified, isSameIdentity, membersOf, type KnownApp } from './known.ts';
import { labelOf, noRoom, type AppLog, type LogLabel, type LogStore } from './log-store.ts';
import { isFree, nextChange, replicasWithStoreMin, type VoterStatus } from './members.ts';
import { comparePositions, type MemberId, type Position } from './raft-types.ts';
import { noMajority, type AppsContext, type Registry } from './registry.ts';
import { Replica, type AppMessage } from './replica.ts';
import { Retention } from './retention.ts';

/** A peer that refused to keep the app is not asked again for this long. */
const refusedMs = 10_000;
/** After this long without contact a member is replaced, and a replica that is not a member gives up. */
const silentMs = 3_000;
const abandonedMs = 60_000;
/** A move is cancelled unless the owner repeats the request within this time. */
const moveMs = 3_000;
export const wouldKeepMs = 2_000;

const outOfRoom = `The app is refusing calls because its log cannot grow. ${noRoom} Raise the limit or add another donor.`;
const chainTooLong = 'This app has changed keepers too often and cannot recruit new ones until its owner opens a tab.';

export interface KeeperNeeds extends InstanceNeeds {
  readonly context: AppsContext;
  readonly registry: Registry;
  readonly store: LogStore;
  readonly forks: Forks;
  storeNodes(): readonly PeerId[];
  /** Why the app may not run in this tab now; undefined if it may. */
  hindrance(app: KnownApp): 'busy' | 'leaving' | 'store' | undefined;
}

export class Keeper {
  readonly replica: Replica;
  readonly label: LogLabel;
  readonly addresses: Addresses;
  readonly #divergence: DivergenceCheck;
  readonly #retention: Retention;
  readonly #conditions = new Map<MemberId, Condition>();
  readonly #refusedAt = new Map<PeerId, number>();
  #move: { readonly to: PeerId; readonly until: number } | undefined;
  #heardAt: number;
  #asking = false;
  /** Why the last write of the log failed. */
  #diskProblem: string | undefined;

  constructor(
    private readonly first: KnownApp,
    private readonly needs: KeeperNeeds,
    log: AppLog & LogLabel,
  ) {
    const { context, registry, store } = needs;
    const { member } = log;
    this.label = labelOf(log);
    this.addresses = new Addresses(context, registry, member);
    this.#divergence = new DivergenceCheck(context, first.id);
    this.#retention = new Retention(needs.objects, needs.platform);
    this.#heardAt = this.#now();
    this.replica = new Replica(
      {
        ...needs,
        self: member,
        app: () => this.app,
        persist: async (unstable) => {
          // If the others have not committed it by the time of a retry, they need this member.
          const blocksCommit = this.#diskProblem !== undefined && unstable.after >= this.replica.raft.commitIndex;
          const written = await store.write(this.label, unstable, () => registry.record(this.app), blocksCommit);
          this.#diskProblem = written.ok ? undefined : `The app's log cannot be written. ${written.fault.message}`;
          // Reported before the acknowledgement, so that the primary stops sending.
          if (store.quota.isFull) this.#report();
          return written.ok;
        },
        send: (to, message) => this.#send(to, message),
        changed: () => this.#announce(),
        hasCapacity: () => this.#hasRoom,
        hasOlderRelease: () => this.addresses.includesOlderRelease(this.app, this.#presentFollowers),
        dropState: (state) => {
          const peers = [...registry.people.map(({ peer }) => peer), ...this.#followers.map((one) => this.addresses.peerOf(one))];
          for (const peer of new Set(peers)) context.tell(appsContract, 'states', 'delete', { app: first.id, state }, peer);
        },
        compareReplicas: (index, hash) => {
          const running = this.#presentFollowers.filter((one) => this.#conditions.get(one) === 'ready');
          return this.#divergence.compare(
            index,
            hash,
            running.map((one) => this.addresses.peerOf(one)),
          );
        },
      },
      log,
    );
  }

  get app(): KnownApp {
    return this.needs.registry.get(this.first.id) ?? this.first;
  }

  /** The peer that leads, as far as this member knows. */
  get primary(): PeerId | undefined {
    const { leader } = this.replica.raft;
    return leader && this.addresses.peerOf(leader);
  }

  get condition(): Condition {
    const { broken, isReady } = this.replica;
    const hindrance = this.needs.hindrance(this.app);
    if (hindrance !== 'leaving' && (this.#diskProblem !== undefined || this.needs.store.quota.isFull)) return 'full';
    return hindrance ?? (broken !== undefined ? 'broken' : isReady ? 'ready' : 'starting');
  }

  /** Whether the cluster continues without this replica, so that its log can be discarded. */
  get isRemoved(): boolean {
    const { raft } = this.replica;
    const { member } = this.label;
    const silenceMs = this.#now() - this.#heardAt;
    if (raft.leads || silenceMs <= silentMs) return false;
    const isCurrent = (position: Position) => comparePositions(position, raft.last) >= 0;
    const [{ reported }, standing, isMember] = [this.addresses, this.#trustedStanding, raft.neededMembers.includes(member)];
    // A learner may have been promoted just before its leader left, so it waits for a leader's confirmation or a long timeout.
    if (reported && isCurrent(reported.last) && !reported.members.includes(member) && (isMember || reported.leads)) return true;
    if (standing && isCurrent(standing) && !standing.members.some((peer) => isSameIdentity(peer, member))) return true;
    return !isMember && (raft.joining || silenceMs > abandonedMs);
  }

  /** Why callers get no response here, or what else is wrong; '' if they only need to wait or call the primary. */
  get problem(): string {
    const { raft, broken, saves } = this.replica;
    if (!raft.leads) return (this.#diskProblem ?? (raft.leader === undefined ? noMajority : '')).slice(0, whyCharsMax);
    const hindrance = this.needs.hindrance(this.app);
    if (hindrance === 'leaving') return 'The keepers of this app have chosen to stop running it, and no other donor is available.';
    if (hindrance !== undefined) return 'The keepers of this app are using their machines, and no other donor is available.';
    const exhausted = this.needs.registry.certificates.isExhausted(this.app) ? chainTooLong : '';
    return (
      this.#diskProblem ??
      broken ??
      (this.#hasRoom ? undefined : outOfRoom) ??
      (saves.problem || this.#divergence.problem || exhausted)
    ).slice(0, whyCharsMax);
  }

  /** Whether the app runs on none of its members, so that retrying will not help. */
  get isHopeless(): boolean {
    const { raft, broken } = this.replica;
    const hasFailed = (member: MemberId) => ['broken', 'store'].includes(this.#conditionOf(member) ?? '');
    return raft.leads && broken !== undefined && this.#presentFollowers.every(hasFailed);
  }

  /** Tabs of an older version never report their condition. */
  get hasOlderMember(): boolean {
    return this.app.manifest.v === 1 && this.#presentFollowers.some((member) => !this.#conditions.has(member));
  }

  /** `sender` and `recipient` are member ids, which default to the peer ids. */
  receive(peer: PeerId, message: AppMessage, sender = peer, recipient = this.needs.context.self.peer): void {
    const { raft } = this.replica;
    // Responses count only from replication targets, which include the learner.
    const isReply = message.t === 'appended' && message.term <= raft.term && raft.replicatesTo(sender);
    const named = raft.joining ? membersOf(this.app) : (this.#trustedStanding?.members ?? []);
    const isKnown = isReply || raft.members.includes(sender) || named.includes(peer) || this.addresses.reported?.members.includes(sender);
    if (recipient !== this.label.member || !(isKnown || this.#isSuccessor(peer, message)) || !this.addresses.set(sender, peer)) return;
    // A removed replica with a higher term rejects every append, and the primary ignores it. It must time out to rejoin as a new one.
    if (message.t === 'append' && message.term >= raft.term) this.#heardAt = this.#now();
    raft.receive(sender, message);
  }

  /** `peer` reports that it has the log of `member`. */
  greet(peer: PeerId, member: MemberId): void {
    if (this.replica.raft.members.includes(member)) this.addresses.set(member, peer);
  }

  hear(from: PeerId, condition: Condition): void {
    const member = this.addresses.memberAt(from);
    if (!this.replica.raft.leads || this.#conditions.get(member) === condition) return;
    this.#conditions.set(member, condition);
    this.#mend();
  }

  /** @throws FaultError if `to` cannot keep the app */
  moveTo(to: PeerId): void {
    const present = [this.label.member, ...this.#presentFollowers].map((member) => this.addresses.peerOf(member));
    const target = this.needs.registry.people.find(({ peer }) => peer === to);
    if (!isFree(target) || this.#refusedAt.has(to)) throw new FaultError('refused', 'The target tab is not available to keep the app.');
    if (present.some((peer) => peer !== to && isSameIdentity(peer, to)))
      throw new FaultError('refused', 'The target donor already keeps the app in another tab.');
    this.#move = { to, until: this.#now() + moveMs };
    this.#mend();
  }

  /** Called periodically, and immediately when the donor's settings change. */
  look(): void {
    const { replica, app, needs } = this;
    const { raft } = replica;
    replica.tick();
    replica.allow(needs.hindrance(app) === undefined);
    for (const [peer, at] of this.#refusedAt) if (this.#now() - at > refusedMs) this.#refusedAt.delete(peer);
    for (const member of this.#conditions.keys()) if (!raft.leads || !raft.replicatesTo(member)) this.#conditions.delete(member);
    if (this.#move !== undefined && (!raft.leads || this.#now() > this.#move.until)) this.#move = undefined;
    this.#report();
    const missing = this.#followers.filter((member) => (raft.leads ? this.#isAbsent(member) : !raft.hasLeader));
    this.addresses.locate(app, missing);
    if (!raft.joining) this.#retention.retain(app.manifest, raft.snapshot.state);
    this.#mend();
    this.#announce();
  }

  /** Whether the sender is a leader or candidate that joined while this member was away. Raft resends the message, by which time its certificate is verified. */
  #isSuccessor(peer: PeerId, { t }: AppMessage): boolean {
    const { certificates } = this.needs.registry;
    if (t === 'vote' || t === 'appended') return false;
    void certificates.verify(this.app, peer);
    return certificates.isTrusted(this.app, peer);
  }

  /** Without certificates, honest tabs relay unverified claims. A log is then discarded only on a first-hand report from a member that leads. */
  get #trustedStanding(): Standing | null {
    const { standing, source } = this.app;
    if (isCertified(this.app)) return standing;
    const isFirstHand = source !== undefined && source === standing?.primary;
    return isFirstHand && this.replica.raft.neededMembers.some((member) => isSameIdentity(member, source)) ? standing : null;
  }

  /** Whether a majority that includes this member can store more calls. */
  get #hasRoom(): boolean {
    const full = this.#followers.filter((member) => this.#conditions.get(member) === 'full');
    const withRoom = 1 + this.#presentFollowers.filter((member) => !full.includes(member)).length;
    return !this.needs.store.quota.isFull && (full.length === 0 || 2 * withRoom > this.replica.raft.members.length);
  }

  get #followers(): MemberId[] {
    return this.replica.raft.members.filter((member) => member !== this.label.member);
  }

  get #presentFollowers(): MemberId[] {
    return this.#followers.filter((member) => !this.#isAbsent(member));
  }

  #now(): number {
    return this.needs.platform.clock.now();
  }

  #send(recipient: MemberId, message: AppMessage): void {
    const { context } = this.needs;
    const { member: sender, history } = this.label;
    const peer = this.addresses.peerOf(recipient);
    // Older tabs reject these fields and never need them: their member id is always their peer id.
    const names = { ...(sender !== context.self.peer && { sender }), ...(recipient !== peer && { recipient }) };
    context.tell(appsContract, 'log', 'update', { app: this.first.id, history, message: message as never, ...names }, peer);
  }

  #report(): void {
    if (!this.replica.raft.leads && this.primary !== undefined)
      this.needs.context.tell(appsContract, 'copies', 'update', { app: this.first.id, condition: this.condition }, this.primary);
  }

  #isAbsent(member: MemberId): boolean {
    return this.replica.raft.silenceOf(member) > silentMs;
  }

  #conditionOf(member: MemberId): Condition | undefined {
    return member === this.label.member ? this.condition : this.#conditions.get(member);
  }

  #statusOf(member: MemberId): VoterStatus {
    if (this.#isAbsent(member)) return this.addresses.lost.has(member) ? 'leaving' : 'absent';
    const condition = this.#conditionOf(member);
    if (condition === 'store' || (condition === 'leaving' && member !== this.label.member)) return condition;
    const peer = this.addresses.peerOf(member);
    if (condition === undefined && this.needs.storeNodes().includes(peer)) return 'store';
    const person = this.needs.registry.people.find((one) => one.peer === peer);
    const isUnfit = ['busy', 'leaving', 'broken', 'full'].includes(condition ?? '') || (person !== undefined && !isFree(person));
    return isUnfit ? 'unfit' : 'fit';
  }

  #isReady(member: MemberId): boolean {
    const condition = this.#conditions.get(member);
    if (condition !== undefined || this.app.manifest.v > 1) return condition === 'ready';
    return this.replica.raft.hasCaughtUp(member) && isFree(this.needs.registry.people.find((one) => one.peer === member));
  }

  #announce(): void {
    const { app, needs } = this;
    const { raft, asleep } = this.replica;
    if (!raft.isSettled || app.signed.history.number !== this.label.history) return;
    const warning = `${needs.forks.warning(app.id, this.label.history)} ${this.replica.warning}`.trim();
    const problem = this.problem || (warning && (warningPrefix + warning).slice(0, whyCharsMax));
    const standing: Standing = {
      term: raft.term,
      index: raft.last.index,
      primary: needs.context.self.peer,
      members: raft.neededMembers.map((member) => this.addresses.peerOf(member)),
      state: raft.snapshot.state,
      asleep,
      ...(problem !== '' && app.manifest.v > 1 && { problem }),
    };
    if (equalBytes(encodeWire(standing), encodeWire({ ...app.standing, index: standing.index }))) return;
    // Members may be in other groups, and so may one that has just been removed.
    const present = membersOf(app).filter((peer) => !this.#isAbsent(this.addresses.memberAt(peer)));
    const followers = this.#presentFollowers.map((member) => this.addresses.peerOf(member));
    const peers = new Set([...needs.registry.people.map(({ peer }) => peer), ...present, ...followers]);
    needs.registry.tell(needs.registry.learn({ ...app, standing, source: standing.primary }), [...peers]);
  }

  #mend(): void {
    const { raft } = this.replica;
    if (!raft.mayReconfigure) return;
    const { addresses, needs } = this;
    const self = this.label.member;
    const to = this.#move && addresses.memberAt(this.#move.to);
    const staying = this.#presentFollowers.filter((member) => this.#conditionOf(member) !== 'leaving');
    const cannotRun = !['ready', 'starting'].includes(this.condition);
    const heir =
      staying.find((member) => (member === to || cannotRun) && this.#isReady(member)) ??
      // A store node may be far from all donors, so any tab is a better leader.
      staying.find((member) => this.condition === 'store' && this.#conditionOf(member) === 'busy');
    if (heir !== undefined) return this.replica.handOver(heir);
    const { replicas } = this.app.manifest;
    const voters = raft.members.map((member) => ({ peer: addresses.peerOf(member), status: this.#statusOf(member) }));
    const isTargetMember = to !== undefined && raft.members.includes(to);
    if (to !== undefined && !voters.some(({ status }) => status === 'leaving') && (isTargetMember || voters.length <= replicas))
      return void (isTargetMember || this.#recruit(this.#move!.to));
    const change = nextChange({
      self: needs.context.self.peer,
      voters,
      replicas,
      people: needs.registry.people,
      storeNodes: replicas >= replicasWithStoreMin ? needs.storeNodes() : [],
      refused: new Set(this.#refusedAt.keys()),
    });
    if (change === undefined) raft.setLearner(undefined);
    else if ('remove' in change)
      raft.reconfigure(raft.members.filter((member) => member === self || addresses.peerOf(member) !== change.remove));
    else void this.#recruit(change.invite);
  }

  /** Adds `peer` as a learner while the app runs here, and promotes it to a voter once it has caught up. */
  async #recruit(peer: PeerId): Promise<void> {
    const { context, registry } = this.needs;
    const { raft } = this.replica;
    const self = this.label.member;
    if (raft.members.includes(peer)) return;
    if (raft.replicatesTo(peer)) {
      const condition = this.#conditions.get(peer);
      // If a replica is missing, a member that only has the log is still useful.
      const isNeeded = condition === 'store' || 1 + this.#presentFollowers.length < this.app.manifest.replicas;
      if (condition === 'broken' || condition === 'full' || condition === 'leaving') this.#refusedAt.set(peer, this.#now());
      // With too many members, the next primary removes the last one other than itself: after a move, this tab.
      else if (isNeeded ? raft.hasCaughtUp(peer) : this.#isReady(peer)) raft.reconfigure([...this.#followers, self, peer]);
      return;
    }
    if (this.#asking) return;
    this.#asking = true;
    const { signed: app, revision } = this.app;
    registry.tell(this.app, [peer]);
    const answer = await context.ask(
      appsContract,
      'apps',
      'query',
      { app, ...(revision && { revision }) },
      { peer, timeoutMs: wouldKeepMs },
    );
    const isRecruited = answer.ok && answer.value.body.keeps && (await this.#admit(peer));
    this.#asking = false;
    this.#conditions.delete(peer);
    if (isRecruited) raft.setLearner(peer);
    else this.#refusedAt.set(peer, this.#now());
  }

  async #admit(peer: PeerId): Promise<boolean> {
    const { context, registry } = this.needs;
    if (isCertified(this.app)) return registry.certificates.issue(this.app, peer);
    // Older tabs follow only a member whose id is its peer id.
    return this.label.member === context.self.peer || !(await this.addresses.includesOlderRelease(this.app, [peer]));
  }
}
