// The owner's controls for an app, used on its page and in the operator's console.
import { useState, type FormEvent } from 'react';
import type { App, AppInfo } from '../../client/api/app-types.ts';
import { ConfirmRow } from '../components/confirm-button.tsx';
import { ConfirmDialog } from '../components/confirm-dialog.tsx';
import {
  AddForm,
  formValuesOf,
  Field,
  pastedId,
  ErrorMessage,
  Checkbox,
  type FormValues,
} from '../components/form-fields.tsx';
import { ShareDialog } from '../share/share-dialog.tsx';
import { usePageLink } from '../share/use-page-link.ts';
import { networkDisplayName } from '../formatting/network-names.ts';
import { useCommand, useDeps } from '../shell/deps.ts';
import { plural } from '../../data/text/format.ts';
import { CollapsibleCard } from '../components/collapsible-card.tsx';
import { AppCode } from './app-code.tsx';
import { AppSettingsFields, parseAppSettings } from './settings-fields.tsx';

interface OwnedAppProps {
  readonly app: App;
  readonly info: AppInfo;
}

export const OwnerSections = ({ app, info }: OwnedAppProps) => (
  <>
    <CollapsibleCard
      title="Settings"
      note={`${plural(info.replicas, 'copy', 'copies')}, ${info.access === 'invited' ? 'by invitation' : 'open to anybody'}`}
    >
      <Settings app={app} info={info} />
    </CollapsibleCard>
    {info.access === 'invited' ? (
      <CollapsibleCard
        title="Allowed callers"
        note={`you and ${plural(info.callers.length, 'other')}`}
      >
        <Callers app={app} info={info} />
      </CollapsibleCard>
    ) : null}
    <CollapsibleCard title="Code and upgrades" note={`version ${info.version}`}>
      <AppCode info={info} owned={app} />
    </CollapsibleCard>
  </>
);

function Settings({ app, info }: OwnedAppProps) {
  const { run, busy, error } = useCommand();
  const [saved, setSaved] = useState(false);
  const save = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const entered = formValuesOf(event.currentTarget);
    run(async () => {
      await app.configure(parseAppSettings(entered, info));
      setSaved(true);
    });
  };
  return (
    <form className="stack" onSubmit={save} onChange={() => setSaved(false)}>
      <AppSettingsFields settings={info} hasArgs={info.runtime === 'js'} />
      <div className="button-row">
        <button type="submit" className="btn" disabled={busy}>
          Save
        </button>
        <span className="hint" role="status">
          {saved ? 'Saved.' : ''}
        </span>
      </div>
      <ErrorMessage>{error}</ErrorMessage>
    </form>
  );
}

function Callers({ app, info }: OwnedAppProps) {
  const [granted, setGranted] = useState<{ name: string; credential: string }>();
  const link = usePageLink(`/apps/${app.id}`);
  const { network } = useDeps().profile;
  const invite = async (entered: FormValues) => {
    const name = entered('name');
    if (entered('key') === '') setGranted({ name, credential: await app.grant(name) });
    else await app.allow(name, pastedId(entered('key'), 'A public key'));
  };
  return (
    <>
      {info.callers.length === 0 ? null : (
        <ul className="file-list">
          {info.callers.map((name) => (
            <ConfirmRow
              key={name}
              verb="Revoke"
              name={name}
              question={`Revoke the invitation of ${name}?`}
              consequence="They can no longer call the app. A link that they have stops working for good."
              action="Revoke invitation"
              yes={() => app.revoke(name)}
            >
              {name}
            </ConfirmRow>
          ))}
        </ul>
      )}
      <AddForm action="Invite" add={invite}>
        <Field label="Invitee" name="name" required placeholder="a name to remember them by" />
        <Field label="Public key" name="key" placeholder="leave empty to get a link" />
      </AddForm>
      {granted === undefined ? null : (
        <ShareDialog
          title={`The link for ${granted.name}`}
          link={`${link}#credential=${granted.credential}`}
          copy="Copy link"
          onClose={() => setGranted(undefined)}
        >
          <p className="hint">
            This link is shown only once. Anyone who has it can call the app until you revoke it.
          </p>
          {network === null ? null : (
            <p className="hint">
              It opens only for members of {networkDisplayName(network)}. Anyone else first needs
              the network’s invite link, from Settings.
            </p>
          )}
        </ShareDialog>
      )}
    </>
  );
}

const destructiveActions = {
  restart: {
    verb: 'Restart',
    warning:
      'The app recovers automatically once most of its keepers are back. A restart continues from the latest copy that is online now, and loses any calls that only the offline keepers have. Do this only if they are gone for good.',
  },
  end: {
    verb: 'End',
    warning: 'The app stops for everyone, and its data is deleted. This cannot be undone.',
  },
} as const;

/** Restart is offered only while the app has a problem. */
export function OwnerButtons({ app, info }: OwnedAppProps) {
  const [pendingAction, setPendingAction] = useState<keyof typeof destructiveActions>();
  const [fromSnapshot, setFromSnapshot] = useState(false);
  const close = () => {
    setPendingAction(undefined);
    setFromSnapshot(false);
  };
  return (
    <>
      {info.problem === '' ? null : (
        <button type="button" className="btn ghost" onClick={() => setPendingAction('restart')}>
          Restart
        </button>
      )}
      <button type="button" className="btn ghost" onClick={() => setPendingAction('end')}>
        End
      </button>
      {pendingAction === undefined ? null : (
        <ConfirmDialog
          title={`${destructiveActions[pendingAction].verb} “${info.name}”?`}
          action={`${destructiveActions[pendingAction].verb} app`}
          yes={() =>
            (pendingAction === 'end' ? app.end() : app.restart({ fromSnapshot })).then(close)
          }
          onNo={close}
        >
          <p>{destructiveActions[pendingAction].warning}</p>
          {pendingAction === 'end' ? null : (
            <Checkbox
              label="If no keeper is online, use the last snapshot and lose all calls since"
              on={fromSnapshot}
              onChange={setFromSnapshot}
            />
          )}
        </ConfirmDialog>
      )}
    </>
  );
}
