// Cards for viewing, exporting, importing and switching identities.
import { useId, useState, type FormEvent } from 'react';
import { nameOf } from '../../lib/identity/generated-names.ts';
import { ChooseFiles } from '../components/choose-files.tsx';
import { CopyButton } from '../components/copy-button.tsx';
import { save } from '../downloads/save-blob.ts';
import { ConfirmDialog } from '../components/confirm-dialog.tsx';
import { ErrorMessage } from '../components/form-fields.tsx';
import { Skeleton } from '../components/widgets.tsx';
import { userMessageOf, useCommand, useDeps } from '../shell/deps.ts';
import { Notice } from '../shell/shell.tsx';
import {
  identityFileBytesMax,
  identityFileOf,
  readIdentityFile,
} from '../../data/text/identity/identity-file.ts';
import { DisplayNameField } from './display-name-field.tsx';
import {
  phraseOf,
  phraseWordCount,
  parsePhrase,
} from '../../data/text/identity/recovery-phrase.ts';
import type { IdentityState } from '../sources/profile-source.ts';
import { BecomeDialog } from './become-dialog.tsx';

/** The current identity, its export as a phrase or file, and this browser's other identities. */
export function IdentityCard({
  state,
  onChange,
}: {
  state: IdentityState | null;
  onChange: () => void;
}) {
  if (state === null) {
    return (
      <section className="card stack" aria-label="Your identity">
        <Skeleton lines={5} label="Loading your identity" />
      </section>
    );
  }
  return (
    <section className="card stack" aria-label="Your identity">
      <h2>Your identity</h2>
      <div>
        <b className="peer-name">{nameOf(state.identity)}</b>
        <details className="sm">
          <summary>Public key</summary>
          <p className="key mute">{state.identity}</p>
        </details>
      </div>
      <DisplayNameField identity={state.identity} />
      <p className="sm">
        Your jobs belong to a key in this browser. You need that key to change them or to accept
        their results.
      </p>
      {state.persistent ? null : (
        <Notice tone="dusk">
          This browser keeps no data, so this identity is lost when the page closes. Save its phrase
          if you submit a job.
        </Notice>
      )}
      <Export identity={state.identity} />
      {state.others.length === 0 ? null : <OtherIdentities state={state} onChange={onChange} />}
    </section>
  );
}

function Export({ identity }: { identity: string }) {
  const { profile } = useDeps();
  const [phrase, setPhrase] = useState<readonly string[] | null>(null);
  const { run, error } = useCommand();
  const show = () => run(async () => setPhrase(phraseOf(await profile.secret())));
  const saveFile = () =>
    run(async () => {
      const { name, text } = identityFileOf(await profile.secret(), identity);
      save(new Blob([text], { type: 'application/json' }), name);
    });
  return (
    <>
      <h3>Export to another browser</h3>
      <p className="sm mute">
        As a phrase of {phraseWordCount} words, or a file. Anyone who has either can act as you, so
        store it like a password.
      </p>
      <div className="actions leading">
        {phrase === null ? (
          <button type="button" className="btn ghost" onClick={show}>
            Show the phrase
          </button>
        ) : (
          <button type="button" className="btn ghost" onClick={() => setPhrase(null)}>
            Hide the phrase
          </button>
        )}
        <button type="button" className="btn ghost" onClick={saveFile}>
          Save as a file
        </button>
        {phrase === null ? null : (
          <CopyButton label="Copy the phrase" text={phrase.join(' ')} small={false} />
        )}
      </div>
      {phrase === null ? null : (
        <ol className="phrase" aria-label="The phrase">
          {phrase.map((word, i) => (
            <li key={i}>{word}</li>
          ))}
        </ol>
      )}
      <ErrorMessage>{error}</ErrorMessage>
    </>
  );
}

function OtherIdentities({ state, onChange }: { state: IdentityState; onChange: () => void }) {
  const { profile } = useDeps();
  const [pending, setPending] = useState<{
    readonly what: 'become' | 'remove';
    readonly other: string;
  } | null>(null);
  const stop = () => setPending(null);
  return (
    <>
      <h3>Also in this browser</h3>
      <ul className="rows">
        {state.others.map((other) => (
          <li key={other} className="between">
            <span title={`key ${other.slice(0, 16)}…`}>{nameOf(other)}</span>
            <span className="row-actions">
              <button
                type="button"
                className="btn ghost small"
                aria-label={`Become ${nameOf(other)}`}
                onClick={() => setPending({ what: 'become', other })}
              >
                Become
              </button>
              <button
                type="button"
                className="btn ghost small"
                aria-label={`Remove ${nameOf(other)}`}
                onClick={() => setPending({ what: 'remove', other })}
              >
                Remove
              </button>
            </span>
          </li>
        ))}
      </ul>
      {pending?.what === 'become' ? (
        <BecomeDialog
          from={state.identity}
          to={pending.other}
          yes={() => profile.become(pending.other)}
          onNo={stop}
        />
      ) : null}
      {pending?.what === 'remove' ? (
        <ConfirmDialog
          title={`Remove ${nameOf(pending.other)} from this browser?`}
          action="Remove"
          yes={async () => {
            await profile.remove(pending.other);
            stop();
            onChange();
          }}
          onNo={stop}
        >
          <p className="sm">
            Unless its phrase or file is saved elsewhere, the identity {nameOf(pending.other)} is
            lost for good, and nobody can change its jobs or accept their results.
          </p>
        </ConfirmDialog>
      ) : null}
    </>
  );
}

/** Imports a phrase or file: validates it, and asks for confirmation before anything changes. */
export function ImportIdentityCard({ state }: { state: IdentityState | null }) {
  const { profile } = useDeps();
  const id = useId();
  const [text, setText] = useState('');
  const [error, setError] = useState('');
  const [found, setFound] = useState<{
    readonly seed: Uint8Array;
    readonly identity: string;
  } | null>(null);
  if (state === null) return null;
  const offer = async (seed: Uint8Array, claimed?: string) => {
    const identity = await profile.identityOf(seed);
    if (claimed !== undefined && claimed !== identity)
      setError('This file is damaged: its phrase does not match its key.');
    else if (identity === state.identity)
      setError(`You are already using this identity, ${nameOf(identity)}.`);
    else setFound({ seed, identity });
  };
  const submit = (event: FormEvent) => {
    event.preventDefault();
    const read = parsePhrase(text);
    if (!read.ok) setError(read.message);
    else offer(read.seed).catch((error: unknown) => setError(userMessageOf(error)));
  };
  const open = async (chosen: File) => {
    setError('');
    // Do not read a file that is too large to be an identity: it may be gigabytes.
    const read = readIdentityFile(
      chosen.size > identityFileBytesMax
        ? ' '.repeat(identityFileBytesMax + 1)
        : await chosen.text(),
    );
    if (!read.ok) setError(read.message);
    else await offer(read.seed, read.identity);
  };
  return (
    <section className="card stack" aria-label="Bring in an identity">
      <h2>Bring in an identity</h2>
      <p className="sm mute">
        From another browser or a terminal, to see its jobs and collect their results here.
      </p>
      <form className="field" onSubmit={submit} noValidate>
        <label htmlFor={id}>Phrase</label>
        <textarea
          id={id}
          rows={3}
          value={text}
          placeholder={`${phraseWordCount} words`}
          autoComplete="off"
          autoCapitalize="none"
          spellCheck={false}
          aria-invalid={error !== ''}
          aria-describedby={error === '' ? undefined : `${id}-problem`}
          onChange={(event) => {
            setText(event.target.value);
            setError('');
          }}
        />
        {error === '' ? null : (
          <span id={`${id}-problem`} className="hint wrong" role="alert">
            {error}
          </span>
        )}
        <div className="actions leading">
          <button type="submit" className="btn" disabled={text.trim() === ''}>
            Bring in
          </button>
          <ChooseFiles
            words="Choose a file"
            label="Identity file"
            className="btn ghost"
            multiple={false}
            onFiles={([chosen]) =>
              void open(chosen!.file).catch(() => setError('The file could not be read.'))
            }
          />
        </div>
      </form>
      {found === null ? null : (
        <BecomeDialog
          from={state.identity}
          to={found.identity}
          yes={() => profile.bringIn(found.seed)}
          onNo={() => setFound(null)}
        />
      )}
    </section>
  );
}
