// Computes the state updates pushed to an embedding page: its identity, peers, apps and jobs. Only
// changes are sent.
import type { AppInfo } from '../sdk/app-types.ts';
import type { Job, Lull } from '../sdk/types.ts';
import type { SentJob, StateUpdate } from '../sdk/remote/port-protocol.ts';
import { snapshotOf } from '../sdk/jobs/job-snapshot.ts';

export interface MirroredJob {
  readonly job: Job;
  /** The page's key for the job, if the page started it. */
  readonly key: number | null;
}

export const toSentJob = ({ job, key }: MirroredJob): SentJob => ({ ...snapshotOf(job), key });

export class StateMirror {
  readonly #lastSent = new WeakMap<Job, string>();
  #self = '';
  #peers = '';
  #groups = '';
  #metrics = '';
  #ids = '';
  #apps: readonly AppInfo[] = [];
  #appsChanged = false;

  constructor(
    private readonly lull: Pick<Lull, 'self' | 'peers' | 'groups' | 'metrics' | 'app' | 'job'>,
  ) {}

  /** Apps that have ended are retained, so that the page sees their final state. */
  setApps(alive: readonly AppInfo[]): void {
    const ended = this.#apps
      .flatMap(({ id }) => this.lull.app(id).info ?? [])
      .filter((info) => info.ended);
    this.#appsChanged ||= alive.length + this.#apps.length > 0;
    this.#apps = [...alive, ...ended];
  }

  /**
   * What has changed since the last call, or undefined. `jobs` are those that the client may see.
   */
  changes(jobs: readonly MirroredJob[]): StateUpdate | undefined {
    const { self } = this.lull;
    const peers = this.lull.peers();
    const groups = this.lull.groups();
    const metrics = this.lull.metrics();
    const fresh = jobs.flatMap((mirrored) => {
      const snapshot = toSentJob(mirrored);
      const text = JSON.stringify(snapshot);
      const before = this.#lastSent.get(mirrored.job);
      if (before === text) return [];
      this.#lastSent.set(mirrored.job, text);
      return before === undefined ? { ...snapshot, args: mirrored.job.args } : snapshot;
    });
    const ids = jobs.flatMap(({ job }) =>
      job.submitter !== self.identity || this.lull.job(job.id) === undefined
        ? []
        : [job.id as string],
    );
    const [selfText, peersText, groupsText, metricsText, idsText] = [
      self,
      peers,
      groups,
      metrics,
      ids,
    ].map((part) => JSON.stringify(part)) as [string, string, string, string, string];
    const state: StateUpdate = {
      ...(selfText !== this.#self && { self }),
      ...(peersText !== this.#peers && { peers }),
      ...(groupsText !== this.#groups && { groups }),
      ...(metricsText !== this.#metrics && { metrics }),
      ...(fresh.length > 0 && { jobs: fresh }),
      ...(idsText !== this.#ids && { ids }),
      ...(this.#appsChanged && { apps: this.#apps }),
    };
    this.#appsChanged = false;
    [this.#self, this.#peers, this.#groups, this.#metrics, this.#ids] = [
      selfText,
      peersText,
      groupsText,
      metricsText,
      idsText,
    ];
    return Object.keys(state).length === 0 ? undefined : state;
  }
}
