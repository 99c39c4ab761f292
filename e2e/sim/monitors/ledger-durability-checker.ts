// Checks that an acknowledged ledger event is durable in as many stores as the acknowledgement
// claims.
import type { EventId, StoreId } from '../../../web/lib/ids.ts';
import type { WriteOp } from '../../../web/platform/ports.ts';
import { abbreviateId } from './queue-checker.ts';
import type { Violations } from './violations.ts';

export class LedgerDurabilityChecker {
  /**
   * By event id: the stores that ever wrote it. A shard's events are not stored under their job's
   * id.
   */
  readonly #storedBy = new Map<string, Set<StoreId>>();
  events = 0;

  constructor(private readonly violations: Violations) {}

  written(store: StoreId, ops: readonly WriteOp[]): void {
    for (const op of ops) {
      if (op.table !== 'events' || 'delete' in op) continue;
      const event = op.key.slice(op.key.indexOf('/') + 1);
      const stores = this.#storedBy.get(event) ?? new Set();
      this.#storedBy.set(event, stores.add(store));
    }
  }

  /** `others`: how many identities besides the author are claimed to hold the event. */
  acknowledged(author: StoreId, event: EventId, others: number): void {
    this.events++;
    const stores = this.#storedBy.get(event) ?? new Set();
    const elsewhere = [...stores].filter((store) => store !== author).length;
    if (!stores.has(author) || elsewhere < others)
      this.violations.add(
        'S4',
        `event ${abbreviateId(event)} was acknowledged by ${others} others and is durable at ${elsewhere}${stores.has(author) ? '' : ', not at its author'}`,
      );
  }
}
