// The page of one app: its prompt or sample UI, its keepers, and the owner's controls.
import { useMemo, useState, useSyncExternalStore } from 'react';
import type { App, AppInfo } from '../../client/api/app-types.ts';
import { credentialIn } from '../../data/text/app-link-credential.ts';
import { CollapsibleCard } from '../components/collapsible-card.tsx';
import { CopyButton } from '../components/copy-button.tsx';
import { formatExpiresIn } from '../data/object-health-status.ts';
import { usePolled } from '../shell/use-polled.ts';
import { useWallClock } from '../shell/use-wall-clock.ts';
import { Skeleton } from '../components/widgets.tsx';
import { otherNetworkHint } from '../formatting/network-names.ts';
import { PageLinkDialog } from '../share/share-dialog.tsx';
import { usePageLink } from '../share/use-page-link.ts';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { Heading } from '../shell/router.tsx';
import { Notice } from '../shell/shell.tsx';
import { AnomaliesCard } from '../usage/anomalies-card.tsx';
import { StatementCard } from '../usage/statement-card.tsx';
import { AppCode } from './app-code.tsx';
import { AppStatusPill, AppOwnerName } from './app-table.tsx';
import { AppsBreadcrumb } from './apps-breadcrumb.tsx';
import { KeepersCard } from './keepers-card.tsx';
import { LinePrompt } from './line-prompt.tsx';
import { NoDonorNotice } from './no-donor-notice.tsx';
import { OwnerButtons, OwnerSections } from './owner-controls.tsx';
import { SqlPrompt } from './sql-prompt.tsx';
import { useApps } from './use-apps.ts';
import { Whiteboard } from './whiteboard.tsx';

const pollEveryMs = 5_000;

function onHashChange(listener: () => void): () => void {
  addEventListener('hashchange', listener);
  return () => removeEventListener('hashchange', listener);
}

export function AppPage({ id }: { id: string }) {
  const { lull } = useDeps();
  const credential = useSyncExternalStore(onHashChange, () => credentialIn(location.hash));
  const app = useMemo(() => {
    try {
      return lull.app(id, { credential });
    } catch {
      return undefined;
    }
  }, [lull, id, credential]);
  const info = useApps(lull).find((each) => each.id === id) ?? app?.info;
  if (app === undefined)
    return (
      <AppPlaceholder
        heading="This is not a valid app link"
        reason="The link may have been cut off when it was copied."
      />
    );
  if (info === undefined) return <AppLookup app={app} />;
  if (info.ended)
    return (
      <AppPlaceholder
        heading={`“${info.name}” has ended`}
        reason="The owner ended this app, and its data was deleted."
      />
    );
  return <AppDetails app={app} info={info} />;
}

function AppLookup({ app }: { app: App }) {
  const { network } = useDeps().profile;
  const { error } = usePolled(app.find, pollEveryMs);
  const staysOffline = useSnapshot(({ relay }) => relay?.isCutOff === true);
  if (staysOffline) return <Heading>Connect to see this app</Heading>;
  if (error === '') return <AppPlaceholder heading="Looking for this app" />;
  return (
    <AppPlaceholder
      heading="App not found"
      reason={`The app may have ended, or none of its keepers is online. This page keeps looking. ${otherNetworkHint(network)}`}
    />
  );
}

const AppPlaceholder = ({ heading, reason }: { heading: string; reason?: string }) => (
  <>
    <div className="page-head">
      <div>
        <AppsBreadcrumb />
        <Heading>{heading}</Heading>
      </div>
    </div>
    <div className="card">
      {reason === undefined ? (
        <Skeleton lines={4} label="Searching the group" />
      ) : (
        <p className="mute">{reason}</p>
      )}
    </div>
  </>
);

function AppDetails({ app, info }: { app: App; info: AppInfo }) {
  // Changes are pushed only within the app's own group.
  usePolled(app.find, pollEveryMs);
  const mine = useSnapshot((snapshot) => snapshot.self?.identity === info.owner);
  const [sharing, setSharing] = useState(false);
  const now = useWallClock();
  const page = (info.args as { page?: unknown } | null | undefined)?.page;
  return (
    <>
      <div className="page-head">
        <div>
          <AppsBreadcrumb />
          <div className="title-line">
            <Heading>{info.name}</Heading>
            <AppStatusPill info={info} />
          </div>
          <p className="mute">
            Hosted by <AppOwnerName info={info} />
            {info.access === 'invited' ? ' for invited people' : ''}
            {info.expiresAt === null ? '' : `, expires ${formatExpiresIn(info.expiresAt - now)}`}
          </p>
        </div>
        <div className="actions">
          {mine ? <OwnerButtons app={app} info={info} /> : null}
          <button type="button" className="btn" onClick={() => setSharing(true)}>
            Share
          </button>
        </div>
      </div>
      {info.problem === '' ? null : <Notice tone="dusk">{info.problem}</Notice>}
      {mine && info.warning !== '' ? <Notice tone="dusk">{info.warning}</Notice> : null}
      {info.here || (mine && info.problem !== '') ? <NoDonorNotice /> : null}
      <div className="app-columns">
        {page === 'sql' ? (
          <SqlPrompt app={app} />
        ) : page === 'whiteboard' ? (
          <Whiteboard app={app} />
        ) : (
          <LinePrompt app={app} runtime={info.runtime} />
        )}
        <div className="app-side">
          <KeepersCard app={app} info={info} />
          <AnomaliesCard of={app} everyMs={pollEveryMs} />
          <CodeSnippets id={app.id} />
        </div>
      </div>
      {mine ? (
        <OwnerSections app={app} info={info} />
      ) : (
        <CollapsibleCard title="Code" note={`version ${info.version}`}>
          <AppCode info={info} />
        </CollapsibleCard>
      )}
      <StatementCard of={app.id} />
      {sharing ? (
        <PageLinkDialog what="app" id={app.id} name={info.name} onClose={() => setSharing(false)}>
          {info.access === 'invited' ? (
            <p className="hint">
              This link shows the app, but lets nobody call it. Its owner invites callers under
              “Allowed callers”, or opens it to anybody under “Settings”.
            </p>
          ) : null}
        </PageLinkDialog>
      ) : null}
    </>
  );
}

const snippets: readonly (readonly [name: string, code: (id: string, link: string) => string])[] = [
  ['Terminal', (_, link) => `npx lull call "${link}"`],
  ['JavaScript', (id) => `net.app('${id}').call(x)`],
  ['Python', (id) => `lull.app("${id}").call(x)`],
];

function CodeSnippets({ id }: { id: string }) {
  const link = usePageLink(`/apps/${id}`);
  const shortId = `${id.slice(0, 4)}…`;
  return (
    <section className="card stack" aria-label="From your own code">
      <h2>From your own code</h2>
      {snippets.map(([name, code]) => (
        <div key={name} className="app-way">
          <span id={`way-${name}`} className="hint">
            {name}
          </span>
          <code>{code(shortId, `…/apps/${shortId}`)}</code>
          <CopyButton label="Copy" describedBy={`way-${name}`} text={code(id, link)} />
        </div>
      ))}
    </section>
  );
}
