// Runs a few items of a draft in this tab's sandbox. Hides the kernel from the components.
import { hexOf } from '../../kernel/lib/bytes/bytes.ts';
import { itemBytesMaxOf } from '../../kernel/lib/jobs/item-size.ts';
import { pack } from '../../kernel/lib/bytes/packed-list.ts';
import { cellsOf, encodeRow } from '../../data/values/table-row-codec.ts';
import { encodeValue, encodeWithFiles } from '../../kernel/lib/encoding/value-codec.ts';
import { withTaskAt } from '../../data/text/code/task-passing.ts';
import { decodeValue } from '../../data/values/decode-value.ts';
import { encodeListing } from '../../data/values/pack-listing.ts';
import { buffersPerMessageMax, manifestVersion, runTimeoutMs } from '../../kernel/limits.ts';
import { objectId } from '../../kernel/lib/ids.ts';
import type { Runtime } from '../../kernel/lib/jobs/runtimes.ts';
import { executorClient } from '../../kernel/clients/executor.ts';
import type { OwnProgram } from '../../kernel/protocol/contracts/executor.ts';
import { ledgerClient } from '../../kernel/clients/ledger.ts';
import { localSettings } from '../../data/values/local-settings.ts';
import { semanticsOf } from '../../kernel/protocol/sandbox/clock-and-seed-semantics.ts';
import type { Bus } from '../../kernel/service.ts';
import type { JobSpec } from '../../client/api/types.ts';
import { unwrap } from '../../kernel/lib/outcome.ts';
import type { SharedFile } from '../../kernel/protocol/jobs/job-manifest.ts';
import { compileGenerator } from './generator-code.ts';
import { readFileBytes } from './read-file-bytes.ts';

export interface TrialItemResult {
  readonly index: number;
  readonly tookMs: number;
  readonly value: unknown;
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

export interface TrialProgram extends Pick<JobSpec, 'seed' | 'redundancy' | 'timeZone' | 'locale'> {
  readonly runtime: Runtime;
  readonly code: string;
  readonly files: readonly TrialFile[];
}

export interface TrialSource {
  /** Rejects with a user-facing message if the trial could not run. */
  run(
    program: TrialProgram,
    args: unknown,
    indices: readonly number[],
    values: readonly unknown[],
  ): Promise<TrialResult>;
  /**
   * The items that a generator's body yields. Rejects with a user-facing message if there are none.
   */
  generate(body: string, args: unknown): Promise<readonly unknown[]>;
  /** The identities whose results an adaptive job would accept unconfirmed from the start. */
  trusted(): Promise<readonly string[]>;
}

/** The time limit per item in a trial. The job's own limit may be longer. */
export const trialItemMsMax = 20_000;
const generateMsMax = 60_000;
type LocalSharedFile = NonNullable<OwnProgram['shared']>[number];

/** The semantics that the job will have. It has no id yet, so a random one stands in. */
const trialSemantics = (
  { seed, redundancy = 1, timeZone, locale }: TrialProgram,
  indices: readonly number[],
) =>
  semanticsOf(hexOf(crypto.getRandomValues(new Uint8Array(32))), {
    v: manifestVersion,
    input: { items: Math.max(0, ...indices) + 1 },
    createdAt: Date.now(),
    redundancy,
    votes: 3,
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
async function asSubmitted(code: string): Promise<string> {
  const { checkModule } = await import('../../client/api/check-module.ts');
  const { refusals, taskPositions } = checkModule(code, 'item');
  if (refusals.length > 0) throw new Error(refusals.join('\n'));
  return withTaskAt(code, taskPositions, false);
}

export const trialSource = (bus: () => Bus): TrialSource => ({
  async run(program, args, indices, values) {
    const { runtime, files } = program;
    const code = runtime === 'js' ? await asSubmitted(program.code) : program.code;
    const packed = pack(await Promise.all(values.map(encodeItem)));
    const buffers = [packed];
    // A trial stores nothing: local files are sent with the request.
    const shared: LocalSharedFile[] = [];
    for (const { role, path, bytes, from } of withPack(files)) {
      if (from instanceof File)
        shared.push({ role, path, bytes, from: buffers.push(await readFileBytes(from)) - 1 });
      else if (from !== null) shared.push({ role, path, bytes, from: objectId(from) });
    }
    const reply = await executorClient.runTrial(
      bus(),
      {
        code,
        semantics: trialSemantics(program, indices),
        runtime,
        ...(shared.length > 0 && { shared }),
        args: encodeValue(args),
        values: 0,
        indices: [...indices],
        itemMs: trialItemMsMax,
      },
      { buffers, timeoutMs: runTimeoutMs },
    );
    const { body, buffers: results } = unwrap(reply);
    return {
      ...body,
      items: body.items.map(({ index, tookMs, error, data }) => ({
        index,
        tookMs,
        error,
        value: data === null ? undefined : decodeValue(results[data]!),
      })),
    };
  },
  async trusted() {
    const reply = await ledgerClient.listReliableDonors(bus());
    return [bus().self.identity, ...(reply.ok ? reply.value.body.known : [])];
  },
  async generate(body, args) {
    const code = await compileGenerator(body);
    const reply = await executorClient.evaluate(
      bus(),
      { code, args: encodeValue(args), values: [], itemMs: generateMsMax },
      { timeoutMs: generateMsMax + 10_000 },
    );
    const { body: evaluated, buffers } = unwrap(reply);
    const { ok, message, data } = evaluated;
    if (!ok || data === null) throw new Error(`The input generator failed. ${message}`);
    const items = decodeValue(buffers[data]!);
    if (!Array.isArray(items) || items.length === 0)
      throw new Error('The input generator yielded no items: there is nothing to run.');
    return items;
  },
});
