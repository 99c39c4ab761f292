// This tab's replica of one app: applies the Raft log to an instance, in order.
//
//   primary     applies new calls and revisions first, then appends them, and responds once they commit
//   followers   apply committed entries
//
// So a call that crashes the sandbox or corrupts the state is never applied from the log. When
// leadership changes, the old primary discards its instance, and with it any uncommitted effects.
import { equalBytes, hexOf } from '../../../../lib/bytes/bytes.ts';
import type { IdentityId, ObjectId, PeerId } from '../../../../lib/ids.ts';
import { FaultError } from '../../../../lib/outcome.ts';
import { totalLength } from '../../../../lib/bytes/buffer-list.ts';
import type {
  Calls,
  CallsCommand,
  ClockAndSeed,
  Revision,
  AppLogCommand,
} from '../../../../protocol/app-schemas.ts';
import type { UsageLine } from '../../../../protocol/usage-schemas.ts';
import { callerRefusal } from './access-control.ts';
import {
  captureState,
  HiddenStateCheck,
  isLogWorthRetaining,
  type ReplacedLog,
} from '../snapshots/hidden-state-check.ts';
import { AppInstance, hasSameSandboxSettings } from '../instance/app-instance.ts';
import type { AppResponses } from '../instance/saved-app.ts';
import { parseAppManifest, revisionOf, type RegisteredApp } from '../registry/registered-app.ts';
import { uncommittedBytesMax } from '../raft/log-quota.ts';
import type { AppLog } from '../raft/log-store.ts';
import type { RaftEntry, MemberId, RaftMessage } from '../raft/raft-types.ts';
import { Raft, type RaftDeps } from '../raft/raft.ts';
import { SnapshotSchedule, type SnapshotOutcome } from '../snapshots/snapshot-schedule.ts';
import { SnapshotWriter, type SnapshotDeps } from '../snapshots/snapshot-writer.ts';
import { messageOf, SandboxLostError, isSandboxStopped } from '../instance/app-sandbox.ts';
import { ScratchInstances } from '../instance/scratch-instances.ts';
import { ActiveUsers, addCallUsage } from './call-usage.ts';
import { VariableMonitor } from '../snapshots/variable-monitor.ts';

const sleepAfterMs = 60_000;
const queuedMax = 1_024;
const commandsPerBatchMax = 64;
/**
 * After this many consecutive failures a replica counts as broken, and retries only occasionally.
 */
const failuresMax = 3;
const retryMs = 500;
const brokenRetryMs = 10_000;
/** The longest that calls are held back during a leadership transfer. */
const transferMsMax = 1_000;

export type AppMessage = RaftMessage<AppLogCommand, ObjectId | null>;

export interface AppReplicaDeps
  extends
    SnapshotDeps,
    Pick<RaftDeps<AppLogCommand, ObjectId | null>, 'self' | 'persist' | 'send' | 'changed'> {
  /** The latest known version of the app. */
  app(): RegisteredApp;
  /** Whether the members can store more calls. */
  hasCapacity(): boolean;
  /**
   * Called when the leader takes a snapshot at `index`. Resolves to whether a replica differs, and
   * so needs that snapshot.
   */
  compareReplicas(index: number, hash: Promise<string | undefined>): Promise<boolean>;
}

/** Undefined if this member cannot respond now: the caller should retry, here or elsewhere. */
type Reply<T> = T | FaultError | undefined;

interface QueuedCalls {
  readonly calls: Calls;
  readonly credential: IdentityId | undefined;
  readonly failed: CallsCommand['failed'];
  readonly reply: (answers: Reply<AppResponses>) => void;
}

interface QueuedRevision {
  readonly revision: Revision;
  readonly reply: (done: Reply<true>) => void;
}

export class AppReplica {
  readonly raft: Raft<AppLogCommand, ObjectId | null>;
  readonly snapshotSchedule: SnapshotSchedule;
  callsServed = 0;
  readonly #calls: QueuedCalls[] = [];
  readonly #revisions: QueuedRevision[] = [];
  #inspections: {
    readonly from: number;
    readonly inspect: (instance: AppInstance | undefined) => Promise<void>;
  }[] = [];
  /** The reply callbacks of all pending requests. */
  readonly #waiting = new Set<(nothing: undefined) => void>();
  /** Replies that are sent, in order, once the entry `index` is committed. */
  readonly #heldReplies: { readonly index: number; readonly release: () => void }[] = [];
  readonly #users = new ActiveUsers();
  /** Caches the usage in a snapshot, so that it is read at most once. */
  #savedUsage: { readonly state: ObjectId | null; readonly lines: readonly UsageLine[] } = {
    state: null,
    lines: [],
  };
  #instance: AppInstance | undefined;
  readonly #scratchInstances: ScratchInstances;
  readonly #snapshots: SnapshotWriter;
  readonly #hiddenState: HiddenStateCheck;
  readonly #variables: VariableMonitor;
  /** The instance has diverged, and is replaced once there is a snapshot of this entry. */
  #resetAt = Infinity;
  /** The last entry applied to the instance. On the primary it may not be committed yet. */
  #lastApplied = 0;
  /** The instance has caught up after its start once it has applied this entry. */
  #warmAt = Infinity;
  #awake: boolean;
  #working = false;
  #allowed = false;
  #failures = { count: 0, message: '', retryAt: 0 };
  #transferTarget: { readonly peer: MemberId; readonly until: number } | undefined;
  #lastTimestamp = 0;
  #usedAt: number;

  constructor(
    private readonly deps: AppReplicaDeps,
    log: AppLog,
  ) {
    const { clock, random } = deps.platform;
    const { standing } = deps.app();
    this.#usedAt = clock.now();
    this.#awake = standing?.asleep !== true;
    this.snapshotSchedule = new SnapshotSchedule(clock);
    this.#variables = new VariableMonitor(clock);
    this.#scratchInstances = new ScratchInstances(deps);
    this.#snapshots = new SnapshotWriter(deps, this.#scratchInstances);
    this.#hiddenState = new HiddenStateCheck(this.#scratchInstances, (bytes) =>
      this.#snapshots.hash(bytes),
    );
    this.raft = new Raft(
      {
        clock,
        random,
        self: deps.self,
        persist: deps.persist,
        send: deps.send,
        committed: (entry, index) => this.#onCommitted(entry, index),
        installed: () => this.snapshotSchedule.onCompacted([]),
        changed: () => {
          if (!this.raft.isLeader) this.#abortPending();
          deps.changed();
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
      (this.asleep ||
        this.#lastApplied >= Math.max(this.#warmAt, this.raft.commitIndex - commandsPerBatchMax))
    );
  }

  /** Why the app does not run here; undefined if it does. */
  get broken(): string | undefined {
    return this.#failures.count >= failuresMax ? this.#failures.message : undefined;
  }

  get warning(): string {
    return this.#variables.warning(this.deps.app().manifest.version);
  }

  /**
   * While the donor does not allow computing, the replica only stores the log. The sandbox is dead
   * when `setAllowed(false)` returns.
   */
  setAllowed(isAllowed: boolean): void {
    this.#allowed = isAllowed;
    if (isAllowed) return void this.#work();
    this.#killInstance();
    return this.#abortPending();
  }

  stop(): void {
    this.raft.stop();
    this.setAllowed(false);
  }

  /** Called periodically, to sleep, take snapshots and retry. */
  tick(): void {
    const isIdle =
      !this.#working && this.#waiting.size === 0 && this.#now() - this.#usedAt >= sleepAfterMs;
    if (
      isIdle &&
      (!this.snapshotSchedule.isPending || this.broken !== undefined || !this.raft.isLeader)
    ) {
      this.#awake = false;
      this.#killInstance();
    }
    void this.#work();
  }

  submit(calls: Calls, credential: IdentityId | undefined): Promise<Reply<AppResponses>> {
    return this.#enqueue((reply) => this.#calls.push({ calls, credential, failed: [], reply }));
  }

  /** The revision's signature must have been verified. */
  revise(revision: Revision): Promise<Reply<true>> {
    return this.#enqueue((reply) => this.#revisions.push({ revision, reply }));
  }

  /**
   * The hash of the state at the entry `from`, or soon after. Undefined if the app does not run
   * here, or is asleep and `wake` is false.
   */
  stateHash(from: number, wake: boolean): Promise<{ index: number; hash: string } | undefined> {
    const runs =
      this.#allowed && this.broken === undefined && (wake || this.#instance !== undefined);
    if (!runs || this.#inspections.length >= queuedMax) return Promise.resolve(undefined);
    const hashOf = async (instance: AppInstance) => ({
      index: this.#lastApplied,
      hash: await this.#snapshots.hash((await instance.save()).state),
    });
    return new Promise((resolve) => {
      this.#inspections.push({
        from,
        inspect: async (instance) =>
          resolve(instance && (await hashOf(instance).catch(() => undefined))),
      });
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
    const commands = this.#commandsUpTo(index);
    if (this.#savedUsage.state !== state)
      this.#savedUsage = {
        state,
        lines: (state && (await this.deps.objects.readEnvelope(state)).usage) ?? [],
      };
    return addCallUsage(this.#savedUsage.lines, commands, this.deps.app().manifest.owner);
  }

  /**
   * Finishes the running calls, holds back the rest, and transfers leadership to `peer`. Callers
   * then retry there.
   */
  transferLeadership(peer: MemberId): void {
    if (this.#instance === undefined) return this.raft.transferLeadership(peer);
    this.#transferTarget = { peer, until: this.#now() + transferMsMax };
    return void this.#work();
  }

  #enqueue<T>(add: (reply: (value: Reply<T>) => void) => void): Promise<Reply<T>> {
    if (!this.raft.isLeader || !this.#allowed || this.#waiting.size >= queuedMax)
      return Promise.resolve(undefined);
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

  /** The commands after the snapshot. */
  #commandsUpTo(index: number): (AppLogCommand | null)[] {
    const { snapshot, uncommitted } = this.raft;
    return [...this.raft.committedAfter(snapshot.index), ...uncommitted]
      .slice(0, index - snapshot.index)
      .map(({ body }) => body);
  }

  #logUpTo(index: number): ReplacedLog {
    return { snapshot: this.raft.snapshot.state, commands: this.#commandsUpTo(index) };
  }

  #uncommittedBytes(): number {
    return this.raft.uncommitted.reduce(
      (sum, { body }) => sum + (body?.kind === 'calls' ? totalLength(body.calls.calls) : 0),
      0,
    );
  }

  #now(): number {
    return this.deps.platform.clock.now();
  }

  #wake(): void {
    this.#awake = true;
    this.#usedAt = this.#now();
    void this.#work();
  }

  #onCommitted({ body }: RaftEntry<AppLogCommand>, index: number): void {
    this.snapshotSchedule.onCommitted(body);
    while (this.#heldReplies.length > 0 && this.#heldReplies[0]!.index <= index)
      this.#heldReplies.shift()!.release();
    if (body?.kind === 'saved') {
      if (this.raft.isLeader) void this.#snapshots.release(this.raft.snapshot.state, body.state);
      this.raft.compact(body.index, body.state);
      this.snapshotSchedule.onCompacted(
        this.raft.committedAfter(this.raft.snapshot.index).map((entry) => entry.body),
      );
      this.deps.changed();
    }
    if (body === null) this.deps.changed();
    if (changesState(body)) this.#wake();
    else void this.#work();
  }

  /** No caller sees a state before a majority could reproduce it. */
  #whenCommitted(release: () => void): void {
    if (this.#lastApplied <= this.raft.commitIndex) release();
    else this.#heldReplies.push({ index: this.#lastApplied, release });
  }

  /** Called when this member can no longer respond. */
  #abortPending(): void {
    this.#calls.length = this.#revisions.length = this.#heldReplies.length = 0;
    this.#transferTarget = undefined;
    this.#hiddenState.invalidate();
    if (this.#lastApplied > this.raft.commitIndex) this.#killInstance();
    for (const reply of [...this.#waiting]) reply(undefined);
  }

  #killInstance(): void {
    this.#scratchInstances.abort();
    this.#instance?.kill();
    this.#instance = undefined;
    this.#lastApplied = 0;
    this.#warmAt = this.#resetAt = Infinity;
    for (const { inspect } of this.#inspections.splice(0)) void inspect(undefined);
  }

  /** Runs one step at a time until nothing is left to do. */
  async #work(): Promise<void> {
    if (this.#working) return;
    this.#working = true;
    // Steps must not run inside Raft's callbacks.
    await Promise.resolve();
    for (let step = this.#nextStep(); step !== undefined; step = this.#nextStep())
      await step.catch((error: unknown) => this.#onFailure(error));
    this.#working = false;
  }

  #onFailure(error: unknown): void {
    // The instance was killed on purpose.
    if (this.#instance === undefined) return;
    this.#killInstance();
    const count = this.#failures.count + 1;
    this.#failures = {
      count,
      message: messageOf(error),
      retryAt: this.#now() + (count < failuresMax ? retryMs : brokenRetryMs),
    };
    if (count >= failuresMax) this.#abortPending();
  }

  #nextStep(): Promise<void> | undefined {
    const { raft } = this;
    if (!this.#allowed || !this.#awake || raft.joining || this.#now() < this.#failures.retryAt)
      return undefined;
    // An instance that has diverged or fallen behind the snapshot restarts from the snapshot.
    if (
      this.#instance !== undefined &&
      (this.#lastApplied < raft.snapshot.index || this.#resetAt <= raft.snapshot.index)
    )
      this.#killInstance();
    const instance = this.#instance;
    if (instance === undefined) return this.#start();
    if (this.#lastApplied >= this.#warmAt) this.#failures.count = 0;
    const inspection = this.#inspections.findIndex(
      ({ from }) => Math.max(from, this.#warmAt) <= this.#lastApplied,
    );
    if (inspection >= 0) return this.#inspections.splice(inspection, 1)[0]!.inspect(instance);
    if (this.#lastApplied < raft.commitIndex) return this.#applyCommitted(instance);
    // Entries proposed by an earlier instance are applied here once they are committed.
    if (
      !raft.hasCommittedInTerm ||
      raft.uncommitted
        .slice(this.#lastApplied - raft.commitIndex)
        .some(({ body }) => changesState(body))
    )
      return undefined;
    if (this.#transferTarget !== undefined && this.#now() < this.#transferTarget.until) {
      raft.transferLeadership(this.#transferTarget.peer);
      return undefined;
    }
    // After a restart the snapshot may predate the owner's last change, such as a revoked
    // credential.
    const { manifest, revision } = this.deps.app();
    if (revision !== undefined && revisionOf(manifest) > revisionOf(instance.app.manifest))
      return this.#proposeRevision(instance, revision);
    if (this.#revisions.length > 0) return this.#handleRevision(instance, this.#revisions.shift()!);
    if (this.snapshotSchedule.isDue(!this.deps.hasCapacity())) return this.#takeSnapshot(instance);
    if (this.#variables.isDue(instance, this.#lastApplied))
      return this.#variables.check(instance, this.#lastApplied);
    return this.#calls.length > 0 && this.#uncommittedBytes() < uncommittedBytesMax
      ? this.#proposeCalls(instance)
      : undefined;
  }

  async #start(): Promise<void> {
    const { index, state } = this.raft.snapshot;
    const instance = (this.#instance = new AppInstance(this.deps.app(), this.deps));
    await instance.start(state);
    if (this.#instance === instance)
      [this.#lastApplied, this.#warmAt] = [index, this.raft.commitIndex];
  }

  async #applyCommitted(instance: AppInstance): Promise<void> {
    const from = this.#lastApplied;
    // The batch ends at the next entry with a pending inspection.
    const count = Math.min(
      commandsPerBatchMax,
      ...this.#inspections.map((one) => one.from - from).filter((ahead) => ahead > 0),
    );
    const commands = this.raft
      .committedAfter(from)
      .slice(0, count)
      .map(({ body }) => body);
    // A revision is applied on its own.
    const revision = commands.findIndex((command) => command?.kind === 'revised');
    if (revision >= 0) commands.length = Math.max(1, revision);
    if (commands[0]?.kind === 'revised') await instance.revise(commands[0]);
    // The primary has already blamed and metered these calls. A careful run is slower, but
    // tolerates a busy machine better.
    else
      await instance.call(
        commands.filter((command) => command?.kind === 'calls'),
        { careful: this.#failures.count > 0 },
      );
    this.#lastTimestamp = commands.findLast(changesState)?.at ?? this.#lastTimestamp;
    if (this.#instance === instance) this.#lastApplied = from + commands.length;
  }

  #moment(): ClockAndSeed {
    const { clock, random } = this.deps.platform;
    this.#lastTimestamp = Math.max(this.#lastTimestamp, clock.wall());
    return { at: this.#lastTimestamp, chance: hexOf(random.bytes(32)) };
  }

  /**
   * Appends a command that the instance applied in `term`. If that leadership has ended, kills the
   * instance and returns false.
   */
  #append(instance: AppInstance, term: number, command: AppLogCommand): boolean {
    if (this.#instance !== instance || !this.raft.isLeader || this.raft.term !== term) {
      this.#killInstance();
      return false;
    }
    this.#lastApplied = this.raft.append(command)!;
    return true;
  }

  /**
   * Takes the queued calls to apply next, at most one batch per caller. Replies to duplicates and
   * refused calls.
   */
  #takeBatch({ lastResponses: answered, app }: AppInstance): QueuedCalls[] {
    const taken = new Map<PeerId, QueuedCalls>();
    let bytes = this.#uncommittedBytes();
    for (const queued of this.#calls.splice(0)) {
      const { calls, credential, reply } = queued;
      const last = answered.get(calls.caller);
      const refusal = callerRefusal(app.manifest, calls.identity, credential);
      if (
        taken.has(calls.caller) ||
        taken.size >= commandsPerBatchMax ||
        bytes >= uncommittedBytesMax
      )
        this.#calls.push(queued);
      else if (last !== undefined && calls.number <= last.number)
        this.#whenCommitted(() => reply(calls.number === last.number ? last.answers : undefined));
      else if (refusal !== undefined) reply(new FaultError('refused', refusal));
      else if (this.snapshotSchedule.isFull(calls.identity === app.manifest.owner))
        reply(
          this.snapshotSchedule.error === ''
            ? undefined
            : new FaultError('refused', `The app's log is full. ${this.snapshotSchedule.error}`),
        );
      else if (!this.deps.hasCapacity()) reply(undefined);
      else {
        taken.set(calls.caller, queued);
        bytes += totalLength(calls.calls);
      }
    }
    return [...taken.values()];
  }

  async #proposeCalls(instance: AppInstance): Promise<void> {
    const { term } = this.raft;
    const taken = this.#takeBatch(instance);
    const commands = taken.map(({ calls, failed }): CallsCommand => ({
      kind: 'calls',
      calls,
      ...this.#moment(),
      failed,
    }));
    try {
      for (const [position, { answers, used }] of (
        await instance.call(commands, { isNew: true })
      ).entries()) {
        const command = commands[position]!;
        const failures = answers.filter(({ ok }) => !ok).length;
        const metered = {
          giver: this.deps.platform.signer.identity,
          used: { ...used, users: this.#users.count(command.calls.identity, this.#now()) },
          ...(failures > 0 && { failures }),
        };
        if (!this.#append(instance, term, { ...command, metered })) return;
        this.#whenCommitted(() => {
          this.callsServed += answers.length;
          taken[position]!.reply(answers);
        });
      }
    } catch (error) {
      if (!(error instanceof SandboxLostError) || this.#instance !== instance) throw error;
      this.#killInstance();
      if (this.raft.isLeader) this.#calls.unshift(...markCrashedCall(taken, error));
    }
  }

  async #handleRevision(instance: AppInstance, { revision, reply }: QueuedRevision): Promise<void> {
    const { manifest, revision: current } = instance.app;
    const isRepeat = current !== undefined && equalBytes(current.manifest, revision.manifest);
    if (!isRepeat && revisionOf(parseAppManifest(revision)) !== revisionOf(manifest) + 1)
      return reply(
        new FaultError('refused', 'The app has just been changed from another tab. Try again.'),
      );
    try {
      const next = parseAppManifest(revision);
      if (manifest.runtime === 'js') await this.#variables.check(instance, this.#lastApplied);
      // New settings need a new sandbox, which receives only the saved state.
      if (next.version === manifest.version && !hasSameSandboxSettings(manifest, next)) {
        const captured = await captureState(instance);
        if (captured.variables.kind === 'changed')
          await this.#hiddenState.run(captured, this.#logUpTo(this.#lastApplied));
      }
      if (!isRepeat) await this.#proposeRevision(instance, revision);
      if (this.#instance === instance) this.#whenCommitted(() => reply(true));
    } catch (error) {
      this.#killInstance();
      reply(
        new FaultError('refused', `${messageOf(error).slice(0, 240)} The app was left unchanged.`),
      );
    }
  }

  async #proposeRevision(instance: AppInstance, revision: Revision): Promise<void> {
    const { term } = this.raft;
    const command = { kind: 'revised', revision, ...this.#moment() } as const;
    await instance.revise(command);
    this.#append(instance, term, command);
  }

  async #takeSnapshot(instance: AppInstance): Promise<void> {
    const { raft } = this;
    const [index, term, end] = [this.#lastApplied, raft.term, this.snapshotSchedule.begin()];
    const log = this.#logUpTo(index);
    const capturing = captureState(instance);
    const hashing = capturing.then(({ saved }) => this.#snapshots.hash(saved.state));
    const diverges = this.deps.compareReplicas(
      index,
      hashing.catch(() => undefined),
    );
    // Calls wait while the state is captured, but not while it is checked and stored.
    void Promise.all([capturing, hashing, this.usage(index)])
      .then(async ([captured, hash, usage]): Promise<SnapshotOutcome | undefined> => {
        const { app, saved, variables } = captured;
        if (this.#instance !== instance) return undefined;
        // The last periodic check may have been put off, and the app may sleep before the next.
        this.#variables.record(app.manifest, variables);
        await this.#hiddenState.run(captured, log);
        if (
          this.snapshotSchedule.mayPostpone &&
          this.deps.hasCapacity() &&
          isLogWorthRetaining(variables, log) &&
          !(await diverges)
        )
          return { postponed: true };
        const object = await this.#snapshots.store(app, { ...saved, usage }, hash, raft);
        if (this.#instance !== instance) return undefined;
        await this.#snapshots.verify(app, object, saved);
        this.#savedUsage = { state: object, lines: usage ?? [] };
        if (raft.term === term) raft.append({ kind: 'saved', index, state: object });
        return undefined;
      })
      .then(end, (error: unknown) =>
        end(this.#allowed && !isSandboxStopped(error) ? { failure: messageOf(error) } : undefined),
      );
    await capturing.catch(
      (error: unknown) => error instanceof SandboxLostError && this.#killInstance(),
    );
  }
}

const changesState = (
  command: AppLogCommand | null,
): command is Exclude<AppLogCommand, { kind: 'saved' }> =>
  command !== null && command.kind !== 'saved';

/** Returns the calls for a retry, with the one that crashed the sandbox marked as failed. */
function markCrashedCall(
  taken: readonly QueuedCalls[],
  { done, message }: SandboxLostError,
): QueuedCalls[] {
  let left = done;
  return taken.map((queued) => {
    const { calls, failed } = queued;
    const open = calls.calls
      .map((_, position) => position)
      .filter((position) => !failed.some((one) => one.call === position));
    const culprit = open[left];
    left -= open.length;
    return culprit === undefined
      ? queued
      : { ...queued, failed: [...failed, { call: culprit, message: message.slice(0, 1_000) }] };
  });
}
