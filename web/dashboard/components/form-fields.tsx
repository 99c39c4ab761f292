// Labelled controls, and short forms that the browser validates.
import { useId, type InputHTMLAttributes, type ReactNode } from 'react';
import { useCommand } from '../shell/deps.ts';

export function Field({
  label,
  hint,
  ...input
}: { label: string; hint?: string } & InputHTMLAttributes<HTMLInputElement>) {
  const id = useId();
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      <input
        id={id}
        type="text"
        autoComplete="off"
        aria-describedby={hint && `${id}-hint`}
        {...input}
      />
      {hint === undefined ? null : (
        <span id={`${id}-hint`} className="hint">
          {hint}
        </span>
      )}
    </div>
  );
}

/** Without a `hint` it fits into a line of other controls. */
export function Checkbox({
  label,
  hint,
  on,
  onChange,
  children,
}: {
  label: string;
  hint?: ReactNode;
  on: boolean;
  onChange: (on: boolean) => void;
  /** Further controls below the hint. */
  children?: ReactNode;
}) {
  const id = useId();
  const input = (
    <input
      id={id}
      type="checkbox"
      checked={on}
      aria-describedby={hint === undefined ? undefined : `${id}-hint`}
      onChange={(event) => onChange(event.target.checked)}
    />
  );
  if (hint === undefined)
    return (
      <label className="tick">
        {input} {label}
      </label>
    );
  return (
    <div className="check">
      {input}
      <label htmlFor={id}>{label}</label>
      <span id={`${id}-hint`} className="hint">
        {hint}
      </span>
      {children}
    </div>
  );
}

export const ErrorMessage = ({ children }: { children: string }) =>
  children === '' ? null : (
    <p className="sm wrong problem-line" role="alert">
      {children}
    </p>
  );

/** Returns a field's trimmed value; '' for an unticked checkbox. */
export type FormValues = (name: string) => string;

export function formValuesOf(form: HTMLFormElement): FormValues {
  const data = new FormData(form);
  return (name) => ((data.get(name) as string | null) ?? '').trim();
}

/**
 * A row of fields that adds an entry to a list. The fields are reset, unless `add` rejects or
 * resolves with false.
 */
export function AddForm({
  action,
  add,
  children,
}: {
  action: string;
  add: (entered: FormValues) => Promise<unknown>;
  children: ReactNode;
}) {
  const { run, busy, error } = useCommand();
  return (
    <form
      className="add-form"
      onSubmit={(event) => {
        event.preventDefault();
        const form = event.currentTarget;
        run(async () => {
          if ((await add(formValuesOf(form))) !== false) form.reset();
        });
      }}
    >
      {children}
      <button type="submit" className="btn ghost" disabled={busy}>
        {action}
      </button>
      <ErrorMessage>{error}</ErrorMessage>
    </form>
  );
}

/**
 * Extracts the id from a pasted link, or from a key in groups of digits.
 * @throws Error that names `what`
 */
export function pastedId(text: string, what: string): string {
  const form = /(?<![0-9a-f])[0-9a-f]{64}(?![0-9a-f])/i;
  const id = (form.exec(text) ?? form.exec(text.replaceAll(/\s/g, '')))?.[0];
  if (id === undefined) throw new Error(`${what} must have 64 hex digits.`);
  return id.toLowerCase();
}
