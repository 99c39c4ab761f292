// Copies a branch into code that is nested differently from the original.
import type { InstructionReader } from './instruction-reader.ts';
import { op } from './opcodes.ts';
import { WasmReader, type WasmWriter } from './wasm-bytes.ts';

export const isBranch = (code: number): boolean =>
  code === op.br || code === op.brIf || code === op.brTable;

/** Writes the branch that has just been read, with each label's depth mapped by `relabel`. */
export function writeBranch(
  write: WasmWriter,
  { bytes, code, from, at }: InstructionReader,
  relabel: (depth: number) => number,
): void {
  const read = new WasmReader(bytes, from + 1);
  write.put(code);
  if (code === op.brTable) write.leb(read.leb());
  while (read.at < at) write.leb(relabel(read.leb()));
}
