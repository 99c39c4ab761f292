// The code that counts polls: it decrements a global, and calls the machine when that runs out.
import { InstructionReader } from './instruction-reader.ts';
import { op } from './opcodes.ts';
import { unsignedLeb } from './wasm-bytes.ts';

const none = 0x40;

export interface PollIndexes {
  /** The global. */
  readonly counter: number;
  /** The machine's function. */
  readonly poll: number;
  /** An i32 local of the current function. */
  readonly local: number;
}

const decrement = [op.i32Const, 1, op.i32Sub];
const isNegative = [op.i32Const, 0, op.i32LessSigned];
const at = (code: number, index: number) => [code, ...unsignedLeb(index)];

export const inlinePoll = ({ counter, poll }: PollIndexes): number[] => [
  ...[...at(op.globalGet, counter), ...decrement, ...at(op.globalSet, counter)],
  ...[...at(op.globalGet, counter), ...isNegative, op.if, none, ...at(op.call, poll), op.end],
];

/**
 * A leaf loop has no calls and no inner loops. It counts in a local, and leaves the loop to poll,
 * because engines keep values in registers and unroll only where there is no call. The global is
 * written through, so it is right on every way out.
 *
 *   local = counter
 *   block $exit { loop $resume {
 *     block $poll { loop { counter = --local; br_if $poll (local < 0); body } br $exit }
 *     poll(); local = counter + 1; br $resume
 *   } }
 */
export const leafLoop = {
  /** The labels that are added around the loop. */
  labels: 3,
  /** Replaces the loop's header. */
  start: ({ counter, local }: PollIndexes): number[] => [
    ...[...at(op.globalGet, counter), ...at(op.localSet, local)],
    ...[op.block, none, op.loop, none, op.block, none, op.loop, none],
    ...[...at(op.localGet, local), ...decrement, ...at(op.localTee, local)],
    ...[...at(op.globalSet, counter), ...at(op.localGet, local), ...isNegative, op.brIf, 1],
  ],
  /** Follows the loop's `end`. The interrupted iteration starts again, and must not count twice. */
  end: ({ counter, poll, local }: PollIndexes): number[] => [
    ...[op.br, 2, op.end, ...at(op.call, poll)],
    ...[...at(op.globalGet, counter), op.i32Const, 1, op.i32Add, ...at(op.localSet, local)],
    ...[op.br, 0, op.end, op.end],
  ],
} as const;

const notInLeaves = new Set<number>([
  op.loop,
  op.call,
  op.callIndirect,
  op.wait32,
  op.wait64,
  op.notify,
]);

/** Whether the loop that `loop` has just read is a leaf, and has neither parameters nor results. */
export function isLeafLoop(loop: InstructionReader): boolean {
  if (loop.bytes[loop.from + 1] !== none) return false;
  const read = new InstructionReader(loop.bytes, loop.at);
  for (let depth = 0; depth >= 0; depth += nesting(read.code)) {
    read.next();
    if (notInLeaves.has(read.code)) return false;
  }
  return true;
}

/** How an instruction changes the number of open labels. */
export const nesting = (code: number): number =>
  code === op.block || code === op.loop || code === op.if ? 1 : code === op.end ? -1 : 0;
