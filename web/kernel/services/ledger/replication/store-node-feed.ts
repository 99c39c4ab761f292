// Pushes ledgers to the store nodes, which then fetch the objects that the events name
// (data-backup.ts).
import { backoffMs } from '../../../lib/async/backoff.ts';
import type { PeerId } from '../../../lib/ids.ts';
import type { Clock } from '../../../platform.ts';
import type { Bus } from '../../../service.ts';
import { findStoreNodes, type StoreNode } from '../../../find-store-nodes.ts';
import type { GroupSync } from './group-sync.ts';
import type { JobLog } from '../storage/job-log.ts';

const lookupEveryMs = 5_000;
const retryMs = 1_000;
const retryMsMax = 60_000;
/**
 * After this many failures an ended job is no longer pushed. A store node that knows the job
 * catches up by itself when it starts.
 */
const failuresMax = 6;

interface Push {
  /** The log's version before the last exchange that succeeded. */
  version: number;
  failures: number;
  dueAt: number;
}

export class StoreNodeFeed {
  readonly #pushes = new WeakMap<JobLog, Map<PeerId, Push>>();
  #stores: readonly StoreNode[] = [];
  #lookupAt = 0;

  constructor(
    private readonly bus: Bus,
    private readonly clock: Clock,
    private readonly groups: GroupSync,
  ) {}

  /**
   * Starts the pushes that are due. Returns whether every store node is up to date, or has been
   * given up.
   */
  tick(log: JobLog): boolean {
    if (this.clock.now() >= this.#lookupAt) void this.#lookUp();
    const previous = this.#pushes.get(log);
    const pushes = new Map<PeerId, Push>();
    for (const store of this.#stores) {
      const push = previous?.get(store.peer) ?? { version: -1, failures: 0, dueAt: 0 };
      pushes.set(store.peer, push);
      if (push.version !== log.version && this.clock.now() >= push.dueAt)
        void this.#push(log, store, push);
    }
    this.#pushes.set(log, pushes);
    const isDone = ({ version, failures }: Push) =>
      version === log.version || failures >= failuresMax;
    return this.#lookupAt < Infinity && [...pushes.values()].every(isDone);
  }

  async #lookUp(): Promise<void> {
    this.#lookupAt = Infinity;
    this.#stores = await findStoreNodes(this.bus);
    this.#lookupAt = this.clock.now() + lookupEveryMs;
  }

  async #push(log: JobLog, store: StoreNode, push: Push): Promise<void> {
    const { version } = log;
    push.dueAt = Infinity;
    if (await this.groups.syncWith(log, store))
      Object.assign(push, { version, failures: 0, dueAt: 0 });
    else push.dueAt = this.clock.now() + backoffMs(++push.failures, retryMs, retryMsMax);
  }
}
