// The page at "/": the welcome page for a visitor who has never donated, and the Donate page for
// everyone else.
import { useDeps, useSnapshot } from '../shell/deps.ts';
import { lazyPage } from '../shell/lazy-page.tsx';
import { isSecondTab, type DashboardSnapshot } from '../snapshot-store.ts';
import { WelcomePage } from './welcome-page.tsx';

const DonatePage = lazyPage(() => import('./donate-page.tsx').then((module) => module.DonatePage));

export function HomePage() {
  // An invitation has already said what the welcome page says.
  const wasInvited = useDeps().profile.network?.cause !== undefined;
  return useSnapshot(isUndecided) && !wasInvited ? <WelcomePage /> : <DonatePage />;
}

/** On a first visit this is known before the kernel has loaded. */
function isUndecided(snapshot: DashboardSnapshot): boolean {
  const resources = snapshot.resources?.value;
  return resources === undefined
    ? snapshot.firstVisit
    : resources.consent === null && !resources.donating && !isSecondTab(snapshot);
}
