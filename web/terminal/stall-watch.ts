// Says why a job makes no progress. A progress bar does not, and there is none when standard error is a file.
import type { Standing } from '../sdk/types.ts';
import type { Status } from './page-calls.ts';

const stallMs = 20_000;

export class StallWatch {
  #decided = -1;
  #since = 0;
  readonly #reported = new Set<string>();

  constructor(private readonly standing: () => Promise<Pick<Standing, 'members' | 'lentItems' | 'homeGroup'>>) {}

  /** A message, once for each cause. Long items are no stall: somebody is running them. */
  async check({ state, progress }: Pick<Status, 'state' | 'progress'>, nowMs: number): Promise<string | undefined> {
    const decided = progress.committed + progress.failed;
    const isWaiting = (state === 'queued' || state === 'running') && decided < progress.items;
    if (!isWaiting || decided !== this.#decided) [this.#decided, this.#since] = [decided, nowMs];
    if (nowMs - this.#since < stallMs) return undefined;
    this.#since = nowMs;
    const { members, lentItems, homeGroup } = await this.standing();
    const others = members.filter(({ self }) => !self);
    if (lentItems > 0 || others.some(({ why }) => why === '')) return undefined;
    const causes = homeGroup ?? [...new Set(others.map(({ why }) => why))].sort().join(' ');
    if (this.#reported.has(causes)) return undefined;
    this.#reported.add(causes);
    if (homeGroup !== undefined) return `Waiting for results from group ${homeGroup}, which coordinates the job.`;
    return others.length === 0 ? 'Waiting for a donor to join.' : `No donor in this group is running the job. They report: ${causes}`;
  }
}
