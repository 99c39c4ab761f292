// Runs a few items of a draft in this tab's sandbox. Hides the kernel from the components.
import { hexOf } from '../../kernel/lib/bytes.ts';
import { pack } from '../../kernel/lib/packed.ts';
import { cellsOf, encodeRow } from '../../kernel/lib/table-row.ts';
import { decodeValue, encodeValue, encodeWithFiles } from '../../kernel/lib/value-codec.ts';
import { segmentBytesMax } from '../../kernel/limits.ts';
import { objectId } from '../../kernel/lib/ids.ts';
import type { Runtime } from '../../kernel/lib/runtimes.ts';
import { executorContract, type OwnProgram } from '../../kernel/protocol/contracts/executor.ts';
import { ledgerContract } from '../../kernel/protocol/contracts/ledger.ts';
import { semanticsOf } from '../../kernel/protocol/job-semantics.ts';
import type { Bus } from '../../kernel/service.ts';
import type { JobSpec } from '../../sdk/types.ts';
import { bytesOf, type DraftFile } from './draft-files.ts';
import { generatorModule } from './generator.ts';

export interface TriedItem {
  readonly index: number;
  readonly tookMs: number;
  readonly value: unknown;
  readonly error: { readonly name: string; readonly message: string; readonly stack: string } | null;
}

export interface Tried {
  /** false if the code failed to load; `message` says why. */
  readonly loaded: boolean;
  readonly message: string;
  readonly items: readonly TriedItem[];
  readonly logs: readonly { readonly index: number; readonly text: string }[];
}

export interface TriedProgram extends Pick<JobSpec, 'seed' | 'redundancy'> {
  readonly runtime: Runtime;
  readonly code: string;
  readonly files: readonly DraftFile[];
}

export interface TrialSource {
  /** Rejects with a user-facing message if the trial could not run. */
  run(program: TriedProgram, args: unknown, indices: readonly number[], values: readonly unknown[]): Promise<Tried>;
  /** The items that a generator's body yields. Rejects with a user-facing message if there are none. */
  generate(body: string, args: unknown): Promise<readonly unknown[]>;
  /** The identities whose results an adaptive job would accept unconfirmed from the start. */
  trusted(): Promise<readonly string[]>;
}

/** The time limit per item in a trial. The job's own limit may be longer. */
export const triedItemMsMax = 20_000;
const generateMsMax = 60_000;
type SharedHere = NonNullable<OwnProgram['shared']>[number];

/** The semantics that the job will have. It has no id yet, so a random one stands in. */
const trialSemantics = ({ runtime, seed, redundancy = 1 }: TriedProgram) =>
  semanticsOf(hexOf(crypto.getRandomValues(new Uint8Array(32))), {
    v: runtime === 'js' && seed === undefined ? 2 : 3,
    createdAt: Date.now(),
    redundancy,
    seed: seed?.toString(),
  });

async function encodeItem(item: unknown): Promise<Uint8Array> {
  const cells = cellsOf(item);
  return cells === undefined ? encodeWithFiles(item, segmentBytesMax) : encodeRow(cells);
}

export const trialSource = (bus: () => Bus): TrialSource => ({
  async run(program, args, indices, values) {
    const { runtime, code, files } = program;
    const packed = pack(await Promise.all(values.map(encodeItem)));
    const buffers = [packed];
    // A trial stores nothing: local files are sent with the request.
    const shared: SharedHere[] = [];
    for (const { role, path, bytes, from } of files) {
      if (from instanceof File) shared.push({ role, path, bytes, from: buffers.push(await bytesOf(from)) - 1 });
      else if (from !== null) shared.push({ role, path, bytes, from: objectId(from) });
    }
    const answer = await bus().ask(
      executorContract,
      'trials',
      'submit',
      {
        code,
        semantics: trialSemantics(program),
        runtime,
        ...(shared.length > 0 && { shared }),
        args: encodeValue(args),
        values: 0,
        indices: [...indices],
        itemMs: triedItemMsMax,
      },
      {
        buffers,
        timeoutMs: triedItemMsMax * (indices.length + 2),
      },
    );
    if (!answer.ok) throw new Error(answer.fault.message);
    const { body, buffers: results } = answer.value;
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
    const answer = await bus().ask(ledgerContract, 'people', 'lookup', {});
    return [bus().self.identity, ...(answer.ok ? answer.value.body.known : [])];
  },
  async generate(body, args) {
    const answer = await bus().ask(
      executorContract,
      'evaluations',
      'submit',
      { code: generatorModule(body), args: encodeValue(args), values: [], itemMs: generateMsMax },
      { timeoutMs: generateMsMax + 10_000 },
    );
    if (!answer.ok) throw new Error(answer.fault.message);
    const { ok, message, data } = answer.value.body;
    if (!ok || data === null) throw new Error(`The input generator failed. ${message}`);
    const items = decodeValue(answer.value.buffers[data]!);
    if (!Array.isArray(items) || items.length === 0) throw new Error('The input generator yielded no items: there is nothing to run.');
    return items;
  },
});
