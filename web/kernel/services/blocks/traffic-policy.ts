// Tells the transfers that are for other people, which a donor's traffic limits stop, from the
// user's own.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { IdentityId, ObjectId } from '../../../lib/ids.ts';
import { unwrap, type Outcome } from '../../../lib/outcome.ts';
import type { TrafficAllowance } from '../../../lib/traffic-allowance.ts';
import { shardBundleType } from '../../../protocol/objects/shard-bundle.ts';
import type { ObjectOrigin } from './store/retention-policy.ts';

const withheldMax = 256;

export class TrafficPolicy {
  /** The reads that the user is waiting for. */
  readonly #ownReads = new Set<{ readonly object: ObjectId }>();

  /** The objects of which a read has met a traffic limit since the last sweep. */
  readonly #withheld = new Set<ObjectId>();

  constructor(
    private readonly self: IdentityId,
    private readonly allowance: TrafficAllowance,
  ) {}

  /** A result belongs to its job's submitter. */
  isForOthers({ job, by }: ObjectOrigin): boolean {
    return (job?.owner ?? by) !== this.self;
  }

  /** @throws FaultError if a member has sent another's data beyond the download limit */
  checkReceived(sender: IdentityId, owner: IdentityId | undefined): void {
    if (sender !== this.self && owner !== this.self) unwrap(this.allowance.approve('download'));
  }

  /**
   * Requests a part of an object from another peer. A shard bundle is always requested, so that a
   * home that is out of traffic can still verify the shards that it had leased.
   */
  async fetch<T>(
    id: ObjectId,
    origin: ObjectOrigin,
    request: (isForOthers: boolean) => Promise<Outcome<T>>,
  ): Promise<Outcome<T>> {
    const isOwnRead = [...this.#ownReads].some(({ object }) => object === id);
    const reply = await request(
      !isOwnRead && origin.type !== shardBundleType && this.isForOthers(origin),
    );
    if (!reply.ok && reply.fault.subcode === 'traffic-limit')
      evictOldest(this.#withheld.add(id), withheldMax);
    return reply;
  }

  wasWithheld(id: ObjectId): boolean {
    return this.#withheld.has(id);
  }

  sweep(): void {
    this.#withheld.clear();
  }

  /** Runs a read for the user, who may download anybody's object. */
  async readForUser<T>(object: ObjectId, read: () => Promise<T>): Promise<T> {
    const entry = { object };
    this.#ownReads.add(entry);
    try {
      return await read();
    } finally {
      this.#ownReads.delete(entry);
    }
  }
}
