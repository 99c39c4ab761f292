// The rewriter's Worker. It is loaded on demand, rewrites one program, and is then terminated.
import { expose, transfer } from 'comlink';
import { tryRewrite, type RewriteResult } from './try-rewrite.ts';

export type { RewriteResult };

const rewriter = {
  async rewrite(program: Uint8Array, onProgress: (share: number) => void): Promise<RewriteResult> {
    const rewritten = await tryRewrite(program, onProgress);
    return rewritten.ok ? transfer(rewritten, [rewritten.program.buffer]) : rewritten;
  },
};

export type Rewriter = typeof rewriter;
expose(rewriter);
