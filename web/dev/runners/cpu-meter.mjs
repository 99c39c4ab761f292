// Divides a step's CPU time among its test files. A file gets the time of the worker that runs it,
// and an equal share of what no worker accounts for meanwhile, such as Vitest's other threads.
import { ProcessTree, threadCpuMs } from './process-tree.mjs';

/**
 * What a test runner says about one of its workers: the id of its process or thread, the file that
 * it begins, or both.
 * @typedef {{ readonly worker: string, readonly task?: number, readonly file?: string }} WorkerRecord
 */

export class CpuMeter {
  /** @type {Map<string, WorkerRecord>} */
  #workers = new Map();
  /** Each worker's time at the last sample. @type {Map<string, number>} */
  #sampledMs = new Map();
  #tree;
  #threadMs;
  #startMs;
  cpuMs = 0;
  /** @type {Record<string, number>} */
  cpuMsByFile = {};

  constructor(tree = new ProcessTree(), threadMs = threadCpuMs) {
    this.#tree = tree;
    this.#threadMs = threadMs;
    this.#startMs = tree.cpuMs() ?? 0;
  }

  /** @param {WorkerRecord} record */
  note(record) {
    this.#workers.set(record.worker, { ...this.#workers.get(record.worker), ...record });
  }

  sample() {
    this.#tree.sample();
    const running = [...this.#workers.values()].flatMap(({ worker, task, file }) => {
      if (task === undefined || file === undefined) return [];
      const totalMs = this.#tree.cpuMs(task) ?? this.#threadMs(task);
      if (totalMs === undefined) {
        this.#workers.delete(worker);
        return [];
      }
      const ms = totalMs - (this.#sampledMs.get(worker) ?? 0);
      this.#sampledMs.set(worker, totalMs);
      return [{ file, ms }];
    });
    const cpuMs = (this.#tree.cpuMs() ?? 0) - this.#startMs;
    const restMs = running.reduce((rest, { ms }) => rest - ms, cpuMs - this.cpuMs);
    this.cpuMs = cpuMs;
    // Negative at a worker's first sample, whose start-up the step has counted before.
    const shareMs = Math.max(0, Math.round(restMs / running.length));
    for (const { file, ms } of running)
      this.cpuMsByFile[file] = (this.cpuMsByFile[file] ?? 0) + ms + shareMs;
  }
}
