// The Settings page: networks and identities.
import { useCallback, useEffect, useState } from 'react';
import { version } from '../../../package.json';
import { nameOf } from '../../lib/identity/generated-names.ts';
import { userMessageOf, useDeps } from '../shell/deps.ts';
import { Heading } from '../shell/router.tsx';
import { Notice } from '../shell/shell.tsx';
import { ImportIdentityCard, IdentityCard } from './identity-card.tsx';
import { NetworksCard } from './networks-card.tsx';
import type { IdentityState } from '../sources/profile-source.ts';
import { settingsPageHeading } from './messages.ts';

export function SettingsPage() {
  const { profile } = useDeps();
  const [state, setState] = useState<IdentityState | null>(null);
  const [error, setError] = useState('');
  const read = useCallback(() => {
    profile.identity().then(setState, (error: unknown) => setError(userMessageOf(error)));
  }, [profile]);
  useEffect(read, [read]);
  return (
    <>
      <div className="page-head">
        <div>
          <Heading title="Settings">
            {settingsPageHeading(state === null ? null : nameOf(state.identity), profile.network)}
          </Heading>
          <p className="mute">All tabs of this browser share one identity and one network.</p>
        </div>
      </div>
      {error === '' ? null : <Notice tone="coral">{error}</Notice>}
      <div className="settings">
        <div className="job-column">
          <NetworksCard />
        </div>
        <div className="job-column">
          <IdentityCard state={state} onChange={read} />
          <ImportIdentityCard state={state} />
        </div>
      </div>
      <p className="mute sm">
        Lull {version} ·{' '}
        <a href="/third-party-notices.txt" target="_blank">
          Third-party notices
        </a>
      </p>
    </>
  );
}
