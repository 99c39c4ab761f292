// Runs the erasure code for a page, in the codec Worker. It is compiled to WebAssembly for each
// matrix; without SIMD it runs in plain JavaScript.
//
// Pages are not allowed to compile, hence the Worker. Lull has its own erasure code because the npm
// packages are about twenty times slower (docs/reference/benchmarks.md).
import {
  kernelFor,
  kernelMemoryPages,
  type SimdKernel,
} from '../../web/lib/erasure/simd-kernel.ts';
import { fieldFor } from '../../web/lib/erasure/galois-field.ts';
import { productFor, type Product } from '../../web/lib/erasure/matrix.ts';
import { multiplyScalar } from '../../web/lib/erasure/scalar-coder.ts';

export interface CodingTask {
  readonly k: number;
  readonly n: number;
  /** The indexes of the k given slices, in the order in which they lie in `slices`. */
  readonly present: readonly number[];
  /** The indexes of the slices to compute; at least one. */
  readonly wanted: readonly number[];
  /** The k slices, one after the other. All have the same length, a multiple of 64. */
  readonly slices: ArrayBuffer;
}

export interface CodingResult {
  /** The computed slices, one after the other. */
  readonly made: ArrayBuffer;
  /** The task's buffer, returned so that the caller can use it again. */
  readonly slices: ArrayBuffer;
}

export type CodingMethod = 'simd' | 'scalar';

/**
 * A kernel that is ready to run. It reads slices from `source` and writes slices to `target`, one
 * after the other in both.
 */
export interface RunnableKernel {
  run(source: Uint8Array, target: Uint8Array): void;
}

/**
 * An ordinary job needs a few kernels; repair after many peers have left needs a few dozen. Each is
 * a few kilobytes of machine code.
 */
const kernelsMax = 64;

export class ErasureCoder {
  /** Kernels run one at a time and to their end, so they can all share one memory. */
  #memory: WebAssembly.Memory | undefined;
  /** Least recently used first. */
  readonly #kernels = new Map<string, RunnableKernel>();

  /** Some hardened browsers have no WebAssembly at all. */
  method: CodingMethod = typeof WebAssembly === 'object' ? 'simd' : 'scalar';

  /** @throws RangeError as `productFor` does */
  code({ k, n, present, wanted, slices }: CodingTask): CodingResult {
    const made = new ArrayBuffer((slices.byteLength / k) * wanted.length);
    this.runnable(k, n, present, wanted).run(new Uint8Array(slices), new Uint8Array(made));
    return { made, slices };
  }

  runnable(
    k: number,
    n: number,
    present: readonly number[],
    wanted: readonly number[],
  ): RunnableKernel {
    const key = [fieldFor(n).bits, k, ...present, 'to', ...wanted].join(' ');
    const runnable = this.#kernels.get(key) ?? this.#make(productFor(k, n, present, wanted));
    this.#kernels.delete(key);
    this.#kernels.set(key, runnable);
    if (this.#kernels.size > kernelsMax)
      for (const oldest of this.#kernels.keys()) if (this.#kernels.delete(oldest)) break;
    return runnable;
  }

  #make(product: Product): RunnableKernel {
    if (this.method === 'simd') {
      try {
        this.#memory ??= new WebAssembly.Memory({
          initial: kernelMemoryPages,
          maximum: kernelMemoryPages,
        });
        return runnableOf(kernelFor(product), this.#memory);
      } catch (error) {
        // This browser has no SIMD, or a policy forbids it. Plain JavaScript is slower but gives
        // the same result.
        if (!(error instanceof WebAssembly.CompileError)) throw error;
        this.method = 'scalar';
      }
    }
    return {
      run(source, target) {
        const inputs = product.rows[0]!.length;
        const length = source.length / inputs;
        const slices = Array.from({ length: inputs }, (_, at) =>
          source.subarray(at * length, (at + 1) * length),
        );
        for (const [at, slice] of multiplyScalar(product, slices).entries())
          target.set(slice, at * length);
      },
    };
  }
}

/** @throws WebAssembly.CompileError if SIMD is missing or WebAssembly is not allowed */
function runnableOf(kernel: SimdKernel, memory: WebAssembly.Memory): RunnableKernel {
  const { exports } = new WebAssembly.Instance(new WebAssembly.Module(kernel.module), {
    lull: { memory },
  });
  const code = exports['run'] as (bytes: number) => void;
  const bytes = new Uint8Array(memory.buffer);
  const { blockBytes, slotBytes, firstSlot, tables, inputs } = kernel;
  return {
    run(source, target) {
      const length = source.length / inputs;
      const outputs = target.length / length;
      bytes.set(tables, 0);
      for (let from = 0; from < length; from += blockBytes) {
        const size = Math.min(blockBytes, length - from);
        for (let slot = 0; slot < inputs; slot++) {
          const at = slot * length + from;
          bytes.set(source.subarray(at, at + size), firstSlot + slot * slotBytes);
        }
        code(size);
        for (let slot = 0; slot < outputs; slot++) {
          const at = firstSlot + (inputs + slot) * slotBytes;
          target.set(bytes.subarray(at, at + size), slot * length + from);
        }
      }
    },
  };
}
