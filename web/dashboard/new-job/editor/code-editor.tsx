// CodeMirror in a shadow root, where it uses adopted style sheets. The site's CSP allows those, but
// not <style> elements.
import { closeBrackets, closeBracketsKeymap } from '@codemirror/autocomplete';
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import {
  bracketMatching,
  HighlightStyle,
  indentOnInput,
  syntaxHighlighting,
} from '@codemirror/language';
import { linter, lintKeymap } from '@codemirror/lint';
import { EditorState, Transaction } from '@codemirror/state';
import { drawSelection, EditorView, keymap, lineNumbers } from '@codemirror/view';
import { tags } from '@lezer/highlight';
import { useEffect, useRef, useState } from 'react';
import { parsedCharsMax } from '../draft/code-validation.ts';
import type { CodeLanguage } from '../draft/runtime-forms.ts';
import { javascriptLanguage, moduleLanguage } from './javascript-support.ts';
import { tabKey } from './editor-keys.ts';
import { jsonLanguage } from './language-support.ts';
import { pythonLanguage } from './python-support.ts';

const theme = EditorView.theme({
  '&': {
    font: '13px / 1.55 var(--mono)',
    color: 'var(--ink)',
    background: 'var(--bg)',
    border: '1px solid var(--code-edge)',
    borderRadius: '9px',
    overflow: 'hidden',
  },
  '&.cm-focused': { outline: '2px solid var(--tide-ink)', outlineOffset: '2px' },
  '.cm-scroller': {
    fontFamily: 'inherit',
    lineHeight: 'inherit',
    maxHeight: 'var(--code-height-max)',
    overflow: 'auto',
  },
  // A click below the last line must reach the text too.
  '.cm-content, .cm-gutter': { minHeight: 'var(--code-height)' },
  '.cm-content': { caretColor: 'var(--ink)', padding: '8px 0' },
  '.cm-cursor': { borderLeftColor: 'var(--ink)' },
  '&.cm-focused > .cm-scroller > .cm-selectionLayer .cm-selectionBackground, .cm-selectionBackground':
    { background: 'var(--tide-soft)' },
  '.cm-gutters': { background: 'var(--bg)', border: '0', color: 'var(--mute)' },
  '.cm-matchingBracket, &.cm-focused .cm-matchingBracket': {
    background: 'var(--tide-soft)',
    outline: '1px solid var(--tide-half)',
  },
  '.cm-tooltip': {
    background: 'var(--panel)',
    color: 'var(--ink)',
    border: '1px solid var(--edge)',
    borderRadius: '9px',
    maxWidth: 'min(420px, 95vw)',
    overflow: 'hidden',
  },
  '.cm-tooltip.cm-tooltip-autocomplete > ul': { font: '13px / 1.5 var(--mono)' },
  '.cm-tooltip.cm-tooltip-autocomplete > ul > li': { padding: '3px 10px' },
  '.cm-tooltip-autocomplete ul li[aria-selected]': {
    background: 'var(--tide-soft)',
    color: 'var(--ink)',
  },
  '.cm-completionDetail': { color: 'var(--mute)', fontStyle: 'normal' },
  '.cm-completionInfo, .cm-help': {
    padding: '6px 10px',
    font: '13px / 1.45 system-ui, sans-serif',
  },
  '.cm-help code': { font: '13px / 1.5 var(--mono)', display: 'block' },
  '.cm-diagnostic': { padding: '5px 10px', font: '13px / 1.45 system-ui, sans-serif', border: '0' },
  '.cm-lintRange-error': { backgroundImage: 'none', textDecoration: 'underline wavy var(--coral)' },
  '.cm-lintRange-warning': {
    backgroundImage: 'none',
    textDecoration: 'underline wavy var(--dusk)',
  },
  '.cm-lintRange-info': { backgroundImage: 'none', textDecoration: 'underline dotted var(--tide)' },
});

const colours = HighlightStyle.define([
  { tag: [tags.keyword, tags.modifier, tags.operatorKeyword], color: 'var(--coral-ink)' },
  { tag: [tags.string, tags.special(tags.string), tags.regexp], color: 'var(--tide-ink)' },
  { tag: [tags.number, tags.bool, tags.null], color: 'var(--dusk-ink)' },
  { tag: tags.typeName, color: 'var(--dusk-ink)', fontStyle: 'italic' },
  { tag: tags.comment, color: 'var(--mute)', fontStyle: 'italic' },
  {
    tag: [
      tags.function(tags.definition(tags.variableName)),
      tags.definition(tags.function(tags.variableName)),
    ],
    fontWeight: '600',
  },
]);

/**
 * Handles typing over a selection. Chromium would copy the old text's style as an inline style,
 * which violates the CSP. Brackets and quotes are left to `closeBrackets`, which wraps the
 * selection.
 */
const typeOver = EditorView.domEventHandlers({
  beforeinput(event, view) {
    const { data, inputType } = event;
    if (
      inputType !== 'insertText' ||
      data === null ||
      view.composing ||
      view.state.selection.main.empty
    )
      return false;
    if (/^[([{'"`]$/.test(data)) return false;
    event.preventDefault();
    view.dispatch({
      ...view.state.replaceSelection(data),
      userEvent: 'input.type',
      scrollIntoView: true,
    });
    return true;
  },
});

/** CodeMirror ignores the page's scroll padding, and so leaves the cursor under a sticky bar. */
const followCursor = EditorView.updateListener.of(({ transactions, view }) => {
  if (!transactions.some(({ scrollIntoView }) => scrollIntoView)) return;
  requestAnimationFrame(() =>
    view.dom.querySelector('.cm-cursor-primary')?.scrollIntoView({ block: 'nearest' }),
  );
});

const languages = {
  js: javascriptLanguage('(item, task) => result'),
  reduce: javascriptLanguage('(values, task) => value', 'reduce'),
  python: pythonLanguage('run'),
  pythonReduce: pythonLanguage('reduce'),
  module: moduleLanguage,
  json: jsonLanguage,
} as const;

export interface CodeEditorProps {
  readonly label: string;
  /** Names the text, if the editor shows several in turn. Each keeps its cursor and history. */
  readonly path: string;
  readonly value: string;
  readonly lines: number;
  readonly wrong: boolean;
  readonly hint: string;
  readonly language: CodeLanguage;
  readonly onChange: (value: string) => void;
  /** Must not change. */
  readonly onWarnings: (warnings: readonly string[]) => void;
}

export function CodeEditor({
  label,
  path,
  value,
  lines,
  wrong,
  hint,
  language,
  onChange,
  onWarnings,
}: CodeEditorProps) {
  const host = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView | null>(null);
  const [hiddenStates] = useState(() => new Map<string, EditorState>());
  const changed = useRef(onChange);
  changed.current = onChange;
  useEffect(() => {
    const element = host.current!;
    const root = element.shadowRoot ?? element.attachShadow({ mode: 'open', delegatesFocus: true });
    const support = languages[language];
    const check = (checked: EditorView) => {
      if (checked.state.doc.length > parsedCharsMax) {
        onWarnings([]);
        return [];
      }
      onWarnings(support.warnings?.(checked) ?? []);
      return support.check(checked);
    };
    const key = `${language} ${path}`;
    const editor = new EditorView({
      root,
      parent: root,
      state:
        hiddenStates.get(key) ??
        EditorState.create({
          doc: value,
          extensions: [
            theme,
            syntaxHighlighting(colours),
            lineNumbers(),
            EditorView.lineWrapping,
            history(),
            drawSelection(),
            indentOnInput(),
            bracketMatching(),
            closeBrackets(),
            support.extensions,
            typeOver,
            followCursor,
            tabKey,
            linter(check, { delay: 400 }),
            keymap.of([...closeBracketsKeymap, ...historyKeymap, ...lintKeymap, ...defaultKeymap]),
            EditorView.contentAttributes.of({
              'aria-label': label,
              // Already focusable; this tells accessibility checkers that the region can be scrolled
              // by keyboard.
              tabindex: '0',
              spellcheck: 'false',
              autocapitalize: 'off',
              autocorrect: 'off',
            }),
            EditorView.updateListener.of(({ transactions, state }) => {
              const isEdit = (each: Transaction) =>
                each.docChanged && !each.annotation(Transaction.remote);
              if (transactions.some(isEdit)) changed.current(state.doc.toString());
            }),
          ],
        }),
    });
    view.current = editor;
    return () => {
      view.current = null;
      hiddenStates.set(key, editor.state);
      editor.destroy();
    };
    // oxlint-disable-next-line react/exhaustive-deps -- the editor owns its text; the next effect applies outside changes
  }, [language, path]);
  useEffect(() => {
    const editor = view.current;
    if (editor === null) return;
    if (editor.state.doc.toString() !== value)
      editor.dispatch({
        changes: { from: 0, to: editor.state.doc.length, insert: value },
        annotations: Transaction.remote.of(true),
      });
    editor.contentDOM.setAttribute('aria-description', hint);
    editor.contentDOM.setAttribute('aria-invalid', String(wrong));
    // oxlint-disable-next-line react/exhaustive-effect-dependencies -- the last two replace the editor
  }, [value, wrong, hint, language, path]);
  return (
    <div ref={host} className={lines > 8 ? 'code-editor tall' : 'code-editor'} data-wrong={wrong} />
  );
}
