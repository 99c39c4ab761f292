// Infers the group's repairs from the holdings that members announce anyway, for the Network page.
// An object counts as repaired when it gains a holder after another has fallen silent or left.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { IdentityId, ObjectId, PeerId } from '../../../../lib/ids.ts';
import type { Clock } from '../../../../platform/ports.ts';
import type { ObservedRepair } from '../../../../protocol/contracts/blocks.ts';
import type { Member } from '../../../../protocol/contracts/membership.ts';
import { freshMs } from './repair-scheduler.ts';

const lossesMax = 8;
const watchMs = 600_000;
const freshObjectsMax = 4_096;

/** The objects of a member that is suspected or gone. */
interface Loss {
  readonly holder: IdentityId;
  readonly at: number;
  readonly unrepaired: Set<ObjectId>;
  repaired: number;
}

export class RepairObserver {
  #alive: readonly Member[] = [];
  readonly #losses = new Map<PeerId, Loss>();
  /** When each object was last announced. The first holders of a new one announce it one by one. */
  readonly #announcedAt = new Map<ObjectId, number>();

  constructor(
    private readonly clock: Clock,
    private readonly objectsOf: (peer: PeerId) => Iterable<ObjectId>,
    private readonly publish: (repair: ObservedRepair) => void,
  ) {}

  /** Call before the holdings forget the members that have left. */
  onView(members: readonly Member[]): void {
    const before = this.#alive;
    this.#alive = members.filter(({ status }) => status === 'alive');
    const alive = new Set(this.#alive.map(({ peer }) => peer));
    for (const peer of alive) this.#losses.delete(peer);
    const at = this.clock.wall();
    const isSettled = (id: ObjectId) => at - (this.#announcedAt.get(id) ?? -Infinity) > freshMs;
    for (const { peer, identity } of before) {
      if (alive.has(peer)) continue;
      const unrepaired = new Set([...this.objectsOf(peer)].filter(isSettled));
      if (unrepaired.size > 0)
        this.#losses.set(peer, { holder: identity, at, unrepaired, repaired: 0 });
    }
    evictOldest(this.#losses, lossesMax);
  }

  /** A store has just taken slots of these objects. */
  onStored(objects: readonly ObjectId[]): void {
    const now = this.clock.wall();
    for (const id of objects) {
      this.#announcedAt.delete(id);
      this.#announcedAt.set(id, now);
    }
    evictOldest(this.#announcedAt, freshObjectsMax);
    for (const loss of this.#losses.values()) {
      const repaired = objects.filter((id) => loss.unrepaired.delete(id)).length;
      if (repaired === 0) continue;
      loss.repaired += repaired;
      this.publish({ holder: loss.holder, lostAt: loss.at, objects: loss.repaired });
    }
  }

  sweep(): void {
    for (const [peer, { at }] of this.#losses)
      if (this.clock.wall() - at > watchMs) this.#losses.delete(peer);
  }
}
