// Stores and replicates the checkpoints of unfinished items (rule 16). Every member with a store
// has them, so the next claimant of an item finds its state.
//
//   owner --checkpoint--> members: verify ownership --> write, drop replaced objects --> reply
//
// Progress is accumulated compute time, so a donor that had to start over does not overwrite a
// further checkpoint. One more checkpoint, from another donor, is retained in case the furthest is
// unavailable or unusable. A job checked by intervals also retains up to 48 that lead to the
// furthest, and a job with lanes retains checkpoints for each of an item's eight newest lanes.
//
// This donor's local checkpoints are stored and swept like the others, but never replicated.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { JobId, ObjectId, PeerId } from '../../../../lib/ids.ts';
import { FaultError, success, unwrap, type Outcome } from '../../../../lib/outcome.ts';
import { parse } from '../../../../lib/encoding/fast-validate.ts';
import { decodeWire, encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import { ackStoresMin, goneAfterMs } from '../../../../protocol/limits.ts';
import type { WriteOp } from '../../../../platform/ports.ts';
import { blocksContract, objectsDroppedMax } from '../../../../protocol/contracts/blocks.ts';
import type { Member } from '../../../../protocol/contracts/membership.ts';
import { queueContract, checkpointsPerReplyMax } from '../../../../protocol/contracts/queue.ts';
import {
  checkpointSchema,
  checkpointStatement,
  checkpointType,
  objectsOf,
  type Checkpoint,
  type NewCheckpoint,
} from '../../../../protocol/checkpoints/checkpoint.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import type { Call, ServiceContext } from '../../../../platform/service.ts';
import { furthestCheckpoints, runSegmentEnds } from './retention.ts';
import type { QueueMembers } from '../queue-members.ts';
import { trailOf } from './verification-trail.ts';

const checkpointsMax = 8_192;
/** A donor leaves one unfinished item in each part that it releases. */
const checkpointsPerIdentityMax = 512;
/** How long a claimant waits for the members' checkpoints. */
const queryTimeoutMs = 2_000;
const learnedMax = 10_000;
const table = 'meta';
const prefix = 'checkpoint/';
const localSuffix = '/local';

/** Includes the round, because a new round restarts the item. */
const keyOf = ({ job, item, round }: Pick<Checkpoint, 'job' | 'item' | 'round'>) =>
  `${prefix}${job}/${item}/${round}`;

/** The checkpoints of an item whose objects are retained. */
function withObjects(all: readonly Checkpoint[], hasTrail: boolean): Checkpoint[] {
  const heads = furthestCheckpoints(all);
  return hasTrail ? [...new Set([...heads, ...trailOf(heads[0], all)])] : heads;
}

type FoundCheckpoints = Record<'checkpoints' | 'ends', Checkpoint[]>;

export interface CheckpointStoreDeps {
  /** Whether the job has checkpoints and has not ended, as far as this tab knows. */
  wants(job: JobId): boolean;
  isCheckedByIntervals(job: JobId): boolean;
  owns(peer: PeerId, job: JobId, item: number): boolean;
  /**
   * The round that the item is in; null once it is decided, undefined where the ledger cannot say.
   */
  roundOf(job: JobId, item: number): Promise<number | null | undefined>;
}

export class CheckpointStore {
  /**
   * Also holds the last checkpoint of each donor's run segment: its objects are gone, but it
   * records who computed the item.
   */
  readonly #byItem = new Map<string, readonly Checkpoint[]>();
  readonly #learned = new Set<JobId>();
  /** Objects that were deleted because other checkpoints were further. */
  readonly #dropped = new Set<ObjectId>();

  constructor(
    private readonly context: ServiceContext<typeof queueContract>,
    private readonly group: QueueMembers,
    private readonly deps: CheckpointStoreDeps,
  ) {}

  async load(): Promise<void> {
    const { storage, profileRole } = this.context.platform;
    if (profileRole === 'second') return;
    const stored = await storage.entries(table, prefix);
    for (const [key, value] of stored.ok ? stored.value : []) {
      const list = value instanceof Uint8Array ? decodeWire(value) : undefined;
      const found = (Array.isArray(list) ? list : []).flatMap((one) => {
        const parsed = parse(checkpointSchema, one);
        return parsed.success ? [parsed.output] : [];
      });
      if (found.length > 0) this.#byItem.set(key, found);
    }
  }

  /**
   * Signs and broadcasts a checkpoint. True once it is durable at as many identities as an event
   * needs, or at all there are.
   */
  async announce(fresh: NewCheckpoint): Promise<boolean> {
    if (objectsOf(fresh).some((object) => this.#dropped.has(object)))
      throw new FaultError(
        'conflict',
        'The checkpoint builds on a state that was replaced by a later one.',
      );
    const { self } = this.context;
    const checkpoint = await this.#sign(fresh);
    const peers = [{ peer: self.peer, identity: self.identity }, ...this.#others()];
    const needed = Math.min(ackStoresMin, new Set(peers.map(({ identity }) => identity)).size);
    const acknowledgers = new Set<string>();
    return new Promise((resolve) => {
      const requests = peers.map(async ({ peer, identity }) => {
        const reply = await this.context.ask(queueContract.storeCheckpoint, checkpoint, { peer });
        if (reply.ok) acknowledgers.add(identity);
        if (acknowledgers.size >= needed) resolve(true);
      });
      void Promise.all(requests).then(() => resolve(false));
    });
  }

  /**
   * Stores a checkpoint from the member, or this tab, that computes the item. Durable when this
   * resolves.
   * @throws FaultError
   */
  async accept(
    checkpoint: Checkpoint,
    { from, identity, local }: Pick<Call, 'from' | 'identity' | 'local'>,
  ): Promise<void> {
    const { job, item, by } = checkpoint;
    const { storage, profileRole } = this.context.platform;
    if (!local && (profileRole === 'second' || !storage.durable))
      throw new FaultError('refused', 'This tab has no persistent storage.');
    if (!this.deps.wants(job))
      throw new FaultError('refused', 'The job does not accept checkpoints.');
    if (by !== identity || !this.deps.owns(from, job, item))
      throw new FaultError('refused', "Only a part's owner may save checkpoints for its items.");
    if (!(await this.#isSigned(checkpoint)))
      throw new FaultError('refused', "The checkpoint's signature is invalid.");
    await this.#store(checkpoint);
  }

  async #store(checkpoint: Checkpoint): Promise<void> {
    const { by } = checkpoint;
    const key = keyOf(checkpoint);
    const existing = this.#byItem.get(key) ?? [];
    const hasTrail = this.deps.isCheckedByIntervals(checkpoint.job);
    const before = withObjects(existing, hasTrail);
    if (before.length === 0 && !this.#hasCapacity(by))
      throw new FaultError('overloaded', 'This tab has reached its checkpoint limit.');
    const after = withObjects([...before, checkpoint], hasTrail);
    const all = [...new Set([...after, ...runSegmentEnds([...existing, checkpoint])])];
    this.#byItem.set(key, all);
    const written = await this.#write([{ table, key, value: encodeWire(all) }]);
    if (!written.ok && this.#byItem.get(key) === all) this.#byItem.set(key, existing);
    unwrap(written);
    const named = new Set(after.flatMap(objectsOf));
    this.#dropObjects(
      [...before, checkpoint].flatMap(objectsOf).filter((object) => !named.has(object)),
    );
  }

  /** Durable when this resolves. @throws FaultError */
  async replaceLocal(fresh: NewCheckpoint): Promise<void> {
    const key = keyOf(fresh) + localSuffix;
    const checkpoint = await this.#sign(fresh);
    if (!this.#byItem.has(key) && !this.#hasCapacity(checkpoint.by))
      throw new FaultError('overloaded', 'This tab has reached its checkpoint limit.');
    unwrap(await this.#write([{ table, key, value: encodeWire([checkpoint]) }]));
    const replaced = this.#byItem.get(key)?.flatMap(objectsOf) ?? [];
    this.#byItem.set(key, [checkpoint]);
    this.#dropObjects(replaced.filter((object) => !objectsOf(checkpoint).includes(object)));
  }

  has(job: JobId): boolean {
    return [...this.#byItem.values()].some(([one]) => one?.job === job);
  }

  localOf(job: JobId): Checkpoint[] {
    return [...this.#byItem].flatMap(([key, list]) =>
      list[0]?.job === job && key.endsWith(localSuffix) ? list : [],
    );
  }

  /** This tab's replicas of the checkpoints for these items. */
  of(job: JobId, [first, end]: Range): Checkpoint[] {
    return [...this.#byItem]
      .flatMap(([key, list]) => (key.endsWith(localSuffix) ? [] : [list]))
      .filter(([one]) => one?.job === job && one.item >= first && one.item < end)
      .flatMap((all) => [...new Set([...furthestCheckpoints(all), ...runSegmentEnds(all)])])
      .slice(0, checkpointsPerReplyMax);
  }

  /**
   * The group's checkpoints for these items, furthest first, and the ends of their run segments.
   */
  async queryGroup(
    job: JobId,
    range: Range,
    foreign: readonly Checkpoint[] = [],
  ): Promise<FoundCheckpoints> {
    let lists = await this.#listsOf(this.#others(), job, range, queryTimeoutMs);
    // Without any reply the item would start over, so a member that has only stalled is waited for.
    if (lists.length === 0 && this.of(job, range).length === 0)
      lists = await this.#listsOf(this.#stores(), job, range, goneAfterMs);
    return this.#furthestOf(job, [...this.of(job, range), ...lists.flat(), ...foreign]);
  }

  /** The checkpoints of each member that replies. */
  async #listsOf(
    members: readonly Member[],
    job: JobId,
    [first, end]: Range,
    timeoutMs: number,
  ): Promise<Checkpoint[][]> {
    const replies = await Promise.all(
      members.map(({ peer }) =>
        this.context.ask(
          queueContract.listCheckpoints,
          { job, range: [first, end] },
          { peer, timeoutMs },
        ),
      ),
    );
    return replies.flatMap((reply) => (reply.ok ? [reply.value.body.checkpoints] : []));
  }

  async #furthestOf(job: JobId, candidates: readonly Checkpoint[]): Promise<FoundCheckpoints> {
    const found = new Map<string, Checkpoint[]>();
    const seen = new Set<string>();
    for (const one of candidates) {
      const statement = `${keyOf(one)} ${one.by} ${one.step} ${one.object}`;
      if (one.job !== job || seen.has(statement) || !(await this.#isSigned(one))) continue;
      seen.add(statement);
      found.set(keyOf(one), [...(found.get(keyOf(one)) ?? []), one]);
    }
    const select = (ofItem: typeof furthestCheckpoints) =>
      [...found.values()]
        .flatMap((all) => ofItem(all))
        .toSorted((a, b) => a.item - b.item)
        .slice(0, checkpointsPerReplyMax);
    return { checkpoints: select(furthestCheckpoints), ends: select(runSegmentEnds) };
  }

  /** This tab's checkpoints that lead to `head`. */
  trail(head: Checkpoint): Checkpoint[] {
    return trailOf(head, this.#byItem.get(keyOf(head)) ?? []);
  }

  /** The group's checkpoints that lead to `head`. */
  async queryGroupTrail(head: Checkpoint): Promise<Checkpoint[]> {
    const replies = await Promise.all(
      this.#others().map(({ peer }) =>
        this.context.ask(queueContract.getTrail, head, {
          peer,
          timeoutMs: queryTimeoutMs,
        }),
      ),
    );
    const found = new Map(this.trail(head).map((one) => [one.object, one]));
    for (const one of replies.flatMap((reply) => (reply.ok ? reply.value.body.checkpoints : [])))
      if (keyOf(one) === keyOf(head) && !found.has(one.object) && (await this.#isSigned(one)))
        found.set(one.object, one);
    return trailOf(head, [...found.values()]);
  }

  /**
   * Fetches the group's checkpoints, once for each job. A late joiner may outlive the others, and
   * must know what a checkpoint replaces.
   */
  async catchUp(job: JobId, items: number): Promise<void> {
    if (
      this.#learned.has(job) ||
      items === 0 ||
      !this.deps.wants(job) ||
      this.#others().length === 0
    )
      return;
    this.#learned.add(job);
    evictOldest(this.#learned, learnedMax);
    const lists = await this.#listsOf(this.#others(), job, [0, items], queryTimeoutMs);
    const { checkpoints, ends } = await this.#furthestOf(job, lists.flat());
    for (const one of new Set([...checkpoints, ...ends.toReversed()]))
      await this.#store(one).catch(() => undefined);
  }

  /** Deletes the checkpoints of items that are decided or in a later round, and of ended jobs. */
  async sweep(among: (one: Checkpoint) => boolean = () => true): Promise<void> {
    const gone: string[] = [];
    for (const [key, list] of this.#byItem) {
      const [one] = list;
      if (one === undefined || !among(one)) continue;
      const round = this.deps.wants(one.job) ? await this.deps.roundOf(one.job, one.item) : null;
      if (round === null || (round !== undefined && round > one.round)) gone.push(key);
    }
    if (gone.length === 0) return;
    const written = await this.#write(gone.map((key) => ({ table, key, delete: true })));
    // Otherwise the next sweep tries again.
    if (!written.ok) return;
    // Read only now, because a checkpoint may have been replaced during the write.
    this.#dropObjects(gone.flatMap((key) => this.#byItem.get(key) ?? []).flatMap(objectsOf));
    for (const key of gone) this.#byItem.delete(key);
  }

  /** A second tab of the profile does not write to the store. */
  #write(ops: readonly WriteOp[]): Promise<Outcome<void>> {
    const { storage, profileRole } = this.context.platform;
    return profileRole === 'second' ? Promise.resolve(success(undefined)) : storage.write(ops);
  }

  #dropObjects(ids: readonly ObjectId[]): void {
    for (const id of ids) this.#dropped.add(id);
    evictOldest(this.#dropped, learnedMax);
    for (let at = 0; at < ids.length; at += objectsDroppedMax)
      void this.context.ask(blocksContract.banObjects, {
        ids: ids.slice(at, at + objectsDroppedMax),
        type: checkpointType,
      });
  }

  #hasCapacity(by: string): boolean {
    let ofOne = 0;
    for (const list of this.#byItem.values()) if (list.some((one) => one.by === by)) ofOne++;
    return this.#byItem.size < checkpointsMax && ofOne < checkpointsPerIdentityMax;
  }

  async #sign(fresh: NewCheckpoint): Promise<Checkpoint> {
    const { self, platform } = this.context;
    const unsigned = { ...fresh, by: self.identity };
    return { ...unsigned, signature: await platform.signer.sign(checkpointStatement(unsigned)) };
  }

  #isSigned(checkpoint: Checkpoint): Promise<boolean> {
    return this.context.platform.signer.verify(
      checkpoint.by,
      checkpointStatement(checkpoint),
      checkpoint.signature,
    );
  }

  /** The other members that have a store, suspected ones included. */
  #stores(): Member[] {
    return this.group.others().filter(({ store }) => store !== null);
  }

  /** The alive members that have a store. */
  #others(): Member[] {
    return this.#stores().filter(({ status }) => status === 'alive');
  }
}
