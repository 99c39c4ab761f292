import { useId } from 'react';
import {
  displayNameCharsMax,
  sanitizeDisplayName,
} from '../../lib/identity/sanitize-display-name.ts';

/** Asks for the name under which the others in the network see this machine. */
export function NameField({
  text,
  onChange,
  onEnter,
}: {
  text: string;
  onChange: (text: string) => void;
  onEnter: () => void;
}) {
  const id = useId();
  const isInvalid = text.trim() !== '' && sanitizeDisplayName(text) === '';
  return (
    <form
      className="field"
      onSubmit={(event) => {
        event.preventDefault();
        if (!isInvalid) onEnter();
      }}
    >
      <label htmlFor={id}>Your name, for the others to see (optional)</label>
      <input
        id={id}
        type="text"
        autoComplete="nickname"
        maxLength={displayNameCharsMax}
        value={text}
        aria-invalid={isInvalid}
        aria-describedby={isInvalid ? `${id}-error` : undefined}
        onChange={(event) => onChange(event.target.value)}
      />
      {isInvalid ? (
        <span id={`${id}-error`} className="hint wrong">
          This looks blank or like someone else’s generated name, so it will not be used.
        </span>
      ) : null}
    </form>
  );
}
