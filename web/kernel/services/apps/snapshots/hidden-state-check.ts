// Detects whether a JavaScript app holds data that a snapshot would lose. One instance is restored
// from the new snapshot and another replays the log that it replaces. Both then receive the log's
// calls again, and must return the same responses and reach the same state. Repeated writes could
// refill a lost variable before it is read, so the calls are also tried in reverse order.
// `VariableMonitor` complements this: it names a changed variable, but cannot tell data from a cache
// or check an app's custom `save`.
import type { ObjectId } from '../../../../lib/ids.ts';
import type { CallsCommand, AppLogCommand, Variables } from '../../../../protocol/app-schemas.ts';
import type { AppInstance } from '../instance/app-instance.ts';
import type { SavedApp } from '../instance/saved-app.ts';
import type { RegisteredApp } from '../registry/registered-app.ts';
import type { ScratchInstances } from '../instance/scratch-instances.ts';

const commandsPerBatchMax = 64;
/** The app's callers may have to wait for a batch, because the check shares their cores. */
const batchCpuMsMax = 50;
/** Above these costs, the check runs only if there is reason for suspicion. */
const routineMax = { cpuMs: 1_000, stateBytes: 16 * 1024 * 1024 };
/** Bounds how long callers wait while a waking app replays its log. */
const retainedCpuMsMax = 10_000;

const advice = 'Export the data and upgrade to code that stores it in `state`';
const hiddenStateMessage = `The app behaves differently after a restore, so it holds data in variables outside \`state\`. ${advice}: calls are refused once the log is full.`;

/** The log that a snapshot replaces. */
export interface ReplacedLog {
  readonly snapshot: ObjectId | null;
  readonly commands: readonly (AppLogCommand | null)[];
}

/** The live instance's state at the end of that log. */
export interface CapturedState {
  readonly app: RegisteredApp;
  readonly saved: SavedApp;
  readonly variables: Variables;
}

export const captureState = async (instance: AppInstance): Promise<CapturedState> => ({
  app: instance.app,
  saved: await instance.save(),
  variables: await instance.variables(),
});

const callsIn = ({ commands }: ReplacedLog) =>
  commands.filter((command) => command?.kind === 'calls');
const costOf = ({ metered }: CallsCommand) => metered?.used.cpuMs ?? 1;
const cpuMsOf = (log: ReplacedLog) => callsIn(log).reduce((sum, one) => sum + costOf(one), 0);

function* inBatches(commands: readonly CallsCommand[]): Generator<CallsCommand[]> {
  const batch: CallsCommand[] = [];
  let cpuMs = 0;
  for (const command of commands) {
    cpuMs += costOf(command);
    if (batch.push(command) < commandsPerBatchMax && cpuMs < batchCpuMsMax) continue;
    cpuMs = 0;
    yield batch.splice(0);
  }
  if (batch.length > 0) yield batch;
}

/**
 * Changed variables may be a cache, or data that no call has read yet, so the log is retained while
 * that is cheap.
 */
export const isLogWorthRetaining = (variables: Variables, log: ReplacedLog): boolean =>
  variables.kind === 'changed' && cpuMsOf(log) <= retainedCpuMsMax;

export class HiddenStateCheck {
  /** The version of the app that is known to have hidden state. */
  #failedVersion: number | undefined;
  #passedVersion: number | undefined;

  constructor(
    private readonly scratchInstances: ScratchInstances,
    private readonly hash: (bytes: Uint8Array | null) => Promise<string>,
  ) {}

  /**
   * Discards a passed check: another leader may find hidden state that this one missed, and retain
   * the log because of it.
   */
  invalidate(): void {
    this.#passedVersion = undefined;
  }

  /** @throws Error if the log is needed, or the check was aborted */
  async run(captured: CapturedState, log: ReplacedLog): Promise<void> {
    const { runtime, version = 1 } = captured.app.manifest;
    // A compiled program is saved with all its memory.
    if (runtime !== 'js' || callsIn(log).length === 0) return;
    const isSuspect = this.#passedVersion !== version || captured.variables.kind === 'changed';
    const isCheap =
      cpuMsOf(log) <= routineMax.cpuMs &&
      (captured.saved.state?.length ?? 0) <= routineMax.stateBytes;
    if (this.#failedVersion !== version && (isSuspect || isCheap)) {
      const throwIfAborted = this.scratchInstances.guard();
      // Repeating a call may crash the sandbox, which proves nothing.
      const differsAfter = (calls: readonly CallsCommand[]) =>
        this.#differs(captured, log, calls, throwIfAborted).catch(() => false);
      const differs =
        (await differsAfter(callsIn(log))) ||
        (isSuspect && (await differsAfter(reversed(callsIn(log)))));
      throwIfAborted();
      if (differs) this.#failedVersion = version;
      else this.#passedVersion = version;
    }
    if (this.#failedVersion === version) throw new Error(hiddenStateMessage);
  }

  async #differs(
    { app, saved, variables }: CapturedState,
    log: ReplacedLog,
    calls: readonly CallsCommand[],
    throwIfAborted: () => void,
  ): Promise<boolean> {
    const observe = (prepare: (instance: AppInstance) => Promise<void>) => {
      throwIfAborted();
      return this.scratchInstances.run(app, async (instance) => {
        await prepare(instance);
        const seen = await this.#responseHashes(instance, calls);
        // The output of an app's custom `save` may depend on its memory layout.
        return variables.kind === 'custom'
          ? seen
          : [...seen, await this.hash((await instance.save()).state)];
      });
    };
    const restored = () => observe((instance) => instance.restore(saved));
    const replayed = () => observe((instance) => replay(instance, log));
    const [a, b] = [await restored(), await replayed()];
    if (a.every((seen, i) => seen === b[i])) return false;
    // Only a difference that is reproducible counts: the code may also read the real clock.
    const [a2, b2] = [await restored(), await replayed()];
    return a.some((seen, i) => seen !== b[i] && seen === a2[i] && b[i] === b2[i]);
  }

  /** One hash per call, because the responses of a whole log may not fit in memory. */
  async #responseHashes(
    instance: AppInstance,
    commands: readonly CallsCommand[],
  ): Promise<string[]> {
    const hashes: string[] = [];
    for (const batch of inBatches(commands)) {
      const results = await instance.call(batch, { careful: false });
      hashes.push(
        ...(await Promise.all(
          results.flatMap(({ answers }) => answers.map(({ data }) => this.hash(data))),
        )),
      );
    }
    return hashes;
  }
}

const reversed = (commands: readonly CallsCommand[]): CallsCommand[] =>
  commands.toReversed().map(({ calls, failed, ...command }) => ({
    ...command,
    calls: { ...calls, calls: calls.calls.toReversed() },
    failed: failed.map(({ call, message }) => ({ call: calls.calls.length - 1 - call, message })),
  }));

async function replay(instance: AppInstance, { snapshot, commands }: ReplacedLog): Promise<void> {
  await instance.start(snapshot);
  const pending: CallsCommand[] = [];
  const flush = async () => {
    for (const batch of inBatches(pending.splice(0)))
      await instance.call(batch, { careful: false });
  };
  for (const command of commands) {
    if (command?.kind === 'calls') pending.push(command);
    if (command?.kind === 'revised') await flush().then(() => instance.revise(command));
  }
  await flush();
}
