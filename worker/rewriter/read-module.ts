// Reads the sections and index spaces of a WebAssembly module, without decoding function bodies.
import { WasmReader } from './wasm-bytes.ts';
import { InstructionReader, unsupportedFeatures, NotStoppable } from './instruction-reader.ts';
import { op, section } from './opcodes.ts';

export interface Section {
  readonly id: number;
  readonly from: number;
  readonly to: number;
}

export interface Signature {
  readonly params: number;
  /** Equal for equal signatures. */
  readonly key: string;
}

export interface WasmModule {
  readonly bytes: Uint8Array;
  readonly sections: readonly Section[];
  readonly signatures: readonly Signature[];
  /** The signature of each function, the imported ones first. */
  readonly functions: readonly number[];
  readonly importedFunctions: number;
  /** Whether each global is mutable. */
  readonly globals: readonly boolean[];
  /** The indexes of exported functions and globals. */
  readonly exports: ReadonlyMap<string, number>;
  /** Functions that can be called through a table. */
  readonly inTables: readonly number[];
  /** The body of each defined function, starting with its locals. */
  readonly bodies: readonly Omit<Section, 'id'>[];
}

export function readModule(bytes: Uint8Array): WasmModule {
  const sections: Section[] = [];
  const signatures: Signature[] = [];
  const functions: number[] = [];
  const globals: boolean[] = [];
  const exports = new Map<string, number>();
  const inTables: number[] = [];
  const bodies: Omit<Section, 'id'>[] = [];
  let importedFunctions = 0;
  const read = new WasmReader(bytes, 8);
  const each = (one: () => void) => {
    for (let left = read.leb(); left > 0; left--) one();
  };
  const readers: Readonly<Record<number, () => void>> = {
    [section.type]: () => each(() => signatures.push(signature(read))),
    [section.import]: () =>
      each(() => {
        readImport(read, functions, globals);
        importedFunctions = functions.length;
      }),
    [section.function]: () => each(() => functions.push(read.leb())),
    [section.global]: () =>
      each(() => {
        globals.push(readGlobalMutability(read));
        readConstExpression(read);
      }),
    [section.export]: () =>
      each(() => {
        const name = read.text();
        const kind = read.byte();
        const index = read.leb();
        if (kind === 0 || kind === 3) exports.set(name, index);
      }),
    [section.element]: () => each(() => readElementSegment(read, (index) => inTables.push(index))),
    [section.code]: () =>
      each(() => {
        const size = read.leb();
        bodies.push({ from: read.at, to: read.at + size });
        read.at += size;
      }),
  };
  while (read.at < bytes.length) {
    const id = read.byte();
    const size = read.leb();
    const [from, to] = [read.at, read.at + size];
    sections.push({ id, from, to });
    readers[id]?.();
    read.at = to;
  }
  return {
    bytes,
    sections,
    signatures,
    functions,
    importedFunctions,
    globals,
    exports,
    inTables,
    bodies,
  };
}

function signature(read: WasmReader): Signature {
  if (read.byte() !== 0x60) throw new NotStoppable(unsupportedFeatures.collected);
  const from = read.at;
  const params = read.leb();
  for (let left = params; left > 0; left--) readNumberType(read);
  for (let left = read.leb(); left > 0; left--) readNumberType(read);
  return { params, key: read.bytes.subarray(from, read.at).join() };
}

function readImport(read: WasmReader, functions: number[], globals: boolean[]): void {
  read.text();
  read.text();
  const kind = read.byte();
  if (kind === 0) functions.push(read.leb());
  else if (kind === 2) skipLimits(read);
  else if (kind === 3) globals.push(readGlobalMutability(read));
  else throw new NotStoppable('imports a table or an exception tag.');
}

/** Asyncify can save numbers and vectors, but not references. */
export function readNumberType(read: WasmReader): number {
  const type = read.byte();
  if (type < vector) throw new NotStoppable(unsupportedFeatures.references);
  return type;
}

function skipLimits(read: WasmReader): void {
  const flags = read.byte();
  read.skipLeb();
  if ((flags & 1) === 1) read.skipLeb();
}

const vector = 0x7b;
function readGlobalMutability(read: WasmReader): boolean {
  const type = readNumberType(read);
  const changes = read.byte() === 1;
  // JavaScript cannot read or write a vector global.
  if (changes && type === vector) throw new NotStoppable(unsupportedFeatures.references);
  return changes;
}

/** Reads a constant expression, and reports each function that it refers to. */
export function readConstExpression(
  read: WasmReader,
  refersTo: (index: number, from: number, to: number) => void = () => undefined,
): void {
  const code = new InstructionReader(read.bytes, read.at);
  code.initial = true;
  do {
    code.next();
    if (code.code === op.refFunc) refersTo(code.index, code.from + 1, code.at);
  } while (code.code !== op.end);
  read.at = code.at;
}

/** Reads an element segment, and reports each function index with its byte range. */
export function readElementSegment(
  read: WasmReader,
  holds: (index: number, from: number, to: number) => void,
): void {
  const kind = read.leb();
  const isActive = (kind & 1) === 0;
  const areExpressions = (kind & 4) === 4;
  if (isActive && (kind & 2) === 2) read.skipLeb();
  if (isActive) readConstExpression(read);
  if ((kind & 3) !== 0) read.at++;
  for (let left = read.leb(); left > 0; left--) {
    const from = read.at;
    if (areExpressions) readConstExpression(read, holds);
    else holds(read.leb(), from, read.at);
  }
}
