import { lazy, Suspense, useId, useState } from 'react';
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
  value,
  rows,
  error,
  hint,
  language,
  onChange,
}: {
  label: string;
  value: string;
  rows: number;
  error: string | undefined;
  hint: string;
  language: CodeLanguage;
  onChange: (value: string) => void;
}) {
  const id = useId();
  const [warnings, setWarnings] = useState<readonly string[]>([]);
  const shared: CodeEditorProps = {
    label,
    value,
    lines: rows,
    wrong: error !== undefined,
    hint,
    language,
    onChange,
    onWarnings: setWarnings,
  };
  return (
    <div className={rows > 8 ? 'field code-field tall' : 'field code-field'}>
      <span className="label" aria-hidden="true">
        {label}
      </span>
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
        id={`${id}-hint`}
        className={error === undefined ? 'hint' : 'hint wrong'}
        role={error === undefined ? undefined : 'alert'}
      >
        {error ?? hint}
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
