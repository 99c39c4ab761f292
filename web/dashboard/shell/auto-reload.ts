// Detects that the server has a newer site than this page. The page offers a reload, and an
// unattended donor tab reloads by itself: one that stays open for weeks would otherwise never get
// fixes, and would eventually be incompatible with its peers.
import type { Clock, Random } from '../../platform/ports.ts';
import type { DashboardSnapshot, SnapshotStore } from '../snapshot-store.ts';

/** Each tab waits a random time between these, so that a group does not reload all at once. */
export const reloadDelayMsMin = 5 * 60_000;
export const reloadDelayMsMax = 30 * 60_000;
/** How long the page must have been untouched. */
export const quietMsMin = 5 * 60_000;
const key = 'lull-loaded-for';

/** The server's site version, if it differs from this page's. */
export const newerSiteVersion = ({
  siteVersion,
  siteOffered,
}: DashboardSnapshot): string | undefined =>
  siteVersion === '' || siteOffered === '' || siteOffered === siteVersion ? undefined : siteOffered;

/**
 * Whether a reload would disturb nobody. Data held only in memory, as in a browser's second tab,
 * would be lost.
 */
function isSafeToReload(
  { self, group, resources, jobs, storageError, storageClosed }: DashboardSnapshot,
  nowMs: number,
): boolean {
  if (resources === null || jobs === null || storageError !== '' || storageClosed !== '')
    return false;
  const { donating, quietMs } = resources.value;
  const isSecond = group?.members[0]?.store === null;
  const awaits = jobs.some(
    ({ manifest, state }) =>
      manifest.submitter === self?.identity && (state === 'queued' || state === 'running'),
  );
  return donating && !isSecond && !awaits && quietMs + nowMs - resources.atMs >= quietMsMin;
}

export interface AutoReloadDeps {
  readonly clock: Clock;
  readonly random: Random;
  /** Storage that survives a reload; undefined if the browser allows none. */
  readonly memory: Pick<globalThis.Storage, 'getItem' | 'setItem'> | undefined;
  /** Whether something blocks unloading, such as an upload in progress. */
  readonly isHeld: () => boolean;
  /** Releases claimed work and reloads the page. */
  readonly reload: () => void;
}

/**
 * Reloads at most once per version, because two servers behind one name may alternate between two
 * sites.
 */
export function reloadOnNewerSite(
  snapshots: SnapshotStore,
  { clock, random, memory, isHeld, reload }: AutoReloadDeps,
): void {
  let found: { readonly version: string; readonly dueMs: number } | undefined;
  const check = () => {
    const now = clock.now();
    const state = snapshots.getState();
    const version = newerSiteVersion(state);
    if (version === undefined) found = undefined;
    else if (found?.version !== version)
      found = {
        version,
        dueMs: now + reloadDelayMsMin + random.fraction() * (reloadDelayMsMax - reloadDelayMsMin),
      };
    else if (
      now >= found.dueMs &&
      (state.group?.signaling === 'up' || state.group?.signaling === 'dormant') &&
      isSafeToReload(state, now) &&
      !isHeld() &&
      recordFirstAttempt(memory, version)
    )
      return reload();
    clock.after(30_000, check);
  };
  check();
}

function recordFirstAttempt(memory: AutoReloadDeps['memory'], version: string): boolean {
  // Without a record of the attempt, the page might reload for ever.
  if (memory === undefined || memory.getItem(key) === version) return false;
  try {
    memory.setItem(key, version);
    return true;
  } catch {
    return false;
  }
}
