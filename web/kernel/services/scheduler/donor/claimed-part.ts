// A part that this tab has claimed, and the states that it goes through.
//
//   preparing --> queued --> running <--> paused
//
// From any of these it may go to `stopping`. Once its run has ended, it is `committing`.
import { assert } from '../../../../lib/assert.ts';
import type { PeerId, RecordId } from '../../../../lib/ids.ts';
import type { Running } from '../../../../protocol/contracts/executor.ts';
import type { JobSummary } from '../../../../protocol/contracts/ledger.ts';
import type { Claim } from '../../../../protocol/contracts/queue.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import type { OwnPart } from '../planning/donor-state.ts';
import { countSpanItems, spansBefore, type UndecidedRange } from '../spans.ts';

/** Why a part that has not started returns to the queue. */
export type ReturnCause = 'surplus' | 'memory' | 'unleased' | 'load-timeout' | 'shed';

export type StopCause =
  | ReturnCause
  /** The donor needs the machine, or does not allow the job. */
  | 'disallowed'
  /** Its results are no longer needed. */
  | 'obsolete'
  /** Another donor continues from its state. */
  | 'moved'
  /** Another donor runs its item, and is further. */
  | 'overtaken'
  /** Another submitter gets its core. */
  | 'preempted';

export type PartState =
  /** Its undecided items and their checkpoints are being looked up. */
  | { readonly kind: 'preparing' }
  /** The executor fetches its input, and waits for a core. */
  | { readonly kind: 'queued' }
  /** `since` moves forward by the length of each pause. */
  | { readonly kind: 'running'; readonly run: Running; readonly since: number }
  | { readonly kind: 'paused'; readonly run: Running; readonly workerMs: number }
  | { readonly kind: 'stopping'; readonly cause: StopCause; readonly workerMs: number }
  | {
      readonly kind: 'committing';
      readonly since: number;
      readonly workerMs: number;
      readonly resultBytes: number;
      /** Undefined if the run ended by itself. */
      readonly cause: StopCause | undefined;
    };

/** What has happened to a part's items on earlier donors. */
interface PartHistory {
  /** The items that have yielded to another submitter. */
  readonly preempted: readonly number[];
  /** Each item's furthest first. */
  readonly checkpoints: readonly { readonly item: number; readonly step: number }[];
}

export class ClaimedPart {
  /** The donor that gets a head start once this part returns to the queue. */
  successor: PeerId | undefined;
  /** Those of its items that were withdrawn, or decided elsewhere, after it was queued. */
  skipped: readonly Range[] = [];
  #state: PartState = { kind: 'preparing' };
  #items: readonly UndecidedRange[] = [];
  #history: PartHistory = { preempted: [], checkpoints: [] };

  constructor(
    readonly claim: Claim,
    readonly job: JobSummary,
    private readonly continuesTurn = false,
  ) {}

  get record(): RecordId {
    return this.claim.record;
  }

  get state(): PartState {
    return this.#state;
  }

  /** The items that this tab computes; none while it prepares. */
  get items(): readonly UndecidedRange[] {
    return this.#items;
  }

  /** Whether stopping it would lose no work. */
  get isUnstarted(): boolean {
    return this.#state.kind === 'preparing' || this.#state.kind === 'queued';
  }

  /** Whether it is running or paused. */
  get hasStarted(): boolean {
    return 'run' in this.#state;
  }

  get stopCause(): StopCause | undefined {
    return 'cause' in this.#state ? this.#state.cause : undefined;
  }

  /** Whether it was stopped so that other donors take it. */
  get wasGivenUp(): boolean {
    return this.stopCause === 'shed' || this.stopCause === 'moved';
  }

  snapshot(now: number): OwnPart {
    const run = 'run' in this.#state ? this.#state.run : undefined;
    return {
      record: this.record,
      job: this.job,
      phase: this.#state.kind,
      items: countSpanItems(this.#items),
      finished: run?.finished ?? 0,
      ranMs: this.ranMs(now),
      continuesTurn: this.continuesTurn,
      wasPreempted: this.#history.preempted.includes(run?.item ?? -1),
    };
  }

  /** The compute time that the item's furthest checkpoint had when this part began. */
  resumedStepOf(item: number): number {
    return this.#history.checkpoints.find((saved) => saved.item === item)?.step ?? 0;
  }

  /** How long it has had a core. */
  ranMs(now: number): number {
    const state = this.#state;
    if (state.kind === 'running') return now - state.since;
    return 'workerMs' in state ? state.workerMs : 0;
  }

  enqueue(items: readonly UndecidedRange[], history: PartHistory): void {
    const [first, end] = this.claim.range;
    assert(this.#state.kind === 'preparing', 'a part runs at most once for each claim');
    assert(
      items.every(({ range }) => first <= range[0] && range[1] <= end),
      'a donor runs only items that it has claimed',
    );
    this.#state = { kind: 'queued' };
    this.#items = items;
    this.#history = history;
  }

  /** Follows the executor. A run that replaces its sandbox still counts as running. */
  onProgress(run: Running, now: number): void {
    const { kind } = this.#state;
    if (kind !== 'queued' && !this.hasStarted) return;
    const workerMs = this.ranMs(now);
    if (run.phase === 'paused') this.#state = { kind: 'paused', run, workerMs };
    else if (run.phase === 'running' || kind === 'running')
      this.#state = { kind: 'running', run, since: now - workerMs };
  }

  /** The run no longer includes the items from `end` on. */
  shorten(end: number): void {
    this.#items = spansBefore(this.#items, end);
    assert(this.#items.length > 0, 'a shortened run retains an item');
  }

  /** Returns false if there is nothing left to stop. */
  stop(cause: StopCause, now: number): boolean {
    if (this.#state.kind === 'stopping' || this.#state.kind === 'committing') return false;
    this.#state = { kind: 'stopping', cause, workerMs: this.ranMs(now) };
    return true;
  }

  onRunEnded(now: number, workerMs: number, resultBytes: number): void {
    const { kind } = this.#state;
    assert(kind !== 'preparing' && kind !== 'committing', 'a run ends once, after it was queued');
    this.#state = { kind: 'committing', since: now, workerMs, resultBytes, cause: this.stopCause };
  }
}
