// A bounded log of the peers that sent a forged slice or label, for display.
import type { RecordId, StoreId } from '../../../../lib/ids.ts';
import { forgeriesMax, type Forgery } from '../../../../protocol/contracts/queue.ts';

export class ForgeryLog {
  readonly #list: Forgery[] = [];

  /** True if it is new. If it happens again, only its count grows. */
  record(
    what: Forgery['what'],
    identity: Forgery['identity'],
    store: StoreId | null,
    record: RecordId,
  ): boolean {
    const at = this.#list.findIndex(
      (one) => one.what === what && one.identity === identity && one.store === store,
    );
    const before = at >= 0 ? this.#list.splice(at, 1)[0] : undefined;
    this.#list.push({ what, identity, store, record, times: (before?.times ?? 0) + 1 });
    if (this.#list.length > forgeriesMax) this.#list.shift();
    return before === undefined;
  }

  list(): Forgery[] {
    return [...this.#list];
  }
}
