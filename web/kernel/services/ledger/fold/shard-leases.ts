// Folds the leases of a root ledger (rule 13). They decide no item; they keep groups from computing
// the same ones.
import type { EventId, GroupId, PeerId } from '../../../../lib/ids.ts';
import { subtract, union, type RangeList } from '../../../../lib/collections/range-list.ts';
import { RangeMap } from '../../../../lib/collections/range-map.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import {
  previousGroupsMax,
  shardFragmentsMax,
  type Shard,
} from '../../../../protocol/jobs/shard.ts';
import type { EventOfKind } from '../voting/part-results.ts';

export class ShardLeases {
  readonly #open = new Map<EventId, Shard>();
  /** Deliveries and revocations that arrived while their lease was not open. */
  readonly #early = new Map<EventId, RangeList>();
  readonly #holders = new RangeMap<readonly GroupId[]>();
  #leased: RangeList | undefined;
  readonly authors = new Set<PeerId>();
  /** Counts changes; 0 for a job that was never sharded. */
  version = 0;

  constructor(private readonly tracksHolders: boolean) {}

  add(lease: EventId, { actor, body: { kind: _kind, ...fields } }: EventOfKind<'leased'>): void {
    this.authors.add(actor);
    this.#open.set(lease, { lease, ...fields, open: fields.ranges });
    this.close(lease, this.#early.get(lease) ?? []);
    this.#early.delete(lease);
    if (!this.tracksHolders) return;
    for (const range of fields.ranges)
      this.#holders.update(...range, (before = []) =>
        [...new Set([fields.to, ...before])].slice(0, previousGroupsMax),
      );
  }

  close(lease: EventId, ranges: readonly Range[]): void {
    this.version++;
    this.#leased = undefined;
    const shard = this.#open.get(lease);
    if (shard === undefined) {
      this.#early.set(lease, union([...(this.#early.get(lease) ?? []), ...ranges]));
      return;
    }
    const open = subtract(shard.open, ranges);
    if (open.length === 0) this.#open.delete(lease);
    else this.#open.set(lease, { ...shard, open });
  }

  get size(): number {
    return this.#open.size;
  }

  isAnyHeldBy(isHolder: (group: GroupId) => boolean): boolean {
    for (const { to } of this.#open.values()) if (isHolder(to)) return true;
    return false;
  }

  list(groups?: readonly GroupId[]): Shard[] {
    return [...this.#open.values()]
      .filter(({ to }) => groups?.includes(to) ?? true)
      .map((shard) => ({ ...shard, open: shard.open.slice(0, shardFragmentsMax) }));
  }

  /** All items in open leases. */
  get leased(): readonly Range[] {
    return (this.#leased ??= union([...this.#open.values()].flatMap(({ open }) => open)));
  }

  /**
   * The groups to which these items were leased last. Only a hint, so it may depend on the order of
   * arrival.
   */
  holdersOf(ranges: readonly Range[]): GroupId[] {
    return ranges.flatMap((range) =>
      [...this.#holders.entries(...range)].flatMap(({ value }) => value),
    );
  }
}
