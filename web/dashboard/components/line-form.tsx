import { useId, useState, type FormEvent, type InputHTMLAttributes, type ReactNode } from 'react';
import { userMessageOf } from '../shell/deps.ts';

interface LineFormProps extends Omit<InputHTMLAttributes<HTMLInputElement>, 'value' | 'onChange'> {
  readonly label: string;
  readonly hint?: ReactNode;
  readonly action: string;
  readonly isReady: boolean;
  readonly value: string;
  readonly onChange: (value: string) => void;
  /** An error that this throws or rejects with is shown until the text changes. */
  readonly run: () => Promise<void> | void;
}

/** A text field with a button beside it. */
export function LineForm({ label, hint, action, isReady, onChange, run, ...input }: LineFormProps) {
  const id = useId();
  const [error, setError] = useState('');
  const submit = async (event: FormEvent) => {
    event.preventDefault();
    setError('');
    try {
      await run();
    } catch (error) {
      setError(userMessageOf(error));
    }
  };
  const hintId = hint === undefined ? undefined : `${id}-hint`;
  return (
    <form className="field" onSubmit={(event) => void submit(event)} noValidate>
      <label htmlFor={id}>{label}</label>
      <div className="open-line">
        <input
          id={id}
          type="text"
          autoComplete="off"
          aria-invalid={error !== ''}
          aria-describedby={error === '' ? hintId : `${id}-error`}
          {...input}
          onChange={(event) => {
            onChange(event.target.value);
            setError('');
          }}
        />
        <button type="submit" className="btn ghost" disabled={!isReady}>
          {action}
        </button>
      </div>
      {hint === undefined ? null : (
        <span id={hintId} className="hint">
          {hint}
        </span>
      )}
      {error === '' ? null : (
        <span id={`${id}-error`} className="hint wrong" role="alert">
          {error}
        </span>
      )}
    </form>
  );
}
