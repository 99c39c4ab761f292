import { setTimeout as sleep } from 'node:timers/promises';
import type { AppInfo, Apps } from '../../client/api/app-types.ts';

/**
 * A peer learns of its group's apps shortly after joining, and there is no signal that the list is
 * complete.
 */
const settleMs = 2_000;
const settled = new WeakMap<Apps, Promise<void>>();

/** The user's own apps, and those of the group. */
export async function discoverApps(net: Apps): Promise<AppInfo[]> {
  if (!settled.has(net)) settled.set(net, sleep(settleMs));
  await settled.get(net);
  return net.findApps();
}
