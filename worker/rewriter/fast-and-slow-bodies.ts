// After asyncify, every function repeatedly checks whether the stack is rewinding. So each gets two
// bodies: the fast one omits the checks, and delegates to the slow one during a rewind. It uses a
// tail call, so that a stack of maximum depth still fits when it is rewound.
import { WasmReader, unsignedLeb, WasmWriter } from './wasm-bytes.ts';
import { InstructionReader, skipLocals } from './instruction-reader.ts';
import { op, section } from './opcodes.ts';
import { readModule, type WasmModule } from './read-module.ts';
import { writePeeled } from './loop-peeling.ts';

/** Values of asyncify's state; 0 is normal execution. */
const unwinding = 1;
const rewinding = 2;
const none = 0x40;

export function withFastAndSlowBodies(program: Uint8Array): Uint8Array {
  const module = readModule(program);
  const { bodies, functions, importedFunctions } = module;
  const state = stateOf(module);
  const own = new Set(
    [...module.exports]
      .filter(([name]) => name.startsWith('asyncify_'))
      .map(([, index]) => index - importedFunctions),
  );
  const doubled = [...bodies.keys()].flatMap((place) => {
    const reads = own.has(place) ? [] : readsOf(module, place, state);
    return reads.length > 0 ? [{ place, reads }] : [];
  });
  const secondOf = new Map(doubled.map(({ place }, at) => [place, functions.length + at]));
  const write = new WasmWriter();
  write.copy(program.subarray(0, 8));
  for (const { id, from, to } of module.sections) {
    write.put(id);
    write.sized(() => {
      if (id === section.function) {
        write.leb(bodies.length + doubled.length);
        const read = new WasmReader(program, from);
        read.skipLeb();
        write.copy(program.subarray(read.at, to));
        for (const { place } of doubled) write.leb(functions[importedFunctions + place]!);
      } else if (id === section.code) {
        const readsAt = new Map(doubled.map(({ place, reads }) => [place, reads]));
        write.leb(bodies.length + doubled.length);
        for (const [place, one] of bodies.entries())
          write.sized(() => {
            const second = secondOf.get(place);
            if (second === undefined) write.copy(program.subarray(one.from, one.to));
            else fastBody(write, module, { place, reads: readsAt.get(place)!, second, state });
          });
        for (const one of doubled) write.sized(() => slowBody(write, module, one));
      } else write.copy(program.subarray(from, to));
    });
  }
  return write.finish();
}

/** The index of asyncify's state global, found in the getter that asyncify adds. */
export function stateOf({ bytes, exports, bodies, importedFunctions }: WasmModule): number {
  const read = new InstructionReader(
    bytes,
    bodies[exports.get('asyncify_get_state')! - importedFunctions]!.from,
  );
  read.skipLeb();
  read.next();
  if (read.code !== op.globalGet)
    throw new Error('Unexpected asyncify output: asyncify_get_state does not read a global.');
  return read.index;
}

interface StateRead {
  readonly from: number;
  readonly to: number;
}

/** Where the code reads the state, except for unwind checks, which both bodies need. */
function readsOf({ bytes, bodies }: WasmModule, place: number, state: number): StateRead[] {
  const { from, to } = bodies[place]!;
  const read = new InstructionReader(bytes, from);
  skipLocals(read);
  const reads: StateRead[] = [];
  while (read.at < to) {
    read.next();
    if (read.code !== op.globalGet || read.index !== state) continue;
    const isUnwinding =
      bytes[read.at] === op.i32Const &&
      bytes[read.at + 1] === unwinding &&
      bytes[read.at + 2] === op.i32Eq;
    if (!isUnwinding) reads.push({ from: read.from, to: read.at });
  }
  return reads;
}

interface Doubled {
  readonly place: number;
  readonly reads: readonly StateRead[];
  readonly second: number;
  readonly state: number;
}

function slowBody(
  write: WasmWriter,
  { bytes, bodies }: WasmModule,
  { place, reads }: Pick<Doubled, 'place' | 'reads'>,
): void {
  const { from } = bodies[place]!;
  const read = new WasmReader(bytes, from);
  skipLocals(read);
  write.copy(bytes.subarray(from, read.at));
  writePeeled(write, bytes, read.at, new Set(reads.map((one) => one.from)));
}

function fastBody(
  write: WasmWriter,
  module: WasmModule,
  { place, reads, second, state }: Doubled,
): void {
  const { bytes, bodies, functions, signatures, importedFunctions } = module;
  const { from, to } = bodies[place]!;
  const read = new WasmReader(bytes, from);
  skipLocals(read);
  write.copy(bytes.subarray(from, read.at));
  write.put(op.globalGet, ...unsignedLeb(state), op.i32Const, rewinding, op.i32Eq, op.if, none);
  for (let param = 0; param < signatures[functions[importedFunctions + place]!]!.params; param++)
    write.put(op.localGet, ...unsignedLeb(param));
  write.put(op.returnCall, ...unsignedLeb(second), op.end);
  let copied = read.at;
  for (const one of reads) {
    write.copy(bytes.subarray(copied, one.from));
    write.put(op.i32Const, 0);
    copied = one.to;
  }
  write.copy(bytes.subarray(copied, to));
}
