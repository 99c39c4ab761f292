// The page at "/": the welcome page for a visitor who has never donated, and the Donate page for everyone else.
import { useSnapshot } from '../shell/deps.ts';
import { later } from '../shell/later.tsx';
import { isSecondTab, type Snapshot } from '../snapshots.ts';
import { Opening } from './opening.tsx';

const DonatePage = later(() => import('./donate-page.tsx').then((module) => module.DonatePage));

export function FirstPage() {
  return useSnapshot(isUndecided) ? <Opening /> : <DonatePage />;
}

/** On a first visit this is known before the kernel has loaded. */
function isUndecided(snapshot: Snapshot): boolean {
  const resources = snapshot.resources?.value;
  return resources === undefined ? snapshot.firstVisit : resources.consent === null && !resources.donating && !isSecondTab(snapshot);
}
