// Computes the state updates pushed to an embedding page: its identity, peers, apps and jobs. Only
// changes are sent.
import type { AppInfo } from '../api/app-types.ts';
import type { Job, Lull } from '../api/types.ts';
import type { SentJob, StateUpdate } from '../sdk/remote/port-protocol.ts';
import { snapshotOf } from '../sdk/jobs/job-snapshot.ts';

export interface MirroredJob {
  readonly job: Job;
  /** The page's key for the job, if the page started it. */
  readonly key: number | null;
  readonly isListed: boolean;
}

export const toSentJob = ({ job, ...rest }: MirroredJob): SentJob => ({
  ...snapshotOf(job),
  ...rest,
});

export class StateMirror {
  readonly #sentJobs = new WeakMap<Job, string>();
  readonly #sentParts = new Map<string, string>();
  #apps: readonly AppInfo[] = [];
  #appsChanged = false;

  constructor(private readonly lull: Pick<Lull, 'self' | 'peers' | 'groups' | 'metrics' | 'app'>) {}

  /** Apps that have ended are retained, so that the page sees their final state. */
  setApps(alive: readonly AppInfo[]): void {
    const ended = this.#apps
      .flatMap(({ id }) => this.lull.app(id).info ?? [])
      .filter((info) => info.ended);
    this.#appsChanged ||= alive.length + this.#apps.length > 0;
    this.#apps = [...alive, ...ended];
  }

  /** What has changed since the last call, or undefined. Of the jobs, only `touched` may have. */
  changes(touched: readonly MirroredJob[]): StateUpdate | undefined {
    const { lull } = this;
    const parts = {
      self: lull.self,
      peers: lull.peers(),
      groups: lull.groups(),
      metrics: lull.metrics(),
    };
    const jobs = touched.flatMap((mirrored) => {
      const { job } = mirrored;
      const sent = toSentJob(mirrored);
      const isFirst = !this.#sentJobs.has(job);
      if (!remember(this.#sentJobs, job, sent)) return [];
      return isFirst ? { ...sent, args: job.args } : sent;
    });
    const state: StateUpdate = {
      ...Object.fromEntries(
        Object.entries(parts).filter(([name, part]) => remember(this.#sentParts, name, part)),
      ),
      ...(jobs.length > 0 && { jobs }),
      ...(this.#appsChanged && { apps: this.#apps }),
    };
    this.#appsChanged = false;
    return Object.keys(state).length === 0 ? undefined : state;
  }
}

/** Returns whether the value differs from the last one for this key. */
function remember<Key>(
  sent: { get(key: Key): string | undefined; set(key: Key, text: string): unknown },
  key: Key,
  value: unknown,
): boolean {
  const text = JSON.stringify(value);
  if (sent.get(key) === text) return false;
  sent.set(key, text);
  return true;
}
