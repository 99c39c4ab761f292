// Rewrites a program, and returns a failure as a value instead of throwing.
import { NotStoppable } from './instruction-reader.ts';

export type RewriteResult =
  | { readonly ok: true; readonly program: Uint8Array<ArrayBuffer> }
  /** `error` continues a sentence that starts with the program's name. */
  | { readonly ok: false; readonly error: string };

export async function tryRewrite(
  program: Uint8Array,
  onProgress: (share: number) => void,
): Promise<RewriteResult> {
  try {
    // Imported lazily: Binaryen uses top-level await, and a Worker loses messages that arrive
    // before it listens.
    const { rewrite } = await import('./rewrite.ts');
    return { ok: true, program: rewrite(program, onProgress) };
  } catch (thrown) {
    if (thrown instanceof NotStoppable) return { ok: false, error: thrown.message };
    return {
      ok: false,
      error: `could not be rewritten (${thrown instanceof Error ? thrown.message : String(thrown)}).`,
    };
  }
}
