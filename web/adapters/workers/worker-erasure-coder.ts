// Computes the erasure code in the codec Worker. The page keeps its own bytes: one copy of the k
// slices is transferred to the Worker and comes back with the new slices, so that its memory can be
// used for the next call.
import { transfer } from 'comlink';
import type { CodingResult, CodingTask } from '../../../worker/codec/erasure-coder.ts';
import { dataSlices, sliceBytes } from '../../lib/erasure/split-join-slices.ts';
import { FaultError } from '../../lib/outcome.ts';
import { checkCode } from '../../lib/erasure/matrix.ts';
import { recoveryOf } from '../../lib/erasure/scalar-coder.ts';
import type { Coder } from '../../platform/ports.ts';

/** The Worker's codec, or one in the same thread. */
interface SliceCoder {
  codeSlices(task: CodingTask): CodingResult | Promise<CodingResult>;
}

type Call = <T>(
  run: (codec: SliceCoder) => Promise<T>,
  msMax: number,
  timeoutMessage: string,
) => Promise<T>;

/** A segment of 1 MiB takes a millisecond. If it takes this long, the Worker hangs. */
const codingMsMax = 20_000;
/** The size of the buffer pool: about the number of concurrent calls. */
const spareBuffersMax = 4;

export function workerCoder(call: Call): Coder {
  const spare: ArrayBuffer[] = [];

  async function make(
    k: number,
    n: number,
    present: readonly number[],
    wanted: readonly number[],
    length: number,
    fill: (bytes: Uint8Array) => void,
  ): Promise<Uint8Array[]> {
    if (length === 0) return wanted.map(() => new Uint8Array(0));
    const size = k * length;
    const fits = spare.findIndex((buffer) => buffer.byteLength === size);
    const buffer = fits < 0 ? new ArrayBuffer(size) : spare.splice(fits, 1)[0]!;
    fill(new Uint8Array(buffer));
    const task = { k, n, present: [...present], wanted: [...wanted], slices: buffer };
    const response = await call(
      async (codec) => codec.codeSlices(transfer(task, [buffer])),
      codingMsMax,
      'Erasure coding timed out.',
    ).catch((error: unknown) => {
      throw error instanceof FaultError
        ? error
        : new FaultError('internal', `Erasure coding failed: ${String(error)}`);
    });
    spare.push(response.slices);
    if (spare.length > spareBuffersMax) spare.shift();
    return wanted.map((_, at) => new Uint8Array(response.made, at * length, length));
  }

  return {
    async encode(segment, k, n) {
      checkCode(k, n);
      if (k === 1) return Array.from({ length: n }, () => segment);
      const data = dataSlices(segment, k);
      const wanted = Array.from({ length: n - k }, (_, at) => k + at);
      if (wanted.length === 0) return data;
      const present = data.map((_, index) => index);
      const parity = await make(k, n, present, wanted, sliceBytes(segment.length, k), (bytes) => {
        bytes.set(segment);
        bytes.fill(0, segment.length);
      });
      return [...data, ...parity];
    },
    async recover(slices, k, n, wanted) {
      const { present, inputs, missing } = recoveryOf(slices, k, n, wanted);
      const length = inputs[0]!.length;
      const made =
        missing.length === 0 || k === 1
          ? []
          : await make(k, n, present, missing, length, (bytes) => {
              for (const [at, slice] of inputs.entries()) bytes.set(slice, at * length);
            });
      return wanted.map((index) => slices.get(index) ?? made[missing.indexOf(index)] ?? inputs[0]!);
    },
  };
}
