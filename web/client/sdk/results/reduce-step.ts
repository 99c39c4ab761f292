// Runs a job's reduce step over its values, in a sandbox of the tab that has the results.
import { pack } from '../../../lib/bytes/packed-list.ts';
import { encodeValue } from '../../../lib/encoding/value-codec.ts';
import { decodeValue } from '../../../data/values/decode-value.ts';
import { runTimeoutMs } from '../../../protocol/limits.ts';
import { executorContract, type OwnProgram } from '../../../protocol/contracts/executor.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import { reduceSemanticsOf } from '../../../protocol/sandbox/clock-and-seed-semantics.ts';
import type { Bus } from '../../../platform/service.ts';
import { badInput, LullError, valueOf } from '../errors.ts';
import { reduceProgram } from '../inputs/store-shared-files.ts';
import { fetchObjectText } from '../storage/put-get-objects.ts';

const reduceMsMax = 10 * 60_000;
const runBytesMax = 16 * 1024 * 1024;

/** @throws LullError 'not-found' if the job has no reduce step */
export async function fetchReduceStep(bus: Bus, { id, manifest }: JobSummary): Promise<OwnProgram> {
  if (manifest.reduce === null) throw new LullError('not-found', 'This job has no reduce step.');
  return {
    ...reduceProgram(manifest, await fetchObjectText(bus, manifest.reduce)),
    ...(manifest.v >= 3 && { semantics: reduceSemanticsOf(id, manifest) }),
  };
}

/**
 * `args` are encoded, as in the manifest. The run can be stopped by the program's `id`.
 * @throws LullError 'bad-input' if the step fails
 */
export async function runReduceStep(
  bus: Bus,
  program: OwnProgram & { readonly id?: string },
  args: Uint8Array,
  values: PackedValues,
): Promise<unknown> {
  const buffers = values.buffers();
  const reply = valueOf(
    await bus.ask(
      executorContract.evaluate,
      { ...program, args, values: buffers.map((_, i) => i), itemMs: reduceMsMax },
      { buffers, timeoutMs: runTimeoutMs },
    ),
    'The reduce step could not run',
  );
  const { ok, message, data } = reply.body;
  if (!ok || data === null) throw badInput(`The reduce step failed: ${message}`);
  return decodeValue(reply.buffers[data]!);
}

/** Encodes values and packs them into buffers of some MiB each, the form that a trial takes. */
export class PackedValues {
  count = 0;
  bytes = 0;
  readonly #runs: Uint8Array[] = [];
  #run: Uint8Array[] = [];
  #runBytes = 0;

  constructor(values: readonly unknown[] = []) {
    for (const value of values) this.add(value);
  }

  /** Returns false, and adds nothing, if the total would exceed `bytesMax`. */
  add(value: unknown, bytesMax = Infinity): boolean {
    const bytes = encodeValue(value);
    if (this.bytes + bytes.length > bytesMax) return false;
    if (this.#runBytes + bytes.length > runBytesMax) {
      this.#runs.push(pack(this.#run));
      this.#run = [];
      this.#runBytes = 0;
    }
    this.#run.push(bytes);
    this.#runBytes += bytes.length;
    this.bytes += bytes.length;
    this.count++;
    return true;
  }

  buffers(): Uint8Array[] {
    return [...this.#runs, pack(this.#run)];
  }
}
