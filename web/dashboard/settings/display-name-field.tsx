import { useId, useState, type FormEvent } from 'react';
import { nameOf } from '../../kernel/lib/identity/generated-names.ts';
import {
  displayNameCharsMax,
  sanitizeDisplayName,
} from '../../kernel/lib/identity/sanitize-display-name.ts';
import { useCommand, useDeps } from '../shell/deps.ts';

export function DisplayNameField({ identity }: { identity: string }) {
  const { name: source } = useDeps();
  const id = useId();
  const [saved, setSaved] = useState(() => source.own());
  const [text, setText] = useState(saved);
  const { run, error } = useCommand();
  const name = sanitizeDisplayName(text);
  const isInvalid = name === '' && text.trim() !== '';
  const submit = (event: FormEvent) => {
    event.preventDefault();
    run(async () => {
      source.choose(name);
      setSaved(name);
      setText(name);
    });
  };
  return (
    <form className="field" onSubmit={submit}>
      <label htmlFor={id}>Display name</label>
      <div className="open-line">
        <input
          id={id}
          type="text"
          value={text}
          maxLength={displayNameCharsMax}
          placeholder={nameOf(identity)}
          autoComplete="nickname"
          aria-describedby={`${id}-hint`}
          onChange={(event) => setText(event.target.value)}
        />
        <button type="submit" className="btn ghost" disabled={isInvalid || name === saved}>
          {name === '' && saved !== '' ? 'Remove' : 'Save'}
        </button>
      </div>
      <span id={`${id}-hint`} className={isInvalid ? 'hint wrong' : 'hint'}>
        {isInvalid
          ? 'This name looks blank or like someone else’s generated name. Choose another.'
          : `Your group and its neighbours see it. Anybody can pick any name, so they can also see that you are ${nameOf(identity)}.`}
      </span>
      {error === '' ? null : (
        <span className="hint wrong" role="alert">
          {error}
        </span>
      )}
    </form>
  );
}
