// The codec Worker: processes bulk input that would block the page. No untrusted code runs here, so
// it is safe to expose it with comlink.
import { expose, transfer } from 'comlink';
import {
  ErasureCoder,
  type CodingResult,
  type CodingMethod,
  type CodingTask,
} from './erasure-coder.ts';
import { packPage } from './pack-item-pages.ts';
import { countLines } from './count-lines.ts';

const erasure = new ErasureCoder();

const codec = {
  countLines,
  packPage,

  /**
   * Computes slices from other slices (lib/erasure). Both buffers of the result are transferred to
   * the caller.
   */
  codeSlices(task: CodingTask): CodingResult {
    const result = erasure.code(task);
    return transfer(result, [result.made, result.slices]);
  },

  /** Whether SIMD or the scalar fallback is in use. */
  codingMethod(): CodingMethod {
    return erasure.method;
  },
};

export type Codec = typeof codec;
expose(codec);
