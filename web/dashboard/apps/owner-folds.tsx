// The owner's controls for an app, used on its page and in the operator's console.
import { useState, type FormEvent } from 'react';
import type { App, AppInfo } from '../../sdk/app-types.ts';
import { Confirm } from '../pieces/confirm.tsx';
import { AddForm, enteredIn, Field, pastedId, Problem, type Entered } from '../pieces/form-pieces.tsx';
import { ShareDialog } from '../share/share-dialog.tsx';
import { useCommand } from '../shell/deps.ts';
import { plural } from '../view/format.ts';
import { AppCode } from './app-code.tsx';
import { Fold } from './fold.tsx';
import { SettingsFields, settingsOf } from './settings-fields.tsx';

interface Owned {
  readonly app: App;
  readonly info: AppInfo;
}

export const OwnerFolds = ({ app, info }: Owned) => (
  <>
    <Fold
      title="Settings"
      note={`${plural(info.replicas, 'copy', 'copies')}, ${info.access === 'invited' ? 'by invitation' : 'open to anybody'}`}
    >
      <Settings app={app} info={info} />
    </Fold>
    {info.access === 'invited' ? (
      <Fold title="Allowed callers" note={`you and ${plural(info.callers.length, 'other')}`}>
        <Callers app={app} info={info} />
      </Fold>
    ) : null}
    <Fold title="Code and upgrades" note={`version ${info.version}`}>
      <AppCode info={info} owned={app} />
    </Fold>
  </>
);

function Settings({ app, info }: Owned) {
  const { run, busy, problem } = useCommand();
  const [saved, setSaved] = useState(false);
  const save = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const entered = enteredIn(event.currentTarget);
    run(async () => {
      await app.configure(settingsOf(entered, info));
      setSaved(true);
    });
  };
  return (
    <form className="stack" onSubmit={save} onChange={() => setSaved(false)}>
      <SettingsFields settings={info} hasArgs={info.runtime === 'js'} />
      <div className="button-row">
        <button type="submit" className="btn" disabled={busy}>
          Save
        </button>
        <span className="hint" role="status">
          {saved ? 'Saved.' : ''}
        </span>
      </div>
      <Problem>{problem}</Problem>
    </form>
  );
}

function Callers({ app, info }: Owned) {
  const { run, busy, problem } = useCommand();
  const [granted, setGranted] = useState<{ name: string; credential: string }>();
  const invite = async (entered: Entered) => {
    const name = entered('name');
    if (entered('key') === '') setGranted({ name, credential: await app.grant(name) });
    else await app.allow(name, pastedId(entered('key'), 'A public key'));
  };
  return (
    <>
      {info.callers.length === 0 ? null : (
        <ul className="file-list">
          {info.callers.map((name) => (
            <li key={name}>
              <span className="file-name">{name}</span>
              <button
                type="button"
                className="btn ghost small"
                aria-label={`Revoke ${name}`}
                disabled={busy}
                onClick={() => run(() => app.revoke(name))}
              >
                Revoke
              </button>
            </li>
          ))}
        </ul>
      )}
      <Problem>{problem}</Problem>
      <AddForm action="Invite" add={invite}>
        <Field label="Invitee" name="name" required placeholder="a name to remember them by" />
        <Field label="Public key" name="key" placeholder="leave empty to get a link" />
      </AddForm>
      {granted === undefined ? null : (
        <ShareDialog
          title={`The link for ${granted.name}`}
          link={`${location.origin}/apps/${app.id}#credential=${granted.credential}`}
          copy="Copy link"
          onClose={() => setGranted(undefined)}
        >
          <p className="hint">This link is shown only once. Anyone who has it can call the app until you revoke it.</p>
        </ShareDialog>
      )}
    </>
  );
}

const lastResorts = {
  restart: {
    verb: 'Restart',
    warning:
      'The app recovers automatically once most of its keepers are back. A restart continues from the latest copy that is online now, and loses any calls that only the offline keepers have. Do this only if they are gone for good.',
  },
  end: { verb: 'End', warning: 'The app stops for everyone, and its data is deleted. This cannot be undone.' },
} as const;

/** Restart is offered only while the app has a problem. */
export function OwnerButtons({ app, info }: Owned) {
  const [asked, setAsked] = useState<keyof typeof lastResorts>();
  const [fromSnapshot, setFromSnapshot] = useState(false);
  const close = () => {
    setAsked(undefined);
    setFromSnapshot(false);
  };
  return (
    <>
      {info.problem === '' ? null : (
        <button type="button" className="btn ghost" onClick={() => setAsked('restart')}>
          Restart
        </button>
      )}
      <button type="button" className="btn ghost" onClick={() => setAsked('end')}>
        End
      </button>
      {asked === undefined ? null : (
        <Confirm
          title={`${lastResorts[asked].verb} “${info.name}”?`}
          action={`${lastResorts[asked].verb} app`}
          yes={() => (asked === 'end' ? app.end() : app.restart({ fromSnapshot })).then(close)}
          onNo={close}
        >
          <p>{lastResorts[asked].warning}</p>
          {asked === 'end' ? null : (
            <label className="tick">
              <input type="checkbox" checked={fromSnapshot} onChange={({ target }) => setFromSnapshot(target.checked)} /> If no keeper is
              online, use the last snapshot and lose all calls since
            </label>
          )}
        </Confirm>
      )}
    </>
  );
}
