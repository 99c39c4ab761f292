import { ensureSyntaxTree, syntaxTree } from '@codemirror/language';
import type { EditorState } from '@codemirror/state';
import type { Tree } from './task-check.ts';

const parseMsMax = 500;

/** The editor parses only as far as it had time for, and a tree that breaks off has errors that the code does not have. */
export const wholeTree = (state: EditorState): Tree => ensureSyntaxTree(state, state.doc.length, parseMsMax) ?? syntaxTree(state);
