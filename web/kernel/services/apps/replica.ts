// This tab's replica of one app: applies the Raft log to an instance, in order.
//
//   primary     applies new calls and revisions first, then appends them, and responds once they commit
//   followers   apply committed entries
//
// So a call that crashes the sandbox is never applied from the log. When leadership changes, the old primary discards its instance, and with it any uncommitted effects.
import { equalBytes, hexOf } from '../../lib/bytes.ts';
import type { IdentityId, ObjectId, PeerId } from '../../lib/ids.ts';
import { FaultError } from '../../lib/outcome.ts';
import { lengthOf } from '../../lib/pieces.ts';
import type { Calls, CallsTurn, Moment, Revision, Turn } from '../../protocol/app.ts';
import type { UsageLine } from '../../protocol/usage.ts';
import { whyNotAllowed } from './access.ts';
import { capture, HiddenStateCheck, isWorthRetaining, type Replaced } from './hidden-state.ts';
import { Instance, runsAlike, type Answers } from './instance.ts';
import { manifestIn, revisionOf, type KnownApp } from './known.ts';
import { uncommittedBytesMax } from './log-quota.ts';
import type { AppLog } from './log-store.ts';
import type { Entry, MemberId, RaftMessage } from './raft-types.ts';
import { Raft, type RaftDeps } from './raft.ts';
import { SavePlan, type SaveOutcome } from './save-plan.ts';
import { Snapshots, type SnapshotDeps } from './snapshots.ts';
import { messageOf, StageLost, wasStopped } from './stage.ts';
import { Trials } from './trials.ts';
import { Users, withTurns } from './usage.ts';
import { VariableMonitor } from './variable-monitor.ts';

const sleepAfterMs = 60_000;
const queuedMax = 1_024;
const turnsTogetherMax = 64;
/** After this many consecutive failures a replica counts as broken, and retries only occasionally. */
const failuresMax = 3;
const againMs = 500;
const brokenAgainMs = 10_000;
/** The longest that calls are held back during a leadership transfer. */
const handOverMsMax = 1_000;

export type AppMessage = RaftMessage<Turn, ObjectId | null>;

export interface ReplicaNeeds extends SnapshotDeps, Pick<RaftDeps<Turn, ObjectId | null>, 'self' | 'persist' | 'send' | 'changed'> {
  /** The latest known version of the app. */
  app(): KnownApp;
  /** Whether the members can store more calls. */
  hasCapacity(): boolean;
  /** Called when the leader takes a snapshot at `index`. Resolves to whether a replica differs, and so needs that snapshot. */
  compareReplicas(index: number, hash: Promise<string | undefined>): Promise<boolean>;
}

/** Undefined if this member cannot respond now: the caller should retry, here or elsewhere. */
type Reply<T> = T | FaultError | undefined;

interface QueuedCalls {
  readonly calls: Calls;
  readonly credential: IdentityId | undefined;
  readonly failed: CallsTurn['failed'];
  readonly reply: (answers: Reply<Answers>) => void;
}

interface QueuedRevision {
  readonly revision: Revision;
  readonly reply: (done: Reply<true>) => void;
}

export class Replica {
  readonly raft: Raft<Turn, ObjectId | null>;
  readonly saves: SavePlan;
  answeredHere = 0;
  readonly #calls: QueuedCalls[] = [];
  readonly #revisions: QueuedRevision[] = [];
  #inspections: { readonly from: number; readonly inspect: (instance: Instance | undefined) => Promise<void> }[] = [];
  /** The reply callbacks of all pending requests. */
  readonly #waiting = new Set<(nothing: undefined) => void>();
  /** Replies that are sent, in order, once the entry `index` is committed. */
  readonly #held: { readonly index: number; readonly release: () => void }[] = [];
  readonly #users = new Users();
  /** Caches the usage in a snapshot, so that it is read at most once. */
  #savedUsage: { readonly state: ObjectId | null; readonly lines: readonly UsageLine[] } = { state: null, lines: [] };
  #instance: Instance | undefined;
  readonly #trials: Trials;
  readonly #snapshots: Snapshots;
  readonly #hiddenState: HiddenStateCheck;
  readonly #variables: VariableMonitor;
  /** The instance has diverged, and is replaced once there is a snapshot of this entry. */
  #resetAt = Infinity;
  /** The last entry applied to the instance. On the primary it may not be committed yet. */
  #applied = 0;
  /** The instance has caught up after its start once it has applied this entry. */
  #warmAt = Infinity;
  #awake: boolean;
  #working = false;
  #allowed = false;
  #failures = { count: 0, why: '', retryAt: 0 };
  #heir: { readonly peer: MemberId; readonly until: number } | undefined;
  #at = 0;
  #usedAt: number;

  constructor(
    private readonly needs: ReplicaNeeds,
    log: AppLog,
  ) {
    const { clock, random } = needs.platform;
    const { standing } = needs.app();
    this.#usedAt = clock.now();
    this.#awake = standing?.asleep !== true;
    this.saves = new SavePlan(clock);
    this.#variables = new VariableMonitor(clock);
    this.#trials = new Trials(needs);
    this.#snapshots = new Snapshots(needs, this.#trials);
    this.#hiddenState = new HiddenStateCheck(this.#trials, (bytes) => this.#snapshots.hash(bytes));
    this.raft = new Raft(
      {
        clock,
        random,
        self: needs.self,
        persist: needs.persist,
        send: needs.send,
        committed: (entry, index) => this.#committed(entry, index),
        installed: () => this.saves.cut([]),
        changed: () => {
          if (!this.raft.leads) this.#yield();
          needs.changed();
          void this.#work();
        },
      },
      log,
    );
  }

  /** Whether the sandbox was closed for lack of calls. */
  get asleep(): boolean {
    return !this.#awake;
  }

  /** Whether this replica could become primary without delaying callers. */
  get isReady(): boolean {
    return (
      !this.raft.joining &&
      this.#resetAt === Infinity &&
      (this.asleep || this.#applied >= Math.max(this.#warmAt, this.raft.commitIndex - turnsTogetherMax))
    );
  }

  /** Why the app does not run here; undefined if it does. */
  get broken(): string | undefined {
    return this.#failures.count >= failuresMax ? this.#failures.why : undefined;
  }

  get warning(): string {
    return this.#variables.warning(this.needs.app().manifest.version);
  }

  /** While the donor does not allow computing, the replica only stores the log. The sandbox is dead when `setAllowed(false)` returns. */
  allow(may: boolean): void {
    this.#allowed = may;
    if (may) return void this.#work();
    this.#drop();
    return this.#yield();
  }

  stop(): void {
    this.raft.stop();
    this.allow(false);
  }

  /** Called periodically, to sleep, take snapshots and retry. */
  tick(): void {
    const isIdle = !this.#working && this.#waiting.size === 0 && this.#now() - this.#usedAt >= sleepAfterMs;
    if (isIdle && (!this.saves.isPending || this.broken !== undefined || !this.raft.leads)) {
      this.#awake = false;
      this.#drop();
    }
    void this.#work();
  }

  submit(calls: Calls, credential: IdentityId | undefined): Promise<Reply<Answers>> {
    return this.#enqueue((reply) => this.#calls.push({ calls, credential, failed: [], reply }));
  }

  /** The revision's signature must have been verified. */
  revise(revision: Revision): Promise<Reply<true>> {
    return this.#enqueue((reply) => this.#revisions.push({ revision, reply }));
  }

  /** The hash of the state at the entry `from`, or soon after. Undefined if the app does not run here, or is asleep and `wake` is false. */
  stateHash(from: number, wake: boolean): Promise<{ index: number; hash: string } | undefined> {
    const runs = this.#allowed && this.broken === undefined && (wake || this.#instance !== undefined);
    if (!runs || this.#inspections.length >= queuedMax) return Promise.resolve(undefined);
    const hashOf = async (instance: Instance) => ({
      index: this.#applied,
      hash: await this.#snapshots.hash((await instance.save()).state),
    });
    return new Promise((resolve) => {
      this.#inspections.push({ from, inspect: async (instance) => resolve(instance && (await hashOf(instance).catch(() => undefined))) });
      if (wake) this.#wake();
      else void this.#work();
    });
  }

  /** The state here differs from the leader's at the entry `index`. */
  markDiverged(index: number): void {
    if (this.#instance !== undefined) this.#resetAt = Math.min(this.#resetAt, index);
    void this.#work();
  }

  /** The usage of the calls up to the entry `index`. */
  async usage(index = this.raft.commitIndex): Promise<UsageLine[]> {
    const { state } = this.raft.snapshot;
    const turns = this.#turnsUpTo(index);
    if (this.#savedUsage.state !== state)
      this.#savedUsage = { state, lines: (state && (await this.needs.objects.envelope(state)).usage) ?? [] };
    return withTurns(this.#savedUsage.lines, turns, this.needs.app().manifest.owner);
  }

  /** Finishes the running calls, holds back the rest, and transfers leadership to `peer`. Callers then retry there. */
  handOver(peer: MemberId): void {
    if (this.#instance === undefined) return this.raft.transferLeadership(peer);
    this.#heir = { peer, until: this.#now() + handOverMsMax };
    return void this.#work();
  }

  #enqueue<T>(add: (reply: (value: Reply<T>) => void) => void): Promise<Reply<T>> {
    if (!this.raft.leads || !this.#allowed || this.#waiting.size >= queuedMax) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      const reply = (value: Reply<T>) => {
        this.#waiting.delete(reply);
        resolve(value);
      };
      this.#waiting.add(reply);
      if (this.broken === undefined) add(reply);
      else reply(undefined);
      this.#wake();
    });
  }

  /** The turns after the snapshot. */
  #turnsUpTo(index: number): (Turn | null)[] {
    const { snapshot, uncommitted } = this.raft;
    return [...this.raft.committedAfter(snapshot.index), ...uncommitted].slice(0, index - snapshot.index).map(({ body }) => body);
  }

  #logUpTo(index: number): Replaced {
    return { snapshot: this.raft.snapshot.state, turns: this.#turnsUpTo(index) };
  }

  #uncommittedBytes(): number {
    return this.raft.uncommitted.reduce((sum, { body }) => sum + (body?.kind === 'calls' ? lengthOf(body.calls.calls) : 0), 0);
  }

  #now(): number {
    return this.needs.platform.clock.now();
  }

  #wake(): void {
    this.#awake = true;
    this.#usedAt = this.#now();
    void this.#work();
  }

  #committed({ body }: Entry<Turn>, index: number): void {
    this.saves.committed(body);
    while (this.#held.length > 0 && this.#held[0]!.index <= index) this.#held.shift()!.release();
    if (body?.kind === 'saved') {
      if (this.raft.leads) void this.#snapshots.release(this.raft.snapshot.state, body.state);
      this.raft.compact(body.index, body.state);
      this.saves.cut(this.raft.committedAfter(this.raft.snapshot.index).map((entry) => entry.body));
      this.needs.changed();
    }
    if (body === null) this.needs.changed();
    if (changesState(body)) this.#wake();
    else void this.#work();
  }

  /** No caller sees a state before a majority could reproduce it. */
  #whenCommitted(release: () => void): void {
    if (this.#applied <= this.raft.commitIndex) release();
    else this.#held.push({ index: this.#applied, release });
  }

  /** Called when this member can no longer respond. */
  #yield(): void {
    this.#calls.length = this.#revisions.length = this.#held.length = 0;
    this.#heir = undefined;
    this.#hiddenState.forgetPass();
    if (this.#applied > this.raft.commitIndex) this.#drop();
    for (const reply of [...this.#waiting]) reply(undefined);
  }

  #drop(): void {
    this.#trials.abort();
    this.#instance?.kill();
    this.#instance = undefined;
    this.#applied = 0;
    this.#warmAt = this.#resetAt = Infinity;
    for (const { inspect } of this.#inspections.splice(0)) void inspect(undefined);
  }

  /** Runs one step at a time until nothing is left to do. */
  async #work(): Promise<void> {
    if (this.#working) return;
    this.#working = true;
    // Steps must not run inside Raft's callbacks.
    await Promise.resolve();
    for (let step = this.#next(); step !== undefined; step = this.#next()) await step.catch((error: unknown) => this.#failed(error));
    this.#working = false;
  }

  #failed(error: unknown): void {
    // The instance was killed on purpose.
    if (this.#instance === undefined) return;
    this.#drop();
    const count = this.#failures.count + 1;
    this.#failures = { count, why: messageOf(error), retryAt: this.#now() + (count < failuresMax ? againMs : brokenAgainMs) };
    if (count >= failuresMax) this.#yield();
  }

  #next(): Promise<void> | undefined {
    const { raft } = this;
    if (!this.#allowed || !this.#awake || raft.joining || this.#now() < this.#failures.retryAt) return undefined;
    // An instance that has diverged or fallen behind the snapshot restarts from the snapshot.
    if (this.#instance !== undefined && (this.#applied < raft.snapshot.index || this.#resetAt <= raft.snapshot.index)) this.#drop();
    const instance = this.#instance;
    if (instance === undefined) return this.#start();
    if (this.#applied >= this.#warmAt) this.#failures.count = 0;
    const inspection = this.#inspections.findIndex(({ from }) => Math.max(from, this.#warmAt) <= this.#applied);
    if (inspection >= 0) return this.#inspections.splice(inspection, 1)[0]!.inspect(instance);
    if (this.#applied < raft.commitIndex) return this.#follow(instance);
    // Entries proposed by an earlier instance are applied here once they are committed.
    if (!raft.isSettled || raft.uncommitted.slice(this.#applied - raft.commitIndex).some(({ body }) => changesState(body)))
      return undefined;
    if (this.#heir !== undefined && this.#now() < this.#heir.until) {
      raft.transferLeadership(this.#heir.peer);
      return undefined;
    }
    // After a restart the snapshot may predate the owner's last change, such as a revoked credential.
    const { manifest, revision } = this.needs.app();
    if (revision !== undefined && revisionOf(manifest) > revisionOf(instance.app.manifest)) return this.#adopt(instance, revision);
    if (this.#revisions.length > 0) return this.#leadRevision(instance, this.#revisions.shift()!);
    if (this.saves.isDue(!this.needs.hasCapacity())) return this.#save(instance);
    if (this.#variables.isDue(instance, this.#applied)) return this.#variables.check(instance, this.#applied);
    return this.#calls.length > 0 && this.#uncommittedBytes() < uncommittedBytesMax ? this.#leadCalls(instance) : undefined;
  }

  async #start(): Promise<void> {
    const { index, state } = this.raft.snapshot;
    const instance = (this.#instance = new Instance(this.needs.app(), this.needs));
    await instance.start(state);
    if (this.#instance === instance) [this.#applied, this.#warmAt] = [index, this.raft.commitIndex];
  }

  async #follow(instance: Instance): Promise<void> {
    const from = this.#applied;
    // The batch ends at the next entry with a pending inspection.
    const count = Math.min(turnsTogetherMax, ...this.#inspections.map((one) => one.from - from).filter((ahead) => ahead > 0));
    const turns = this.raft
      .committedAfter(from)
      .slice(0, count)
      .map(({ body }) => body);
    // A revision is applied on its own.
    const revision = turns.findIndex((turn) => turn?.kind === 'revised');
    if (revision >= 0) turns.length = Math.max(1, revision);
    if (turns[0]?.kind === 'revised') await instance.revise(turns[0]);
    // The primary has already blamed and metered these calls. A careful run is slower, but tolerates a busy machine better.
    else
      await instance.call(
        turns.filter((turn) => turn?.kind === 'calls'),
        { careful: this.#failures.count > 0 },
      );
    this.#at = turns.findLast(changesState)?.at ?? this.#at;
    if (this.#instance === instance) this.#applied = from + turns.length;
  }

  #moment(): Moment {
    const { clock, random } = this.needs.platform;
    this.#at = Math.max(this.#at, clock.wall());
    return { at: this.#at, chance: hexOf(random.bytes(32)) };
  }

  /** Appends a turn that the instance applied in `term`. If that leadership has ended, kills the instance and returns false. */
  #append(instance: Instance, term: number, turn: Turn): boolean {
    if (this.#instance !== instance || !this.raft.leads || this.raft.term !== term) {
      this.#drop();
      return false;
    }
    this.#applied = this.raft.append(turn)!;
    return true;
  }

  /** Takes the queued calls to apply next, at most one batch per caller. Replies to duplicates and refused calls. */
  #take({ answered, app }: Instance): QueuedCalls[] {
    const taken = new Map<PeerId, QueuedCalls>();
    let bytes = this.#uncommittedBytes();
    for (const queued of this.#calls.splice(0)) {
      const { calls, credential, reply } = queued;
      const last = answered.get(calls.caller);
      const refusal = whyNotAllowed(app.manifest, calls.identity, credential);
      if (taken.has(calls.caller) || taken.size >= turnsTogetherMax || bytes >= uncommittedBytesMax) this.#calls.push(queued);
      else if (last !== undefined && calls.number <= last.number)
        this.#whenCommitted(() => reply(calls.number === last.number ? last.answers : undefined));
      else if (refusal !== undefined) reply(new FaultError('refused', refusal));
      else if (this.saves.isFull(calls.identity === app.manifest.owner))
        reply(this.saves.problem === '' ? undefined : new FaultError('refused', `The app's log is full. ${this.saves.problem}`));
      else if (!this.needs.hasCapacity()) reply(undefined);
      else {
        taken.set(calls.caller, queued);
        bytes += lengthOf(calls.calls);
      }
    }
    return [...taken.values()];
  }

  async #leadCalls(instance: Instance): Promise<void> {
    const { term } = this.raft;
    const taken = this.#take(instance);
    const turns = taken.map(({ calls, failed }): CallsTurn => ({ kind: 'calls', calls, ...this.#moment(), failed }));
    try {
      for (const [place, { answers, used }] of (await instance.call(turns, { isNew: true })).entries()) {
        const turn = turns[place]!;
        const metered = {
          giver: this.needs.platform.signer.identity,
          used: { ...used, users: this.#users.count(turn.calls.identity, this.#now()) },
        };
        if (!this.#append(instance, term, instance.app.manifest.v > 1 ? { ...turn, metered } : turn)) return;
        this.#whenCommitted(() => {
          this.answeredHere += answers.length;
          taken[place]!.reply(answers);
        });
      }
    } catch (error) {
      if (!(error instanceof StageLost) || this.#instance !== instance) throw error;
      this.#drop();
      if (this.raft.leads) this.#calls.unshift(...withoutCulprit(taken, error));
    }
  }

  async #leadRevision(instance: Instance, { revision, reply }: QueuedRevision): Promise<void> {
    const { manifest, revision: current } = instance.app;
    const isRepeat = current !== undefined && equalBytes(current.manifest, revision.manifest);
    if (!isRepeat && revisionOf(manifestIn(revision)) !== revisionOf(manifest) + 1)
      return reply(new FaultError('refused', 'The app has just been changed from another tab. Try again.'));
    try {
      const next = manifestIn(revision);
      if (manifest.runtime === 'js') await this.#variables.check(instance, this.#applied);
      // New settings need a new sandbox, which receives only the saved state.
      if (next.version === manifest.version && !runsAlike(manifest, next)) {
        const captured = await capture(instance);
        if (captured.variables.kind === 'changed') await this.#hiddenState.run(captured, this.#logUpTo(this.#applied));
      }
      if (!isRepeat) await this.#adopt(instance, revision);
      if (this.#instance === instance) this.#whenCommitted(() => reply(true));
    } catch (error) {
      this.#drop();
      reply(new FaultError('refused', `${messageOf(error).slice(0, 240)} The app was left unchanged.`));
    }
  }

  async #adopt(instance: Instance, revision: Revision): Promise<void> {
    const { term } = this.raft;
    const turn = { kind: 'revised', revision, ...this.#moment() } as const;
    await instance.revise(turn);
    this.#append(instance, term, turn);
  }

  async #save(instance: Instance): Promise<void> {
    const { raft } = this;
    const [index, term, end] = [this.#applied, raft.term, this.saves.begin()];
    const log = this.#logUpTo(index);
    const capturing = capture(instance);
    const hashing = capturing.then(({ saved }) => this.#snapshots.hash(saved.state));
    const diverges = this.needs.compareReplicas(
      index,
      hashing.catch(() => undefined),
    );
    // Calls wait while the state is captured, but not while it is checked and stored.
    void Promise.all([capturing, hashing, instance.app.manifest.v > 1 ? this.usage(index) : undefined])
      .then(async ([captured, hash, usage]): Promise<SaveOutcome | undefined> => {
        const { app, saved, variables } = captured;
        if (this.#instance !== instance) return undefined;
        await this.#hiddenState.run(captured, log);
        if (this.saves.mayPostpone && this.needs.hasCapacity() && isWorthRetaining(variables, log) && !(await diverges))
          return { postponed: true };
        const object = await this.#snapshots.store(app, { ...saved, usage }, hash, raft);
        if (this.#instance !== instance) return undefined;
        await this.#snapshots.verify(app, object, saved);
        this.#savedUsage = { state: object, lines: usage ?? [] };
        if (raft.term === term) raft.append({ kind: 'saved', index, state: object });
        return undefined;
      })
      .then(end, (error: unknown) => end(this.#allowed && !wasStopped(error) ? { failure: messageOf(error) } : undefined));
    await capturing.catch((error: unknown) => error instanceof StageLost && this.#drop());
  }
}

const changesState = (turn: Turn | null): turn is Exclude<Turn, { kind: 'saved' }> => turn !== null && turn.kind !== 'saved';

/** Returns the calls for a retry, with the one that crashed the sandbox marked as failed. */
function withoutCulprit(taken: readonly QueuedCalls[], { done, message }: StageLost): QueuedCalls[] {
  let left = done;
  return taken.map((queued) => {
    const { calls, failed } = queued;
    const open = calls.calls.map((_, place) => place).filter((place) => !failed.some((one) => one.call === place));
    const culprit = open[left];
    left -= open.length;
    return culprit === undefined ? queued : { ...queued, failed: [...failed, { call: culprit, message: message.slice(0, 1_000) }] };
  });
}
