// The Apps page: the list of apps, and templates for a new one.
import { Skeleton } from '../components/widgets.tsx';
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { Heading, navigate } from '../shell/router.tsx';
import { plural } from '../../data/text/format.ts';
import { AppTable } from './app-table.tsx';
import { AppTemplateTiles } from './template-tiles.tsx';
import { useApps } from './use-apps.ts';

export function AppsPage() {
  const apps = useApps(useDeps().lull);
  const joining = useSnapshot((snapshot) => snapshot.phase.kind === 'starting');
  const heading =
    apps.length > 0
      ? `${plural(apps.length, 'app')} hosted by donors`
      : joining
        ? 'Looking for apps'
        : 'No apps are hosted here yet';
  return (
    <>
      <div className="page-head">
        <div>
          <Heading title="Apps">{heading}</Heading>
          <p className="mute">
            An app is a program that runs in several donors’ tabs at the same time. It needs no
            server, and keeps running when you leave.
          </p>
        </div>
      </div>
      {apps.length === 0 && !joining ? null : (
        <section className="card" aria-label="Your apps and this group’s">
          {apps.length === 0 ? (
            <Skeleton lines={2} label="Joining the group" />
          ) : (
            <AppTable apps={apps} />
          )}
        </section>
      )}
      <section className="stack" aria-label="Host an app">
        <h2>Host an app</h2>
        <AppTemplateTiles onStart={({ id }) => navigate(`/apps/new?from=${id}`)} />
      </section>
    </>
  );
}
