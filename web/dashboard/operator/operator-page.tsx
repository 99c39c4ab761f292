// The operator's console, unlocked with the operator's key file.
import { useState } from 'react';
import { create } from 'zustand';
import { ChooseFiles } from '../components/choose-files.tsx';
import { ErrorMessage } from '../components/form-fields.tsx';
import { Skeleton } from '../components/widgets.tsx';
import { useCommand, useDeps, useSnapshot } from '../shell/deps.ts';
import { Heading } from '../shell/router.tsx';
import { OverallUsageCard } from '../usage/statement-card.tsx';
import { AccessTab } from './access-tab.tsx';
import { AppsTab } from './apps-tab.tsx';
import { PolicyTab } from './policy-tab.tsx';
import { ReportsTab } from './reports-tab.tsx';
import type { OperatorSession } from '../sources/operator-session.ts';

/** Survives navigation within the site, but not a reload. */
const useUnlocked = create<{ readonly session: OperatorSession | null }>(() => ({ session: null }));

const tabs = ['Reports', 'Apps', 'Access', 'Code'] as const;
const keyFileBytesMax = 1_024;

export function OperatorPage() {
  const denied = useSnapshot((snapshot) => snapshot.denied);
  const { session } = useUnlocked();
  const [tab, setTab] = useState<(typeof tabs)[number]>('Reports');
  if (denied === null || session === null)
    return (
      <>
        <div className="page-head">
          <div>
            <Heading title="Operator">
              {denied?.operator === null
                ? 'This site has no operator'
                : 'The operator’s console is locked'}
            </Heading>
            <p className="mute">
              The site’s operator reads reports here, manages its apps, and decides who may use it.
            </p>
          </div>
        </div>
        <div className="card stack console-key">
          {denied === null ? (
            <Skeleton />
          ) : denied.operator === null ? (
            <SetUp />
          ) : (
            <Unlock operator={denied.operator} />
          )}
        </div>
      </>
    );
  const lock = () => {
    session.close();
    useUnlocked.setState({ session: null });
  };
  return (
    <>
      <div className="page-head">
        <div>
          <Heading title="Operator">{`You operate ${location.hostname}`}</Heading>
          <p className="mute">
            Changes are signed in this browser, and tabs pass them on to each other.
          </p>
        </div>
        <button type="button" className="btn ghost" onClick={lock}>
          Lock
        </button>
      </div>
      <nav className="console-parts" aria-label="Console">
        {tabs.map((each) => (
          <button key={each} type="button" aria-current={each === tab} onClick={() => setTab(each)}>
            {each}
          </button>
        ))}
      </nav>
      {tab === 'Reports' ? <ReportsTab session={session} entries={denied.entries} /> : null}
      {tab === 'Apps' ? <AppsTab session={session} denied={denied} /> : null}
      {tab === 'Access' ? <AccessTab session={session} access={denied.access} /> : null}
      {tab === 'Code' ? <PolicyTab session={session} policy={denied.policy} /> : null}
      <OverallUsageCard />
    </>
  );
}

const SetUp = () => (
  <>
    <p>If it is your site, create a key and start the server with it:</p>
    <pre>{'export OPERATOR_DIRECTORY=/var/lib/lull\nnpx lull operator key\nnpx lull start'}</pre>
  </>
);

function Unlock({ operator }: { operator: string }) {
  const { openOperator } = useDeps();
  const { run, error } = useCommand();
  const unlock = async (file: File) =>
    useUnlocked.setState({
      session: await openOperator(await file.slice(0, keyFileBytesMax).text(), operator),
    });
  return (
    <>
      <p>
        Unlock the console with <code>operator.key</code>, the file that{' '}
        <code className="nowrap">npx lull operator key</code> created.
      </p>
      <div>
        <ChooseFiles
          words="Choose the key file"
          label="Key file"
          onFiles={([chosen]) => run(() => unlock(chosen!.file))}
        />
      </div>
      <ErrorMessage>{error}</ErrorMessage>
      <p className="hint">
        The key is not uploaded and not stored. This page forgets it when you lock, reload or close
        it.
      </p>
    </>
  );
}
