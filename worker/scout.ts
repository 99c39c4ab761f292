// A trusted Worker that computes briefly on request, to measure how much CPU time one more worker would get.
import { calibrated, probe, type Reading, type Step } from './probe.ts';

/** How many milliseconds to compute. */
export type ScoutOrder = number;
export type ScoutReport = Reading;

const now = () => performance.now();
/** A probe's wall time is capped at this multiple of the requested time. */
const stretchedMax = 8;
let step: Step | undefined;

self.addEventListener('message', ({ data: ms }: MessageEvent<ScoutOrder>) => {
  step ??= calibrated(now);
  self.postMessage(probe(now, step, ms, ms * stretchedMax) satisfies ScoutReport);
});
