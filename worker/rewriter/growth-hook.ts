// Makes a program call its host after each `memory.grow`, before it can write to the new pages. The
// call goes through a table of its own, so no index changes and saved states stay valid.
import { ifDecodable, InstructionReader, skipLocals } from './instruction-reader.ts';
import { op, section } from './opcodes.ts';
import { readModule, type WasmModule } from './read-module.ts';
import { unsignedLeb, WasmReader, WasmWriter } from './wasm-bytes.ts';

const exportName = 'lull.grown';
const funcref = 0x70;
const procedureType = [0x60, 0, 0];

/** Exports its import: a table accepts only WebAssembly functions. */
const adapterBytes = [
  [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0],
  [section.type, 4, 1, ...procedureType],
  [section.import, 5, 1, 0, 0, 0, 0],
  [section.export, 4, 1, 0, 0, 0],
].flat();
let adapter: WebAssembly.Module | undefined;

export function setGrowthHook(exports: WebAssembly.Exports, hook: () => void): void {
  const table = exports[exportName];
  if (!(table instanceof WebAssembly.Table)) return;
  adapter ??= new WebAssembly.Module(Uint8Array.from(adapterBytes));
  table.set(0, new WebAssembly.Instance(adapter, { '': { '': hook } }).exports['']);
}

/** `program` must be valid. Code that the rewriter cannot decode is left as it is. */
export function withGrowthHook(program: Uint8Array<ArrayBuffer>): Uint8Array<ArrayBuffer> {
  const module = ifDecodable(() => readModule(program));
  if (module === undefined) return program;
  const sections = [...module.sections];
  if (!sections.some(({ id }) => id === section.table)) {
    const at = sections.findIndex(({ id }) => id > section.table);
    sections.splice(at, 0, { id: section.table, from: 0, to: 0 });
  }
  const tables = sections.find(({ id }) => id === section.table)!;
  const table = unsignedLeb(new WasmReader(program.subarray(tables.from, tables.to)).leb());
  const call = [
    // The table is still empty while a start function runs.
    [op.i32Const, 0, op.tableGet, ...table, op.refIsNull, op.if, 0x40, op.else],
    [op.i32Const, 0, op.callIndirect, ...unsignedLeb(module.signatures.length), ...table, op.end],
  ].flat();
  const appended: Readonly<Record<number, readonly number[]>> = {
    [section.type]: procedureType,
    [section.table]: [funcref, 0, 1],
    [section.export]: [exportName.length, ...new TextEncoder().encode(exportName), 1, ...table],
  };
  const write = new WasmWriter();
  write.copy(program.subarray(0, 8));
  for (const { id, from, to } of sections) {
    write.put(id);
    write.sized(() => {
      if (id === section.code) return writeBodies(module, call, write);
      const read = new WasmReader(program.subarray(from, to));
      if (id in appended) write.leb(read.leb() + 1);
      write.copy(read.bytes.subarray(read.at));
      return write.put(...(appended[id] ?? []));
    });
  }
  return write.finish();
}

function writeBodies({ bytes, bodies }: WasmModule, call: number[], write: WasmWriter): void {
  write.leb(bodies.length);
  for (const { from, to } of bodies) {
    const body = bytes.subarray(from, to);
    const sites = (mayGrow(body) && ifDecodable(() => growthSites(body))) || [];
    write.leb(body.length + sites.length * call.length);
    let copied = 0;
    for (const site of sites) {
      write.copy(body.subarray(copied, site));
      write.put(...call);
      copied = site;
    }
    write.copy(body.subarray(copied));
  }
}

/** Spares nearly all functions the decoding. */
function mayGrow(body: Uint8Array): boolean {
  for (let at = body.indexOf(op.memoryGrow); at >= 0; at = body.indexOf(op.memoryGrow, at + 1))
    if (body[at + 1] === 0) return true;
  return false;
}

/** The offset after each `memory.grow`. */
function growthSites(body: Uint8Array): number[] {
  const read = new InstructionReader(body);
  read.rewritten = true;
  const sites: number[] = [];
  for (skipLocals(read); read.at < body.length;) {
    read.next();
    if (read.code === op.memoryGrow) sites.push(read.at);
  }
  return sites;
}
