// Python support for the code editor: completion, hover help and diagnostics.
import type { CompletionContext } from '@codemirror/autocomplete';
import { globalCompletion, localCompletionSource, python } from '@codemirror/lang-python';
import { indentUnit } from '@codemirror/language';
import type { EditorState } from '@codemirror/state';
import { taskMembers, type TaskMember } from 'virtual:task-members';
import { pythonSyntaxError } from '../../../data/text/code/python-syntax.ts';
import { pythonError } from '../draft/code-validation.ts';
import { completionsFrom } from './editor-keys.ts';
import {
  diagnosticOf,
  memberHelp,
  syntaxErrors,
  memberCompletions,
  type EditorLanguage,
} from './language-support.ts';
import { analysePython } from './python-analysis.ts';
import { fullSyntaxTree } from './full-syntax-tree.ts';

/** Translates a TypeScript signature to Python's type names. */
const toPythonType = (type: string) =>
  type
    .replaceAll(/\bnumber\b/g, 'float')
    .replaceAll(/\bstring\b/g, 'str')
    .replaceAll(/\bvoid\b/g, 'None')
    .replaceAll(/\bunknown\b/g, 'object')
    .replaceAll(/\bUint8Array\b/g, 'bytes')
    .replaceAll(/Promise<(\w+)>/g, '$1')
    .replaceAll('=>', '->');
/** Python reads files synchronously and cannot be aborted, so it has no `signal`. */
const members = taskMembers
  .filter(({ name }) => name !== 'signal')
  .map((member): TaskMember => ({ ...member, type: toPythonType(member.type) }));

const analysisOf = (state: EditorState) =>
  analysePython(fullSyntaxTree(state), state.doc.toString(), members);

/** Lezer's grammar lacks floats such as `1.`, so it checks `10`, which is as long, in their place. */
function withoutTrailingPoints(state: EditorState): EditorState {
  const points = state.doc.toString().matchAll(/(?<![\w.])\d[\d_]*\.(?!\w)/g);
  const changes = [...points].map(({ index, 0: float }) => ({
    from: index + float.length - 1,
    to: index + float.length,
    insert: '0',
  }));
  return state.update({ changes }).state;
}

function completeTask(context: CompletionContext) {
  const before = context.matchBefore(/\w+\.\w*/);
  if (before === null || !analysisOf(context.state).tasks.has(before.text.split('.', 1)[0]!))
    return null;
  return memberCompletions(before, members);
}

/** `name`: the function that the code must define. */
export const pythonLanguage = (name: 'run' | 'reduce'): EditorLanguage => ({
  extensions: [
    python(),
    indentUnit.of('    '),
    completionsFrom(completeTask, localCompletionSource, globalCompletion),
    memberHelp((state, at) => analysisOf(state).memberAt(at)),
  ],
  check({ state }) {
    const { remarks, hasMixedTabs } = analysisOf(state);
    // Mixed tabs break the parse, so further syntax errors would be noise.
    if (hasMixedTabs) return remarks;
    const certain = pythonSyntaxError(state.doc.toString());
    const errors = certain
      ? [diagnosticOf(certain, state.doc)]
      : syntaxErrors({ state: withoutTrailingPoints(state) }, 'Python');
    const error =
      errors.length > 0 || state.doc.length === 0 ? null : pythonError(state.doc.toString(), name);
    return [
      ...errors,
      ...(error === null
        ? []
        : [{ from: 0, to: state.doc.line(1).to, severity: 'error' as const, message: error }]),
      ...remarks,
    ];
  },
});
