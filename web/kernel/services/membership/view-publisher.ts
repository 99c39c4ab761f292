// Publishes the group view: immediately when membership changes, and rate-limited when only offers
// do.
import type { GroupView, membershipContract } from '../../../protocol/contracts/membership.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import type { ServiceContext } from '../../../platform/service.ts';

/** The shortest time between two views in which only the members' offers differ. */
const viewEveryMs = 150;

export class ViewPublisher {
  readonly #timer: Timer;
  #publishedAt = -Infinity;

  constructor(
    private readonly context: ServiceContext<typeof membershipContract>,
    private readonly view: () => GroupView,
  ) {
    this.#timer = new Timer(context.scope, () => this.publishNow());
  }

  publishNow(): void {
    this.#timer.cancel();
    this.#publishedAt = this.context.platform.clock.now();
    this.context.publish('view', this.view());
  }

  publishSoon(): void {
    this.#timer.start(this.#publishedAt + viewEveryMs - this.context.scope.now());
  }
}
