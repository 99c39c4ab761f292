// Publishes the status of this tab's runs, and reports their number to the resources service.
import type { executorContract, Running } from '../../protocol/contracts/executor.ts';
import { resourcesContract } from '../../protocol/contracts/resources.ts';
import { Timer } from '../../runtime/timer.ts';
import type { ServiceContext } from '../../service.ts';

const publishEveryMs = 200;

export class RunPublisher {
  readonly #timer: Timer;
  #publishedAt = -Infinity;

  constructor(
    private readonly context: ServiceContext<typeof executorContract>,
    private readonly statuses: () => Running[],
  ) {
    this.#timer = new Timer(context.platform.clock, () => this.publishNow());
  }

  publishNow(): void {
    this.#timer.cancel();
    this.#publishedAt = this.context.platform.clock.now();
    const runs = this.statuses();
    const count = (phase: string) => runs.filter((run) => run.phase === phase).length;
    this.context.publish('running', { running: runs });
    const workers = {
      claimed: runs.length - count('paused'),
      running: count('running'),
      stopping: count('stopping'),
    };
    this.context.tell(resourcesContract, 'activity', 'update', { workers }, this.context.self.peer);
  }

  publishSoon(): void {
    const waitMs = this.#publishedAt + publishEveryMs - this.context.platform.clock.now();
    if (waitMs <= 0) this.publishNow();
    else this.#timer.start(waitMs);
  }
}
