// Announces this tab's long runs to its group: when they change, when a member joins, and as often
// as leases are renewed.
import { leaseRenewEveryMs } from '../../../../protocol/limits.ts';
import { queueContract, type AnnouncedRun } from '../../../../protocol/contracts/queue.ts';
import { Timer } from '../../../../platform/runtime/timer.ts';
import type { ServiceContext } from '../../../../platform/service.ts';
import type { QueueMembers } from '../queue-members.ts';

export class RunAnnouncer {
  #runs: AnnouncedRun[] = [];
  readonly #timer: Timer;

  constructor(
    private readonly context: ServiceContext<typeof queueContract>,
    private readonly group: QueueMembers,
  ) {
    this.#timer = new Timer(context.scope, () => this.repeat());
  }

  announce(runs: AnnouncedRun[]): void {
    this.#runs = runs;
    for (const { peer } of this.group.others())
      this.context.tell(queueContract.announceRuns, { runs }, peer);
    this.#timer.start(leaseRenewEveryMs);
  }

  repeat(): void {
    if (this.#runs.length > 0) this.announce(this.#runs);
  }
}
