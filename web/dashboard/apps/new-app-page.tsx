import { useDeps } from '../shell/deps.ts';
import { Heading, navigate } from '../shell/router.tsx';
import { AppsCrumb } from './apps-crumb.tsx';
import { HostForm } from './host-form.tsx';
import { starts } from './starts.ts';

export function NewAppPage() {
  const { lull } = useDeps();
  const from = new URLSearchParams(location.search).get('from');
  const start = starts.find(({ id }) => id === from) ?? starts.find(({ kind }) => kind === 'code')!;
  return (
    <>
      <div className="page-head">
        <div>
          <AppsCrumb />
          <Heading>Host an app</Heading>
          <p className="mute">{start.about}.</p>
        </div>
      </div>
      <HostForm apps={lull} start={start} onHosted={(id) => navigate(`/apps/${id}`, 'replace')} />
    </>
  );
}
