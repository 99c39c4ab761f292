// Defers some items of a claimed part to other donors for a while: those that failed here, and
// those that take longer than this machine usually stays idle.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { RecordId } from '../../../lib/ids.ts';
import type { Clock } from '../../../platform.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
import type { Bus } from '../../../service.ts';
import { itemsTooLongHere, withoutItems } from './long-item-filter.ts';
import type { UndecidedRange } from '../planning/append-plan.ts';
import { undecidedSpansMax, type UndecidedItems } from './look-up-undecided.ts';

/** A part that failed here is retried here if no other donor has taken it within this time. */
const failedDeferralMsMax = 10_000;
/** The same for items that were interrupted repeatedly. */
const longDeferralMsMax = 60_000;

export class ItemDeferral {
  readonly #deferredSince = new Map<RecordId, number>();

  constructor(
    private readonly self: Bus['self'],
    private readonly clock: Clock,
    private readonly members: () => readonly Member[],
  ) {}

  delete(record: RecordId): void {
    this.#deferredSince.delete(record);
  }

  /**
   * Repeatedly interrupted items are first left to members that stay idle for longer than this
   * machine.
   */
  filterRunnable(record: RecordId, { pieces, long }: UndecidedItems): UndecidedRange[] {
    const { peer } = this.self;
    const idleSeconds = this.members().find((member) => member.peer === peer)?.offer?.sandbox
      .stretchSeconds;
    const tooLong = itemsTooLongHere(long, idleSeconds);
    const candidates =
      tooLong.length > 0 && this.#deferredMs(record) < longDeferralMsMax
        ? withoutItems(pieces, tooLong)
        : pieces;
    return candidates
      .filter((span) => !this.#defersFailed(record, span))
      .slice(0, undecidedSpansMax);
  }

  /** How long this part has been deferred here. */
  #deferredMs(record: RecordId): number {
    const now = this.clock.now();
    const since = this.#deferredSince.get(record) ?? now;
    this.#deferredSince.set(record, since);
    evictOldest(this.#deferredSince, 1_024);
    return now - since;
  }

  /**
   * Items that failed here are deferred while another donor has not tried them, up to a time limit.
   */
  #defersFailed(record: RecordId, span: UndecidedRange): boolean {
    if (!span.failedBy.includes(this.self.identity) || !this.othersMayTry(span)) return false;
    return this.#deferredMs(record) < failedDeferralMsMax;
  }

  othersMayTry({ failedBy }: Pick<UndecidedRange, 'failedBy'>): boolean {
    return this.members().some(
      ({ identity, status, offer }) =>
        identity !== this.self.identity &&
        status === 'alive' &&
        (offer?.sandbox.workersAllowed ?? 0) > 0 &&
        !failedBy.includes(identity),
    );
  }
}
