// Donors and scripts on full kernels in virtual time. The scripts start after the donors, so they
// join the last group, or open a new one.
import type { Lull } from '../../client/api/types.ts';
import { lullOf } from '../../client/sdk/testing/lull-of.ts';
import type { Clock } from '../../kernel/platform.ts';
import { scriptedSandbox, type ScriptedSandbox } from '../../kernel/testing/scripted-sandbox.ts';
import { Cluster, type Tab } from '../scaling/cluster.ts';

export interface ClassroomShape {
  readonly seed: string;
  readonly groupSize: number;
  /** The cores of each donor, in order of joining. */
  readonly cores: readonly number[];
  readonly itemMs: number;
  /** How long a sandbox takes to start: on all donors, or on each. */
  readonly loadMs?: number | readonly number[];
}

export interface Classroom {
  readonly cluster: Cluster;
  readonly clients: readonly (Tab & { readonly lull: Lull })[];
  /** Sandboxes that use a core now. */
  busyCores(): number;
  /** Items that have started, copies included. */
  runs(): number;
}

const joinEveryMs = 200;
const settleMs = 8_000;

/** Each item returns its index. */
export async function openClassroom(
  { cores, itemMs, loadMs = 20, ...shape }: ClassroomShape,
  submitters = 1,
): Promise<Classroom> {
  const cluster = new Cluster(shape);
  const { clock } = cluster;
  const sandboxes: ScriptedSandbox[] = [];
  let runs = 0;
  const script = (index: number) => {
    runs++;
    return { ms: itemMs, value: index };
  };
  const sandbox = (own: Clock) => {
    const options = {
      loadMs: typeof loadMs === 'number' ? loadMs : (loadMs[sandboxes.length] ?? 0),
    };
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
  for (const count of cores) await open(true, count);
  const tabs: Tab[] = [];
  while (tabs.length < submitters) tabs.push(await open(false, 1));
  const clients = tabs.map((tab) => ({ ...tab, lull: lullOf(cluster, tab) }));
  await clock.advance(settleMs);
  return {
    cluster,
    clients,
    busyCores: () => sandboxes.flatMap((each) => each.busy()).length,
    runs: () => runs,
  };
}
