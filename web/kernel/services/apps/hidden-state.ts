// Detects whether a JavaScript app holds data that a snapshot would lose. One instance is restored from the new snapshot and another replays the log that it replaces. Both then receive the log's calls again, and must return the same responses and reach the same state. Repeated writes could refill a lost variable before it is read, so the calls are also tried in reverse order.
import type { ObjectId } from '../../lib/ids.ts';
import type { CallsTurn, Turn, Variables } from '../../protocol/app.ts';
import type { Instance, Saved } from './instance.ts';
import type { KnownApp } from './known.ts';
import type { Trials } from './trials.ts';

const turnsTogetherMax = 64;
/** Above these costs, the check runs only if there is reason for suspicion. */
const routineMax = { cpuMs: 1_000, stateBytes: 16 * 1024 * 1024 };
/** Bounds how long callers wait while a waking app replays its log. */
const retainedCpuMsMax = 10_000;

const advice = 'Export the data and upgrade to code that stores it in `state`';
const hiddenState = `The app behaves differently after a restore, so it holds data in variables outside \`state\`. ${advice}: calls are refused once the log is full.`;

/** The log that a snapshot replaces. */
export interface Replaced {
  readonly snapshot: ObjectId | null;
  readonly turns: readonly (Turn | null)[];
}

/** The live instance's state at the end of that log. */
export interface Captured {
  readonly app: KnownApp;
  readonly saved: Saved;
  readonly variables: Variables;
}

export const capture = async (instance: Instance): Promise<Captured> => ({
  app: instance.app,
  saved: await instance.save(),
  variables: await instance.variables(),
});

const callsIn = ({ turns }: Replaced) => turns.filter((turn) => turn?.kind === 'calls');
const cpuMsOf = (log: Replaced) => callsIn(log).reduce((sum, { metered }) => sum + (metered?.used.cpuMs ?? 1), 0);

/** Changed variables may be a cache, or data that no call has read yet, so the log is retained while that is cheap. */
export const isWorthRetaining = (variables: Variables, log: Replaced): boolean =>
  variables.kind === 'changed' && cpuMsOf(log) <= retainedCpuMsMax;

export class HiddenStateCheck {
  /** The version of the app that is known to have hidden state. */
  #failed: number | undefined;
  #passed: number | undefined;

  constructor(
    private readonly trials: Trials,
    private readonly hash: (bytes: Uint8Array | null) => Promise<string>,
  ) {}

  /** Discards a passed check: another leader may find hidden state that this one missed, and retain the log because of it. */
  forgetPass(): void {
    this.#passed = undefined;
  }

  /** @throws Error if the log is needed, or the check was aborted */
  async run(captured: Captured, log: Replaced): Promise<void> {
    const { runtime, version = 1 } = captured.app.manifest;
    // A compiled program is saved with all its memory.
    if (runtime !== 'js' || callsIn(log).length === 0) return;
    const isSuspect = this.#passed !== version || captured.variables.kind === 'changed';
    const isCheap = cpuMsOf(log) <= routineMax.cpuMs && (captured.saved.state?.length ?? 0) <= routineMax.stateBytes;
    if (this.#failed !== version && (isSuspect || isCheap)) {
      const throwIfAborted = this.trials.guard();
      // Repeating a call may crash the sandbox, which proves nothing.
      const differsAfter = (calls: readonly CallsTurn[]) => this.#differs(captured, log, calls, throwIfAborted).catch(() => false);
      const differs = (await differsAfter(callsIn(log))) || (isSuspect && (await differsAfter(reversed(callsIn(log)))));
      throwIfAborted();
      if (differs) this.#failed = version;
      else this.#passed = version;
    }
    if (this.#failed === version) throw new Error(hiddenState);
  }

  async #differs(
    { app, saved, variables }: Captured,
    log: Replaced,
    calls: readonly CallsTurn[],
    throwIfAborted: () => void,
  ): Promise<boolean> {
    const observe = (prepare: (trial: Instance) => Promise<void>) => {
      throwIfAborted();
      return this.trials.run(app, async (trial) => {
        await prepare(trial);
        const seen = await this.#answers(trial, calls);
        // The output of an app's custom `save` may depend on its memory layout.
        return variables.kind === 'custom' ? seen : [...seen, await this.hash((await trial.save()).state)];
      });
    };
    const restored = () => observe((trial) => trial.restore(saved));
    const replayed = () => observe((trial) => replay(trial, log));
    const [a, b] = [await restored(), await replayed()];
    if (a.every((seen, i) => seen === b[i])) return false;
    // Only a difference that is reproducible counts: the code may also read the real clock.
    const [a2, b2] = [await restored(), await replayed()];
    return a.some((seen, i) => seen !== b[i] && seen === a2[i] && b[i] === b2[i]);
  }

  /** One hash per call, because the responses of a whole log may not fit in memory. */
  async #answers(trial: Instance, turns: readonly CallsTurn[]): Promise<string[]> {
    const hashes: string[] = [];
    for (let at = 0; at < turns.length; at += turnsTogetherMax) {
      const results = await trial.call(turns.slice(at, at + turnsTogetherMax), { careful: false });
      hashes.push(...(await Promise.all(results.flatMap(({ answers }) => answers.map(({ data }) => this.hash(data))))));
    }
    return hashes;
  }
}

const reversed = (turns: readonly CallsTurn[]): CallsTurn[] =>
  turns.toReversed().map(({ calls, failed, ...turn }) => ({
    ...turn,
    calls: { ...calls, calls: calls.calls.toReversed() },
    failed: failed.map(({ call, message }) => ({ call: calls.calls.length - 1 - call, message })),
  }));

async function replay(trial: Instance, { snapshot, turns }: Replaced): Promise<void> {
  await trial.start(snapshot);
  const batch: CallsTurn[] = [];
  const flush = () => trial.call(batch.splice(0), { careful: false });
  for (const turn of turns) {
    if (turn?.kind === 'calls' && batch.push(turn) === turnsTogetherMax) await flush();
    if (turn?.kind === 'revised') await flush().then(() => trial.revise(turn));
  }
  await flush();
}
