// TypeScript and JavaScript support for the code editor: completion, hover help and diagnostics.
import type { CompletionContext } from '@codemirror/autocomplete';
import {
  javascript,
  localCompletionSource,
  scopeCompletionSource,
} from '@codemirror/lang-javascript';
import { Text } from '@codemirror/state';
import { taskMembers } from 'virtual:task-members';
import {
  checkModule as checkFunction,
  type FunctionRole,
} from '../../../client/api/check-module.ts';
import { CodeError } from '../../../data/text/code/code-error.ts';
import { toJavaScript } from '../../../data/text/code/compile-module.ts';
import { ParsedModule } from '../../../data/text/code/parsed-module.ts';
import { moduleError, parsedCharsMax } from '../draft/code-validation.ts';
import type { CodeDiagnostic } from './diagnostics.ts';
import { completionsFrom } from './editor-keys.ts';
import {
  diagnosticOf,
  memberCompletions,
  memberHelp,
  type EditorLanguage,
} from './language-support.ts';
import { globalDiagnostics, sandboxScope } from './sandbox-globals.ts';
import { analyseTask } from './task-analysis.ts';

function compile(doc: Text): string | CodeError {
  try {
    return toJavaScript(doc.toString());
  } catch (error) {
    if (error instanceof CodeError) return error;
    throw error;
  }
}

/** The offset in `to` with the same line and column. */
function translate(offset: number, from: Text, to: Text): number {
  const line = from.lineAt(Math.min(offset, from.length));
  const target = to.line(Math.min(line.number, to.lines));
  return Math.min(target.from + offset - line.from, target.to);
}

/** Analyses the document's compiled `code`, in which an enum may have made a line longer. */
function analyse(doc: Text, code: string) {
  const compiled = Text.of(code.split('\n'));
  const module = new ParsedModule(code);
  const task = analyseTask(module, taskMembers);
  const inDoc = <T extends { from: number; to: number }>(span: T): T => ({
    ...span,
    from: translate(span.from, compiled, doc),
    to: translate(span.to, compiled, doc),
  });
  return {
    remarks: [...globalDiagnostics(module), ...task.remarks].map(inDoc),
    isTask: (from: number) => task.isTask(translate(from, doc, compiled)),
    memberAt(at: number) {
      const mention = task.memberAt(translate(at, doc, compiled));
      return mention && inDoc(mention);
    },
  };
}

/** Undefined while the code has a syntax error, or is too long. */
function analysisOf(doc: Text) {
  if (doc.length > parsedCharsMax) return undefined;
  const code = compile(doc);
  return code instanceof CodeError ? undefined : analyse(doc, code);
}

/** Completes members after a dot on the task, whatever the code names it. */
export function completeTask(context: CompletionContext) {
  const before = context.matchBefore(/[\w$]+\??\.\w*/);
  if (before === null) return null;
  // A placeholder makes `task.` valid. If the code is broken elsewhere too, only the name can tell.
  const { state, pos } = context;
  const analysis = analysisOf(state.doc.replace(pos, pos, Text.of(['_'])));
  if (!(analysis?.isTask(before.from) ?? /^task\b/.test(before.text))) return null;
  return memberCompletions(before, taskMembers);
}

const completeGlobals = scopeCompletionSource(sandboxScope());

/** Reports syntax errors and misused names. */
export function checkModule(doc: Text, shape: string): CodeDiagnostic[] {
  const code = compile(doc);
  if (code instanceof CodeError) return [diagnosticOf(code, doc)];
  const { remarks } = analyse(doc, code);
  const message = code.trim() === '' ? null : moduleError(code, shape);
  if (message === null) return remarks;
  return [{ from: 0, to: doc.line(1).to, severity: 'error', message }, ...remarks];
}

/** `shape`: the signature that the module must export, for error messages. */
export const javascriptLanguage = (shape: string, role: FunctionRole = 'item'): EditorLanguage => ({
  extensions: [
    javascript({ typescript: true }),
    completionsFrom(completeTask, localCompletionSource, completeGlobals),
    memberHelp((state, at) => analysisOf(state.doc)?.memberAt(at)),
  ],
  check: ({ state }) => checkModule(state.doc, shape),
  warnings({ state }) {
    const code = compile(state.doc);
    return code instanceof CodeError ? [] : checkFunction(code, role).refusals;
  },
});

/** Apps and imported files use this, because they need no default export and get no `task`. */
export const moduleLanguage: EditorLanguage = {
  extensions: [
    javascript({ typescript: true }),
    completionsFrom(localCompletionSource, completeGlobals),
  ],
  check({ state: { doc } }) {
    const code = compile(doc);
    return code instanceof CodeError ? [diagnosticOf(code, doc)] : [];
  },
};
