// Marks the branches that poll, unwind or rewind as unlikely, in the standard branch hint section.
// An engine then moves that code and its register spills off the hot path, or ignores the section.
import { stateOf } from './fast-and-slow-bodies.ts';
import { InstructionReader, skipLocals } from './instruction-reader.ts';
import { op, section } from './opcodes.ts';
import { readModule, type WasmModule } from './read-module.ts';
import { WasmWriter } from './wasm-bytes.ts';

const branchHintSection = 'metadata.code.branch_hint';
/** A hint's size and value. */
const unlikely = [1, 0];

/** Must be the last stage, because hints refer to byte offsets. `counter` is an export name. */
export function withBranchHints(program: Uint8Array, counter: string): Uint8Array {
  const module = readModule(program);
  const globals = { state: stateOf(module), counter: module.exports.get(counter)! };
  // The hints must precede the code.
  const before = module.sections[module.sections.findIndex(({ id }) => id === section.code) - 1]!;
  const write = new WasmWriter();
  write.copy(program.subarray(0, before.to));
  write.put(section.custom);
  write.sized(() => {
    write.text(branchHintSection);
    write.leb(module.bodies.length);
    for (const place of module.bodies.keys()) {
      const offsets = unlikelyBranches(module, place, globals);
      write.leb(module.importedFunctions + place);
      write.leb(offsets.length);
      for (const offset of offsets) {
        write.leb(offset);
        write.put(...unlikely);
      }
    }
  });
  write.copy(program.subarray(before.to));
  return write.finish();
}

/** The offsets of the branches on `state == n`, where n is not normal, and on `counter < 0`. */
function unlikelyBranches(
  { bytes, bodies }: WasmModule,
  place: number,
  { state, counter }: { readonly state: number; readonly counter: number },
): number[] {
  const { from, to } = bodies[place]!;
  const read = new InstructionReader(bytes, from);
  read.rewritten = true;
  skipLocals(read);
  const offsets: number[] = [];
  /** Consumes the next instruction if it is a `code`. */
  const accept = (code: number) => {
    if (bytes[read.at] !== code) return false;
    read.next();
    return true;
  };
  while (read.at < to) {
    read.next();
    const { code, index } = read;
    // A leaf loop writes the counter, and then tests its own copy.
    const isGlobal = code === op.globalGet || (code === op.globalSet && accept(op.localGet));
    if (!isGlobal || !accept(op.i32Const)) continue;
    const isRare =
      read.index === 0
        ? index === counter && accept(op.i32LessSigned)
        : index === state && accept(op.i32Eq);
    accept(op.localTee);
    if (isRare && (accept(op.if) || accept(op.brIf))) offsets.push(read.from - from);
  }
  return offsets;
}
