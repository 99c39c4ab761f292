// The dashboard's dependencies that only need a kernel.
import { callCodeReader } from '../client/sdk/inputs/call-code-reader.ts';
import { catchUpJob } from '../client/sdk/jobs/catch-up.ts';
import { readNumbering } from '../client/sdk/jobs/read-numbering.ts';
import { partialReducer } from '../client/sdk/jobs/partial-reduce.ts';
import { objectSource } from '../dashboard/sources/object-source.ts';
import { donorSource } from '../dashboard/sources/donor-source.ts';
import { resultHealthSource } from '../dashboard/sources/result-health.ts';
import { networkSource } from '../dashboard/sources/network-source.ts';
import { trialSource } from '../dashboard/sources/trial-source.ts';
import { timelineSource } from '../dashboard/sources/timeline-source.ts';
import { loadHistory } from '../platform/requests/load-history.ts';
import type { JobSelection } from '../protocol/contracts/ledger.ts';
import type { Bus } from '../platform/service.ts';

/** `bus` returns that of the current kernel, which changes with a restart. */
export const kernelSources = (bus: () => Bus) => ({
  objects: objectSource(bus),
  donor: donorSource(bus, catchUpJob, callCodeReader),
  keeping: resultHealthSource(bus),
  timelines: timelineSource(bus, readNumbering),
  network: networkSource(bus),
  loadHistory: (selection: JobSelection) => loadHistory(bus(), selection),
  trials: trialSource(bus),
  reducer: partialReducer(bus),
});
