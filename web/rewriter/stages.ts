// Makes a compiled program stoppable (web/kernel/lib/stoppable.ts says what that is). Binaryen's asyncify lets a program unwind its stack
// and rewind it later; the stages before and after it are ours.
import { stoppableVersion, withFacts } from '../kernel/lib/stoppable.ts';
import { prepare } from './prepare.ts';
import { withTwoBodies } from './two-bodies.ts';

/** Binaryen's passes: from its JavaScript build in a browser, from the native one in a terminal. */
export interface Passes {
  asyncify(program: Uint8Array): Uint8Array;
  /** Must accept tail calls, and must not inline: that would merge each function's two bodies again. */
  optimize(program: Uint8Array): Uint8Array;
}

/**
 * `onProgress` receives the completed fraction.
 * @throws NotStoppable if the program uses an unsupported feature
 */
export function rewriteWith(passes: Passes, program: Uint8Array, told?: (share: number) => void): Uint8Array<ArrayBuffer> {
  const { program: prepared, facts } = prepare(program);
  told?.(0.05);
  const stoppable = passes.asyncify(prepared);
  told?.(0.6);
  return withFacts(passes.optimize(withTwoBodies(stoppable)), { version: stoppableVersion, ...facts });
}
