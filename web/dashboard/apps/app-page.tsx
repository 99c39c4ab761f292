// The page of one app: its prompt or sample UI, its keepers, and the owner's controls.
import { useMemo, useState, useSyncExternalStore } from 'react';
import type { App, AppInfo } from '../../sdk/app-types.ts';
import { credentialIn } from '../../text/app-link.ts';
import { CopyButton } from '../data/copy-button.tsx';
import { expiresIn } from '../data/health.ts';
import { usePolled } from '../data/use-polled.ts';
import { useWall } from '../data/use-wall.ts';
import { Skeleton } from '../pieces/pieces.tsx';
import { elsewhereWords } from '../settings/wording.ts';
import { PageLinkDialog } from '../share/share-dialog.tsx';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { Heading } from '../shell/router.tsx';
import { Notice } from '../shell/shell.tsx';
import { StandsOut } from '../usage/stands-out.tsx';
import { StatementCard } from '../usage/statement.tsx';
import { AppCode } from './app-code.tsx';
import { AppState, Owner } from './app-table.tsx';
import { AppsCrumb } from './apps-crumb.tsx';
import { Fold } from './fold.tsx';
import { KeepersCard } from './keepers-card.tsx';
import { LinePrompt } from './line-prompt.tsx';
import { NobodyFree } from './nobody-free.tsx';
import { OwnerButtons, OwnerFolds } from './owner-folds.tsx';
import { SqlPrompt } from './sql-prompt.tsx';
import { useApps } from './use-apps.ts';
import { Whiteboard } from './whiteboard.tsx';

const lookEveryMs = 5_000;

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
  if (app === undefined) return <Absent heading="This is not a valid app link" why="The link may have been cut off when it was copied." />;
  if (info === undefined) return <Unknown app={app} />;
  if (info.ended) return <Absent heading={`“${info.name}” has ended`} why="The owner ended this app, and its data was deleted." />;
  return <Found app={app} info={info} />;
}

function Unknown({ app }: { app: App }) {
  const { network } = useDeps().profile;
  const { problem } = usePolled(app.find, lookEveryMs);
  if (problem === '') return <Absent heading="Looking for this app" />;
  return (
    <Absent
      heading="App not found"
      why={`The app may have ended, or none of its keepers is online. This page keeps looking. ${elsewhereWords(network)}`}
    />
  );
}

const Absent = ({ heading, why }: { heading: string; why?: string }) => (
  <>
    <div className="page-head">
      <div>
        <AppsCrumb />
        <Heading>{heading}</Heading>
      </div>
    </div>
    <div className="card">{why === undefined ? <Skeleton lines={4} label="Searching the group" /> : <p className="mute">{why}</p>}</div>
  </>
);

function Found({ app, info }: { app: App; info: AppInfo }) {
  // Changes are pushed only within the app's own group.
  usePolled(app.find, lookEveryMs);
  const mine = useSnapshot((snapshot) => snapshot.self?.identity === info.owner);
  const [sharing, setSharing] = useState(false);
  const now = useWall();
  const page = (info.args as { page?: unknown } | null | undefined)?.page;
  return (
    <>
      <div className="page-head">
        <div>
          <AppsCrumb />
          <div className="title-line">
            <Heading>{info.name}</Heading>
            <AppState info={info} />
          </div>
          <p className="mute">
            Hosted by <Owner info={info} />
            {info.access === 'invited' ? ' for invited people' : ''}, expires {expiresIn(info.expiresAt - now)}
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
      {info.here || (mine && info.problem !== '') ? <NobodyFree /> : null}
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
          <StandsOut of={app} everyMs={lookEveryMs} />
          <OtherWays id={app.id} />
        </div>
      </div>
      {mine ? (
        <OwnerFolds app={app} info={info} />
      ) : (
        <Fold title="Code" note={`version ${info.version}`}>
          <AppCode info={info} />
        </Fold>
      )}
      <StatementCard of={app.id} />
      {sharing ? <PageLinkDialog what="app" id={app.id} name={info.name} onClose={() => setSharing(false)} /> : null}
    </>
  );
}

const ways: readonly (readonly [name: string, code: (id: string, site: string) => string])[] = [
  ['Terminal', (id, site) => `npx lull call ${site}/apps/${id}`],
  ['JavaScript', (id) => `net.app('${id}').call(x)`],
  ['Python', (id) => `lull.app("${id}").call(x)`],
];

const OtherWays = ({ id }: { id: string }) => (
  <section className="card stack" aria-label="From your own code">
    <h2>From your own code</h2>
    {ways.map(([name, code]) => (
      <div key={name} className="app-way">
        <span id={`way-${name}`} className="hint">
          {name}
        </span>
        <code>{code(`${id.slice(0, 4)}…`, '…')}</code>
        <CopyButton label="Copy" describedBy={`way-${name}`} text={code(id, location.origin)} />
      </div>
    ))}
  </section>
);
