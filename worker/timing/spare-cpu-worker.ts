// A trusted Worker that computes briefly on request, to measure how much CPU time one more worker
// would get.
import {
  calibrateProbe,
  probe,
  type ProbeMeasurement,
  type ProbeCalibration,
} from './contention-probe.ts';

/** How many milliseconds to compute. */
export type SpareCpuRequest = number;
export type SpareCpuReport = ProbeMeasurement;

const now = () => performance.now();
/** A probe's wall time is capped at this multiple of the requested time. */
const stretchedMax = 8;
let step: ProbeCalibration | undefined;

self.addEventListener('message', ({ data: ms }: MessageEvent<SpareCpuRequest>) => {
  step ??= calibrateProbe(now);
  self.postMessage(probe(now, step, ms, ms * stretchedMax) satisfies SpareCpuReport);
});
