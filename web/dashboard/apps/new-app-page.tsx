import { useState } from 'react';
import { useDeps } from '../shell/deps.ts';
import { Heading, navigate } from '../shell/router.tsx';
import { AppsBreadcrumb } from './apps-breadcrumb.tsx';
import { HostForm } from './host-form.tsx';
import { appTemplates } from './templates.ts';

export function NewAppPage() {
  const { lull } = useDeps();
  // This page stays while the next one loads, when the address is no longer its own.
  const [from] = useState(() => new URLSearchParams(location.search).get('from'));
  const start =
    appTemplates.find(({ id }) => id === from) ?? appTemplates.find(({ kind }) => kind === 'code')!;
  return (
    <>
      <div className="page-head">
        <div>
          <AppsBreadcrumb />
          <Heading>Host an app</Heading>
          <p className="mute">{start.about}.</p>
        </div>
      </div>
      <HostForm apps={lull} start={start} onHosted={(id) => navigate(`/apps/${id}`, 'replace')} />
    </>
  );
}
