// CodeMirror in a shadow root, where it uses adopted style sheets. The site's CSP allows those, but
// not <style> elements.
import { closeBrackets, closeBracketsKeymap, completionKeymap } from '@codemirror/autocomplete';
import { defaultKeymap, history, historyKeymap, indentWithTab } from '@codemirror/commands';
import {
  bracketMatching,
  HighlightStyle,
  indentOnInput,
  indentUnit,
  syntaxHighlighting,
} from '@codemirror/language';
import { linter, lintKeymap } from '@codemirror/lint';
import { EditorState } from '@codemirror/state';
import { drawSelection, EditorView, keymap, lineNumbers } from '@codemirror/view';
import { tags } from '@lezer/highlight';
import { useEffect, useRef } from 'react';
import type { CodeLanguage } from '../draft/runtime-forms.ts';
import { appLanguage, javascriptLanguage } from './javascript-support.ts';
import { jsonLanguage } from './language-support.ts';
import { pythonLanguage } from './python-support.ts';

const theme = EditorView.theme({
  '&': {
    font: '13px / 1.55 var(--mono)',
    color: 'var(--ink)',
    background: 'var(--bg)',
    border: '1px solid var(--edge)',
    borderRadius: '9px',
    height: '100%',
    overflow: 'hidden',
  },
  '&.cm-focused': { outline: '2px solid var(--tide-ink)', outlineOffset: '2px' },
  '&.wrong': { borderColor: 'var(--coral)' },
  '.cm-scroller': { fontFamily: 'inherit', lineHeight: 'inherit', minHeight: 'var(--code-height)' },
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
    maxWidth: '420px',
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

const languages = {
  js: javascriptLanguage('(item, task) => result'),
  reduce: javascriptLanguage('(values, task) => value', 'reduce'),
  python: pythonLanguage('run'),
  pythonReduce: pythonLanguage('reduce'),
  app: appLanguage,
  json: jsonLanguage,
} as const;

export interface CodeEditorProps {
  readonly label: string;
  readonly value: string;
  readonly lines: number;
  readonly wrong: boolean;
  readonly hint: string;
  readonly language: CodeLanguage;
  readonly onChange: (value: string) => void;
  /** Must not change. */
  readonly onWarnings: (warnings: readonly string[]) => void;
}

/** Tab indents. After Escape it moves the focus, so the editor is no keyboard trap. */
export function CodeEditor({
  label,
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
  const changed = useRef(onChange);
  changed.current = onChange;
  useEffect(() => {
    const element = host.current!;
    const root = element.shadowRoot ?? element.attachShadow({ mode: 'open', delegatesFocus: true });
    const support = languages[language];
    const check = (checked: EditorView) => {
      onWarnings(support.warnings?.(checked) ?? []);
      return support.check(checked);
    };
    const editor = new EditorView({
      root,
      parent: root,
      state: EditorState.create({
        doc: value,
        extensions: [
          theme,
          syntaxHighlighting(colours),
          lineNumbers(),
          EditorView.lineWrapping,
          history(),
          drawSelection(),
          indentOnInput(),
          indentUnit.of(language === 'python' ? '    ' : '  '),
          bracketMatching(),
          closeBrackets(),
          support.extensions,
          typeOver,
          linter(check, { delay: 400 }),
          keymap.of([
            ...closeBracketsKeymap,
            ...completionKeymap,
            ...historyKeymap,
            ...lintKeymap,
            ...defaultKeymap,
            indentWithTab,
          ]),
          EditorView.contentAttributes.of({
            'aria-label': label,
            'aria-description': hint,
            // Already focusable; this tells accessibility checkers that the region can be scrolled
            // by keyboard.
            tabindex: '0',
            spellcheck: 'false',
            autocapitalize: 'off',
            autocorrect: 'off',
          }),
          EditorView.updateListener.of((update) => {
            if (update.docChanged) changed.current(update.state.doc.toString());
          }),
        ],
      }),
    });
    view.current = editor;
    return () => {
      view.current = null;
      editor.destroy();
    };
    // oxlint-disable-next-line react/exhaustive-deps -- the editor owns its text; the next effect applies outside changes
  }, [label, hint, language]);
  useEffect(() => {
    const editor = view.current;
    if (editor === null) return;
    if (editor.state.doc.toString() !== value)
      editor.dispatch({ changes: { from: 0, to: editor.state.doc.length, insert: value } });
    editor.dom.classList.toggle('wrong', wrong);
    editor.contentDOM.setAttribute('aria-invalid', String(wrong));
  }, [value, wrong]);
  return (
    <div ref={host} className={lines > 8 ? 'code-editor tall' : 'code-editor'} data-wrong={wrong} />
  );
}
