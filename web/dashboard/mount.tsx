// Mounts the dashboard and maps each route to its page.
import { StrictMode, useDeferredValue, Suspense } from 'react';
import { createRoot, type Root } from 'react-dom/client';
import { Skeleton } from './components/widgets.tsx';
import { confirmCloseWithUnsentWork } from './donate/handover-notice.tsx';
import { HomePage } from './donate/home-page.tsx';
import { DiscardNotice } from './donate/memory-saver-notices.tsx';
import { DepsContext, useSnapshot, type DashboardDeps } from './shell/deps.ts';
import { isHeadless, onceHeadless } from './shell/headless.ts';
import { ComputingHereNotice } from './job/actions/compute-anyway.tsx';
import { showJobAlerts } from './job/actions/job-notifications.ts';
import { keepFocus } from './shell/keep-focus.ts';
import { lazyPage } from './shell/lazy-page.tsx';
import { PageBoundary } from './shell/page-boundary.tsx';
import { Heading, Link, navigate, routeOf, usePath, type Route } from './shell/router.tsx';
import { ErrorPage } from './error-page.tsx';
import { ControlPrompt } from './settings/control-prompt.tsx';
import { DamagedLinkPage } from './invitation/damaged-link-page.tsx';
import { InvitationPage } from './invitation/invitation-page.tsx';
import { InviteNotice } from './invitation/invite-notice.tsx';
import { PrivateSitePage } from './invitation/private-site-page.tsx';
import { useInvite } from './invitation/use-invite.ts';
import { Shell } from './shell/shell.tsx';
import { showStateInTitle } from './shell/tab-title.ts';
import { TeamInvitePrompt } from './usage/team-invite-prompt.tsx';

export { renderErrorPage } from './error-page.tsx';

// A visitor loads only the pages that they open.
const DataPage = lazyPage(async () => (await import('./data/data-page.tsx')).DataPage);
const ObjectPage = lazyPage(async () => (await import('./data/object-page.tsx')).ObjectPage);
const ExamplesPage = lazyPage(
  async () => (await import('./examples/examples-page.tsx')).ExamplesPage,
);
const HelpPage = lazyPage(async () => (await import('./guide/help-page.tsx')).HelpPage);
const JobPage = lazyPage(async () => (await import('./job/job-page.tsx')).JobPage);
const JobsPage = lazyPage(async () => (await import('./jobs/jobs-page.tsx')).JobsPage);
const NetworkPage = lazyPage(async () => (await import('./network/network-page.tsx')).NetworkPage);
const NewJobPage = lazyPage(async () => (await import('./new-job/new-job-page.tsx')).NewJobPage);
const SamplesPage = lazyPage(async () => (await import('./gallery/samples-page.tsx')).SamplesPage);
const SettingsPage = lazyPage(
  async () => (await import('./settings/settings-page.tsx')).SettingsPage,
);
const UsagePage = lazyPage(async () => (await import('./usage/usage-page.tsx')).UsagePage);
const AppsPage = lazyPage(async () => (await import('./apps/apps-page.tsx')).AppsPage);
const AppPage = lazyPage(async () => (await import('./apps/app-page.tsx')).AppPage);
const NewAppPage = lazyPage(async () => (await import('./apps/new-app-page.tsx')).NewAppPage);
const OperatorPage = lazyPage(
  async () => (await import('./operator/operator-page.tsx')).OperatorPage,
);

/**
 * Renders the pages into `container`. They read `snapshots` and send commands through the other deps,
 * none of which has to be ready yet.
 */
export function mountDashboard(container: HTMLElement, deps: DashboardDeps): Root {
  showJobAlerts(deps, navigate);
  confirmCloseWithUnsentWork(deps);
  showStateInTitle(deps.snapshots);
  const root = createRoot(container);
  if (isHeadless()) return root;
  onceHeadless(() => root.unmount());
  keepFocus(container);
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
  // That page has the notice below its heading.
  const isOnForcedJob = useSnapshot(
    ({ resources }) => route.page === 'job' && route.id === resources?.value.anyway?.job,
  );
  const invite = useInvite();
  const siteRefusal = useSnapshot((snapshot) => snapshot.siteRefusal);
  // Pasting the link into a refused tab does not reload it.
  if (siteRefusal !== undefined && invite?.kind !== 'invite')
    return invite?.kind === 'damaged' ? (
      <DamagedLinkPage />
    ) : (
      <>
        <PrivateSitePage refusal={siteRefusal} />
        {/* A link of `lull open` brings the key, which the browser takes only after this prompt. */}
        <ControlPrompt />
      </>
    );
  if (startupError !== undefined && siteRefusal === undefined)
    return <ErrorPage what="Lull could not start" toDo={startupError} />;
  if (invite?.kind === 'invite')
    return <InvitationPage key={invite.network.network} invitation={invite} />;
  return (
    <Shell route={route}>
      <InviteNotice />
      <TeamInvitePrompt />
      <ControlPrompt />
      <DiscardNotice />
      {isOnForcedJob ? null : <ComputingHereNotice />}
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
    case 'help':
      return <HelpPage />;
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
