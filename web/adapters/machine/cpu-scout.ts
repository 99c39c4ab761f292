// Measures how much CPU time one more worker would get. Each scout runs in a Worker of its own, which
// later ones reuse.
import type { ProbeMeasurement } from '../../protocol/sandbox/sandbox-types.ts';
import type { SpareCpuRequest, SpareCpuReport } from '../../../worker/timing/spare-cpu-worker.ts';

const scoutWorker = () =>
  new Worker(new URL('../../../worker/timing/spare-cpu-worker.ts', import.meta.url), {
    type: 'module',
    name: 'lull-scout',
  });

/** A probe resolves to undefined if the Worker cannot be created, or does not respond. */
export function createScout(
  makeWorker: () => Worker = scoutWorker,
): (ms: number) => Promise<ProbeMeasurement | undefined> {
  const idle: Worker[] = [];
  return (ms) => {
    let worker: Worker;
    try {
      worker = idle.pop() ?? makeWorker();
    } catch {
      return Promise.resolve(undefined);
    }
    return new Promise((resolve) => {
      const settle = (report?: SpareCpuReport) => {
        clearTimeout(timer);
        if (report === undefined) worker.terminate();
        else idle.push(worker);
        resolve(report);
      };
      const timer = setTimeout(() => settle(), 5_000);
      worker.onmessage = ({ data }: MessageEvent<SpareCpuReport>) => settle(data);
      worker.onerror = (event) => {
        event.preventDefault();
        settle();
      };
      worker.postMessage(ms satisfies SpareCpuRequest);
    });
  };
}
