// Runs donors and scripts on full kernels in virtual time. The scripts start after the donors, so
// they join the last group, or open a new one.
import type { Lull } from '../../../web/client/api/types.ts';
import { lullOf } from '../../../web/client/sdk/testing/lull-of.ts';
import type { Clock } from '../../../web/platform/ports.ts';
import {
  scriptedSandbox,
  type ScriptedSandbox,
} from '../../../web/kernel/testing/scripted-sandbox.ts';
import { Cluster, type Tab } from '../scaling/cluster.ts';

// Virtual time does not wait for the SDK's dynamic imports.
export const loadLazyModules = async () => {
  await import('../../../web/client/sdk/functions/analyze-functions.ts');
  await import('../../../web/client/sdk/runtimes/python-packages.ts');
};
await loadLazyModules();

export interface ClassroomShape {
  readonly seed: string;
  readonly groupSize: number;
  /** The cores of each donor, in order of joining. */
  readonly cores: readonly number[];
  readonly itemMs: number;
  /** The factor by which an item takes longer on a donor. Donors count from 0. */
  readonly slowdown?: (item: number, donor: number) => number;
  /** How long a sandbox takes to start: on all donors, or on each. */
  readonly loadMs?: number | readonly number[];
}

export interface Classroom {
  readonly cluster: Cluster;
  readonly donors: readonly Tab[];
  readonly clients: readonly (Tab & { readonly lull: Lull })[];
  /** Returns the number of sandboxes that use a core now. */
  busyCores(): number;
  /** Returns the number of items that have started, copies included. */
  runs(): number;
}

const joinEveryMs = 200;
const settleMs = 8_000;

/** Opens a classroom on whose donors each item returns its index. */
export async function openClassroom(
  { cores, itemMs, loadMs = 20, slowdown = () => 1, ...shape }: ClassroomShape,
  submitters = 1,
): Promise<Classroom> {
  const cluster = new Cluster(shape);
  const { clock } = cluster;
  const sandboxes: ScriptedSandbox[] = [];
  let runs = 0;
  const sandbox = (own: Clock) => {
    const donor = sandboxes.length;
    const script = (index: number) => {
      runs++;
      return { ms: itemMs * slowdown(index, donor), value: index };
    };
    const options = { loadMs: typeof loadMs === 'number' ? loadMs : (loadMs[donor] ?? 0) };
    return sandboxes[sandboxes.push(scriptedSandbox(own, script, options)) - 1]!;
  };
  const open = async (donating: boolean, count: number) => {
    const limits = {
      cores: count,
      memoryMiB: 8_192,
      idleAfterSeconds: 0,
      whenBusy: 'ignore',
    } as const;
    const tab = await clock.finish(cluster.open({ donating, limits, sandbox }));
    await clock.advance(joinEveryMs);
    return tab;
  };
  const donors: Tab[] = [];
  for (const count of cores) donors.push(await open(true, count));
  const tabs: Tab[] = [];
  while (tabs.length < submitters) tabs.push(await open(false, 1));
  const clients = tabs.map((tab) => ({ ...tab, lull: lullOf(cluster, tab) }));
  await clock.advance(settleMs);
  return {
    cluster,
    donors,
    clients,
    busyCores: () => sandboxes.flatMap((each) => each.busy()).length,
    runs: () => runs,
  };
}
