// Runs a few items of a draft in this tab's sandbox. Hides the kernel from the components.
import { hexOf } from '../../lib/bytes/bytes.ts';
import type { Loading } from '../../protocol/jobs/activity.ts';
import { itemBytesMaxOf } from '../../protocol/jobs/item-size.ts';
import { pack } from '../../lib/bytes/packed-list.ts';
import { cellsOf, encodeRow } from '../../data/values/table-row-codec.ts';
import { encodeValue, encodeWithFiles } from '../../lib/encoding/value-codec.ts';
import { withTaskAt } from '../../data/text/code/task-passing.ts';
import { decodeValue } from '../../data/values/decode-value.ts';
import { encodeListing } from '../../data/values/pack-listing.ts';
import { buffersPerMessageMax, manifestVersion, runTimeoutMs } from '../../protocol/limits.ts';
import { objectId } from '../../lib/ids.ts';
import type { Runtime } from '../../protocol/jobs/runtimes.ts';
import { stoppable } from '../../platform/requests/stoppable-run.ts';
import { executorContract, type OwnProgram } from '../../protocol/contracts/executor.ts';
import { ledgerContract } from '../../protocol/contracts/ledger.ts';
import { localSettings } from '../../data/values/local-settings.ts';
import { reduceSemanticsOf, semanticsOf } from '../../protocol/sandbox/clock-and-seed-semantics.ts';
import type { Bus } from '../../platform/service.ts';
import type { FunctionRole } from '../../client/api/check-module.ts';
import type { ModuleLoadError } from '../../client/bundler/trial.ts';
import type { JobSpec } from '../../client/api/types.ts';
import { unwrap } from '../../lib/outcome.ts';
import type { SharedFile } from '../../protocol/jobs/job-manifest.ts';
import { compileGenerator } from './generator-code.ts';
import { readFileInParts } from './read-file-bytes.ts';

export interface TrialItemResult {
  readonly index: number;
  readonly tookMs: number;
  readonly value: unknown;
  /** The value as a reduce step gets it; null if the item failed. */
  readonly encoded: Uint8Array | null;
  readonly error: {
    readonly name: string;
    readonly message: string;
    readonly stack: string;
  } | null;
}

export interface TrialResult {
  /** false if the code failed to load; `message` says why. */
  readonly loaded: boolean;
  readonly message: string;
  readonly items: readonly TrialItemResult[];
  readonly logs: readonly { readonly index: number; readonly text: string }[];
}

export interface TrialFile extends Pick<SharedFile, 'role' | 'path' | 'bytes'> {
  /** A local file, the id of a stored object, or null if the file must be chosen again. */
  readonly from: File | string | null;
}

export interface TrialProgram extends Pick<
  JobSpec,
  'seed' | 'redundancy' | 'timeZone' | 'locale' | 'limits'
> {
  readonly runtime: Runtime;
  readonly code: string;
  readonly files: readonly TrialFile[];
  /** The bundler has checked and completed the code, because only it can tell packages apart. */
  readonly isChecked?: boolean;
}

/** Gets how much of the shared files has been read, and undefined while nothing is being read. */
type OnProgress = (loading: Loading | undefined) => void;

/** Aborting a `signal` stops the code, and the call rejects. */
export interface TrialSource {
  /** Rejects with a user-facing message if the trial could not run. */
  run(
    program: TrialProgram,
    args: unknown,
    indices: readonly number[],
    values: readonly unknown[],
    signal: AbortSignal,
    onProgress?: OnProgress,
  ): Promise<TrialResult>;
  /** Loads a module without calling it. Resolves to what it has thrown, if that can be told. */
  load(
    module: Pick<TrialProgram, 'code' | 'files' | 'limits'>,
    signal: AbortSignal,
    onProgress?: OnProgress,
  ): Promise<ModuleLoadError | undefined>;
  /** Runs the program's code as a reduce step. Rejects with a user-facing message if it fails. */
  reduce(
    program: TrialProgram,
    args: unknown,
    items: readonly TrialItemResult[],
    signal: AbortSignal,
  ): Promise<unknown>;
  /**
   * The items that a generator's body yields. Rejects with a user-facing message if there are none.
   */
  generate(body: string, args: unknown, signal?: AbortSignal): Promise<readonly unknown[]>;
  /** The identities whose results an adaptive job would accept unconfirmed from the start. */
  trusted(): Promise<readonly string[]>;
}

/** The time limit per item in a trial. The job's own limit may be longer. */
export const trialItemMsMax = 20_000;
/** The time limit of a generator, and of the reduce step of a trial. */
const evaluationMsMax = 60_000;
const progressEveryMs = 250;
type LocalSharedFile = NonNullable<OwnProgram['shared']>[number];

const randomId = () => hexOf(crypto.getRandomValues(new Uint8Array(32)));

/** The semantics that the job will have. It has no id yet, so a random one stands in. */
const trialSemantics = (
  derive: typeof semanticsOf,
  { runtime, seed, redundancy = 1, timeZone, locale }: TrialProgram,
  indices: readonly number[],
) =>
  derive(randomId(), {
    v: manifestVersion,
    input: { items: Math.max(0, ...indices) + 1 },
    createdAt: Date.now(),
    redundancy,
    votes: 3,
    keepFiles: runtime === 'python' || undefined,
    seed: seed?.toString(),
    ...localSettings({ timeZone, locale }),
  });

async function encodeItem(item: unknown): Promise<Uint8Array> {
  const cells = cellsOf(item);
  return cells === undefined ? encodeWithFiles(item, itemBytesMaxOf({})) : encodeRow(cells);
}

/** A request holds few buffers, so many local files travel as one pack. */
function withPack(files: readonly TrialFile[]): readonly TrialFile[] {
  const isPackable = ({ role, from }: TrialFile) => role === 'data' && from instanceof File;
  if (files.length < buffersPerMessageMax) return files;
  const packed = files.filter(isPackable);
  const fileOf = (role: TrialFile['role'], parts: BlobPart[]): TrialFile => {
    const from = new File(parts, 'The shared folder');
    return { role, path: role, bytes: from.size, from };
  };
  return [
    ...files.filter((file) => !isPackable(file)),
    fileOf('listing', [encodeListing([packed.map(({ path, bytes }) => [path, bytes])]).slice()]),
    fileOf(
      'pack',
      packed.map(({ from }) => from!),
    ),
  ];
}

/** Checks and completes a module as a submission does. @throws Error if it must not run */
async function asSubmitted(code: string, role: FunctionRole): Promise<string> {
  const { checkModule } = await import('../../client/api/check-module.ts');
  const { refusals, taskPositions } = checkModule(code, role);
  if (refusals.length > 0) throw new Error(refusals.join('\n'));
  return withTaskAt(code, taskPositions, false);
}

/** A trial stores nothing, so local files are sent with the request: they are added to `buffers`. */
async function ownProgramOf(
  { runtime, code, files, limits, isChecked }: TrialProgram,
  role: FunctionRole,
  buffers: Uint8Array[],
  signal: AbortSignal,
  onProgress?: OnProgress,
): Promise<OwnProgram> {
  const shared: LocalSharedFile[] = [];
  const sent = withPack(files);
  const totalBytes = sent.reduce(
    (sum, { from }) => sum + (from instanceof File ? from.size : 0),
    0,
  );
  let doneBytes = 0;
  const onPart = (bytes: number) => {
    signal.throwIfAborted();
    doneBytes += bytes;
    onProgress?.(
      doneBytes < totalBytes
        ? { what: 'files', doneBytes, totalBytes, bytesPerSecond: 0 }
        : undefined,
    );
  };
  for (const { from, role: use, path, bytes } of sent) {
    if (from === null) continue;
    const source =
      from instanceof File ? buffers.push(await readFileInParts(from, onPart)) - 1 : objectId(from);
    shared.push({ role: use, path, bytes, from: source });
  }
  return {
    code: runtime === 'js' && !isChecked ? await asSubmitted(code, role) : code,
    runtime,
    // A job's limit does not apply to its reduce step.
    ...(role === 'item' && limits?.memoryMiB !== undefined && { memoryMiB: limits.memoryMiB }),
    ...(shared.length > 0 && { shared }),
  };
}

/** Returns a function after which nothing more is reported. */
function watchProgress(bus: Bus, id: string, onProgress: OnProgress): () => void {
  let isWatching = true;
  const poll = async () => {
    const reply = await bus.ask(executorContract.getTrialProgress, { id });
    if (isWatching && reply.ok) onProgress(reply.value.body.loading ?? undefined);
  };
  const timer = setInterval(() => void poll(), progressEveryMs);
  return () => {
    isWatching = false;
    clearInterval(timer);
  };
}

/** Calls the program once, with the values that are packed in the first buffer, if there is one. */
async function evaluate(
  bus: Bus,
  what: string,
  program: OwnProgram,
  {
    args,
    buffers = [],
    signal,
  }: { args: unknown; buffers?: Uint8Array[]; signal: AbortSignal | undefined },
): Promise<unknown> {
  const values = buffers.length > 0 ? [0] : [];
  const request = { ...program, args: encodeValue(args), values, itemMs: evaluationMsMax };
  const reply = unwrap(
    await stoppable(bus, signal, (id) =>
      bus.ask(executorContract.evaluate, { ...request, id }, { buffers, timeoutMs: runTimeoutMs }),
    ),
  );
  const { ok, message, data } = reply.body;
  if (!ok || data === null) throw new Error(`${what} failed. ${message}`);
  return decodeValue(reply.buffers[data]!);
}

export const trialSource = (bus: () => Bus): TrialSource => ({
  async run(program, args, indices, values, signal, onProgress) {
    const buffers = [pack(await Promise.all(values.map(encodeItem)))];
    const request = {
      ...(await ownProgramOf(program, 'item', buffers, signal, onProgress)),
      semantics: trialSemantics(semanticsOf, program, indices),
      args: encodeValue(args),
      values: 0,
      indices: [...indices],
      itemMs: trialItemMsMax,
    };
    const reply = await stoppable(bus(), signal, (id) =>
      bus()
        .ask(executorContract.runTrial, { ...request, id }, { buffers, timeoutMs: runTimeoutMs })
        .finally(onProgress && watchProgress(bus(), id, onProgress)),
    );
    const { body, buffers: results } = unwrap(reply);
    return {
      ...body,
      items: body.items.map(({ index, tookMs, error, data }) => {
        const encoded = data === null ? null : results[data]!;
        return { index, tookMs, error, encoded, value: encoded ? decodeValue(encoded) : undefined };
      }),
    };
  },
  async load(module, signal, onProgress) {
    const buffers: Uint8Array[] = [];
    // An evaluation calls the module's function unless the load fails, so its last line throws.
    const end = randomId();
    const stopped = `${module.code}\nthrow '${end}';`;
    const program = { ...module, runtime: 'js', code: stopped, isChecked: true } as const;
    const request = {
      ...(await ownProgramOf(program, 'item', buffers, signal, onProgress)),
      semantics: trialSemantics(semanticsOf, program, []),
      values: [],
      itemMs: evaluationMsMax,
    };
    const reply = await stoppable(bus(), signal, (id) =>
      bus()
        .ask(executorContract.evaluate, { ...request, id }, { buffers, timeoutMs: runTimeoutMs })
        .finally(onProgress && watchProgress(bus(), id, onProgress)),
    );
    const { loadError, loadStack: stack = '' } = reply.ok ? reply.value.body : {};
    if (loadError === undefined || loadError.includes(end)) return undefined;
    const [name = '', ...message] = loadError.split(': ');
    return { name, message: message.join(': '), stack };
  },
  async reduce(program, args, items, signal) {
    const buffers = [pack(items.flatMap(({ encoded }) => (encoded ? [encoded] : [])))];
    const indices = items.map(({ index }) => index);
    const own = {
      ...(await ownProgramOf(program, 'reduce', buffers, signal)),
      semantics: trialSemantics(reduceSemanticsOf, program, indices),
    };
    return evaluate(bus(), 'The reduce step', own, { args, buffers, signal });
  },
  async trusted() {
    const reply = await bus().ask(ledgerContract.listReliableDonors, {});
    return [bus().self.identity, ...(reply.ok ? reply.value.body.known : [])];
  },
  async generate(body, args, signal) {
    const code = await compileGenerator(body);
    const items = await evaluate(bus(), 'The input generator', { code }, { args, signal });
    if (!Array.isArray(items) || items.length === 0)
      throw new Error('The input generator yielded no items: there is nothing to run.');
    return items;
  },
});
