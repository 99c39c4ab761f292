// Stores the states of unfinished items where other donors can find them (rule 16). A state is a
// list of chunks: a full state, then increments. Each chunk is uploaded once, and those inherited
// from the previous donor not at all.
//
//   a run starts     look up the checkpoints that its items can resume from
//   every 10 s       upload new chunks, as the budget allows, and announce a checkpoint
//   the run stops    save once more, with its core already free, before the part is released
//
// The page holds the latest state, so the sandbox is destroyed before the transfer. A stoppable
// program first has half a second to pause, and its memory is copied. A closing tab has no time for
// this, and loses the work since the last checkpoint.
import { formatDurationLong } from '../../../lib/jobs/format-duration.ts';
import type { ObjectId, RecordId } from '../../../lib/ids.ts';
import { nameOf } from '../../../lib/identity/generated-names.ts';
import {
  objectsOf,
  computeTimeByDonor,
  type Checkpoint,
} from '../../../protocol/checkpoints/checkpoint.ts';
import { executorContract, type SavedState } from '../../../protocol/contracts/executor.ts';
import { queueContract, type Claim } from '../../../protocol/contracts/queue.ts';
import type { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import { hasCheckpoints, type JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import { receiptsOf } from '../../../protocol/checkpoints/donor-receipts.ts';
import { Timer } from '../../../runtime/timer.ts';
import type { ServiceContext } from '../../../service.ts';
import type { RoundSpan } from '../commit/commit-plan.ts';
import { HandoverReporter } from './handover-reporter.ts';
import { StateUpload } from './state-upload.ts';
import { CheckpointUploadBudget } from './upload-budget.ts';

const saveEveryMs = 10_000;
/** A busy machine may need this long for a snapshot of a large memory. */
const snapshotMsMax = 30_000;

type Context = ServiceContext<typeof schedulerContract>;
type State = NonNullable<SavedState>;

/** A run whose items are being checkpointed. */
export interface CheckpointedRun {
  /** The states that its items can resume from, for the executor. */
  readonly saved: readonly {
    readonly item: number;
    readonly step: number;
    readonly objects: ObjectId[];
    readonly history: string;
    readonly receipts: Checkpoint[];
  }[];
  /** Saves the state of a run that may continue, such as a paused one. Resolves like `end`. */
  handOver(): Promise<void>;
  /** Saves the run's final state. Resolves when others can resume from it, or after a timeout. */
  end(finalState: SavedState | undefined, buffers: readonly Uint8Array[]): Promise<void>;
}

/** How a checked job changes saving and resuming (checked-resume-policy.ts). */
export interface ResumePolicy {
  readonly saveEveryMs: number | undefined;
  /** Which of these checkpoints (for each item, the furthest first) the run may resume from. */
  choose(found: readonly Checkpoint[]): Promise<Checkpoint[]>;
  /** What this run's checkpoints of an item declare about the states that they build on. */
  originOf(item: number): Pick<Checkpoint, 'since' | 'lane'>;
}

const withoutCheckpoints: CheckpointedRun = {
  saved: [],
  handOver: async () => undefined,
  end: async () => undefined,
};

export class CheckpointManager {
  readonly #budget: CheckpointUploadBudget;
  readonly #handovers: HandoverReporter;
  readonly #byRecord = new Map<RecordId, RunCheckpointer>();

  constructor(
    private readonly context: Context,
    uploadMiBPerDay: () => number,
    uploadedMiBToday: () => number,
  ) {
    const { clock } = context.platform;
    this.#budget = new CheckpointUploadBudget(() => clock.now(), uploadMiBPerDay, uploadedMiBToday);
    this.#handovers = new HandoverReporter(clock, (handOver) =>
      context.publish('handOver', handOver),
    );
  }

  /** Undefined unless the part is claimed here and its job has checkpoints. */
  get(record: RecordId): RunCheckpointer | undefined {
    return this.#byRecord.get(record);
  }

  async attach(
    claim: Claim,
    manifest: JobManifest,
    spans: readonly RoundSpan[],
    policy?: ResumePolicy,
  ): Promise<CheckpointedRun> {
    if (!hasCheckpoints(manifest)) return withoutCheckpoints;
    const roundOf = (item: number) =>
      spans.find(({ range: [first, end] }) => first <= item && item < end)?.round;
    const saved = await this.#resumePointsOf(claim, roundOf, policy);
    const upload = new StateUpload(this.context, manifest, this.#budget);
    const ended = () =>
      this.#byRecord.get(claim.record) === checkpointer && this.#byRecord.delete(claim.record);
    const checkpointer: RunCheckpointer = new RunCheckpointer(
      this.context,
      { claim, roundOf, policy, upload, share: this.#budget, handOvers: this.#handovers, ended },
      saved,
    );
    this.#byRecord.get(claim.record)?.stop();
    this.#byRecord.set(claim.record, checkpointer);
    return checkpointer;
  }

  async #resumePointsOf(
    { job, range }: Claim,
    roundOf: RunCheckpointerDeps['roundOf'],
    policy?: ResumePolicy,
  ): Promise<CheckpointedRun['saved']> {
    const found = await this.context.ask(
      queueContract,
      'checkpoints',
      'lookup',
      { job, range },
      { timeoutMs: 60_000 },
    );
    const current = (found.ok ? found.value.body.checkpoints : []).filter(
      ({ item, round }) => round === roundOf(item),
    );
    const chosen = (await policy?.choose(current)) ?? current;
    return chosen.map((one) => {
      const receipts = receiptsOf(one, found.ok ? found.value.body.ends : [], policy !== undefined);
      const history = computeTimeByDonor(receipts)
        .map(({ by, ms }) => `${formatDurationLong(ms)} with ${nameOf(by)}`)
        .join(', ');
      return { item: one.item, step: one.step, objects: objectsOf(one), history, receipts };
    });
  }
}

interface RunCheckpointerDeps {
  readonly claim: Claim;
  readonly policy: ResumePolicy | undefined;
  readonly upload: StateUpload;
  readonly share: CheckpointUploadBudget;
  readonly handOvers: HandoverReporter;
  roundOf(item: number): number | undefined;
  ended(): void;
}

/** Saves the items of one run. */
export class RunCheckpointer implements CheckpointedRun {
  /** The chunks that this run has stored as objects, by their number. */
  readonly #stored = new Map<number, ObjectId>();
  /** False once stores have dropped something that the state was built on. */
  #inherits = true;
  /** The latest state that others have acknowledged, and when it was taken. */
  #acknowledged: { readonly item: number; readonly step: number; readonly at: number } | undefined;
  /** Serialises the saves. */
  #tail: Promise<unknown> = Promise.resolve();
  readonly #timer: Timer;
  #nextAt = 0;
  #stopped = false;

  constructor(
    private readonly context: Context,
    private readonly deps: RunCheckpointerDeps,
    readonly saved: CheckpointedRun['saved'],
  ) {
    this.#timer = new Timer(context.scope, () => void this.#saveIfRunning());
    this.#schedule();
  }

  /**
   * How much of an item that has run here for `ranMs` would be lost if this tab died now, and just
   * before the next checkpoint.
   */
  atRisk(ranMs: number): { readonly unsavedMs: number; readonly unsavedMsMax: number } {
    const now = this.context.platform.clock.now();
    const unsavedMs = Math.max(0, Math.min(ranMs, now - (this.#acknowledged?.at ?? -Infinity)));
    return { unsavedMs, unsavedMsMax: unsavedMs + Math.max(0, this.#nextAt - now) };
  }

  /**
   * Saves the current item. Returns the bytes uploaded; undefined if there is no state, or others
   * did not get it.
   */
  saveNow(): Promise<number | undefined> {
    return this.#serialize(async () => {
      if (this.#stopped) return undefined;
      this.#timer.cancel();
      const [state, buffers] = await this.#takeState();
      const bytes = state === null ? 0 : this.#unsentBytes(state, buffers);
      const isStored = state !== null && (await this.#save(state, buffers));
      this.#schedule();
      return isStored ? bytes : undefined;
    });
  }

  async end(finalState: SavedState | undefined, buffers: readonly Uint8Array[]): Promise<void> {
    this.stop();
    await this.#handOver(finalState, buffers);
  }

  async handOver(): Promise<void> {
    if (this.#stopped) return;
    await this.#handOver(...(await this.#takeState()));
    this.#schedule();
  }

  /** A paused run has nothing new to save. */
  async #saveIfRunning(): Promise<void> {
    const reply = await this.context.ask(executorContract, 'runs', 'query', {});
    const runs = reply.ok ? reply.value.body.running : [];
    const run = runs.find(({ record }) => record === this.deps.claim.record);
    if (run === undefined || run.phase === 'running') await this.saveNow();
    else this.#schedule();
  }

  async #takeState(): Promise<[SavedState, readonly Uint8Array[]]> {
    const { record } = this.deps.claim;
    const reply = await this.context.ask(
      executorContract,
      'states',
      'get',
      { record },
      { timeoutMs: snapshotMsMax },
    );
    if (!reply.ok && reply.fault.code === 'not-found') this.stop();
    return reply.ok ? [reply.value.body.saved, reply.value.buffers] : [null, []];
  }

  async #handOver(state: SavedState | undefined, buffers: readonly Uint8Array[]): Promise<void> {
    if (!state || this.#isStored(state)) return;
    // There is no later checkpoint to make up for this one, so it gets a second try.
    const saving = this.#serialize(
      async () => (await this.#save(state, buffers)) || this.#save(state, buffers),
    );
    await this.deps.handOvers.track(saving, () => this.#unsentBytes(state, buffers));
  }

  stop(): void {
    this.#stopped = true;
    this.#timer.cancel();
    this.deps.ended();
  }

  #schedule(): void {
    if (this.#stopped) return;
    const { clock } = this.context.platform;
    const now = clock.now();
    this.#nextAt = Math.max(
      now + (this.deps.policy?.saveEveryMs ?? saveEveryMs),
      this.deps.share.nextUploadAt,
    );
    this.#timer.restart(this.#nextAt - now);
  }

  #serialize<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#tail.then(work);
    this.#tail = done;
    return done;
  }

  #isStored({ item, step, data, inherited }: State): boolean {
    return (
      data.length === inherited.length ||
      (this.#acknowledged?.item === item && this.#acknowledged.step >= step)
    );
  }

  #unsentBytes({ before, data, inherited }: State, buffers: readonly Uint8Array[]): number {
    const unsent = data.filter(
      (_, index) =>
        !this.#stored.has(before + index) && !(this.#inherits && index < inherited.length),
    );
    return Math.max(
      0,
      unsent.reduce((sum, buffer) => sum + buffers[buffer]!.length, 0) - this.deps.upload.sentBytes,
    );
  }

  /** Resolves to true once others can resume from this state. */
  async #save(state: State, buffers: readonly Uint8Array[]): Promise<boolean> {
    if (this.#isStored(state)) return true;
    const { item, step } = state;
    const at = this.context.platform.clock.now();
    const round = this.deps.roundOf(item);
    // The item had to restart, and members would drop its checkpoints until it has caught up.
    const ahead = this.saved.filter((one) => one.item === item && one.step >= step);
    if (round === undefined || ahead.length > 1) return false;
    if (!this.deps.share.allows(this.#unsentBytes(state, buffers))) return false;
    const before = await this.#objectsOf(state, buffers);
    if (before === undefined) return false;
    const object = before.pop()!;
    const checkpoint = {
      job: this.deps.claim.job,
      item,
      round,
      step,
      object,
      ...(before.length > 0 && { before }),
    };
    const reply = await this.context.ask(queueContract, 'checkpoints', 'create', {
      ...checkpoint,
      ...this.deps.policy?.originOf(item),
    });
    if (!reply.ok && reply.fault.code === 'conflict') {
      this.#stored.clear();
      this.#inherits = false;
    }
    if (!reply.ok || !reply.value.body.kept) return false;
    this.#acknowledged = { item, step, at };
    return true;
  }

  /** Stores the chunks that others lack. Undefined if no store accepts them. */
  async #objectsOf(
    { step, before, data, inherited }: State,
    buffers: readonly Uint8Array[],
  ): Promise<ObjectId[] | undefined> {
    const { upload } = this.deps;
    for (const number of this.#stored.keys()) if (number < before) this.#stored.delete(number);
    const objects: ObjectId[] = [];
    for (const [index, buffer] of data.entries()) {
      const inheritedObject =
        this.#inherits && !this.#stored.has(before + index) ? inherited[index] : undefined;
      if (inheritedObject !== undefined && (await upload.isHeld(inheritedObject))) {
        objects.push(inheritedObject);
        continue;
      }
      const object =
        this.#stored.get(before + index) ??
        (await upload.store(`step=${step};piece=${index}`, buffers[buffer]!));
      if (object === undefined) return undefined;
      this.#stored.set(before + index, object);
      objects.push(object);
    }
    return objects;
  }
}
