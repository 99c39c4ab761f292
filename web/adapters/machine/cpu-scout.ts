// Measures how much CPU time one more worker would get. The scout's Worker is created on first use,
// and runs one probe at a time.
import type { ProbeMeasurement } from '../../kernel/protocol/sandbox/sandbox-types.ts';
import type { SpareCpuRequest, SpareCpuReport } from '../../../worker/timing/spare-cpu-worker.ts';

const scoutWorker = () =>
  new Worker(new URL('../../../worker/timing/spare-cpu-worker.ts', import.meta.url), {
    type: 'module',
    name: 'lull-scout',
  });

/** A probe resolves to undefined if the Worker cannot be created, is busy, or does not respond. */
export function createScout(
  makeWorker: () => Worker = scoutWorker,
): (ms: number) => Promise<ProbeMeasurement | undefined> {
  let worker: Worker | undefined;
  let busy = false;
  return (ms) => {
    if (busy) return Promise.resolve(undefined);
    busy = true;
    return new Promise((resolve) => {
      const settle = (report: SpareCpuReport | undefined) => {
        clearTimeout(timer);
        busy = false;
        resolve(report);
      };
      const lost = () => {
        worker?.terminate();
        worker = undefined;
        settle(undefined);
      };
      const timer = setTimeout(lost, 5_000);
      try {
        worker ??= makeWorker();
      } catch {
        lost();
        return;
      }
      worker.onmessage = ({ data }: MessageEvent<SpareCpuReport>) => settle(data);
      worker.onerror = (event) => {
        event.preventDefault();
        lost();
      };
      worker.postMessage(ms satisfies SpareCpuRequest);
    });
  };
}
