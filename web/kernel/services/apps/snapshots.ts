// How the leader stores snapshots. A large state is an object of its own, so that the next snapshot can refer to it if it has not changed.
import { equalBytes, hexOf } from '../../lib/bytes.ts';
import type { ObjectId } from '../../lib/ids.ts';
import type { CallsTurn, Turn } from '../../protocol/app.ts';
import { Instance, type Answers, type InstanceNeeds, type Saved } from './instance.ts';
import type { KnownApp } from './known.ts';

/** A smaller state is not worth a second object. */
const inlineBytesMax = 64 * 1024;

const outsideState =
  'It answers differently after a restore, so it keeps data in variables outside `state`. Move them there: they will be lost once its log is too long to keep.';

/** The log that a snapshot replaces. */
export interface Replaced {
  readonly snapshot: ObjectId | null;
  readonly turns: readonly (Turn | null)[];
}

export interface SnapshotDeps extends InstanceNeeds {
  /** Whether a member could not read a snapshot that refers to its state. */
  hasOlderRelease(): Promise<boolean>;
  /** Has the group drop a state object. */
  dropState(state: ObjectId): void;
}

interface LogView {
  readonly members: readonly unknown[];
  readonly snapshot: { readonly state: ObjectId | null };
}

export class Snapshots {
  /** A second instance, for as long as it takes to try a snapshot. */
  #trial: Instance | undefined;
  #aborts = 0;
  /** The code that has been seen to restore what it saves, and from how many bytes. */
  #verified: { readonly code: ObjectId; readonly bytes: number } | undefined;

  constructor(private readonly deps: SnapshotDeps) {}

  async hash(state: Uint8Array | null): Promise<string> {
    return hexOf(await this.deps.platform.digest.sha256(state ?? new Uint8Array(0)));
  }

  /** @throws FaultError */
  async store({ id, manifest }: KnownApp, saved: Saved, hash: string, { members, snapshot }: LogView): Promise<ObjectId> {
    const { objects, hasOlderRelease } = this.deps;
    const put = (content: Parameters<typeof objects.save>[1]) =>
      objects.save(id, content, manifest.expires, Math.min(1, members.length - 1));
    if ((saved.state?.length ?? 0) <= inlineBytesMax || (await hasOlderRelease())) return put(saved);
    const previous = await objects.referenceIn(snapshot.state).catch(() => undefined);
    // Dropped objects are not accepted again, so a state that recurs must get a new id: the callers' numbers differ.
    const numbers = saved.answered.map(([caller, number]) => [caller, number, []] as const);
    const reference = previous?.hash === hash ? previous : { hash, object: await put({ state: saved.state, answered: numbers }) };
    return put({ ...saved, state: null, reference });
  }

  /**
   * Once the log is compacted, a `restore` that fails would cost all the app's data. So it is tried for new code, and as the state grows. With
   * `replaced`, new code must also answer its last call again as it would without the restore.
   */
  async verify(app: KnownApp, snapshot: ObjectId, saved: Saved, replaced: Replaced | undefined): Promise<void> {
    const [{ code, runtime }, bytes] = [app.manifest, saved.state?.length ?? 0];
    const aborts = this.#aborts;
    const isNew = this.#verified?.code !== code;
    if (!isNew && bytes <= Math.max(inlineBytesMax, 1.25 * this.#verified!.bytes)) return;
    // A compiled program is saved with all its memory.
    const probe = isNew && runtime === 'js' ? replaced?.turns.findLast((turn) => turn?.kind === 'calls') : undefined;
    const restored = await this.#onTrial(app, snapshot, async (trial) => probe && answersTo(trial, probe).catch(() => undefined));
    if (probe && restored && aborts === this.#aborts) {
      const replayed = await this.#onTrial(app, replaced!.snapshot, async (trial) => {
        await replay(trial, replaced!.turns);
        // Where a replay differs from the run itself, the code is not deterministic, and the comparison shows nothing.
        const answered = saved.answered.find(([caller]) => caller === probe.calls.caller)![2];
        return areEqual(trial.answered.get(probe.calls.caller)!.answers, answered) ? answersTo(trial, probe) : undefined;
      }).catch(() => undefined);
      if (replayed && !areEqual(replayed, restored)) throw new Error(outsideState);
    }
    if (aborts !== this.#aborts) throw new Error('The trial was interrupted.');
    this.#verified = { code, bytes };
  }

  async #onTrial<T>(app: KnownApp, snapshot: ObjectId | null, use: (trial: Instance) => Promise<T>): Promise<T> {
    const trial = (this.#trial = new Instance(app, this.deps));
    try {
      await trial.start(snapshot);
      return await use(trial);
    } finally {
      trial.kill();
    }
  }

  abort(): void {
    this.#trial?.kill();
    this.#aborts++;
  }

  /** Drops the state of a snapshot that has been replaced, unless the next refers to it too. */
  async release(before: ObjectId | null, next: ObjectId): Promise<void> {
    const { objects, dropState } = this.deps;
    const [old, current] = await Promise.all([before, next].map((id) => objects.referenceIn(id))).catch(() => []);
    if (old !== undefined && old.object !== current?.object) dropState(old.object);
  }
}

const answersTo = async (instance: Instance, turn: CallsTurn) => (await instance.call([turn], {}))[0]!.answers;
const areEqual = (a: Answers, b: Answers) => a.length === b.length && a.every(({ data }, i) => equalBytes(data, b[i]!.data));

async function replay(instance: Instance, turns: Replaced['turns']): Promise<void> {
  for (const turn of turns) {
    if (turn?.kind === 'calls') await instance.call([turn], {});
    if (turn?.kind === 'revised') await instance.revise(turn);
  }
}
