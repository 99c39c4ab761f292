// Watches the Worker threads of a WebKit in /proc, because a page cannot tell whether they have
// ended.
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as wait } from 'node:timers/promises';

/** Returns `gone` if the read fails, because a process or thread may end at any moment. */
function orElse<T>(read: () => T, gone: T): T {
  try {
    return read();
  } catch {
    return gone;
  }
}
const read = (path: string) => orElse(() => readFileSync(path, 'utf8'), '');
const tasksOf = (pid: string) =>
  orElse(() => readdirSync(`/proc/${pid}/task`), []).map((id) => `/proc/${pid}/task/${id}`);
const cpuMsOf = (task: string) => Number(read(`${task}/schedstat`).split(' ')[0]) / 1e6;

const sampleMs = 100;
const busyMsMax = 30_000;

export class WorkerThreads {
  constructor(private readonly rootPid: number) {}

  /** Waits until a Worker has computed for a further `cpuMs`, and returns its folder in /proc. */
  async busy(cpuMs = 500): Promise<string> {
    const before = new Map(this.#workers().map((task) => [task, cpuMsOf(task)]));
    for (const until = performance.now() + busyMsMax; performance.now() < until;) {
      await wait(sampleMs);
      const found = this.#workers().find((task) => cpuMsOf(task) - (before.get(task) ?? 0) > cpuMs);
      if (found !== undefined) return found;
    }
    throw new Error('No Worker computes.');
  }

  /** Waits until the thread has used no processor time for half a second. */
  async blocked(task: string): Promise<void> {
    for (let cpuMs = -1; cpuMs !== cpuMsOf(task); await wait(5 * sampleMs)) cpuMs = cpuMsOf(task);
  }

  /** Returns the time from now until the thread has ended, or Infinity if it outlasts `msMax`. */
  async msUntilEnded(task: string, msMax = 20_000): Promise<number> {
    const began = performance.now();
    while (read(`${task}/comm`) !== '') {
      if (performance.now() - began > msMax) return Infinity;
      await wait(2);
    }
    return performance.now() - began;
  }

  /** The private memory of the pages' processes. */
  memoryMiB(): number {
    const kibibytes = (pid: string) => /RssAnon:\s*(\d+)/.exec(read(`/proc/${pid}/status`))?.[1];
    return this.#pages().reduce((sum, pid) => sum + Number(kibibytes(pid) ?? 0) / 1024, 0);
  }

  #workers(): string[] {
    const tasks = this.#pages().flatMap(tasksOf);
    return tasks.filter((task) => read(`${task}/comm`).startsWith('WebCore: Worker'));
  }

  #pages(): string[] {
    const parents = readdirSync('/proc')
      .filter(Number)
      .map((pid) => [pid, /\) \S (\d+)/.exec(read(`/proc/${pid}/stat`))?.[1]] as const);
    const family = (pid: string): string[] => [
      pid,
      ...parents.filter(([, parent]) => parent === pid).flatMap(([child]) => family(child)),
    ];
    return family(String(this.rootPid)).filter((pid) =>
      read(`/proc/${pid}/comm`).startsWith('WebKitWebProc'),
    );
  }
}
