// The Worker of the self-test in web/adapters/sandbox/stop-test.ts.
import { emptyBlockType, op, section } from '../rewriter/opcodes.ts';
import { pollWebAssembly } from './wasm-termination.ts';

export interface SpinRequest {
  readonly lock: string;
  readonly withPolls: boolean;
  readonly shape: 'loop' | 'tail calls';
  readonly warmUpMs: number;
  readonly spinMs: number;
}

const [i32, f64, toFloat, add, squareRoot, catchAll] = [0x7f, 0x7c, 0xb8, 0xa0, 0x9f, 2];
const sized = (...bytes: number[]) => [bytes.length, ...bytes];

/** A module whose only export is this function from an i32 to an f64. */
const moduleOf = (...body: number[]) =>
  Uint8Array.from([
    ...[0, 0x61, 0x73, 0x6d, 1, 0, 0, 0],
    ...[section.type, ...sized(1, 0x60, 1, i32, 1, f64)],
    ...[section.function, ...sized(1, 0)],
    ...[section.export, ...sized(1, 0, 0, 0)],
    ...[section.code, ...sized(1, ...sized(...body))],
  ]);

const spinners = {
  // The square roots depend on each other, so the loop takes about as long in every tier of the
  // compiler. The handler would restart it if a termination could be caught.
  //
  //   spin(n) { for (;;) try { do x = sqrt(x + n); while (--n); return x } catch {} }
  loop: moduleOf(
    ...[1, 1, f64, op.loop, emptyBlockType, op.tryTable, emptyBlockType, 1, catchAll, 0],
    ...[op.loop, emptyBlockType, op.localGet, 1, op.localGet, 0, toFloat, add, squareRoot],
    ...[op.localSet, 1, op.localGet, 0, op.i32Const, 1, op.i32Sub, op.localTee, 0, op.brIf, 0],
    ...[op.end, op.end, op.end, op.localGet, 1, op.end],
  ),
  //   spin(n) { if (n) return spin(n - 1); return n }
  'tail calls': moduleOf(
    ...[0, op.localGet, 0, op.if, emptyBlockType, op.localGet, 0, op.i32Const, 1, op.i32Sub],
    ...[op.returnCall, 0, op.end, op.localGet, 0, toFloat, op.end],
  ),
};
const sampleRounds = 500_000;

function run({ withPolls, shape, warmUpMs, spinMs }: SpinRequest): void {
  if (withPolls) pollWebAssembly(WebAssembly);
  const { exports } = new WebAssembly.Instance(new WebAssembly.Module(spinners[shape]));
  const spin = exports[''] as (rounds: number) => number;
  // WebKit can stop code that it still interprets, so the loop has to be compiled first.
  let fastestMs = Infinity;
  for (const until = performance.now() + warmUpMs; performance.now() < until;) {
    const before = performance.now();
    spin(sampleRounds);
    // The clock may step by a whole millisecond.
    fastestMs = Math.min(fastestMs, Math.max(1, performance.now() - before));
  }
  postMessage(Date.now());
  spin(Math.ceil((sampleRounds * spinMs) / fastestMs));
}

addEventListener('message', ({ data }: MessageEvent<SpinRequest>) => {
  // Only the end of the Worker releases the lock.
  const hold = () => new Promise(() => run(data));
  navigator.locks.request(data.lock, hold).catch(() => postMessage(undefined));
});
