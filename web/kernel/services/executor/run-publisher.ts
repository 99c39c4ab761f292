// Publishes the status of this tab's runs, and reports their number to the resources service.
import type { executorContract } from '../../../protocol/contracts/executor.ts';
import { resourcesContract } from '../../../protocol/contracts/resources.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import type { ServiceContext } from '../../../platform/service.ts';
import type { Run } from './run.ts';

const publishEveryMs = 200;

export class RunPublisher {
  readonly #timer: Timer;
  #publishedAt = -Infinity;

  constructor(
    private readonly context: ServiceContext<typeof executorContract>,
    private readonly runs: () => readonly Run[],
  ) {
    this.#timer = new Timer(context.platform.clock, () => this.publishNow());
  }

  publishNow(): void {
    this.#timer.cancel();
    this.#publishedAt = this.context.platform.clock.now();
    const runs = this.runs().map((run) => run.status());
    const doing = (what: Run['activity']) =>
      this.runs().filter((run) => run.activity === what).length;
    const count = (phase: string) => runs.filter((run) => run.phase === phase).length;
    this.context.publish('running', { running: runs });
    const workers = {
      claimed: runs.length - count('paused'),
      running: count('running'),
      stopping: count('stopping'),
      starting: doing('starting'),
      suspended: doing('suspended'),
    };
    this.context.tell(resourcesContract.reportActivity, { workers }, this.context.self.peer);
  }

  publishSoon(): void {
    const waitMs = this.#publishedAt + publishEveryMs - this.context.platform.clock.now();
    if (waitMs <= 0) this.publishNow();
    else this.#timer.start(waitMs);
  }
}
