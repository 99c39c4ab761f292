// Loop peeling for the slow body, which rewinds the stack. Only the iteration in which a loop
// resumes needs the slow code; later ones run a fast copy. Otherwise a function that was running at
// a pause would stay slow until it returns.
//
//   loop { slow }   becomes   block $exit { block $next { slow; br $exit } loop { fast } }
import type { WasmWriter } from './wasm-bytes.ts';
import { InstructionReader } from './instruction-reader.ts';
import { op } from './opcodes.ts';
import { isBranch, writeBranch } from './relabel-branch.ts';

const none = 0x40;

/**
 * Copies the instructions of a function, which start at `from`. `rewindChecks`: where the code
 * reads asyncify's state to ask whether it is rewinding, which the fast copies never are.
 */
export function writePeeled(
  write: WasmWriter,
  bytes: Uint8Array,
  from: number,
  rewindChecks: ReadonlySet<number>,
): void {
  const read = new InstructionReader(bytes, from);
  /** For each open label of the original, its nesting level in the copy. */
  const levels: number[] = [];
  const relabel = (depth: number) => levels.at(-1)! - levels.at(-1 - depth)!;

  /** Up to the `end` of a block whose label is at `level`. */
  function block(level: number, isFast: boolean): void {
    levels.push(level);
    for (read.next(); read.code !== op.end; read.next()) {
      const { code, from: start, at: end } = read;
      if (code === op.loop && !isFast && bytes[start + 1] === none) peel(level);
      else if (code === op.block || code === op.loop || code === op.if) {
        write.copy(bytes.subarray(start, end));
        block(level + 1, isFast);
        write.put(op.end);
      } else if (isBranch(code)) writeBranch(write, read, relabel);
      else if (isFast && rewindChecks.has(start)) write.put(op.i32Const, 0);
      else write.copy(bytes.subarray(start, end));
    }
    levels.pop();
  }

  function peel(level: number): void {
    const body = read.at;
    write.put(op.block, none, op.block, none);
    block(level + 2, false);
    write.put(op.br, 1, op.end, op.loop, none);
    read.at = body;
    block(level + 2, true);
    write.put(op.end, op.end);
  }

  block(0, false);
  write.put(op.end);
}
