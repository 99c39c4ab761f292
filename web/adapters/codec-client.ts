// Client for the Workers that prepare large inputs and compute the erasure code.
import type { Codec } from '../../worker/codec.ts';
import type { CodingMethod } from '../../worker/erasure.ts';
import type { PackedPage } from '../../worker/item-pages.ts';
import type { Tables } from '../../worker/tables.ts';
import type { LineCount, TextSoFar } from '../kernel/lib/line-count.ts';
import type { Clock, Coder } from '../kernel/platform.ts';
import { workerCalls } from './worker-calls.ts';
import { workerCoder } from './worker-coder.ts';

export interface CodecClient {
  countLines(bytes: Uint8Array, before: TextSoFar): Promise<LineCount>;
  packPage(values: readonly unknown[], bytesMax: number, itemBytesMax: number): Promise<PackedPage>;
  readonly packTable: Tables['packTable'];
  readonly summarizeTable: Tables['summarizeTable'];
  readonly coder: Coder;
  /** Whether slices have been coded with SIMD or with scalar arithmetic, which is about twenty times slower. */
  codingMethod(): Promise<CodingMethod>;
}

const callMsMax = 30_000;
const tableMsMax = 600_000;
const tooLate = 'Preparing the input timed out. Try again with a smaller input.';

export function codecClient(clock: Clock): CodecClient {
  const { call } = workerCalls<Codec>(clock, () => new Worker(new URL('../../worker/codec.ts', import.meta.url), { type: 'module' }));
  const tables = workerCalls<Tables>(clock, () => new Worker(new URL('../../worker/tables.ts', import.meta.url), { type: 'module' }));
  return {
    countLines: (bytes, before) => call(async (codec) => codec.countLines(bytes, before), callMsMax, tooLate),
    packPage: (values, bytesMax, itemBytesMax) =>
      call(async (codec) => codec.packPage([...values], bytesMax, itemBytesMax), callMsMax, tooLate),
    packTable: (...asked) => tables.call(async (worker) => worker.packTable(...asked), tableMsMax, tooLate),
    summarizeTable: (...asked) => tables.call(async (worker) => worker.summarizeTable(...asked), tableMsMax, tooLate),
    codingMethod: () => call(async (codec) => codec.codingMethod(), callMsMax, tooLate),
    coder: workerCoder((run, msMax, late) => call(run, msMax, late)),
  };
}
