// Browsers replace a WebAssembly function with its optimised code only between calls, and a whole
// item is one call of CPython's eval loop. So the build makes a long call leave the loop now and
// then, between two instructions, and continue in a new call:
//
//   the original call      saves the registers, and repeats a continuation until that has a result
//     a continuation       restores them, runs for a while, saves them, and returns `unfinished`
//
// A continuation uses the original's frame on the C stack, so Python notices nothing.
import { emptyBlockType, op, section } from '../../rewriter/opcodes.ts';
import { ModuleEditor } from '../../rewriter/termination/module-editor.ts';
import { signedLeb, unsignedLeb } from '../../rewriter/wasm-bytes.ts';

/** Positions in `_PyEval_EvalFrameDefault`, in the build that count-down-polls.ts checks for. */
const known = {
  index: 3793,
  stackPointerGlobal: 280,
  /** The offset in its C frame of an array that no instruction leaves anything in. */
  scratch: 208,
  // These are file offsets.
  body: 0x1be2fd,
  /** Where a null `tstate` leads, which would be fatal. Three blocks further out, the loops begin. */
  withoutThread: 0x1be57d,
  /** The label `error`. One block further out, the dispatch begins. */
  error: 0x1be5ea,
  /** The end of JUMP_BACKWARD_NO_JIT and the start of RESUME_CHECK: every loop and every call. */
  ticks: [0x1ca33c, 0x1cdba5],
};

/** The last two are new. */
const local = {
  ...{ thread: 0, frame: 1, nextInstruction: 3, stack: 4, stackAtError: 9, codeUnit: 11 },
  ...{ cFrame: 15, stackAtDispatch: 29, ticks: 47, isContinuation: 48 },
};

/** They take between a millisecond and a tenth of a second, unless C code takes most of the time. */
export const ticksPerCall = 2 ** 16;
/** No object has this address. */
const unfinished = 1;

const get = (index: number) => [op.localGet, index];
const set = (index: number) => [op.localSet, index];
const constant = (value: number) => [op.i32Const, ...signedLeb(value)];
const slot = (index: number) => [2, ...unsignedLeb(known.scratch + 4 * index)];
const save = (index: number, from: number) => [get(local.cFrame), get(from), 0x36, slot(index)];
const restore = (index: number, to: number) => [get(local.cFrame), 0x28, slot(index), set(to)];
const callSelf = [op.call, unsignedLeb(known.index)];
const when = (...body: Code[]) => [op.if, emptyBlockType, body, op.end];
type Code = number | readonly Code[];

const leave: Code = [
  [get(local.ticks), constant(1), op.i32Add, op.localTee, local.ticks],
  [constant(ticksPerCall), op.i32Eq],
  when(
    [local.thread, local.frame, local.nextInstruction, local.stack].map((one, i) => save(i, one)),
    [get(local.isContinuation), when(constant(unfinished), op.return)],
    [op.loop, emptyBlockType],
    [constant(0), get(local.cFrame), constant(0), callSelf],
    [op.localTee, local.frame, constant(unfinished), op.i32Eq, op.brIf, 0, op.end],
    [get(local.frame), op.return],
  ),
];

/** A continuation gets no thread, and the C frame in place of Python's. */
const enter: Code = [
  [get(local.frame), op.localTee, local.cFrame],
  [op.globalSet, unsignedLeb(known.stackPointerGlobal)],
  [local.thread, local.frame, local.nextInstruction, local.stackAtDispatch].map((one, i) =>
    restore(i, one),
  ),
  [get(local.nextInstruction), 0x2f, 1, 0, set(local.codeUnit)], // i32.load16_u
  [constant(1), set(local.isContinuation), constant(0), op.br, 3],
];

/**
 * V8 guesses the targets of indirect calls, and discards the optimised code after a wrong guess. It
 * makes no such guesses after a `catch`, even one that is never reached.
 */
const forbidGuesses: Code = [
  [get(local.frame), op.i32IsZero],
  when(
    [op.try, emptyBlockType, constant(0), constant(0), constant(0), callSelf, op.drop],
    [op.catchAll, op.rethrow, 0, op.end],
  ),
];

/** The way to the dispatch leads past `error`, where a real error always has a stack. */
const skipError: Code = [get(local.stackAtError), op.i32IsZero, when(constant(1), op.br, 2)];

/** No index or address changes, so a snapshot of the original interpreter fits the result. */
export function reenterEvalLoop(wasm: Uint8Array): Uint8Array {
  const editor = new ModuleEditor(wasm);
  const { read, write } = editor;
  const insert = (at: number, code: Code) => {
    editor.flush(at);
    write.put(...bytesOf(code));
  };
  for (read.at = 8; read.byte() !== section.code;) read.at = read.count() + read.at;
  editor.resize((sectionEnd) => {
    read.at = known.body;
    editor.resize((bodyEnd) => {
      for (let groups = editor.shift(0, 1); groups > 0; groups--, read.byte()) read.leb();
      insert(read.at, [2, 0x7f]); // two more locals of type i32
      insert(known.withoutThread, [forbidGuesses, enter]);
      insert(known.error, skipError);
      for (const at of known.ticks) insert(at, leave);
      read.at = bodyEnd;
    });
    read.at = sectionEnd;
  });
  editor.flush(wasm.length);
  return write.finish();
}

const bytesOf = (code: Code): number[] =>
  typeof code === 'number' ? [code] : code.flatMap(bytesOf);
