// Instruments a program before asyncify: adds hidden pages at the end of its memory, makes shared
// memory private, and inserts polls into loops and recursive functions.
import {
  hiddenPages,
  machineModule,
  type StoppableMetadata,
} from '../../web/data/values/wasi/stoppable-format.ts';
import { WasmReader, signedLeb, unsignedLeb, WasmWriter } from './wasm-bytes.ts';
import { InstructionReader, NotStoppable } from './instruction-reader.ts';
import { op, section } from './opcodes.ts';
import {
  readElementSegment,
  readConstExpression,
  readNumberType,
  readModule,
  type WasmModule,
} from './read-module.ts';
import { NanFinder, writeCanonical, type FloatType } from './canonical-nans.ts';
import { recursiveFunctions } from './find-recursive-functions.ts';
import { inlinePoll, isLeafLoop, leafLoop, nesting } from './polls.ts';
import { isBranch, writeBranch } from './relabel-branch.ts';

export interface InstrumentedProgram {
  readonly program: Uint8Array;
  readonly facts: Omit<StoppableMetadata, 'version'>;
}

const i32 = 0x7f;
const i64 = 0x7e;
const signature = (params: readonly number[], results: readonly number[]) => [
  0x60,
  params.length,
  ...params,
  results.length,
  ...results,
];

/** The functions that the program imports from the machine. */
const machineImports = [
  { name: 'poll', type: signature([], []) },
  { name: 'wait32', type: signature([i32, i32, i64], [i32]) },
  { name: 'wait64', type: signature([i32, i64, i64], [i32]) },
  { name: 'notify', type: signature([i32, i32], [i32]) },
] as const;

/**
 * An atomic instruction adds a static offset to its address, but the import takes the effective
 * address.
 */
const withOffset = (importIndex: number, more: number): number[] => [
  ...[op.localGet, 0, op.localGet, more + 1, op.i32Add],
  ...Array.from({ length: more }, (_, at) => [op.localGet, at + 1]).flat(),
  ...[op.call, ...unsignedLeb(importIndex)],
];
/** Functions that replace instructions. `code` receives the index of the first machine import. */
const helpers = [
  {
    type: signature([i32, i32, i64, i32], [i32]),
    locals: [],
    code: (first: number) => withOffset(first + 1, 2),
  },
  {
    type: signature([i32, i64, i64, i32], [i32]),
    locals: [],
    code: (first: number) => withOffset(first + 2, 2),
  },
  {
    type: signature([i32, i32, i32], [i32]),
    locals: [],
    code: (first: number) => withOffset(first + 3, 1),
  },
  {
    // memory.grow: the previous size without the hidden pages, or -1 on failure.
    type: signature([i32], [i32]),
    locals: [1, i32],
    code: () => [
      ...[
        op.localGet,
        0,
        op.memoryGrow,
        0,
        op.localTee,
        1,
        op.localGet,
        1,
        op.i32Const,
        hiddenPages,
        op.i32Sub,
      ],
      ...[op.localGet, 1, op.i32Const, ...signedLeb(-1), op.i32Eq, op.select],
    ],
  },
] as const;
const helperOf = new Map<number, number>([
  [op.wait32, 0],
  [op.wait64, 1],
  [op.notify, 2],
  [op.memoryGrow, 3],
]);

/** @throws NotStoppable */
export function instrumentProgram(program: Uint8Array): InstrumentedProgram {
  const module = readModule(program);
  const write = new WasmWriter();
  const types = module.signatures.length;
  const [first, counter] = [module.importedFunctions, module.globals.length];
  const moved = (index: number) => (index < first ? index : index + machineImports.length);
  const helper = (position: number) => module.functions.length + machineImports.length + position;
  const sites = analyseFunctions(module);
  const names = module.globals.flatMap((changes, index) =>
    changes ? [{ name: `${machineModule}.${index}`, index }] : [],
  );
  names.push({ name: `${machineModule}.counter`, index: counter });
  let memory: StoppableMetadata['memory'] = null;

  const read = new WasmReader(program);
  const copyTo = (to: number) => {
    write.copy(program.subarray(read.at, to));
    read.at = to;
  };
  /** Writes a vector's length plus `more`, then calls `old` for each existing entry. */
  const list = (more: number, old: () => void) => {
    const count = read.at === 0 ? 0 : read.leb();
    write.leb(count + more);
    for (let left = count; left > 0; left--) old();
  };
  const withMoved = (index: number, from: number, to: number) => {
    copyFrom(from);
    write.leb(moved(index));
    copied = to;
  };
  let copied = 0;
  const copyFrom = (to: number) => {
    write.copy(program.subarray(copied, to));
    copied = to;
  };
  /** Copies what `pass` reads, with function indexes renumbered. */
  const copying = (pass: () => void) => {
    copied = read.at;
    pass();
    copyFrom(read.at);
  };
  const limits = () => {
    const flags = read.byte();
    if ((flags & ~3) !== 0)
      throw new NotStoppable('has a memory with 64-bit addresses. Build it for wasm32.');
    const min = read.leb() + hiddenPages;
    const max = (flags & 1) === 1 ? Math.min(read.leb() + hiddenPages, 65_536) : 65_536;
    if (min > max)
      throw new NotStoppable(
        'reserves all addressable memory, which leaves none to save its stack.',
      );
    write.put(1);
    write.leb(min);
    write.leb(max);
    return { min, max };
  };

  const writers: Readonly<Record<number, (to: number) => void>> = {
    [section.type]: (to) => {
      list(machineImports.length + helpers.length, () => undefined);
      copyTo(to);
      for (const { type } of [...machineImports, ...helpers]) write.put(...type);
    },
    [section.import]: () => {
      list(machineImports.length, () => {
        const from = read.at;
        read.text();
        read.text();
        const kind = read.byte();
        write.copy(program.subarray(from, read.at));
        if (kind === 2) memory = limits();
        else if (kind === 0) write.leb(read.leb());
        else write.put(read.byte(), read.byte());
      });
      for (const [position, { name }] of machineImports.entries()) {
        write.text(machineModule);
        write.text(name);
        write.put(0);
        write.leb(types + position);
      }
    },
    [section.function]: () => {
      list(helpers.length, () => write.leb(read.leb()));
      for (const position of helpers.keys()) write.leb(types + machineImports.length + position);
    },
    [section.memory]: () => list(0, limits),
    [section.global]: () => {
      list(1, () =>
        copying(() => {
          read.at += 2;
          readConstExpression(read, withMoved);
        }),
      );
      // The counter starts at its maximum, because a module may run code during instantiation,
      // before the machine can respond.
      write.put(i32, 1, op.i32Const, ...signedLeb(0x7f_ff_ff_ff), op.end);
    },
    [section.export]: () => {
      list(names.length, () => {
        const from = read.at;
        read.text();
        const kind = read.byte();
        write.copy(program.subarray(from, read.at));
        const index = read.leb();
        write.leb(kind === 0 ? moved(index) : index);
      });
      for (const { name, index } of names) {
        write.text(name);
        write.put(3);
        write.leb(index);
      }
    },
    [section.start]: () => write.leb(moved(read.leb())),
    [section.element]: () => list(0, () => copying(() => readElementSegment(read, withMoved))),
    [section.code]: () => {
      write.leb(module.bodies.length + helpers.length);
      for (const [position, site] of sites.entries())
        write.sized(() =>
          writeBody(module, position, site, { write, moved, helper, first, counter }),
        );
      for (const { locals, code } of helpers)
        write.sized(() => write.put(locals.length / 2, ...locals, ...code(first), op.end));
    },
  };

  write.copy(program.subarray(0, 8));
  for (const id of order) {
    const there = module.sections.find((one) => one.id === id);
    const writer = writers[id];
    if (there === undefined && (writer === undefined || !added.has(id))) continue;
    write.put(id);
    read.at = there?.from ?? 0;
    write.sized(() => (writer === undefined ? copyTo(there!.to) : writer(there?.to ?? 0)));
  }
  return {
    program: write.finish(),
    facts: { globals: names.map(({ name }) => name), counter: names.at(-1)!.name, memory },
  };
}

/** The required section order. Custom sections are dropped. */
const order = [1, 2, 3, 4, 5, 13, 6, 7, 8, 9, 12, 10, 11];
const added = new Set<number>([section.import, section.global]);

interface FunctionInfo {
  /** The function is recursive, directly or indirectly. */
  readonly recurs: boolean;
  readonly nans: ReadonlyMap<number, FloatType>;
}

function analyseFunctions({
  bytes,
  bodies,
  functions,
  signatures,
  importedFunctions,
  inTables,
}: WasmModule): FunctionInfo[] {
  // An indirect call may reach any table entry with its signature, so one extra node in the call
  // graph stands for all of them.
  const groups = new Map<string, number>();
  const calls: number[][] = bodies.map(() => []);
  const group = (type: number) => {
    const { key } = signatures[type]!;
    let position = groups.get(key);
    if (position === undefined) groups.set(key, (position = calls.push([]) - 1));
    return position;
  };
  for (const index of new Set(inTables))
    if (index >= importedFunctions)
      calls[group(functions[index]!)]!.push(index - importedFunctions);
  const nans = bodies.map(({ from, to }, position) => {
    const read = new InstructionReader(bytes, from);
    for (let left = read.leb(); left > 0; left--) {
      read.skipLeb();
      readNumberType(read);
    }
    const called = new Set<number>();
    const finder = new NanFinder();
    while (read.at < to) {
      read.next();
      finder.visit(read.code, read.at);
      if (read.code === op.call && read.index >= importedFunctions)
        called.add(read.index - importedFunctions);
      if (read.code === op.callIndirect) called.add(group(read.index));
    }
    calls[position]!.push(...called);
    return finder.found;
  });
  const recursive = recursiveFunctions(calls);
  return nans.map((found, position) => ({ recurs: recursive.has(position), nans: found }));
}

interface BodyContext {
  readonly write: WasmWriter;
  readonly moved: (index: number) => number;
  readonly helper: (position: number) => number;
  /** The index of the first machine import. */
  readonly first: number;
  readonly counter: number;
}

function writeBody(
  { bytes, bodies, functions, signatures, importedFunctions }: WasmModule,
  position: number,
  site: FunctionInfo,
  numbers: BodyContext,
): void {
  const { write, moved, helper, first, counter } = numbers;
  const { from, to } = bodies[position]!;
  const read = new InstructionReader(bytes, from);
  let copied = from;
  const copyTo = (at: number) => {
    write.copy(bytes.subarray(copied, at));
    copied = at;
  };

  const groups = read.leb();
  const floats = [...new Set(site.nans.values())];
  write.leb(groups + floats.length + 1);
  copied = read.at;
  let locals = signatures[functions[importedFunctions + position]!]!.params;
  for (let left = groups; left > 0; left--) {
    locals += read.leb();
    read.at++;
  }
  copyTo(read.at);
  for (const type of floats) write.put(1, { f32: 0x7d, f64: 0x7c, f32x4: 0x7b, f64x2: 0x7b }[type]);
  write.put(1, i32);
  const polling = { counter, poll: first, local: locals + floats.length };
  if (site.recurs) write.put(...inlinePoll(polling));
  /** The open labels of the current leaf loop, including its own; 0 outside of one. */
  let leafLabels = 0;

  while (read.at < to) {
    read.next();
    const { code } = read;
    const instead = helperOf.get(code);
    if (code === op.call) {
      copyTo(read.from + 1);
      write.leb(moved(read.index));
      copied = read.at;
    } else if (instead !== undefined) {
      copyTo(read.from);
      if (code !== op.memoryGrow) write.put(op.i32Const, ...signedLeb(read.offset | 0));
      write.put(op.call, ...unsignedLeb(helper(instead)));
      copied = read.at;
    } else if (code === op.memorySize) {
      copyTo(read.at);
      write.put(op.i32Const, hiddenPages, op.i32Sub);
    } else if (code === op.loop && isLeafLoop(read)) {
      copyTo(read.from);
      write.put(...leafLoop.start(polling));
      copied = read.at;
      leafLabels = 1;
    } else if (code === op.loop) {
      copyTo(read.at);
      write.put(...inlinePoll(polling));
    } else if (leafLabels > 0 && isBranch(code)) {
      copyTo(read.from);
      writeBranch(write, read, (depth) => (depth < leafLabels ? depth : depth + leafLoop.labels));
      copied = read.at;
    } else if (leafLabels > 0 && (leafLabels += nesting(code)) === 0) {
      copyTo(read.at);
      write.put(...leafLoop.end(polling));
    }
    const nan = site.nans.get(read.at);
    if (nan !== undefined) {
      copyTo(read.at);
      writeCanonical(write, nan, locals + floats.indexOf(nan));
    }
  }
  copyTo(to);
}
