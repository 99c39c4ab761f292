// A `Coder` that runs on the calling thread, for tests and the simulator, which have no Worker.
import { encodeScalar, recoverScalar } from '../../lib/erasure/scalar-coder.ts';
import type { Coder } from '../../platform/ports.ts';

export const testCoder: Coder = {
  async encode(segment, k, n) {
    return encodeScalar(segment, k, n);
  },
  async recover(slices, k, n, wanted) {
    return recoverScalar(slices, k, n, wanted);
  },
};
