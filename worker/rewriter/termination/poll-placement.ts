// Places the polls in one function, so that no path runs more than `pathMax` instructions without
// one. Code can repeat only by a branch to a loop, or by a call. So each loop polls at its start,
// and each function before its first call.
import { InstructionDecoder } from '../instruction-decoder.ts';
import { emptyBlockType, op } from '../opcodes.ts';
import { Undecodable } from '../wasm-bytes.ts';
import type { ModuleEditor } from './module-editor.ts';
import {
  pollBudget,
  writeBulkPoll,
  writeLeafHeader,
  writePoll,
  type PollIndexes,
} from './poll-code.ts';

const Lengths = Int32Array;

export const pathMax = 512;
/**
 * The weight of the code that a function may run before its first poll. A call weighs more, and so
 * pays for that.
 */
const freeWeight = 48;
/**
 * A leaf loop is charged this many polls, and may then run as many times `pathMax` instructions.
 */
const leafCost = 8;

const isCall = (code: number) => code >= op.call && code <= op.returnCallRef;
const isThrow = (code: number) => code >= op.throw && code <= op.throwRef;
const isBulk = (code: number) =>
  code === op.memoryInit || code === op.memoryCopy || code === op.memoryFill;
/** Whether the instruction can take any time. It then uses up the whole budget. */
const isSlow = (code: number) =>
  isThrow(code) ||
  code === op.memoryGrow ||
  code === op.structNew ||
  code === op.structNewDefault ||
  (code >= op.tableInit && code <= op.tableFill) ||
  (code >= op.notify && code <= op.wait64);
const opensBlock = (code: number) =>
  (code >= op.block && code <= op.if) || code === op.try || code === op.tryTable;
const closesBlock = (code: number) => code === op.end || code === op.delegate;
const startsArm = (code: number) => code === op.else || code === op.catch || code === op.catchAll;
const neverContinues = (code: number) =>
  code === op.unreachable ||
  code === op.br ||
  code === op.brTable ||
  code === op.return ||
  code === op.returnCall ||
  code === op.returnCallIndirect ||
  code === op.returnCallRef ||
  isThrow(code);
const weightOf = (code: number) =>
  isCall(code) ? freeWeight + 1 : closesBlock(code) || startsArm(code) ? 0 : 1;

/**
 * The number of instructions of the loop that has just been read, or 0 if it is not a leaf. A leaf
 * is short, and has no parameters, results, inner loops, handlers or instructions that need a poll.
 */
function leafLength({ bytes, from, at }: InstructionDecoder): number {
  if (bytes[from + 1] !== emptyBlockType) return 0;
  const read = new InstructionDecoder(bytes, at);
  for (let length = 1, depth = 0; length <= pathMax; length++) {
    read.next();
    const { code } = read;
    if (code === op.block || code === op.if) depth++;
    else if (opensBlock(code) || isCall(code) || isBulk(code) || isSlow(code)) return 0;
    else if (closesBlock(code) && depth-- === 0) return length;
  }
  return 0;
}

/**
 * Renumbers the function or global that the last instruction names, to make room for the imports.
 */
export function shiftIndex(edit: ModuleEditor, added: Omit<PollIndexes, 'local'>): void {
  const { code, from } = edit.read;
  const isGlobal = code === op.globalGet || code === op.globalSet;
  if (!isGlobal && code !== op.call && code !== op.returnCall && code !== op.refFunc) return;
  edit.read.at = from + 1;
  edit.shift(isGlobal ? added.counter : added.refill, 1);
}

export class PollPlacement {
  readonly #edit: ModuleEditor;
  readonly #indexes: PollIndexes;
  /** The weight of the longest path from a poll to here. */
  #path = pathMax - freeWeight;
  /** The innermost open block. The function itself is block 0. */
  #depth = 0;
  /** For each open block, the longest path that branches to it. */
  readonly #branches: Int32Array;
  /** For each open `if`, the path that skips its first arm. */
  readonly #skips: Int32Array;
  /** The block of the open leaf loop, or 0. */
  #leaf = 0;

  /** The reader must be at the function's first instruction, and the function ends at `end`. */
  constructor(edit: ModuleEditor, indexes: PollIndexes, end: number) {
    this.#edit = edit;
    this.#indexes = indexes;
    this.#branches = new Lengths(end - edit.read.at);
    this.#skips = new Lengths(end - edit.read.at);
  }

  run(): void {
    const { read } = this.#edit;
    // Each call has to clear the locals.
    if (this.#indexes.local > pathMax) this.#poll(read.at, pollBudget >> 4);
    while (this.#depth >= 0) {
      read.next();
      const { code, from } = read;
      const weight = weightOf(code);
      if (isBulk(code)) this.#pollBulk(from);
      else if (isSlow(code)) this.#poll(from, pollBudget + 1);
      else if (this.#path + weight > pathMax) this.#poll(from, 1);
      this.#path += weight;
      this.#follow(code);
      if (neverContinues(code)) this.#omitDeadCode();
    }
  }

  #follow(code: number): void {
    const { read } = this.#edit;
    if (code >= op.localGet && code <= op.localTee) {
      if (read.index >= this.#indexes.local) throw new Undecodable('an unknown local');
    } else if (opensBlock(code)) this.#open(code);
    else if (startsArm(code)) this.#startArm(code);
    else if (closesBlock(code)) this.#close();
    else if (
      code === op.br ||
      code === op.brIf ||
      code === op.brOnNull ||
      code === op.brOnNonNull
    ) {
      read.at = read.from + 1;
      this.#branch();
    } else if (code === op.brTable) {
      read.at = read.from + 1;
      for (let left = read.count(); left >= 0; left--) this.#branch();
    } else shiftIndex(this.#edit, this.#indexes);
  }

  #open(code: number): void {
    // An exception can come from anywhere, so its handler has to poll first.
    if (code === op.tryTable)
      this.#edit.read.forEachHandler((label) => this.#reach(label, pathMax));
    this.#depth++;
    this.#branches[this.#depth] = 0;
    this.#skips[this.#depth] = code === op.if ? this.#path : 0;
    if (code === op.loop) this.#startLoop();
  }

  #startLoop(): void {
    const length = leafLength(this.#edit.read);
    if (length === 0) return this.#poll(this.#edit.read.at, 1);
    this.#edit.flush();
    writeLeafHeader(this.#edit.write, this.#indexes, leafCost, ((leafCost * pathMax) / length) | 0);
    this.#leaf = this.#depth;
    this.#path = 0;
  }

  #startArm(code: number): void {
    this.#reach(0, this.#path);
    this.#path = code === op.else ? this.#skips[this.#depth]! : pathMax;
    this.#skips[this.#depth] = 0;
  }

  #close(): void {
    this.#reach(0, this.#path);
    this.#reach(0, this.#skips[this.#depth]!);
    this.#path = this.#branches[this.#depth]!;
    if (this.#leaf > 0 && this.#leaf === this.#depth) {
      this.#edit.flush();
      this.#edit.write.put(op.end);
      this.#leaf = 0;
    }
    this.#depth--;
  }

  /** Reads a label. One that leaves a leaf loop has to pass the added loop too. */
  #branch(): void {
    const label =
      this.#leaf > 0 ? this.#edit.shift(this.#depth - this.#leaf + 1, 1) : this.#edit.read.leb();
    this.#reach(label, this.#path);
  }

  #reach(label: number, path: number): void {
    if (label > this.#depth) throw new Undecodable('an unknown label');
    if (this.#branches[this.#depth - label]! < path) this.#branches[this.#depth - label] = path;
  }

  /**
   * WebKit reads unreachable code with a second parser. If that took an immediate for an
   * instruction, a loop could hide there, so the browser never gets to see such code.
   */
  #omitDeadCode(): void {
    const { read } = this.#edit;
    this.#edit.flush();
    for (let depth = 0; ;) {
      read.next();
      if (depth === 0 && (closesBlock(read.code) || startsArm(read.code))) break;
      if (opensBlock(read.code)) depth++;
      else if (closesBlock(read.code)) depth--;
    }
    read.at = read.from;
    this.#edit.omit();
    this.#path = 0;
  }

  #poll(at: number, cost: number): void {
    this.#edit.flush(at);
    writePoll(this.#edit.write, this.#indexes, cost);
    this.#path = 0;
  }

  #pollBulk(at: number): void {
    this.#edit.flush(at);
    writeBulkPoll(this.#edit.write, this.#indexes);
    this.#path = 0;
  }
}
