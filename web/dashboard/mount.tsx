// Mounts the dashboard and maps each route to its page.
import { StrictMode, useDeferredValue, Suspense } from 'react';
import { createRoot, type Root } from 'react-dom/client';
import { Skeleton } from './components/widgets.tsx';
import { confirmCloseWithUnsentWork } from './donate/handover-notice.tsx';
import { HomePage } from './donate/home-page.tsx';
import { DiscardNotice } from './donate/memory-saver-notices.tsx';
import { DepsContext, useSnapshot, type DashboardDeps } from './shell/deps.ts';
import { notifyWhenDone } from './job/actions/notify-when-done.ts';
import { lazyPage } from './shell/lazy-page.tsx';
import { PageBoundary } from './shell/page-boundary.tsx';
import { Heading, Link, navigate, routeOf, usePath, type Route } from './shell/router.tsx';
import { ErrorPage } from './error-page.tsx';
import { InvitePrompt } from './settings/switch-network-dialog.tsx';
import { Shell } from './shell/shell.tsx';
import { showStateInTitle } from './shell/tab-title.ts';
import { TeamInvitePrompt } from './usage/team-invite-prompt.tsx';

export { renderErrorPage } from './error-page.tsx';

// A visitor loads only the pages that they open.
const DataPage = lazyPage(() => import('./data/data-page.tsx').then((module) => module.DataPage));
const ObjectPage = lazyPage(() =>
  import('./data/object-page.tsx').then((module) => module.ObjectPage),
);
const ExamplesPage = lazyPage(() =>
  import('./examples/examples-page.tsx').then((module) => module.ExamplesPage),
);
const JobPage = lazyPage(() => import('./job/job-page.tsx').then((module) => module.JobPage));
const JobsPage = lazyPage(() => import('./jobs/jobs-page.tsx').then((module) => module.JobsPage));
const NetworkPage = lazyPage(() =>
  import('./network/network-page.tsx').then((module) => module.NetworkPage),
);
const NewJobPage = lazyPage(() =>
  import('./new-job/new-job-page.tsx').then((module) => module.NewJobPage),
);
const SamplesPage = lazyPage(() =>
  import('./gallery/samples-page.tsx').then((module) => module.SamplesPage),
);
const SettingsPage = lazyPage(() =>
  import('./settings/settings-page.tsx').then((module) => module.SettingsPage),
);
const UsagePage = lazyPage(() =>
  import('./usage/usage-page.tsx').then((module) => module.UsagePage),
);
const AppsPage = lazyPage(() => import('./apps/apps-page.tsx').then((module) => module.AppsPage));
const AppPage = lazyPage(() => import('./apps/app-page.tsx').then((module) => module.AppPage));
const NewAppPage = lazyPage(() =>
  import('./apps/new-app-page.tsx').then((module) => module.NewAppPage),
);
const OperatorPage = lazyPage(() =>
  import('./operator/operator-page.tsx').then((module) => module.OperatorPage),
);

/**
 * Renders the pages into `container`. They read `snapshots` and send commands through the other deps,
 * none of which has to be ready yet.
 */
export function mountDashboard(container: HTMLElement, deps: DashboardDeps): Root {
  notifyWhenDone(deps.snapshots, navigate);
  confirmCloseWithUnsentWork(deps);
  showStateInTitle(deps.snapshots);
  const root = createRoot(container);
  root.render(
    <StrictMode>
      <DepsContext value={deps}>
        <Dashboard />
      </DepsContext>
    </StrictMode>,
  );
  return root;
}

function Dashboard() {
  // Deferred, so that React renders the next page in short steps.
  const path = useDeferredValue(usePath());
  const route = routeOf(path);
  // If the kernel never started, every page would wait for ever. After a later failure they still
  // have something to show.
  const startupError = useSnapshot(({ phase, self }) =>
    phase.kind === 'failed' && self === null ? phase.message : undefined,
  );
  if (startupError !== undefined)
    return <ErrorPage what="Lull could not start" toDo={startupError} />;
  return (
    <Shell route={route}>
      <InvitePrompt />
      <TeamInvitePrompt />
      <DiscardNotice />
      {/* One for all pages, so that the old page stays until the next one has loaded. */}
      <Suspense
        fallback={
          <div className="card">
            <Skeleton lines={6} label="The page is being fetched" />
          </div>
        }
      >
        <PageBoundary key={path}>
          <Page route={route} />
        </PageBoundary>
      </Suspense>
    </Shell>
  );
}

function Page({ route }: { route: Route }) {
  switch (route.page) {
    case 'donate':
      return <HomePage />;
    case 'jobs':
      return <JobsPage />;
    case 'new-job':
      return <NewJobPage />;
    case 'usage':
      return <UsagePage />;
    case 'samples':
      return <SamplesPage />;
    case 'examples':
      return <ExamplesPage />;
    case 'job':
      return <JobPage key={route.id} id={route.id} />;
    case 'apps':
      return <AppsPage />;
    case 'new-app':
      return <NewAppPage />;
    case 'app':
      return <AppPage key={route.id} id={route.id} />;
    case 'operator':
      return <OperatorPage />;
    case 'network':
      return <NetworkPage />;
    case 'data':
      return <DataPage />;
    case 'object':
      return <ObjectPage key={route.id} id={route.id} />;
    case 'settings':
      return <SettingsPage />;
    case 'not-found':
      return (
        <>
          <Heading>Page not found</Heading>
          <p>
            <Link to="/">Go to the home page</Link>, or to <Link to="/jobs">your jobs</Link>.
          </p>
        </>
      );
  }
}
