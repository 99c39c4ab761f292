// The editor's interface to a language, helpers shared by all languages, and JSON support.
import type { CompletionResult } from '@codemirror/autocomplete';
import { javascript } from '@codemirror/lang-javascript';
import type { Diagnostic } from '@codemirror/lint';
import type { EditorState, Extension, Text } from '@codemirror/state';
import { hoverTooltip, type EditorView } from '@codemirror/view';
import type { TaskMember } from 'virtual:task-members';
import type { CodeError } from '../../../data/text/code/code-error.ts';
import { parseJsonField } from '../draft/parse-json-field.ts';
import type { CodeDiagnostic } from './diagnostics.ts';
import { fullSyntaxTree } from './full-syntax-tree.ts';

export interface EditorLanguage {
  readonly extensions: Extension;
  check(view: EditorView): readonly Diagnostic[];
  /** Causes of wrong results, which are shown without hovering. */
  warnings?(view: EditorView): readonly string[];
}

export function diagnosticOf({ position, message }: CodeError, doc: Text): CodeDiagnostic {
  const at = doc.line(Math.min(position.line, doc.lines)).from + position.column - 1;
  const from = Math.max(0, Math.min(at, doc.length - 1));
  return { from, to: Math.min(from + 1, doc.length), severity: 'error', message };
}

/** JSON has no completions. */
export const jsonLanguage: EditorLanguage = {
  extensions: javascript(),
  check({ state: { doc } }) {
    const json = parseJsonField(doc.toString());
    return 'message' in json
      ? [{ from: 0, to: doc.length, severity: 'error', message: json.message }]
      : [];
  },
};

const errorsMax = 3;

export function syntaxErrors({ state }: Pick<EditorView, 'state'>, language: string): Diagnostic[] {
  const { length } = state.doc;
  const found: Diagnostic[] = [];
  fullSyntaxTree(state).iterate({
    enter: ({ type, from, to }) => {
      if (type.isError && found.length < errorsMax)
        found.push({
          from: Math.max(0, Math.min(from, length - 1)),
          to: Math.min(length, Math.max(to, from + 1)),
          severity: 'error',
          message: `Invalid ${language} syntax.`,
        });
    },
  });
  return found;
}

/** A hover tooltip that documents a member of `task`. */
export const memberHelp = (
  memberAt: (
    state: EditorState,
    at: number,
  ) => { readonly from: number; readonly to: number; readonly member: TaskMember } | undefined,
): Extension =>
  hoverTooltip((view, at) => {
    const found = memberAt(view.state, at);
    if (found === undefined) return null;
    const { from, to, member } = found;
    return {
      pos: from,
      end: to,
      create: () => {
        const dom = document.createElement('div');
        dom.className = 'cm-help';
        const type = document.createElement('code');
        type.textContent = `task.${member.name}: ${member.type}`;
        dom.append(type, member.about);
        return { dom };
      },
    };
  });

/** Completes the text `before` the cursor, from its last dot, with a member of `task`. */
export const memberCompletions = (
  before: { from: number; text: string },
  members: readonly TaskMember[],
): CompletionResult => ({
  from: before.from + before.text.lastIndexOf('.') + 1,
  options: members.map(({ name, type, about, parameters }) => ({
    label: name,
    detail: parameters === null ? `: ${type}` : type.replace(/ [=-]> .*/, ''),
    info: about,
    type: parameters === null ? 'property' : 'function',
    boost: 1,
  })),
  validFor: /^\w*$/,
});
