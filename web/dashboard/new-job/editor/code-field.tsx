import { lazy, Suspense, useState, type ReactNode } from 'react';
import { Notice } from '../../shell/shell.tsx';
import type { CodeLanguage } from '../draft/runtime-forms.ts';
import type { CodeEditorProps } from './code-editor.tsx';

// The editor is larger than the rest of the page, so it is loaded lazily. A textarea stands in
// while it loads, and replaces it if loading fails.
const CodeEditor = lazy(() =>
  import('./code-editor.tsx').then(
    (module) => ({ default: module.CodeEditor }),
    () => ({ default: PlainCode }),
  ),
);

const PlainCode = ({ label, value, lines, wrong, onChange }: CodeEditorProps) => (
  <textarea
    className="code"
    rows={lines}
    value={value}
    onChange={(event) => onChange(event.target.value)}
    aria-label={label}
    aria-invalid={wrong}
    wrap="off"
    spellCheck={false}
  />
);

/** A code editor with completion for `task` and live diagnostics. */
export function CodeField({
  label,
  path = '',
  value,
  rows,
  error,
  hint,
  language,
  onChange,
  children,
}: {
  label: string;
  /** Which of several files is shown. */
  path?: string;
  value: string;
  rows: number;
  error: string | undefined;
  hint: string;
  language: CodeLanguage;
  onChange: (value: string) => void;
  /** Shown between the label and the editor. */
  children?: ReactNode;
}) {
  const isTall = rows > 8;
  const fullHint = isTall ? `${hint} Tab indents; press Esc, then Tab, to move on.` : hint;
  const [warnings, setWarnings] = useState<readonly string[]>([]);
  const shared: CodeEditorProps = {
    label,
    path,
    value,
    lines: rows,
    wrong: error !== undefined,
    hint: fullHint,
    language,
    onChange,
    onWarnings: setWarnings,
  };
  return (
    <div className={isTall ? 'field code-field tall' : 'field code-field'}>
      <span className="label" aria-hidden="true">
        {label}
      </span>
      {children}
      <Suspense
        fallback={
          <textarea
            className="code"
            rows={rows}
            value={value}
            readOnly
            aria-label={`${label}, loading`}
            aria-busy="true"
            wrap="off"
            spellCheck={false}
          />
        }
      >
        <CodeEditor {...shared} />
      </Suspense>
      <span
        className={error === undefined ? 'hint' : 'hint wrong'}
        role={error === undefined ? undefined : 'alert'}
      >
        {error ?? fullHint}
      </span>
      <div className="code-warnings" aria-live="polite">
        {warnings.map((warning) => (
          <Notice key={warning} tone="dusk">
            {warning
              .split('`')
              .map((part, i) => (i % 2 === 0 ? part : <code key={i}>{part}</code>))}
          </Notice>
        ))}
      </div>
    </div>
  );
}
