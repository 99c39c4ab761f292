// Rewrites a program, and turns what can go wrong into a value.
import { NotStoppable } from './instructions.ts';

export type Rewritten =
  | { readonly ok: true; readonly program: Uint8Array<ArrayBuffer> }
  /** `problem` goes on after the program's name. */
  | { readonly ok: false; readonly problem: string };

export async function tryRewrite(program: Uint8Array, onProgress: (share: number) => void): Promise<Rewritten> {
  try {
    // Binaryen awaits while it is loaded, and what a Worker is asked before anybody listens is lost.
    const { rewrite } = await import('./rewrite.ts');
    return { ok: true, program: rewrite(program, onProgress) };
  } catch (thrown) {
    if (thrown instanceof NotStoppable) return { ok: false, problem: thrown.message };
    return { ok: false, problem: `is more than the rewriter can take in (${thrown instanceof Error ? thrown.message : String(thrown)}).` };
  }
}
