// Makes a compiled program stoppable (web/data/values/wasi/stoppable-format.ts says what that is).
// Binaryen's asyncify lets a program unwind its stack and rewind it later; the stages before and
// after it are ours.
import {
  stoppableVersion,
  appendStoppableMetadata,
} from '../../web/data/values/wasi/stoppable-format.ts';
import { withBranchHints } from './branch-hints.ts';
import { instrumentProgram } from './instrument.ts';
import { withFastAndSlowBodies } from './fast-and-slow-bodies.ts';

/** Binaryen's passes: from its JavaScript build in a browser, from the native one in a terminal. */
export interface BinaryenPasses {
  asyncify(program: Uint8Array): Uint8Array;
  /**
   * Must accept tail calls, and must not inline: that would merge each function's two bodies again.
   */
  optimize(program: Uint8Array): Uint8Array;
}

/**
 * `onProgress` receives the completed fraction.
 * @throws NotStoppable if the program uses an unsupported feature
 */
export function rewriteWith(
  passes: BinaryenPasses,
  program: Uint8Array,
  onProgress?: (share: number) => void,
): Uint8Array<ArrayBuffer> {
  const { program: prepared, facts } = instrumentProgram(program);
  onProgress?.(0.05);
  const stoppable = passes.asyncify(prepared);
  onProgress?.(0.6);
  const optimized = passes.optimize(withFastAndSlowBodies(stoppable));
  return appendStoppableMetadata(withBranchHints(optimized, facts.counter), {
    version: stoppableVersion,
    ...facts,
  });
}
