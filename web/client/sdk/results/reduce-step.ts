// Runs a job's reduce step over its values, in a sandbox of the tab that has the results.
import { pack } from '../../../kernel/lib/bytes/packed-list.ts';
import { encodeValue } from '../../../kernel/lib/encoding/value-codec.ts';
import { decodeValue } from '../../../data/values/decode-value.ts';
import { executorClient } from '../../../kernel/clients/executor.ts';
import { runTimeoutMs } from '../../../kernel/limits.ts';
import type { OwnProgram } from '../../../kernel/protocol/contracts/executor.ts';
import type { Bus } from '../../../kernel/service.ts';
import { badInput, valueOf } from '../errors.ts';

const reduceMsMax = 10 * 60_000;
const runBytesMax = 16 * 1024 * 1024;

/** `args` are encoded, as in the manifest. @throws LullError 'bad-input' if the step fails */
export async function runReduceStep(
  bus: Bus,
  program: OwnProgram,
  args: Uint8Array,
  values: readonly unknown[],
): Promise<unknown> {
  const buffers = packedRuns(values);
  const reply = valueOf(
    await executorClient.evaluate(
      bus,
      { ...program, args, values: buffers.map((_, i) => i), itemMs: reduceMsMax },
      { buffers, timeoutMs: runTimeoutMs },
    ),
    'The reduce step could not run',
  );
  const { ok, message, data } = reply.body;
  if (!ok || data === null) throw badInput(`The reduce step failed: ${message}`);
  return decodeValue(reply.buffers[data]!);
}

/** Encodes the values and packs them into buffers of some MiB each, the form that a trial takes. */
function packedRuns(values: readonly unknown[]): Uint8Array[] {
  const runs: Uint8Array[] = [];
  let run: Uint8Array[] = [];
  let size = 0;
  for (const value of values) {
    const bytes = encodeValue(value);
    if (size + bytes.length > runBytesMax) {
      runs.push(pack(run));
      run = [];
      size = 0;
    }
    run.push(bytes);
    size += bytes.length;
  }
  return [...runs, pack(run)];
}
