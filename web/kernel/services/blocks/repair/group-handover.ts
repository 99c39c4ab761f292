// A group with few stores left copies what it holds to a neighbour, its heir, so that the data
// outlives its last tab.
import { backoffMs } from '../../../lib/async/backoff.ts';
import type { GroupId, ObjectId } from '../../../lib/ids.ts';
import { rankByRendezvous, rendezvousRank } from '../../../lib/distributed/rendezvous-hashing.ts';
import { slowTransferMsMax } from '../../../limits.ts';
import { checkpointType } from '../../../protocol/checkpoints/checkpoint.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import type { Neighbour } from '../../../protocol/contracts/groups.ts';
import type { ServiceContext } from '../../../service.ts';
import { objectHealthOf } from '../holdings/object-health.ts';
import type { ObjectLocator } from '../read/object-locator.ts';
import type { MemberView } from '../member-view.ts';
import { storesForOthers } from '../write/placement-order.ts';
import type { SliceStore } from '../store/slice-store.ts';
import type { HoldingsView } from '../holdings/slot-types.ts';
import { ByteThrottle } from './byte-throttle.ts';

const checkEveryMs = 3_000;
/**
 * A group is draining when at most this many identities store data, and at most half as many as at
 * its peak.
 */
const drainingDonorsMax = 4;
/**
 * A group that has not shrunk hands over only if it stays this small, because a new one usually
 * fills up.
 */
const smallDonorsMax = 2;
export const steadyAfterMs = 600_000;
/**
 * Without urgency an object must be this old, so that results which are about to be bundled are not
 * copied.
 */
const steadyAgeMs = 300_000;
const bytesPerSecond = 1024 * 1024;
const batchBytes = 4 * 1024 * 1024;
const batchObjects = 64;
/** The minimum that an object counts against the rate, for its manifest and messages. */
const objectBytesMin = 4 * 1024;

interface HandoverProgress {
  readonly seenAt: number;
  failures: number;
  /** Infinity once the heir has it. */
  dueAt: number;
}

const donorsOf = ({ members, states }: Neighbour) =>
  members.filter(
    ({ store }, i) => store !== null && !['off', 'unknown'].includes(states[i] ?? 'unknown'),
  );

export class GroupHandover {
  readonly #throttle: ByteThrottle;
  #transfers = new Map<ObjectId, HandoverProgress>();
  #group: GroupId | undefined;
  #heir: GroupId | null = null;
  #donorCount = 0;
  #peak = 0;
  #changedAt = 0;
  /** Each failure moves on to another member of the heir. */
  #failures = 0;
  #pushing = false;

  constructor(
    private readonly context: ServiceContext<typeof blocksContract>,
    private readonly store: SliceStore,
    private readonly memberView: MemberView,
    private readonly holdings: HoldingsView,
    private readonly locations: ObjectLocator,
    private readonly mayUpload: () => boolean,
  ) {
    this.#throttle = new ByteThrottle(context.scope, bytesPerSecond, batchBytes);
  }

  start(): void {
    this.context.publish('handover', { to: null });
    this.context.scope.every(checkEveryMs, () => this.#check());
    this.#check();
  }

  stop(): void {
    this.#heir = null;
  }

  #check(): void {
    const { clock } = this.context.platform;
    this.#countDonors();
    const isSteady = clock.now() - this.#changedAt >= steadyAfterMs;
    const hasDrained =
      this.#peak > 0 && this.#donorCount <= Math.min(drainingDonorsMax, this.#peak / 2);
    const heir =
      hasDrained || (isSteady && this.#donorCount <= smallDonorsMax)
        ? this.#chooseHeir(!isSteady)
        : null;
    if (heir !== this.#heir) {
      this.#heir = heir;
      this.#transfers = new Map();
      this.context.publish('handover', { to: heir });
    }
    if (heir === null || this.#pushing || !this.mayUpload()) return;
    this.#pushing = true;
    void this.#push(heir, isSteady ? steadyAgeMs : 0).finally(() => (this.#pushing = false));
  }

  #countDonors(): void {
    const group = this.context.self.group();
    const members = [this.memberView.own(), ...this.memberView.members()];
    const donorCount = new Set(
      members.flatMap((member) =>
        member !== undefined && storesForOthers(member) ? [member.identity] : [],
      ),
    ).size;
    if (group !== this.#group || donorCount !== this.#donorCount)
      this.#changedAt = this.context.platform.clock.now();
    this.#peak = group === this.#group ? Math.max(this.#peak, donorCount) : donorCount;
    this.#group = group;
    this.#donorCount = donorCount;
  }

  /**
   * A neighbour that is safer than this group, or any with a store if time is short. Members that
   * see the same neighbours agree.
   */
  #chooseHeir(isUrgent: boolean): GroupId | null {
    for (const exceeded of [drainingDonorsMax, this.#donorCount, ...(isUrgent ? [0] : [])]) {
      const groups = this.locations
        .neighbours()
        .flatMap((neighbour) => (donorsOf(neighbour).length > exceeded ? [neighbour.group] : []));
      if (groups.length > 0)
        return (
          groups.find((group) => group === this.#heir) ??
          rankByRendezvous(this.context.self.group(), groups)[0]!
        );
    }
    return null;
  }

  async #push(heir: GroupId, ageMsMin: number): Promise<void> {
    const { platform, self } = this.context;
    for (const { transfers, bytes } of this.#dueBatches(ageMsMin)) {
      if (this.#heir === heir) await this.#throttle.pass(bytes);
      const neighbour = this.locations.neighbours().find(({ group }) => group === heir);
      const donors = neighbour === undefined ? [] : donorsOf(neighbour).map(({ peer }) => peer);
      const peer = rankByRendezvous(self.peer, donors)[this.#failures % donors.length];
      if (this.#heir !== heir || peer === undefined || !this.mayUpload()) return;
      const request = { ids: [...transfers.keys()], groups: [self.group()] };
      const { ok } = await this.context.ask(blocksContract, 'backups', 'create', request, {
        peer,
        timeoutMs: slowTransferMsMax,
      });
      if (!ok) this.#failures++;
      for (const transfer of transfers.values())
        transfer.dueAt = ok
          ? Infinity
          : platform.clock.now() + backoffMs(++transfer.failures, checkEveryMs, steadyAfterMs);
    }
  }

  /**
   * Smallest objects first. Batches shrink with each failure, so that one bad object cannot hold
   * back others.
   */
  #dueBatches(ageMsMin: number) {
    const now = this.context.platform.clock.now();
    for (const id of this.#transfers.keys())
      if (this.store.facts(id) === undefined) this.#transfers.delete(id);
    const due = [];
    for (const id of this.store.objects()) {
      const transfer = this.#transfers.get(id) ?? { seenAt: now, failures: 0, dueAt: now };
      this.#transfers.set(id, transfer);
      if (transfer.dueAt <= now && now - transfer.seenAt >= ageMsMin && this.#isResponsibleFor(id))
        due.push({ id, transfer, bytes: Math.max(objectBytesMin, this.store.facts(id)!.size) });
    }
    const batches: { transfers: Map<ObjectId, HandoverProgress>; bytes: number }[] = [];
    for (const { id, transfer, bytes } of due.toSorted(
      (a, b) => a.transfer.failures - b.transfer.failures || a.bytes - b.bytes,
    )) {
      let batch = batches.at(-1);
      if (
        batch === undefined ||
        batch.bytes + bytes > batchBytes ||
        batch.transfers.size >= batchObjects / 4 ** transfer.failures
      )
        batches.push((batch = { transfers: new Map(), bytes: 0 }));
      batch.transfers.set(id, transfer);
      batch.bytes += bytes;
    }
    return batches;
  }

  /**
   * One holder sends each readable object. Checkpoints are left out: only this group's queue refers
   * to them.
   */
  #isResponsibleFor(id: ObjectId): boolean {
    const { self } = this.context;
    const { type, by } = this.store.facts(id)!;
    if (type.startsWith(checkpointType)) return false;
    const alive = this.holdings.of(id).filter(({ status }) => status === 'alive');
    const { online, k } = objectHealthOf(alive, 1);
    if (online < k) return (by === self.identity || online > 0) && this.store.hasAllSegments(id);
    const holders = alive.map(({ peer }) => peer);
    return holders.includes(self.peer) && rendezvousRank(id, self.peer, holders) === 0;
  }
}
