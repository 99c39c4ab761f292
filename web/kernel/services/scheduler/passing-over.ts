// Defers some items of a claimed part to other donors for a while: those that failed here, and those that take longer than this machine usually stays idle.
import { forgetOldest } from '../../lib/forget-oldest.ts';
import type { RecordId } from '../../lib/ids.ts';
import type { Clock } from '../../platform.ts';
import type { Member } from '../../protocol/contracts/membership.ts';
import type { Bus } from '../../service.ts';
import { tooLongHere, withoutItems } from './long-items.ts';
import type { Undecided } from './steward.ts';
import { piecesMax, type Left } from './undecided.ts';

/** A part that failed here is retried here if no other donor has taken it within this time. */
const elsewhereMsMax = 10_000;
/** The same for items that were interrupted repeatedly. */
const longItemsMsMax = 60_000;

export class PassingOver {
  readonly #skippedSince = new Map<RecordId, number>();

  constructor(
    private readonly self: Bus['self'],
    private readonly clock: Clock,
    private readonly members: () => readonly Member[],
  ) {}

  forget(record: RecordId): void {
    this.#skippedSince.delete(record);
  }

  /** Repeatedly interrupted items are first left to members that stay idle for longer than this machine. */
  mine(record: RecordId, { pieces, long }: Left): Undecided[] {
    const { peer } = this.self;
    const stretchSeconds = this.members().find((member) => member.peer === peer)?.offer?.sandbox.stretchSeconds;
    const tooLong = tooLongHere(long, stretchSeconds);
    const here = tooLong.length > 0 && this.#leftAlone(record) < longItemsMsMax ? withoutItems(pieces, tooLong) : pieces;
    return here.filter((piece) => !this.#betterElsewhere(record, piece)).slice(0, piecesMax);
  }

  /** How long this part has been deferred here. */
  #leftAlone(record: RecordId): number {
    const now = this.clock.now();
    const since = this.#skippedSince.get(record) ?? now;
    this.#skippedSince.set(record, since);
    forgetOldest(this.#skippedSince, 1_024);
    return now - since;
  }

  /** Items that failed here are deferred while another donor has not tried them, up to a time limit. */
  #betterElsewhere(record: RecordId, piece: Undecided): boolean {
    if (!piece.failedBy.includes(this.self.identity) || !this.othersMayTry(piece)) return false;
    return this.#leftAlone(record) < elsewhereMsMax;
  }

  othersMayTry({ failedBy }: Pick<Undecided, 'failedBy'>): boolean {
    return this.members().some(
      ({ identity, status, offer }) =>
        identity !== this.self.identity && status === 'alive' && (offer?.sandbox.workersAllowed ?? 0) > 0 && !failedBy.includes(identity),
    );
  }
}
