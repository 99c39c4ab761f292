// The instructions of a poll. It counts down, and calls JavaScript once the counter is negative:
//
//   if (counter < 0) counter = refill(); counter -= cost
//
// Because it tests first, the counter cannot wrap, even if the module makes `refill` throw by
// filling the stack.
import { emptyBlockType, op } from '../opcodes.ts';
import type { WasmWriter } from '../wasm-bytes.ts';

/** The value to which `refill` resets the counter. */
export const pollBudget = 8_192;

export interface PollIndexes {
  /** The indexes of the added imports, which follow the module's own. */
  readonly refill: number;
  readonly counter: number;
  /** The index of an added i32 local. */
  readonly local: number;
}

/** Writes an `i32.const`, whose `value` must be less than 2^20. */
function writeConstant(write: WasmWriter, value: number): void {
  if (value < 64) write.put(op.i32Const, value);
  else write.put(op.i32Const, (value & 127) | 128, ((value >> 7) & 127) | 128, (value >> 14) & 63);
}

function writeIndexed(write: WasmWriter, code: number, index: number): void {
  write.put(code);
  write.leb(index);
}

export function writePoll(write: WasmWriter, { refill, counter }: PollIndexes, cost: number): void {
  writeIndexed(write, op.globalGet, counter);
  write.put(op.i32Const, 0, op.i32LessSigned, op.if, emptyBlockType);
  writeIndexed(write, op.call, refill);
  writeIndexed(write, op.globalSet, counter);
  write.put(op.end);
  writeIndexed(write, op.globalGet, counter);
  writeConstant(write, cost);
  write.put(op.i32Sub);
  writeIndexed(write, op.globalSet, counter);
}

/**
 * Writes the poll before an instruction whose last operand is a number of bytes. It also charges
 * each KiB.
 */
export function writeBulkPoll(write: WasmWriter, indexes: PollIndexes): void {
  writePoll(write, indexes, 1);
  writeIndexed(write, op.localTee, indexes.local);
  writeIndexed(write, op.globalGet, indexes.counter);
  writeIndexed(write, op.localGet, indexes.local);
  write.put(op.i32Const, 10, op.i32ShiftRightUnsigned, op.i32Sub);
  writeIndexed(write, op.globalSet, indexes.counter);
}

/**
 * A poll makes a tight loop four times slower. So such a loop counts its rounds in a local, and
 * leaves the loop to poll. This follows the header of `$outer`, and needs a further `end`:
 *
 *   loop $outer { poll(cost); local = rounds; loop { br_if $outer (--local == 0); body } }
 */
export function writeLeafHeader(
  write: WasmWriter,
  indexes: PollIndexes,
  cost: number,
  rounds: number,
): void {
  writePoll(write, indexes, cost);
  writeConstant(write, rounds);
  writeIndexed(write, op.localSet, indexes.local);
  write.put(op.loop, emptyBlockType);
  writeIndexed(write, op.localGet, indexes.local);
  write.put(op.i32Const, 1, op.i32Sub);
  writeIndexed(write, op.localTee, indexes.local);
  write.put(op.i32IsZero, op.brIf, 1);
}
