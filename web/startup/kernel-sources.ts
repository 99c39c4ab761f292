// The dashboard's dependencies that only need a kernel.
import { objectSource } from '../dashboard/data/object-source.ts';
import { donorSource } from '../dashboard/donate/donor-source.ts';
import { resultHealthSource } from '../dashboard/job/details/result-health.ts';
import { networkSource } from '../dashboard/network/network-source.ts';
import { trialSource } from '../dashboard/new-job/trial/trial-source.ts';
import { timelineSource } from '../dashboard/timeline/source.ts';
import { loadHistory } from '../kernel/load-history.ts';
import type { JobSelection } from '../kernel/protocol/contracts/ledger.ts';
import type { Bus } from '../kernel/service.ts';

/** `bus` returns that of the current kernel, which changes with a restart. */
export const kernelSources = (bus: () => Bus) => ({
  objects: objectSource(bus),
  donor: donorSource(bus),
  keeping: resultHealthSource(bus),
  timelines: timelineSource(bus),
  network: networkSource(bus),
  loadHistory: (selection: JobSelection) => loadHistory(bus(), selection),
  trials: trialSource(bus),
});
