// Stores the states of unfinished items where other donors can find them (rule 16). A state is a list of chunks: a full state, then increments. Each chunk is uploaded once, and those inherited from the previous donor not at all.
//
//   a run starts     look up the checkpoints that its items can resume from
//   every 10 s       upload new chunks, as the budget allows, and announce a checkpoint
//   the run stops    save once more, with its core already free, before the part is released
import { durationWords } from '../../lib/duration-words.ts';
import type { ObjectId, RecordId } from '../../lib/ids.ts';
import { nameOf } from '../../lib/names.ts';
import type { Cancel } from '../../platform.ts';
import { objectsOf, stretchesOf, type Checkpoint } from '../../protocol/checkpoint.ts';
import { executorContract, type SavedState } from '../../protocol/contracts/executor.ts';
import { queueContract, type Claim } from '../../protocol/contracts/queue.ts';
import type { schedulerContract } from '../../protocol/contracts/scheduler.ts';
import { hasCheckpoints, type JobManifest } from '../../protocol/job-manifest.ts';
import { receiptsOf } from '../../protocol/stretch-receipts.ts';
import type { ServiceContext } from '../../service.ts';
import type { RoundPiece } from './commit-plan.ts';
import { HandOvers } from './hand-overs.ts';
import { StateUpload } from './state-upload.ts';
import { UploadShare } from './upload-share.ts';

const saveEveryMs = 10_000;
/** A busy machine may need this long for a snapshot of a large memory. */
const snapshotMsMax = 30_000;

type Context = ServiceContext<typeof schedulerContract>;
type State = NonNullable<SavedState>;

/** A run whose items are being checkpointed. */
export interface Saving {
  /** The states that its items can resume from, for the executor. */
  readonly saved: readonly {
    readonly item: number;
    readonly step: number;
    readonly objects: ObjectId[];
    readonly journey: string;
    readonly receipts: Checkpoint[];
  }[];
  /** Saves the run's final state. Resolves when others can resume from it, or after a timeout. */
  end(left: SavedState | undefined, buffers: readonly Uint8Array[]): Promise<void>;
}

/** How a checked job changes saving and resuming (checked-resume-policy.ts). */
export interface StatePolicy {
  readonly saveEveryMs: number | undefined;
  /** Which of these checkpoints (for each item, the furthest first) the run may resume from. */
  choose(found: readonly Checkpoint[]): Promise<Checkpoint[]>;
  /** What this run's checkpoints of an item declare about the states that they build on. */
  originOf(item: number): Pick<Checkpoint, 'since' | 'lane'>;
}

const nothingSaved: Saving = { saved: [], end: async () => undefined };

export class Savings {
  readonly #share: UploadShare;
  readonly #handOvers: HandOvers;
  readonly #savers = new Map<RecordId, Saver>();

  constructor(
    private readonly context: Context,
    uploadMiBPerDay: () => number,
    uploadedMiBToday: () => number,
  ) {
    const { clock } = context.platform;
    this.#share = new UploadShare(() => clock.now(), uploadMiBPerDay, uploadedMiBToday);
    this.#handOvers = new HandOvers(clock, (handOver) => context.publish('handOver', handOver));
  }

  /** Undefined unless the part is claimed here and its job has checkpoints. */
  of(record: RecordId): Saver | undefined {
    return this.#savers.get(record);
  }

  async follow(claim: Claim, manifest: JobManifest, pieces: readonly RoundPiece[], policy?: StatePolicy): Promise<Saving> {
    if (!hasCheckpoints(manifest)) return nothingSaved;
    const roundOf = (item: number) => pieces.find(({ range: [first, end] }) => first <= item && item < end)?.round;
    const saved = await this.#savedOf(claim, roundOf, policy);
    const upload = new StateUpload(this.context, manifest, this.#share);
    const ended = () => this.#savers.get(claim.record) === saver && this.#savers.delete(claim.record);
    const saver: Saver = new Saver(
      this.context,
      { claim, roundOf, policy, upload, share: this.#share, handOvers: this.#handOvers, ended },
      saved,
    );
    this.#savers.get(claim.record)?.stop();
    this.#savers.set(claim.record, saver);
    return saver;
  }

  async #savedOf({ job, range }: Claim, roundOf: SaverNeeds['roundOf'], policy?: StatePolicy): Promise<Saving['saved']> {
    const found = await this.context.ask(queueContract, 'checkpoints', 'lookup', { job, range }, { timeoutMs: 60_000 });
    const current = (found.ok ? found.value.body.checkpoints : []).filter(({ item, round }) => round === roundOf(item));
    const chosen = (await policy?.choose(current)) ?? current;
    return chosen.map((one) => {
      const receipts = receiptsOf(one, found.ok ? found.value.body.ends : [], policy !== undefined);
      const journey = stretchesOf(receipts)
        .map(({ by, ms }) => `${durationWords(ms)} with ${nameOf(by)}`)
        .join(', ');
      return { item: one.item, step: one.step, objects: objectsOf(one), journey, receipts };
    });
  }
}

interface SaverNeeds {
  readonly claim: Claim;
  readonly policy: StatePolicy | undefined;
  readonly upload: StateUpload;
  readonly share: UploadShare;
  readonly handOvers: HandOvers;
  roundOf(item: number): number | undefined;
  ended(): void;
}

/** Saves the items of one run. */
export class Saver implements Saving {
  /** The chunks that this run has stored as objects, by their number. */
  readonly #stored = new Map<number, ObjectId>();
  /** False once stores have dropped something that the state was built on. */
  #inherits = true;
  /** The latest state that others have acknowledged, and when it was taken. */
  #kept: { readonly item: number; readonly step: number; readonly at: number } | undefined;
  /** Serialises the saves. */
  #turn: Promise<unknown> = Promise.resolve();
  #timer: Cancel | undefined;
  #nextAt = 0;
  #stopped = false;

  constructor(
    private readonly context: Context,
    private readonly needs: SaverNeeds,
    readonly saved: Saving['saved'],
  ) {
    this.#schedule();
  }

  /** How much of an item that has run here for `ranMs` would be lost if this tab died now, and just before the next checkpoint. */
  atRisk(ranMs: number): { readonly unsavedMs: number; readonly unsavedMsMax: number } {
    const now = this.context.platform.clock.now();
    const unsavedMs = Math.max(0, Math.min(ranMs, now - (this.#kept?.at ?? -Infinity)));
    return { unsavedMs, unsavedMsMax: unsavedMs + Math.max(0, this.#nextAt - now) };
  }

  /** Saves the current item. Returns the bytes uploaded; undefined if there is no state, or others did not get it. */
  saveNow(): Promise<number | undefined> {
    return this.#inTurn(async () => {
      if (this.#stopped) return undefined;
      this.#timer?.();
      const { record } = this.needs.claim;
      const reply = await this.context.ask(executorContract, 'states', 'get', { record }, { timeoutMs: snapshotMsMax });
      if (!reply.ok && reply.fault.code === 'not-found') this.stop();
      const [state, buffers] = reply.ok ? [reply.value.body.saved, reply.value.buffers] : [null, []];
      const bytes = state === null ? 0 : this.#unsentBytes(state, buffers);
      const kept = state !== null && (await this.#save(state, buffers));
      this.#schedule();
      return kept ? bytes : undefined;
    });
  }

  async end(left: SavedState | undefined, buffers: readonly Uint8Array[]): Promise<void> {
    this.stop();
    if (!left || this.#isKept(left)) return;
    // There is no later checkpoint to make up for this one, so it gets a second try.
    const saving = this.#inTurn(async () => (await this.#save(left, buffers)) || this.#save(left, buffers));
    await this.needs.handOvers.follow(saving, () => this.#unsentBytes(left, buffers));
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.();
    this.needs.ended();
  }

  #schedule(): void {
    if (this.#stopped) return;
    const { clock } = this.context.platform;
    const now = clock.now();
    this.#nextAt = Math.max(now + (this.needs.policy?.saveEveryMs ?? saveEveryMs), this.needs.share.freeAt);
    this.#timer = clock.after(this.#nextAt - now, () => void this.saveNow());
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#turn.then(work);
    this.#turn = done;
    return done;
  }

  #isKept({ item, step, data, inherited }: State): boolean {
    return data.length === inherited.length || (this.#kept?.item === item && this.#kept.step === step);
  }

  #unsentBytes({ before, data, inherited }: State, buffers: readonly Uint8Array[]): number {
    const unsent = data.filter((_, place) => !this.#stored.has(before + place) && !(this.#inherits && place < inherited.length));
    return Math.max(0, unsent.reduce((sum, buffer) => sum + buffers[buffer]!.length, 0) - this.needs.upload.sentBytes);
  }

  /** Resolves to true once others can resume from this state. */
  async #save(state: State, buffers: readonly Uint8Array[]): Promise<boolean> {
    if (this.#isKept(state)) return true;
    const { item, step } = state;
    const at = this.context.platform.clock.now();
    const round = this.needs.roundOf(item);
    // The item had to restart, and members would drop its checkpoints until it has caught up.
    const ahead = this.saved.filter((one) => one.item === item && one.step >= step);
    if (round === undefined || ahead.length > 1) return false;
    if (!this.needs.share.allows(this.#unsentBytes(state, buffers))) return false;
    const before = await this.#objectsOf(state, buffers);
    if (before === undefined) return false;
    const object = before.pop()!;
    const checkpoint = { job: this.needs.claim.job, item, round, step, object, ...(before.length > 0 && { before }) };
    const told = await this.context.ask(queueContract, 'checkpoints', 'create', { ...checkpoint, ...this.needs.policy?.originOf(item) });
    if (!told.ok && told.fault.code === 'conflict') {
      this.#stored.clear();
      this.#inherits = false;
    }
    if (!told.ok || !told.value.body.kept) return false;
    this.#kept = { item, step, at };
    return true;
  }

  /** Stores the chunks that others lack. Undefined if no store accepts them. */
  async #objectsOf({ step, before, data, inherited }: State, buffers: readonly Uint8Array[]): Promise<ObjectId[] | undefined> {
    const { upload } = this.needs;
    for (const number of this.#stored.keys()) if (number < before) this.#stored.delete(number);
    const objects: ObjectId[] = [];
    for (const [place, buffer] of data.entries()) {
      const theirs = this.#inherits && !this.#stored.has(before + place) ? inherited[place] : undefined;
      if (theirs !== undefined && (await upload.isHeld(theirs))) {
        objects.push(theirs);
        continue;
      }
      const object = this.#stored.get(before + place) ?? (await upload.store(`step=${step};piece=${place}`, buffers[buffer]!));
      if (object === undefined) return undefined;
      this.#stored.set(before + place, object);
      objects.push(object);
    }
    return objects;
  }
}
