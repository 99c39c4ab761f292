// Finds out whether a JavaScript app keeps data that a snapshot would lose. One instance is restored from the new snapshot, another replays the log
// that it is to replace; then both get the log's calls once more, and must give the same answers and reach the same state.
// Repeated writes would refill a lost variable before it is read, so the calls are also tried in reverse order.
import type { ObjectId } from '../../lib/ids.ts';
import type { CallsTurn, Turn, Variables } from '../../protocol/app.ts';
import type { Instance, Saved } from './instance.ts';
import type { KnownApp } from './known.ts';
import type { Trials } from './trials.ts';

const turnsTogetherMax = 64;
/** A costlier comparison is made only where there is a reason. */
const routineMax = { cpuMs: 1_000, stateBytes: 16 * 1024 * 1024 };
/** Callers wait for so long when the app wakes from its log. */
const retainedCpuMsMax = 10_000;

const advice = 'Read the data out, and upgrade to code that keeps it in `state`';
const hiddenState = `It behaves differently after a restore, so it keeps data in variables outside \`state\`. ${advice}: it takes no more calls once its log is full.`;
const variablesWarning = (name: string) =>
  `Calls change ${name}, which is not part of \`state\` and will be reset. Move it into \`state\`, unless it is only a cache.`;

/** The log that a snapshot replaces. */
export interface Replaced {
  readonly snapshot: ObjectId | null;
  readonly turns: readonly (Turn | null)[];
}

/** What the live instance had at the end of that log. */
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

/** Variables that have changed may be a cache, or data that no call has read yet. So the log is worth keeping while that costs little. */
export const isWorthRetaining = (variables: Variables, log: Replaced): boolean =>
  variables.kind === 'changed' && cpuMsOf(log) <= retainedCpuMsMax;

export class HiddenStateCheck {
  /** The version of the app that is known to have hidden state. */
  #failed: number | undefined;
  #passed: number | undefined;
  #warning = { version: 0, text: '' };

  constructor(
    private readonly trials: Trials,
    private readonly hash: (bytes: Uint8Array | null) => Promise<string>,
  ) {}

  /** It stays after the variable has been reset, until the app is upgraded. */
  warningFor({ manifest: { version = 1 } }: KnownApp): string {
    return this.#warning.version === version ? this.#warning.text : '';
  }

  /** Another leader may find what this one has not, and keep the log for it. */
  forgetPass(): void {
    this.#passed = undefined;
  }

  /** @throws Error if the log is needed, or the check was aborted */
  async run(captured: Captured, log: Replaced): Promise<void> {
    const { runtime, version = 1 } = captured.app.manifest;
    if (captured.variables.kind === 'changed') this.#warning = { version, text: variablesWarning(captured.variables.name) };
    // A compiled program is saved with all its memory.
    if (runtime !== 'js' || callsIn(log).length === 0) return;
    const isSuspect = this.#passed !== version || captured.variables.kind === 'changed';
    const isCheap = cpuMsOf(log) <= routineMax.cpuMs && (captured.saved.state?.length ?? 0) <= routineMax.stateBytes;
    if (this.#failed !== version && (isSuspect || isCheap)) {
      const throwIfAborted = this.trials.guard();
      // Repeating a call may take the sandbox down, which shows nothing.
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
        // What an app's own `save` gives may depend on how its memory is laid out.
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

  /** A hash for each call, since a log's answers may not fit in memory. */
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
