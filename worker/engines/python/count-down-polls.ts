// CPython's eval loop counts down between its polls for signals, but `PyErr_CheckSignals` calls
// JavaScript every time, which for large integers is at every digit. The build makes it count too.

/**
 * Positions in one build of Pyodide. For another, disassemble it (`llvm-objdump -d`), and find the
 * two functions that call the import `_Py_CheckEmscriptenSignals_Helper`.
 */
const known = {
  sha256: 'e14d49ceca9b4a0e274ea918f3a898de2d3880b6e5573a6cfe1a2267ecc70329',
  /**
   * The file offsets of `_Py_CheckEmscriptenSignals`, where it is inlined in the check for signals.
   */
  poll: { start: 0x381c5a, end: 0x381c90 },
  /** The function index of `_Py_CheckEmscriptenSignalsPeriodically`. */
  periodicPoll: 5209,
  /** The addresses of `_Py_emscripten_signal_clock` and `Py_EMSCRIPTEN_SIGNAL_HANDLING`. */
  clock: 3582288,
  isEnabled: 4002196,
};
const nop = 0x01;

/** Encodes a number as LEB128, padded to four bytes, which read the same signed and unsigned. */
const leb128 = (n: number) => [0, 7, 14].map((shift) => ((n >> shift) & 127) | 128).concat(n >> 21);
const constant = (n: number) => [0x41, ...leb128(n)];
const load = (address: number) => [...constant(address), 0x28, 2, 0];

/** The periodic poll, with its usual case inlined. */
const countdown = [
  [...load(known.clock), 0x04, 0x40], // if (clock)
  [...constant(known.clock), ...load(known.clock), ...load(known.isEnabled)],
  [0x6b, 0x36, 2, 0], //   clock -= isEnabled
  [0x05, 0x10, ...leb128(known.periodicPoll), 0x0b], // else periodicPoll()
].flat();

/**
 * Patches the interpreter in place. Nothing moves, so a snapshot of the original interpreter fits
 * the result.
 */
export function countDownPolls(wasm: Uint8Array, sha256: string): Uint8Array {
  if (sha256 !== known.sha256)
    throw new Error('Pyodide has changed. Update the positions in count-down-polls.ts.');
  const patched = new Uint8Array(wasm).fill(nop, known.poll.start, known.poll.end);
  patched.set(countdown, known.poll.start);
  return patched;
}
