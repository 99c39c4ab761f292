import { useId, useState, type FormEvent } from 'react';
import { useCommand } from '../shell/deps.ts';

interface CreateFormProps {
  readonly label: string;
  readonly placeholder: string;
  readonly hint: string;
  readonly maxLength: number;
  /** Validates the name. The button is disabled until this returns true. */
  readonly isName: (name: string) => boolean;
  /** An error that this throws or rejects with is shown to the user. */
  readonly make: (name: string) => Promise<void> | void;
}

/** A one-line form that creates something from a name. */
export function CreateForm({ label, placeholder, hint, maxLength, isName, make }: CreateFormProps) {
  const id = useId();
  const [name, setName] = useState('');
  const { run, error } = useCommand();
  const submit = (event: FormEvent) => {
    event.preventDefault();
    run(async () => make(name));
  };
  return (
    <form className="field" onSubmit={submit} noValidate>
      <label htmlFor={id}>{label}</label>
      <div className="open-line">
        <input
          id={id}
          type="text"
          value={name}
          maxLength={maxLength}
          placeholder={placeholder}
          autoComplete="off"
          aria-describedby={`${id}-hint`}
          onChange={(event) => setName(event.target.value)}
        />
        <button type="submit" className="btn ghost" disabled={!isName(name)}>
          Create
        </button>
      </div>
      <span id={`${id}-hint`} className="hint">
        {hint}
      </span>
      {error === '' ? null : (
        <span className="hint wrong" role="alert">
          {error}
        </span>
      )}
    </form>
  );
}
