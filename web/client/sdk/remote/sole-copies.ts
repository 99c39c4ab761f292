// Tracks the jobs and files of a connection that no other peer has yet.
import type { SoleCopyIds } from '../../api/connection-types.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import type { ObjectRef } from '../../api/types.ts';
import type { PortCalls } from './port-calls.ts';
import type { RemoteJob } from './remote-job.ts';

const namedMax = 5;

export class SoleCopies {
  readonly #jobs = new Set<RemoteJob>();
  readonly #files = new Map<string, { isUsed: boolean }>();
  #refreshing: Promise<void> | undefined;

  constructor(private readonly calls: PortCalls) {}

  /** Files are as of the last `refresh`. */
  get ids(): SoleCopyIds {
    return { jobs: this.#soleJobs.flatMap(({ id }) => id || []), files: [...this.#files.keys()] };
  }

  /** Whether any was meant for later, as opposed to something that the program has given up on. */
  get hasUnused(): boolean {
    return (
      this.#soleJobs.some(({ wasAwaited, state }) => !wasAwaited || state === 'done') ||
      [...this.#files.values()].some(({ isUsed }) => !isUsed)
    );
  }

  get #soleJobs(): RemoteJob[] {
    const isUnread = (job: RemoteJob) => job.state === 'done' && !job.wasRead;
    return [...this.#jobs].filter((job) => !job.closable && (!hasEnded(job) || isUnread(job)));
  }

  addJob(job: RemoteJob): void {
    this.#jobs.add(job);
  }

  deleteJob(job: RemoteJob): void {
    this.#jobs.delete(job);
  }

  addFile({ object, copies }: ObjectRef & { readonly copies?: number }): void {
    if (copies === 0) this.#files.set(object, { isUsed: false });
  }

  /** Call when the program downloads something or starts a job, which has its own files copied. */
  markFilesUsed(): void {
    for (const file of this.#files.values()) file.isUsed = true;
  }

  refresh(): Promise<void> {
    return (this.#refreshing ??= this.#checkFiles().finally(() => (this.#refreshing = undefined)));
  }

  async #checkFiles(): Promise<void> {
    for (const id of this.#files.keys())
      if (!(await this.calls.call('isSoleCopy', [id]).catch(() => true))) this.#files.delete(id);
  }
}

/** Empty if there are none. */
export function describeSoleCopies({ jobs, files }: SoleCopyIds): string {
  const names = [...jobs.map((id) => `job ${id}`), ...files.map((id) => `file ${id}`)];
  const more = names.length > namedMax ? ` and ${names.length - namedMax} more` : '';
  return names.slice(0, namedMax).join(', ') + more;
}
