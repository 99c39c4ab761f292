// One app that this tab keeps, as a member of its Raft cluster. A follower reports its condition to
// the primary. The primary announces its leadership, replaces members, and transfers leadership
// when the app is moved, or cannot run here, or has become slow here.
//
// A move is a membership change. Calls are delayed only once the new tab has caught up, so the
// pause is independent of the state's size.
import { equalBytes } from '../../../../lib/bytes/bytes.ts';
import type { PeerId } from '../../../../lib/ids.ts';
import { FaultError } from '../../../../lib/outcome.ts';
import { encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import {
  appsContract,
  reasonCharsMax,
  type ReplicaCondition,
  type ReplicaSetStatus,
} from '../../../../protocol/contracts/apps.ts';
import { MemberAddresses } from './member-addresses.ts';
import { DivergenceCheck } from '../snapshots/divergence-check.ts';
import type { ForkTracker } from './fork-tracker.ts';
import type { AppInstanceDeps } from '../instance/app-instance.ts';
import {
  isCertified,
  isSameIdentity,
  appMembersOf,
  type RegisteredApp,
} from '../registry/registered-app.ts';
import {
  logLabelOf,
  storageLimitMessage,
  type AppLog,
  type LogLabel,
  type LogStore,
} from '../raft/log-store.ts';
import {
  isAvailableDonor,
  nextMembershipChange,
  replicasWithStoreMin,
  type VoterStatus,
} from './membership-plan.ts';
import { comparePositions, type MemberId, type LogPosition } from '../raft/raft-types.ts';
import { noMajorityMessage, type AppsContext, type AppRegistry } from '../registry/app-registry.ts';
import { AppReplica, type AppMessage } from '../replica/replica.ts';
import { AppObjectRetention } from '../snapshots/object-retention.ts';

/** A peer that refused to keep the app is not asked again for this long. */
const refusalCooldownMs = 10_000;
/**
 * After this many election timeouts without contact a member is replaced, and a replica that is not
 * a member gives up.
 */
const absentAfterTimeouts = 5;
const abandonedAfterMs = 60_000;
/** A move is cancelled unless the owner repeats the request within this time. */
const moveTimeoutMs = 3_000;
/** How long a slow primary looks for a successor. */
const stepDownMs = 30_000;
/** The calls themselves may have become slow, and the app must not keep moving. */
const stepDownEveryMsMin = 10 * 60_000;
export const keepRequestTimeoutMs = 2_000;

const logFullMessage = `The app is refusing calls because its log cannot grow. ${storageLimitMessage} Raise the limit or add another donor.`;
const chainTooLongMessage =
  'This app has changed keepers too often and cannot recruit new ones until its owner opens a tab.';

export interface KeeperDeps extends AppInstanceDeps {
  readonly context: AppsContext;
  readonly registry: AppRegistry;
  readonly store: LogStore;
  readonly forks: ForkTracker;
  storeNodes(): readonly PeerId[];
  /** Why the app may not run in this tab now; undefined if it may. */
  unavailability(app: RegisteredApp): 'busy' | 'leaving' | 'store' | undefined;
}

export class Keeper {
  readonly replica: AppReplica;
  readonly label: LogLabel;
  readonly addresses: MemberAddresses;
  readonly #divergence: DivergenceCheck;
  readonly #retention: AppObjectRetention;
  readonly #conditions = new Map<MemberId, ReplicaCondition>();
  readonly #refusedAt = new Map<PeerId, number>();
  #move: { readonly to: PeerId; readonly until: number } | undefined;
  #steppedDown = { at: -Infinity, term: 0 };
  #lastContactAt: number;
  #isRecruiting = false;
  /** Why the last write of the log failed. */
  #diskError: string | undefined;

  constructor(
    private readonly initial: RegisteredApp,
    private readonly deps: KeeperDeps,
    log: AppLog & LogLabel,
  ) {
    const { context, registry, store } = deps;
    const { member } = log;
    this.label = logLabelOf(log);
    this.addresses = new MemberAddresses(context, registry, member);
    this.#divergence = new DivergenceCheck(context, initial.id);
    this.#retention = new AppObjectRetention(deps.objects, deps.platform);
    this.#lastContactAt = this.#now();
    this.replica = new AppReplica(
      {
        ...deps,
        self: member,
        app: () => this.app,
        persist: async (unstable) => {
          // If the others have not committed it by the time of a retry, they need this member.
          const blocksCommit =
            this.#diskError !== undefined && unstable.after >= this.replica.raft.commitIndex;
          const written = await store.write(
            this.label,
            unstable,
            () => registry.writeOpFor(this.app),
            blocksCommit,
          );
          this.#diskError = written.ok
            ? undefined
            : `The app's log cannot be written. ${written.fault.message}`;
          // Reported before the acknowledgement, so that the primary stops sending.
          if (store.quota.isFull) this.#report();
          return written.ok;
        },
        send: (to, message) => this.#send(to, message),
        changed: () => this.#announce(),
        hasCapacity: () => this.#hasCapacity,
        dropState: (state) => {
          const peers = [
            ...registry.groupMembers.map(({ peer }) => peer),
            ...this.#followers.map((one) => this.addresses.peerOf(one)),
          ];
          for (const peer of new Set(peers))
            context.tell(appsContract.deleteState, { app: initial.id, state }, peer);
        },
        compareReplicas: (index, hash) => {
          const running = this.#presentFollowers.filter(
            (one) => this.#conditions.get(one) === 'ready',
          );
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

  get app(): RegisteredApp {
    return this.deps.registry.get(this.initial.id) ?? this.initial;
  }

  /** The peer that leads, as far as this member knows. */
  get primary(): PeerId | undefined {
    const { leader } = this.replica.raft;
    return leader && this.addresses.peerOf(leader);
  }

  get condition(): ReplicaCondition {
    const { broken, isReady } = this.replica;
    const unavailability = this.deps.unavailability(this.app);
    if (
      unavailability !== 'leaving' &&
      (this.#diskError !== undefined || this.deps.store.quota.isFull)
    )
      return 'full';
    return unavailability ?? (broken !== undefined ? 'broken' : isReady ? 'ready' : 'starting');
  }

  /** Whether the cluster continues without this replica, so that its log can be discarded. */
  get isRemoved(): boolean {
    const { raft } = this.replica;
    const { member } = this.label;
    const silenceMs = this.#now() - this.#lastContactAt;
    if (raft.isLeader || silenceMs <= this.#absentAfterMs) return false;
    const isCurrent = (position: LogPosition) => comparePositions(position, raft.last) >= 0;
    const [{ reported }, status, isMember] = [
      this.addresses,
      this.#trustedStatus,
      raft.neededMembers.includes(member),
    ];
    // A learner may have been promoted just before its leader left, so it waits for a leader's
    // confirmation or a long timeout.
    if (
      reported &&
      isCurrent(reported.last) &&
      !reported.members.includes(member) &&
      (isMember || reported.leads)
    )
      return true;
    if (status && isCurrent(status) && !status.members.some((peer) => isSameIdentity(peer, member)))
      return true;
    return !isMember && (raft.joining || silenceMs > abandonedAfterMs);
  }

  /**
   * Why callers get no response here, or what else is wrong; '' if they only need to wait or call
   * the primary.
   */
  get error(): string {
    const { raft, broken, snapshotSchedule: saves } = this.replica;
    if (!raft.isLeader)
      return (this.#diskError ?? (raft.leader === undefined ? noMajorityMessage : '')).slice(
        0,
        reasonCharsMax,
      );
    const unavailability = this.deps.unavailability(this.app);
    if (unavailability === 'leaving')
      return 'The keepers of this app have chosen to stop running it or reached a traffic limit, and no other donor is available.';
    if (unavailability !== undefined)
      return 'The machines of this app’s keepers are in use or busy, and no other donor is available.';
    const exhausted = this.deps.registry.certificates.isExhausted(this.app)
      ? chainTooLongMessage
      : '';
    return (
      this.#diskError ??
      broken ??
      (this.#hasCapacity ? undefined : logFullMessage) ??
      (saves.error || this.#divergence.error || exhausted)
    ).slice(0, reasonCharsMax);
  }

  /** Whether the app runs on none of its members, so that retrying will not help. */
  get isBrokenEverywhere(): boolean {
    const { raft, broken } = this.replica;
    const hasFailed = (member: MemberId) =>
      ['broken', 'store'].includes(this.#conditionOf(member) ?? '');
    return raft.isLeader && broken !== undefined && this.#presentFollowers.every(hasFailed);
  }

  /** `sender` and `recipient` are member ids, which default to the peer ids. */
  receive(
    peer: PeerId,
    message: AppMessage,
    sender = peer,
    recipient = this.deps.context.self.peer,
  ): void {
    const { raft } = this.replica;
    // Responses count only from replication targets, which include the learner.
    const isReply =
      message.t === 'append-response' && message.term <= raft.term && raft.replicatesTo(sender);
    const named = raft.joining ? appMembersOf(this.app) : (this.#trustedStatus?.members ?? []);
    const isKnown =
      isReply ||
      raft.members.includes(sender) ||
      named.includes(peer) ||
      this.addresses.reported?.members.includes(sender);
    if (
      recipient !== this.label.member ||
      !(isKnown || this.#isSuccessor(peer, message)) ||
      !this.addresses.set(sender, peer)
    )
      return;
    // A removed replica with a higher term rejects every append, and the primary ignores it. It
    // must time out to rejoin as a new one.
    if (message.t === 'append-entries' && message.term >= raft.term)
      this.#lastContactAt = this.#now();
    raft.receive(sender, message);
  }

  /** `peer` reports that it has the log of `member`. */
  onMemberAddress(peer: PeerId, member: MemberId): void {
    if (this.replica.raft.members.includes(member)) this.addresses.set(member, peer);
  }

  onCondition(from: PeerId, condition: ReplicaCondition): void {
    const member = this.addresses.memberAt(from);
    if (!this.replica.raft.isLeader || this.#conditions.get(member) === condition) return;
    this.#conditions.set(member, condition);
    this.#repairMembership();
  }

  /** @throws FaultError if `to` cannot keep the app */
  moveTo(to: PeerId): void {
    const present = [this.label.member, ...this.#presentFollowers].map((member) =>
      this.addresses.peerOf(member),
    );
    const target = this.deps.registry.groupMembers.find(({ peer }) => peer === to);
    if (!isAvailableDonor(target) || this.#refusedAt.has(to))
      throw new FaultError(
        'refused',
        'The donor that was to take over is busy or has left, or the app does not start there.',
      );
    if (present.some((peer) => peer !== to && isSameIdentity(peer, to)))
      throw new FaultError('refused', 'The target donor already keeps the app in another tab.');
    this.#move = { to, until: this.#now() + moveTimeoutMs };
    this.#repairMembership();
  }

  /** Hands the app to a ready follower, or to a new one. It keeps serving calls until then. */
  stepDown(): void {
    if (!this.replica.raft.isLeader || this.#now() < this.#steppedDown.at + stepDownEveryMsMin)
      return;
    this.#steppedDown = { at: this.#now(), term: this.replica.raft.term };
    this.#repairMembership();
  }

  /** Called periodically, and immediately when the donor's settings change. */
  tick(): void {
    const { replica, app, deps } = this;
    const { raft } = replica;
    replica.tick();
    replica.setAllowed(deps.unavailability(app) === undefined);
    for (const [peer, at] of this.#refusedAt)
      if (this.#now() - at > refusalCooldownMs) this.#refusedAt.delete(peer);
    for (const member of this.#conditions.keys())
      if (!raft.isLeader || !raft.replicatesTo(member)) this.#conditions.delete(member);
    if (this.#move !== undefined && (!raft.isLeader || this.#now() > this.#move.until))
      this.#move = undefined;
    this.#report();
    const missing = this.#followers.filter((member) =>
      raft.isLeader ? this.#isAbsent(member) : !raft.hasLeader,
    );
    this.addresses.locate(app, missing);
    if (!raft.joining) this.#retention.retain(app.manifest, raft.snapshot.state);
    this.#repairMembership();
    this.#announce();
  }

  /**
   * Whether the sender is a leader or candidate that joined while this member was away. Raft
   * resends the message, by which time its certificate is verified.
   */
  #isSuccessor(peer: PeerId, { t }: AppMessage): boolean {
    const { certificates } = this.deps.registry;
    if (t === 'vote-response' || t === 'append-response') return false;
    void certificates.verify(this.app, peer);
    return certificates.isTrusted(this.app, peer);
  }

  /**
   * Without certificates, honest tabs relay unverified claims. A log is then discarded only on a
   * first-hand report from a member that leads.
   */
  get #trustedStatus(): ReplicaSetStatus | null {
    const { standing, source } = this.app;
    if (isCertified(this.app)) return standing;
    const isFirstHand = source !== undefined && source === standing?.primary;
    return isFirstHand &&
      this.replica.raft.neededMembers.some((member) => isSameIdentity(member, source))
      ? standing
      : null;
  }

  /** Whether a majority that includes this member can store more calls. */
  get #hasCapacity(): boolean {
    const full = this.#followers.filter((member) => this.#conditions.get(member) === 'full');
    const withCapacity =
      1 + this.#presentFollowers.filter((member) => !full.includes(member)).length;
    return (
      !this.deps.store.quota.isFull &&
      (full.length === 0 || 2 * withCapacity > this.replica.raft.members.length)
    );
  }

  get #absentAfterMs(): number {
    return absentAfterTimeouts * this.replica.raft.electionTimeoutMs;
  }

  get #isSteppingDown(): boolean {
    const { at, term } = this.#steppedDown;
    return term === this.replica.raft.term && this.#now() < at + stepDownMs;
  }

  get #followers(): MemberId[] {
    return this.replica.raft.members.filter((member) => member !== this.label.member);
  }

  get #presentFollowers(): MemberId[] {
    return this.#followers.filter((member) => !this.#isAbsent(member));
  }

  #now(): number {
    return this.deps.platform.clock.now();
  }

  #send(recipient: MemberId, message: AppMessage): void {
    const { context } = this.deps;
    const { member: sender, history } = this.label;
    const peer = this.addresses.peerOf(recipient);
    // Member ids are sent only where they differ from the peer ids.
    const names = {
      ...(sender !== context.self.peer && { sender }),
      ...(recipient !== peer && { recipient }),
    };
    context.tell(
      appsContract.sendRaftMessage,
      { app: this.initial.id, history, message: message as never, ...names },
      peer,
    );
  }

  #report(): void {
    if (!this.replica.raft.isLeader && this.primary !== undefined)
      this.deps.context.tell(
        appsContract.reportReplica,
        { app: this.initial.id, condition: this.condition },
        this.primary,
      );
  }

  #isAbsent(member: MemberId): boolean {
    return this.replica.raft.msSinceContact(member) > this.#absentAfterMs;
  }

  #conditionOf(member: MemberId): ReplicaCondition | undefined {
    return member === this.label.member ? this.condition : this.#conditions.get(member);
  }

  #statusOf(member: MemberId): VoterStatus {
    if (this.#isAbsent(member)) return this.addresses.lost.has(member) ? 'leaving' : 'absent';
    const condition = this.#conditionOf(member);
    if (condition === 'store' || (condition === 'leaving' && member !== this.label.member))
      return condition;
    const peer = this.addresses.peerOf(member);
    if (condition === undefined && this.deps.storeNodes().includes(peer)) return 'store';
    const donor = this.deps.registry.groupMembers.find((one) => one.peer === peer);
    const isUnfit =
      ['busy', 'leaving', 'broken', 'full'].includes(condition ?? '') ||
      (member === this.label.member && this.#isSteppingDown) ||
      (donor !== undefined && !isAvailableDonor(donor));
    return isUnfit ? 'unfit' : 'fit';
  }

  #isReady(member: MemberId): boolean {
    return this.#conditions.get(member) === 'ready';
  }

  #announce(): void {
    const { app, deps } = this;
    const { raft, asleep } = this.replica;
    if (!raft.hasCommittedInTerm || app.signed.history.number !== this.label.history) return;
    const warning =
      `${deps.forks.warning(app.id, this.label.history)} ${this.replica.warning}`.trim();
    const { error } = this;
    const status: ReplicaSetStatus = {
      term: raft.term,
      index: raft.last.index,
      primary: deps.context.self.peer,
      members: raft.neededMembers.map((member) => this.addresses.peerOf(member)),
      state: raft.snapshot.state,
      asleep,
      ...(error !== '' && { problem: error }),
      ...(error === '' && warning !== '' && { warning: warning.slice(0, reasonCharsMax) }),
    };
    if (equalBytes(encodeWire(status), encodeWire({ ...app.standing, index: status.index })))
      return;
    // Members may be in other groups, and so may one that has just been removed.
    const present = appMembersOf(app).filter(
      (peer) => !this.#isAbsent(this.addresses.memberAt(peer)),
    );
    const followers = this.#presentFollowers.map((member) => this.addresses.peerOf(member));
    const peers = new Set([
      ...deps.registry.groupMembers.map(({ peer }) => peer),
      ...present,
      ...followers,
    ]);
    deps.registry.gossip(
      deps.registry.merge({ ...app, standing: status, source: status.primary }),
      [...peers],
    );
  }

  #repairMembership(): void {
    const { raft } = this.replica;
    if (!raft.mayReconfigure) return;
    const { addresses, deps } = this;
    const self = this.label.member;
    const to = this.#move && addresses.memberAt(this.#move.to);
    const staying = this.#presentFollowers.filter(
      (member) => this.#conditionOf(member) !== 'leaving',
    );
    const wantsOut = this.#isSteppingDown || !['ready', 'starting'].includes(this.condition);
    const transferTarget =
      staying.find((member) => (member === to || wantsOut) && this.#isReady(member)) ??
      // A store node may be far from all donors, so any tab is a better leader.
      staying.find((member) => this.condition === 'store' && this.#conditionOf(member) === 'busy');
    if (transferTarget !== undefined) return this.replica.transferLeadership(transferTarget);
    const { replicas } = this.app.manifest;
    const voters = raft.members.map((member) => ({
      peer: addresses.peerOf(member),
      status: this.#statusOf(member),
    }));
    const isTargetMember = to !== undefined && raft.members.includes(to);
    if (
      to !== undefined &&
      !voters.some(({ status }) => status === 'leaving') &&
      (isTargetMember || voters.length <= replicas)
    )
      return void (isTargetMember || this.#recruit(this.#move!.to));
    const change = nextMembershipChange({
      self: deps.context.self.peer,
      voters,
      replicas,
      groupMembers: deps.registry.groupMembers,
      storeNodes: replicas >= replicasWithStoreMin ? deps.storeNodes() : [],
      refused: new Set(this.#refusedAt.keys()),
    });
    if (change === undefined) raft.setLearner(undefined);
    else if ('remove' in change)
      raft.reconfigure(
        raft.members.filter(
          (member) => member === self || addresses.peerOf(member) !== change.remove,
        ),
      );
    else void this.#recruit(change.invite);
  }

  /**
   * Adds `peer` as a learner while the app runs here, and promotes it to a voter once it has caught
   * up.
   */
  async #recruit(peer: PeerId): Promise<void> {
    const { context, registry } = this.deps;
    const { raft } = this.replica;
    const self = this.label.member;
    if (raft.members.includes(peer)) return;
    if (raft.replicatesTo(peer)) {
      const condition = this.#conditions.get(peer);
      // If a replica is missing, a member that only has the log is still useful.
      const isNeeded =
        condition === 'store' || 1 + this.#presentFollowers.length < this.app.manifest.replicas;
      if (condition === 'broken' || condition === 'full' || condition === 'leaving')
        this.#refusedAt.set(peer, this.#now());
      // With too many members, the next primary removes the last one other than itself: after a
      // move, this tab.
      else if (isNeeded ? raft.hasCaughtUp(peer) : this.#isReady(peer))
        raft.reconfigure([...this.#followers, self, peer]);
      return;
    }
    if (this.#isRecruiting) return;
    this.#isRecruiting = true;
    const { signed: app, revision } = this.app;
    registry.gossip(this.app, [peer]);
    const reply = await context.ask(
      appsContract.recruitKeeper,
      { app, ...(revision && { revision }) },
      { peer, timeoutMs: keepRequestTimeoutMs },
    );
    const isRecruited = reply.ok && reply.value.body.keeps && (await this.#admit(peer));
    this.#isRecruiting = false;
    this.#conditions.delete(peer);
    if (isRecruited) raft.setLearner(peer);
    else this.#refusedAt.set(peer, this.#now());
  }

  async #admit(peer: PeerId): Promise<boolean> {
    return !isCertified(this.app) || this.deps.registry.certificates.issue(this.app, peer);
  }
}
