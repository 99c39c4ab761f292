// The console's Apps tab: the apps that belong to the operator's key, and those that others host.
import { useState, useCallback } from 'react';
import type { DeniedState } from '../../protocol/contracts/abuse.ts';
import type { AppInfo, Apps } from '../../client/api/app-types.ts';
import { AppStatusPill, AppTable } from '../apps/app-table.tsx';
import { HostForm } from '../apps/host-form.tsx';
import { OwnerButtons, OwnerSections } from '../apps/owner-controls.tsx';
import { AppTemplateTiles } from '../apps/template-tiles.tsx';
import type { AppTemplate } from '../apps/templates.ts';
import { useApps } from '../apps/use-apps.ts';
import { ErrorMessage } from '../components/form-fields.tsx';
import { Pill, Skeleton } from '../components/widgets.tsx';
import { Link } from '../shell/router.tsx';
import { Notice } from '../shell/shell.tsx';
import { useLoaded } from '../shell/use-loaded.ts';
import { DenyDialog, isDenied, type DenyTarget } from './deny-dialog.tsx';
import type { OperatorSession } from '../sources/operator-session.ts';

interface Props {
  readonly session: OperatorSession;
  readonly denied: DeniedState;
}

export function AppsTab({ session, denied }: Props) {
  const { value: apps, error } = useLoaded(useCallback(() => session.apps(), [session]));
  if (apps !== null) return <AppList session={session} denied={denied} apps={apps} />;
  return (
    <div className="card">
      {error === '' ? (
        <Skeleton label="Joining as the operator" />
      ) : (
        <ErrorMessage>{error}</ErrorMessage>
      )}
    </div>
  );
}

function AppList({ session, denied, apps }: Props & { apps: Apps }) {
  const all = useApps(apps);
  const [view, setView] = useState<{ start?: AppTemplate; manage?: string; suspect?: DenyTarget }>(
    {},
  );
  const managed = all.find(({ id }) => id === view.manage);
  const back = (
    <span className="mute">
      <button type="button" className="link" onClick={() => setView({})}>
        All apps
      </button>{' '}
      /
    </span>
  );
  if (view.start !== undefined)
    return (
      <>
        <p className="button-row">
          {back} <b>New app</b>
        </p>
        <HostForm apps={apps} start={view.start} onHosted={(manage) => setView({ manage })} />
      </>
    );
  if (managed !== undefined)
    return (
      <>
        <div className="between">
          <p className="button-row">
            {back} <b className="file-name">{managed.name}</b> <AppStatusPill info={managed} />
          </p>
          <div className="actions">
            <OwnerButtons app={apps.app(managed.id)} info={managed} />
            <Link to={`/apps/${managed.id}`} className="btn ghost">
              Open app page
            </Link>
          </div>
        </div>
        {managed.problem === '' ? null : <Notice tone="dusk">{managed.problem}</Notice>}
        <OwnerSections app={apps.app(managed.id)} info={managed} />
      </>
    );
  const action = ({ id, name, owner, codeHash }: AppInfo) => {
    const suspect = { name, job: id, code: codeHash, identity: owner };
    if (isDenied(suspect, denied.entries)) return <Pill tone="coral">denied</Pill>;
    const [verb, next] =
      owner === denied.operator ? ['Manage', { manage: id }] : ['Deny', { suspect }];
    return (
      <button
        type="button"
        className="btn ghost small"
        aria-label={`${verb} ${name}`}
        onClick={() => setView(next)}
      >
        {verb}
      </button>
    );
  };
  return (
    <>
      <section className="card" aria-label="Apps in this group">
        {all.length === 0 ? (
          <p className="mute">Nobody in this group hosts an app.</p>
        ) : (
          <AppTable apps={all} action={action} />
        )}
      </section>
      <section className="stack" aria-label="Add an app">
        <h2>Add an app as the operator</h2>
        <AppTemplateTiles onStart={(start) => setView({ start })} />
        <p className="hint">
          The app belongs to the operator’s key, so you can configure and upgrade it from any
          browser.
        </p>
      </section>
      {view.suspect === undefined ? null : (
        <DenyDialog session={session} suspect={view.suspect} onClose={() => setView({})} />
      )}
    </>
  );
}
