import { ensureSyntaxTree, syntaxTree } from '@codemirror/language';
import type { EditorState } from '@codemirror/state';

export type Tree = ReturnType<typeof syntaxTree>;

const parseMsMax = 500;

/** The editor parses incrementally, and a partial tree contains spurious errors. */
export const fullSyntaxTree = (state: EditorState): Tree =>
  ensureSyntaxTree(state, state.doc.length, parseMsMax) ?? syntaxTree(state);
