// Publishes the group view: immediately when membership changes, and rate-limited when only offers
// do.
import type { Cancel } from '../../platform.ts';
import type { GroupView, membershipContract } from '../../protocol/contracts/membership.ts';
import type { ServiceContext } from '../../service.ts';

/** The shortest time between two views in which only the members' offers differ. */
const viewEveryMs = 150;

export class ViewPublisher {
  #cancelTimer: Cancel | undefined;
  #publishedAt = -Infinity;

  constructor(
    private readonly context: ServiceContext<typeof membershipContract>,
    private readonly view: () => GroupView,
  ) {}

  publishNow(): void {
    this.cancel();
    this.#publishedAt = this.context.platform.clock.now();
    this.context.publish('view', this.view());
  }

  publishSoon(): void {
    const { clock } = this.context.platform;
    this.#cancelTimer ??= clock.after(
      Math.max(0, this.#publishedAt + viewEveryMs - clock.now()),
      () => this.publishNow(),
    );
  }

  cancel(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
  }
}
