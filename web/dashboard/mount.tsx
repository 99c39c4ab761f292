// Mounts the dashboard and maps each route to its page.
import { StrictMode, useDeferredValue } from 'react';
import { createRoot } from 'react-dom/client';
import { askBeforeClosingDuringHandOver } from './donate/hand-over.tsx';
import { FirstPage } from './donate/first-page.tsx';
import { DiscardNotice } from './donate/memory-saver.tsx';
import { DepsContext, useSnapshot, type Deps } from './shell/deps.ts';
import { tellWhenDone } from './job/notify.ts';
import { fetchPages, later } from './shell/later.tsx';
import { PageBoundary } from './shell/page-boundary.tsx';
import { Heading, Link, navigate, routeOf, usePath, type Route } from './shell/router.tsx';
import { ProblemPage } from './problem.tsx';
import { InviteQuestion } from './settings/move-dialog.tsx';
import { Shell } from './shell/shell.tsx';
import { showStateInTitle } from './shell/title.ts';
import { TeamQuestion } from './usage/team-question.tsx';

export { renderProblem } from './problem.tsx';

// A first-time visitor waits for one page only; the others are prefetched when the browser is idle.
const DataPage = later(() => import('./data/data-page.tsx').then((module) => module.DataPage));
const ObjectPage = later(() => import('./data/object-page.tsx').then((module) => module.ObjectPage));
const ExamplesPage = later(() => import('./examples/examples-page.tsx').then((module) => module.ExamplesPage));
const JobPage = later(() => import('./job/job-page.tsx').then((module) => module.JobPage));
const JobsPage = later(() => import('./jobs/jobs-page.tsx').then((module) => module.JobsPage));
const NetworkPage = later(() => import('./network/network-page.tsx').then((module) => module.NetworkPage));
const NewJobPage = later(() => import('./new-job/new-job-page.tsx').then((module) => module.NewJobPage));
const SamplesPage = later(() => import('./samples/samples-page.tsx').then((module) => module.SamplesPage));
const SettingsPage = later(() => import('./settings/settings-page.tsx').then((module) => module.SettingsPage));
const UsagePage = later(() => import('./usage/usage-page.tsx').then((module) => module.UsagePage));
const AppsPage = later(() => import('./apps/apps-page.tsx').then((module) => module.AppsPage));
const AppPage = later(() => import('./apps/app-page.tsx').then((module) => module.AppPage));
const NewAppPage = later(() => import('./apps/new-app-page.tsx').then((module) => module.NewAppPage));
const OperatorPage = later(() => import('./operator/operator-page.tsx').then((module) => module.OperatorPage));

/** Renders the pages into `root`. They read `snapshots` and send commands through the other deps, none of which has to be ready yet. */
export function mountDashboard(root: HTMLElement, deps: Deps): void {
  tellWhenDone(deps.snapshots, navigate);
  askBeforeClosingDuringHandOver(deps.snapshots);
  showStateInTitle(deps.snapshots);
  void deps.lull.ready.then(fetchPages, fetchPages);
  createRoot(root).render(
    <StrictMode>
      <DepsContext value={deps}>
        <Dashboard />
      </DepsContext>
    </StrictMode>,
  );
}

function Dashboard() {
  // Deferred, so that React renders the next page in short steps.
  const path = useDeferredValue(usePath());
  const route = routeOf(path);
  // If the kernel never started, every page would wait for ever. After a later failure they still have something to show.
  const why = useSnapshot(({ phase, self }) => (phase.kind === 'failed' && self === null ? phase.sentence : undefined));
  if (why !== undefined) return <ProblemPage what="Lull could not start" toDo={why} />;
  return (
    <Shell route={route}>
      <InviteQuestion />
      <TeamQuestion />
      <DiscardNotice />
      <PageBoundary key={path}>
        <Page route={route} />
      </PageBoundary>
    </Shell>
  );
}

function Page({ route }: { route: Route }) {
  switch (route.page) {
    case 'donate':
      return <FirstPage />;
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
