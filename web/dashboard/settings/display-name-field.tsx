import { useState } from 'react';
import { nameOf } from '../../lib/identity/generated-names.ts';
import {
  displayNameCharsMax,
  sanitizeDisplayName,
} from '../../lib/identity/sanitize-display-name.ts';
import { LineForm } from '../components/line-form.tsx';
import { useDeps } from '../shell/deps.ts';

export function DisplayNameField({ identity }: { identity: string }) {
  const { name: source } = useDeps();
  const [saved, setSaved] = useState(() => source.own());
  const [text, setText] = useState(saved);
  const name = sanitizeDisplayName(text);
  const isInvalid = name === '' && text.trim() !== '';
  const save = () => {
    source.choose(name);
    setSaved(name);
    setText(name);
  };
  const hint = isInvalid ? (
    <span className="wrong">
      This name looks blank or like someone else’s generated name. Choose another.
    </span>
  ) : (
    `Everybody in this network sees it, and nobody in another. Anybody can pick any name, so they can also see that you are ${nameOf(identity)}.`
  );
  return (
    <LineForm
      label="Display name"
      hint={hint}
      maxLength={displayNameCharsMax}
      placeholder={nameOf(identity)}
      autoComplete="nickname"
      value={text}
      onChange={setText}
      action={name === '' && saved !== '' ? 'Remove' : 'Save'}
      isReady={!isInvalid && name !== saved}
      run={save}
    />
  );
}
