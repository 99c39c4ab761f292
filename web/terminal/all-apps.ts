import { setTimeout as sleep } from 'node:timers/promises';
import type { AppInfo, Apps } from '../sdk/app-types.ts';

/** A peer hears of its group's apps shortly after it has joined, and nobody says when that was all of them. */
const settleMs = 2_000;
const settled = new WeakMap<Apps, Promise<void>>();

/** The user's own apps, and those of the group. */
export async function allApps(net: Apps): Promise<AppInfo[]> {
  if (!settled.has(net)) settled.set(net, sleep(settleMs));
  await settled.get(net);
  return net.findApps();
}
