// Decides when the items of one run are saved, and where.
//
//   every 10 s           upload, as the budget allows, and then merge the chain if that is due
//   while uploads lag    save in this donor's own store, every 10 s
//   a handover           both at once: when the run stops or is paused, or the tab is about to close
//   a move               upload, and save locally only if that fails
//
// The page holds the final state, so the sandbox is destroyed before the transfer.
import { totalLength } from '../../../../lib/bytes/buffer-list.ts';
import type { PeerId } from '../../../../lib/ids.ts';
import type { Clock, Sandbox } from '../../../../platform/ports.ts';
import { isMergeDue } from '../../../../protocol/checkpoints/chain.ts';
import type {
  Checkpoint,
  CheckpointPosition,
} from '../../../../protocol/checkpoints/checkpoint.ts';
import {
  executorContract,
  type Running,
  type SavedState,
  type SaveKind,
} from '../../../../protocol/contracts/executor.ts';
import type { Claim } from '../../../../protocol/contracts/queue.ts';
import type { JobManifest } from '../../../../protocol/jobs/job-manifest.ts';
import { Semaphore } from '../../../../platform/runtime/semaphore.ts';
import { Timer } from '../../../../platform/runtime/timer.ts';
import type { ScopedBus } from '../../../../platform/service.ts';
import type { HandoverReporter } from './handover-reporter.ts';
import { ItemProgress } from './item-progress.ts';
import type { LocalStates } from './local-states.ts';
import type { MemberStates } from './member-states.ts';
import { mergeChain } from './merge-chain.ts';
import type { ResumePoint } from './resume-points.ts';
import { StateUpload, type ItemState } from './state-upload.ts';
import type { CheckpointUploadBudget } from './upload-budget.ts';

const saveEveryMs = 10_000;
/** While uploads take less than this, and are on time, nothing is saved locally. */
const uploadLagMsMax = 2_000;
/** A busy machine may need this long for a snapshot of a large memory. */
const snapshotMsMax = 30_000;
/** Less is not worth a question to the donor who closes the tab. */
const muchUnsentMs = 20_000;
/** A smaller lead would be used up by restarting from the other state. */
const leadMsMin = 5_000;

/** How a checked job changes saving and resuming (checked-resume-policy.ts). */
export interface ResumePolicy {
  readonly saveEveryMs: number | undefined;
  /** Which of these checkpoints (for each item, the furthest first) the run may resume from. */
  choose(found: readonly Checkpoint[]): Promise<Checkpoint[]>;
  /** What this run's checkpoints of an item declare about the states that they build on. */
  originOf(item: number): Pick<Checkpoint, 'since' | 'lane'>;
}

interface RunCheckpointerDeps {
  readonly claim: Claim;
  readonly manifest: JobManifest;
  readonly policy: ResumePolicy | undefined;
  /** The checkpoints behind `saved`, without the local ones. */
  readonly replicated: readonly Checkpoint[];
  readonly awakeClock: Clock;
  readonly sandbox: Sandbox;
  readonly budget: CheckpointUploadBudget;
  readonly handovers: HandoverReporter;
  readonly localStates: LocalStates;
  readonly memberStates: MemberStates;
  roundOf(item: number): number | undefined;
  /** Returns whether the run is being stopped for that donor. */
  yieldTo(peer: PeerId, isRival: boolean): boolean;
  ended(): void;
}

export class RunCheckpointer {
  readonly #upload: StateUpload;
  readonly #uploading = new Semaphore(1);
  readonly #writing = new Semaphore(1);
  readonly #timer: Timer;
  #progress: ItemProgress;
  /** The latest state that was written to the local store. */
  #written: CheckpointPosition | undefined;
  #nextAt = 0;
  #stopped = false;
  /** The run is paused or has not begun, so it has nothing new to save. */
  #isWaiting = false;
  /** Its final state is then only a fallback, which is not worth an upload. */
  #isOvertaken = false;
  #isComparing = false;
  /** `ready`: another donor has fetched all but the last increment, and is waiting for the part. */
  move: 'none' | 'copying' | 'ready' = 'none';
  /** The states that are being handed over. */
  readonly #urgent = new Set<ItemState>();

  constructor(
    private readonly bus: ScopedBus,
    private readonly deps: RunCheckpointerDeps,
    /** The states that the run's items can resume from, for the executor. */
    readonly saved: readonly ResumePoint[],
  ) {
    this.#upload = new StateUpload(bus, deps.manifest, deps.budget, deps.replicated);
    this.#progress = this.#progressOf(deps.claim.range[0]);
    this.#timer = new Timer(bus.scope, () => {
      if (this.#isWaiting) this.#schedule();
      else void this.saveNow('periodic');
    });
    this.#schedule();
  }

  /** Undefined if the executor does not have the run. */
  setStatus(run: Running | undefined): void {
    const { item = this.#progress.item, phase } = run ?? {};
    this.#isWaiting = phase !== undefined && phase !== 'running';
    if (item !== this.#progress.item) this.#progress = this.#progressOf(item);
    this.#progress.setRunning(phase === 'running');
  }

  /** The work that would be lost if this tab left for good now, and just before the next upload. */
  atRisk(): { readonly unsavedMs: number; readonly unsavedMsMax: number } {
    const unsavedMs = this.#progress.unsentMs;
    const waitMs = Math.max(0, this.#nextAt - this.bus.scope.now());
    return { unsavedMs, unsavedMsMax: unsavedMs + waitMs };
  }

  /** How often the current item's increments have been merged here. */
  get merges(): number {
    return this.#progress.merges;
  }

  /** Whether a handover could save much work. */
  get hasMuchUnsent(): boolean {
    return this.#progress.ranMs - this.#progress.triedMs >= muchUnsentMs;
  }

  /** For how long a local save has been due; negative if it is not. */
  get localSaveOverdueMs(): number {
    const { isRunning, ranMs, sentMs, localDueMs } = this.#progress;
    const lagsFromMs = Math.max(0, sentMs) + saveEveryMs + uploadLagMsMax;
    return isRunning ? ranMs - Math.max(localDueMs, lagsFromMs) : -Infinity;
  }

  /**
   * Uploads the current item's state. Returns the bytes uploaded; undefined if there is no state, or
   * others did not get it.
   */
  saveNow(kind?: 'periodic'): Promise<number | undefined> {
    return this.#uploading.run(async () => {
      if (this.#stopped) return undefined;
      this.#timer.cancel();
      const progress = this.#progress;
      const { ranMs } = progress;
      const state = await this.#takeState(kind);
      const bytes = state && this.#upload.unsentBytes(state);
      const isNew = this.#isUnsent(state);
      const isSent =
        state !== undefined && (await this.#upload.send(state, () => this.#isSuperseded(state)));
      if (isNew && isSent) progress.sentMs = ranMs;
      progress.triedMs = Math.max(progress.triedMs, ranMs);
      if (isNew && isSent && (await this.#merge(state))) progress.merges++;
      this.#schedule();
      return isSent ? bytes : undefined;
    });
  }

  async saveLocally(): Promise<void> {
    this.#progress.localDueMs = this.#progress.ranMs + saveEveryMs;
    // An increment would lengthen the chain that the next upload has to send.
    const state = await this.#takeState('standalone');
    if (this.#isUnsent(state)) await this.#write(state);
  }

  /**
   * Saves the state of a run that may continue, such as a paused one, and returns whether others
   * have it. `onTaken` is told before the upload whether it builds on the previous checkpoint.
   */
  async handOver(onTaken?: (isIncrement: boolean) => void): Promise<boolean> {
    if (this.#stopped) return false;
    const progress = this.#progress;
    const { ranMs } = progress;
    const state = await this.#takeState();
    if (state !== undefined) onTaken?.(state.chunks.length > 1);
    if (this.#isUnsent(state) && (await this.#handOver(state)))
      progress.sentMs = Math.max(progress.sentMs, ranMs);
    // Counted from its end, or a donor on a slow line would be asked again immediately.
    progress.triedMs = progress.ranMs;
    this.#schedule();
    return state !== undefined && this.#upload.isSent(state);
  }

  /** Saves the run's final state. Resolves when others can resume from it, or after a timeout. */
  async end(finalState: SavedState | undefined, buffers: readonly Uint8Array[]): Promise<void> {
    this.stop();
    const state = this.#stateOf(finalState, buffers);
    if (!this.#isUnsent(state)) return;
    await (this.#isOvertaken ? this.#write(state) : this.#handOver(state));
  }

  stop(): void {
    this.#stopped = true;
    this.#progress.setRunning(false);
    this.#timer.cancel();
    this.deps.ended();
  }

  /** Yields to a donor that has a further state of the running item. */
  async yieldIfOvertaken(): Promise<void> {
    const { policy, memberStates } = this.deps;
    // In a checked job, that state may belong to another computation of the item.
    if (policy !== undefined || !this.#progress.isRunning || this.#isComparing) return;
    this.#isComparing = true;
    const progress = this.#progress;
    const rivals = await memberStates.rivals(progress.item);
    // A rival does the same, so that the one behind has a recent state to yield to.
    if (rivals.length > 0 && progress.ranMs >= progress.localDueMs) await this.saveLocally();
    const found = await Promise.all([memberStates.fetchOf(rivals), memberStates.fetchNew()]);
    for (const { peer, checkpoint } of found.flat()) {
      const isRival = rivals.some((rival) => rival.peer === peer);
      const isBehind = () => this.#isBehind(checkpoint, isRival);
      if (isBehind() && (await memberStates.isReadable(checkpoint)) && isBehind())
        this.#isOvertaken ||= this.deps.yieldTo(peer, isRival);
    }
    this.#isComparing = false;
  }

  /** `isRival`: its author has been computing since. */
  #isBehind({ item, round, step, by }: Checkpoint, isRival: boolean): boolean {
    const own = this.#progress;
    if (!own.isRunning || item !== own.item || round !== this.deps.roundOf(item)) return false;
    if (!isRival) return step >= own.step + leadMsMin;
    const ownStep = Math.max(own.savedStep, own.step - leadMsMin);
    return step > ownStep || (step === ownStep && by < this.bus.self.identity);
  }

  /** The program runs on meanwhile. A merge gives way to any upload that a donor waits for. */
  async #merge(state: ItemState): Promise<boolean> {
    const { claim, policy, sandbox } = this.deps;
    const isCancelled = () =>
      this.#stopped || this.#isWaiting || this.move !== 'none' || this.#urgent.size > 0;
    // Audits by intervals need the earlier checkpoints, so a merge would free nothing.
    if (policy?.saveEveryMs !== undefined || isCancelled() || !isMergeDue(state.chunks))
      return false;
    const merge = await mergeChain(sandbox, state);
    if (!merge || !(await this.#upload.sendMerged(state, merge, isCancelled))) return false;
    const { chunk, ...replaced } = merge;
    const request = { record: claim.record, ...replaced, data: 0 };
    return (await this.bus.ask(executorContract.mergeItemState, request, { buffers: [chunk] })).ok;
  }

  /** Whether a handover is waiting that needs nothing of this state, and that the budget allows. */
  #isSuperseded({ before, chunks }: ItemState): boolean {
    return [...this.#urgent].some(
      (later) =>
        later.before >= before + chunks.length &&
        this.deps.budget.allows(totalLength([...chunks, ...later.chunks])),
    );
  }

  async #handOver(state: ItemState): Promise<boolean> {
    this.#urgent.add(state);
    // There may be no later checkpoint to make up for this one, so it gets a second try.
    const sending = this.#uploading
      .run(async () => (await this.#upload.send(state)) || this.#upload.send(state))
      .finally(() => this.#urgent.delete(state));
    // Writing the whole state takes far longer than sending an increment, so nobody waits for it.
    const writing = this.move === 'ready' ? undefined : this.#write(state);
    const saving = sending.then(async (isSent) => {
      if (!isSent) await (writing ?? this.#write(state));
      return isSent && this.#upload.outlivesTab();
    });
    await this.deps.handovers.track(saving, () => this.#upload.unsentBytes(state));
    return this.#upload.isSent(state);
  }

  #write({ position, chunks }: ItemState): Promise<void> {
    return this.#writing.run(async () => {
      if (this.#written?.item === position.item && this.#written.step >= position.step) return;
      const { localStates } = this.deps;
      if (await localStates.save(position, chunks)) this.#written = position;
    });
  }

  #isUnsent(state: ItemState | undefined): state is ItemState {
    return state !== undefined && !this.#upload.isSent(state);
  }

  async #takeState(kind?: SaveKind): Promise<ItemState | undefined> {
    const request = { record: this.deps.claim.record, kind };
    const options = { timeoutMs: snapshotMsMax };
    const reply = await this.bus.ask(executorContract.getItemState, request, options);
    if (!reply.ok && reply.fault.code === 'not-found') this.stop();
    if (!reply.ok) return undefined;
    const { saved } = reply.value.body;
    if (saved?.item === this.#progress.item) this.#progress.savedStep = saved.step;
    return this.#stateOf(saved, reply.value.buffers);
  }

  #stateOf(saved: SavedState | undefined, buffers: readonly Uint8Array[]): ItemState | undefined {
    if (!saved) return undefined;
    const { claim, policy, replicated } = this.deps;
    const { item, step, before, data, inherited } = saved;
    const round = this.deps.roundOf(item);
    if (round === undefined) return undefined;
    const origin = policy?.originOf(item) ?? this.#originOf(item, step);
    return {
      position: { job: claim.job, item, round, step, ...origin },
      chunks: data.map((index) => buffers[index]!),
      before,
      // Only one store has a local state, so an upload cannot build on it.
      inherited: replicated.some(({ object }) => object === inherited.at(-1)) ? inherited : [],
    };
  }

  /** A state beyond `step` was not the one that the item resumed from. */
  #originOf(item: number, step: number): Pick<Checkpoint, 'since'> {
    const resumed = this.saved.find((one) => one.item === item && one.step <= step);
    const head = resumed?.receipts.at(-1);
    const since = head?.by === this.bus.self.identity ? head.since : (head?.step ?? 0);
    return since === undefined ? {} : { since };
  }

  #progressOf(item: number): ItemProgress {
    const furthestOf = (points: readonly { item: number; step: number }[]) =>
      points.find((one) => one.item === item)?.step ?? 0;
    return new ItemProgress(
      this.deps.awakeClock,
      item,
      furthestOf(this.saved),
      furthestOf(this.deps.replicated),
    );
  }

  #schedule(): void {
    if (this.#stopped) return;
    const now = this.bus.scope.now();
    this.#nextAt = Math.max(
      now + (this.deps.policy?.saveEveryMs ?? saveEveryMs),
      this.deps.budget.nextUploadAt,
    );
    this.#timer.restart(this.#nextAt - now);
  }
}
