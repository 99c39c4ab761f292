// The jobs of a large-scale run. If the planned submitter leaves, the next tab takes its place.
import type { SimJob } from '../scenario/sim-job.ts';
import { submitSimJob } from '../drivers/workload.ts';
import type { ScaleWorld } from './world.ts';

const retryMs = 700;

/** Does nothing if the planned submitter is in another thread. */
export async function submitScaleJob(world: ScaleWorld, job: SimJob): Promise<void> {
  const first = world.tabs.findIndex(({ number }) => number === job.plan.submitter);
  if (first < 0) return;
  for (let n = first; job.id === undefined; n++) {
    const tab = world.tabs[n % world.tabs.length]!;
    const { process } = tab;
    const self = process?.kernel.self;
    // Until it is placed, a tab is a group of its own, and its job would have to move.
    if (self === undefined || world.directory.groupOf(self.peer) !== self.group()) {
      await world.clock.sleep(retryMs);
      continue;
    }
    void submitSimJob(world, tab, job);
    while (job.id === undefined && tab.process === process) await world.clock.sleep(retryMs);
  }
}
