// JavaScript support for the code editor: completion, hover help and diagnostics.
import { autocompletion, type CompletionContext } from '@codemirror/autocomplete';
import {
  javascript,
  localCompletionSource,
  scopeCompletionSource,
} from '@codemirror/lang-javascript';
import type { Diagnostic } from '@codemirror/lint';
import type { EditorView } from '@codemirror/view';
import { taskMembers } from 'virtual:task-members';
import { moduleError } from '../draft/code-validation.ts';
import {
  memberHelp,
  syntaxErrors,
  memberCompletions,
  type EditorLanguage,
} from './language-support.ts';
import { analyseTask } from './task-analysis.ts';
import { globalDiagnostics, sandboxScope } from './sandbox-globals.ts';
import { ParsedModule } from '../../../data/text/code/parsed-module.ts';

/** Undefined while the code has a syntax error. */
function analysisOf(code: string) {
  try {
    const module = new ParsedModule(code);
    return { ...analyseTask(module, taskMembers), globals: globalDiagnostics(module) };
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** Completes members after a dot on the task, whatever the code names it. */
export function completeTask(context: CompletionContext) {
  const before = context.matchBefore(/[\w$]+\??\.\w*/);
  if (before === null) return null;
  // A placeholder makes `task.` valid. If the code is broken elsewhere too, only the name can tell.
  const { state, pos } = context;
  const analysis = analysisOf(`${state.sliceDoc(0, pos)}_${state.sliceDoc(pos)}`);
  if (!(analysis?.isTask(before.from) ?? /^task\b/.test(before.text))) return null;
  return memberCompletions(before, taskMembers);
}

const completeGlobals = scopeCompletionSource(sandboxScope());

/** Reports syntax errors and misused names. */
function check(view: EditorView, shape: string): Diagnostic[] {
  const { doc } = view.state;
  const text = doc.toString();
  const found: Diagnostic[] = syntaxErrors(view, 'JavaScript');
  const error = text.trim() === '' || found.length > 0 ? null : moduleError(text, shape);
  if (error !== null)
    found.push({
      from: 0,
      to: Math.min(doc.length, doc.line(1).to),
      severity: 'error',
      message: error,
    });
  const { globals = [], remarks = [] } = analysisOf(text) ?? {};
  return [...found, ...globals, ...remarks];
}

/** `shape`: the signature that the module must export, for error messages. */
export const javascriptLanguage = (shape: string): EditorLanguage => ({
  extensions: [
    javascript(),
    autocompletion({
      override: [completeTask, localCompletionSource, completeGlobals],
      icons: false,
    }),
    memberHelp((state, at) => analysisOf(state.doc.toString())?.memberAt(at)),
  ],
  check: (view) => check(view, shape),
});

/** An app has no default export, and its `task` differs from a job's. */
export const appLanguage: EditorLanguage = {
  extensions: [
    javascript(),
    autocompletion({ override: [localCompletionSource, completeGlobals], icons: false }),
  ],
  check: (view) => syntaxErrors(view, 'JavaScript'),
};
