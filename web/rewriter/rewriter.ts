// The rewriter as a Worker. It is loaded only where a program is to be rewritten, rewrites one, and is ended.
import { expose, transfer } from 'comlink';
import { tryRewrite, type Rewritten } from './rewritten.ts';

export type { Rewritten };

const rewriter = {
  async rewrite(program: Uint8Array, onProgress: (share: number) => void): Promise<Rewritten> {
    const rewritten = await tryRewrite(program, onProgress);
    return rewritten.ok ? transfer(rewritten, [rewritten.program.buffer]) : rewritten;
  },
};

export type Rewriter = typeof rewriter;
expose(rewriter);
