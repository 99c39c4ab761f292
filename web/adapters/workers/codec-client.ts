// Client for the Workers that prepare large inputs and compute the erasure code.
import type { Codec } from '../../../worker/codec/codec-worker.ts';
import type { CodingMethod } from '../../../worker/codec/erasure-coder.ts';
import { packPage, type PackedPage } from '../../../worker/codec/pack-item-pages.ts';
import type { Tables } from '../../../worker/codec/tables-worker.ts';
import { inspectValue } from '../../lib/encoding/inspect-value.ts';
import { isBuffer } from '../../lib/encoding/node-buffers.ts';
import type { LineCount, LineScanState } from '../../lib/encoding/line-count.ts';
import type { Clock, Coder } from '../../platform/ports.ts';
import { workerCalls } from './worker-calls.ts';
import { workerCoder } from './worker-erasure-coder.ts';

export interface CodecClient {
  countLines(bytes: Uint8Array, before: LineScanState): Promise<LineCount>;
  packPage(values: readonly unknown[], bytesMax: number, itemBytesMax: number): Promise<PackedPage>;
  readonly packTable: Tables['packTable'];
  readonly summarizeTable: Tables['summarizeTable'];
  readonly coder: Coder;
  /**
   * Whether slices have been coded with SIMD or with scalar arithmetic, which is about twenty times
   * slower.
   */
  codingMethod(): Promise<CodingMethod>;
}

const callMsMax = 30_000;
const tableMsMax = 600_000;
const timeoutMessage = 'Preparing the input timed out. Try again with a smaller input.';

/** On its way to the Worker, an instance of a class or a Buffer would lose its class unnoticed. */
function survivesCloning(value: unknown): boolean {
  if (typeof value !== 'object') return true;
  const { refusal, binary } = inspectValue(value);
  return refusal === undefined && !binary.some(isBuffer);
}

export function codecClient(clock: Clock): CodecClient {
  const { call } = workerCalls<Codec>(
    clock,
    () =>
      new Worker(new URL('../../../worker/codec/codec-worker.ts', import.meta.url), {
        type: 'module',
      }),
  );
  const tables = workerCalls<Tables>(
    clock,
    () =>
      new Worker(new URL('../../../worker/codec/tables-worker.ts', import.meta.url), {
        type: 'module',
      }),
  );
  return {
    countLines: (bytes, before) =>
      call(async (codec) => codec.countLines(bytes, before), callMsMax, timeoutMessage),
    packPage: (values, bytesMax, itemBytesMax) =>
      values.every(survivesCloning)
        ? call(
            async (codec) => codec.packPage([...values], bytesMax, itemBytesMax),
            callMsMax,
            timeoutMessage,
          )
        : packPage(values, bytesMax, itemBytesMax),
    packTable: (...args) =>
      tables.call(async (worker) => worker.packTable(...args), tableMsMax, timeoutMessage),
    summarizeTable: (...args) =>
      tables.call(async (worker) => worker.summarizeTable(...args), tableMsMax, timeoutMessage),
    codingMethod: () => call(async (codec) => codec.codingMethod(), callMsMax, timeoutMessage),
    coder: workerCoder((run, msMax, late) => call(run, msMax, late)),
  };
}
