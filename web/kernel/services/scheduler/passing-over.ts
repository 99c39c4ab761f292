// Which items of a claimed part are left to others for a while: those that failed here, and those that take longer than this machine
// usually stays idle.
import { forgetOldest } from '../../lib/forget-oldest.ts';
import type { RecordId } from '../../lib/ids.ts';
import type { Clock } from '../../platform.ts';
import type { Member } from '../../protocol/contracts/membership.ts';
import type { Bus } from '../../service.ts';
import { tooLongHere, withoutItems } from './long-items.ts';
import type { Undecided } from './steward.ts';
import { piecesMax, type Left } from './undecided.ts';

/** A part that failed here is tried here again if nobody else has taken it for this long. */
const elsewhereMsMax = 10_000;
/** The same for items that were interrupted again and again. */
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

  /** Items that were interrupted again and again are first left to members that stay idle for longer than this machine. */
  mine(record: RecordId, { pieces, long }: Left): Undecided[] {
    const { peer } = this.self;
    const stretchSeconds = this.members().find((member) => member.peer === peer)?.offer?.sandbox.stretchSeconds;
    const tooLong = tooLongHere(long, stretchSeconds);
    const here = tooLong.length > 0 && this.#leftAlone(record) < longItemsMsMax ? withoutItems(pieces, tooLong) : pieces;
    return here.filter((piece) => !this.#betterElsewhere(record, piece)).slice(0, piecesMax);
  }

  /** For how long this part has been passed over here. */
  #leftAlone(record: RecordId): number {
    const now = this.clock.now();
    const since = this.#skippedSince.get(record) ?? now;
    this.#skippedSince.set(record, since);
    forgetOldest(this.#skippedSince, 1_024);
    return now - since;
  }

  /** What failed here is tried elsewhere, as long as there is somebody who has not tried it and does so in time. */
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
