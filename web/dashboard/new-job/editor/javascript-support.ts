// JavaScript support for the code editor: completion, hover help and diagnostics.
import { autocompletion, type Completion, type CompletionContext } from '@codemirror/autocomplete';
import {
  javascript,
  localCompletionSource,
  scopeCompletionSource,
} from '@codemirror/lang-javascript';
import type { Diagnostic } from '@codemirror/lint';
import type { EditorState } from '@codemirror/state';
import type { EditorView } from '@codemirror/view';
import { taskMembers } from 'virtual:task-members';
import { moduleError } from '../draft/code-validation.ts';
import { memberHelp, syntaxErrors, type EditorLanguage } from './language-support.ts';
import { analyseTask, type TaskAnalysis, type Tree } from './task-analysis.ts';
import { globalDiagnostics, sandboxScope, type NameUse } from './sandbox-globals.ts';
import { fullSyntaxTree } from './full-syntax-tree.ts';

/** Cached per syntax tree, and shared by completion, help and diagnostics. */
let lastAnalysis: { readonly tree: Tree; readonly reading: TaskAnalysis } | undefined;
function analysisOf(state: EditorState): TaskAnalysis {
  const tree = fullSyntaxTree(state);
  if (lastAnalysis?.tree !== tree)
    lastAnalysis = { tree, reading: analyseTask(tree, state.doc.toString(), taskMembers) };
  return lastAnalysis.reading;
}

const completions = taskMembers.map(({ name, type, about, parameters }): Completion => ({
  label: name,
  detail: parameters === null ? `: ${type}` : type.replace(/ => .*/, ''),
  info: about,
  type: parameters === null ? 'property' : 'function',
  boost: 1,
}));

/** Completes members after a dot on the task, whatever the code names it. */
function completeTask(context: CompletionContext) {
  const before = context.matchBefore(/[\w$]+\??\.\w*/);
  if (before === null) return null;
  const name = /^[\w$]+/.exec(before.text)![0];
  if (!analysisOf(context.state).isTask(before.from, before.from + name.length)) return null;
  return {
    from: before.from + before.text.lastIndexOf('.') + 1,
    options: completions,
    validFor: /^\w*$/,
  };
}

const completeGlobals = scopeCompletionSource(sandboxScope());

/** Reports syntax errors and misused names. */
function check(view: EditorView, shape: string): Diagnostic[] {
  const { doc } = view.state;
  const text = doc.toString();
  const found: Diagnostic[] = syntaxErrors(view, 'JavaScript');
  const names: NameUse[] = [];
  const declared = new Set<string>();
  fullSyntaxTree(view.state).iterate({
    enter: ({ name, from, to, node }) => {
      if (name === 'VariableDefinition') declared.add(text.slice(from, to));
      else if (name === 'VariableName')
        names.push({ name: text.slice(from, to), from, to, of: null });
      else if (name === 'PropertyName' && node.parent?.name === 'MemberExpression') {
        const object = node.parent.firstChild;
        names.push({
          name: text.slice(from, to),
          from,
          to,
          of: object?.name === 'VariableName' ? text.slice(object.from, object.to) : '',
        });
      }
    },
  });
  const error = text.trim() === '' || found.length > 0 ? null : moduleError(text, shape);
  if (error !== null)
    found.push({
      from: 0,
      to: Math.min(doc.length, doc.line(1).to),
      severity: 'error',
      message: error,
    });
  return [...found, ...globalDiagnostics(names, declared), ...analysisOf(view.state).remarks];
}

/** `shape`: the signature that the module must export, for error messages. */
export const javascriptLanguage = (shape: string): EditorLanguage => ({
  extensions: [
    javascript(),
    autocompletion({
      override: [completeTask, localCompletionSource, completeGlobals],
      icons: false,
    }),
    memberHelp((state, at) => analysisOf(state).memberAt(at)),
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
