// The codec Worker: processes bulk input that would block the page. No untrusted code runs here, so it is safe to expose it with comlink.
import { expose, transfer } from 'comlink';
import { ErasureCoder, type CodingAnswer, type CodingMethod, type CodingTask } from './erasure.ts';
import { packPage } from './item-pages.ts';
import { countLines } from './text-lines.ts';

const erasure = new ErasureCoder();

const codec = {
  countLines,
  packPage,

  /** Computes slices from other slices (lib/erasure). Both buffers of the result are transferred to the caller. */
  codeSlices(task: CodingTask): CodingAnswer {
    const answer = erasure.code(task);
    return transfer(answer, [answer.made, answer.slices]);
  },

  /** Whether SIMD or the scalar fallback is in use. */
  codingMethod(): CodingMethod {
    return erasure.method;
  },
};

export type Codec = typeof codec;
expose(codec);
