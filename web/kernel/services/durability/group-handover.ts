// A group with few stores left copies its objects and ledgers to a neighbour, its successor, so that
// they outlive its last tab.
import { assert } from '../../../lib/assert.ts';
import { backoffMs } from '../../../lib/async/backoff.ts';
import { rankByRendezvous } from '../../../lib/distributed/rendezvous-hashing.ts';
import type { GroupId, JobId, ObjectId } from '../../../lib/ids.ts';
import { slowTransferMsMax } from '../../../protocol/limits.ts';
import { checkpointType } from '../../../protocol/checkpoints/checkpoint.ts';
import { blocksContract, objectsListedMax } from '../../../protocol/contracts/blocks.ts';
import type { durabilityContract } from '../../../protocol/contracts/durability.ts';
import { groupsContract, type Neighbour } from '../../../protocol/contracts/groups.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import {
  membershipContract,
  storesForOthers,
  type Member,
} from '../../../protocol/contracts/membership.ts';
import { resourcesContract } from '../../../protocol/contracts/resources.ts';
import { ByteThrottle } from '../../../platform/runtime/byte-throttle.ts';
import { Reconciler } from '../../../platform/runtime/reconciler.ts';
import type { ServiceContext } from '../../../platform/service.ts';
import { versionOf } from './job-backup.ts';
import type { Targets } from './targets.ts';
import { heldLedgers } from './held-ledgers.ts';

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
/** Listing a large store takes a while, so it is done less often. */
const pausePerObjectMs = 2;

interface HandoverProgress {
  readonly seenAt: number;
  failures: number;
  /** Infinity once the successor has it. */
  dueAt: number;
}

const donorsOf = ({ members, states }: Neighbour) =>
  members.filter(
    ({ store }, i) => store !== null && !['off', 'unknown'].includes(states[i] ?? 'unknown'),
  );

export class GroupHandover {
  readonly #throttle: ByteThrottle;
  readonly #pushes: Reconciler<'objects' | 'ledgers'>;
  #transfers = new Map<ObjectId, HandoverProgress>();
  /** The version of each ledger that the successor has. */
  #ledgers = new Map<JobId, string>();
  #members: readonly Member[] = [];
  #neighbours: readonly Neighbour[] = [];
  #mayUpload = true;
  #group: GroupId | undefined;
  #successor: GroupId | null = null;
  #donorCount = 0;
  #peak = 0;
  #changedAt = 0;
  /** Each failure moves on to another member of the successor. */
  #failures = 0;

  constructor(
    private readonly context: ServiceContext<typeof durabilityContract>,
    private readonly targets: Targets,
  ) {
    this.#throttle = new ByteThrottle(context.scope, bytesPerSecond, batchBytes);
    this.#pushes = new Reconciler(context.scope, {
      retryMs: 500,
      retryMsMax: checkEveryMs,
      repeatMs: 0,
    });
  }

  start(): void {
    const { context } = this;
    context.publish('handover', { to: null });
    context.watch(membershipContract, 'view', ({ members }) => (this.#members = members));
    context.watch(groupsContract, 'view', ({ neighbours }) => {
      this.#neighbours = neighbours.filter(({ up }) => up);
    });
    context.watch(resourcesContract, 'state', ({ donating, reasons }) => {
      this.#mayUpload = !donating || !reasons.some(({ code }) => code === 'upload-used');
    });
    context.scope.every(checkEveryMs, () => this.#check());
    context.scope.defer(() => void (this.#successor = null));
  }

  #check(): void {
    const { clock } = this.context.platform;
    this.#countDonors();
    const isSteady = clock.now() - this.#changedAt >= steadyAfterMs;
    const hasDrained =
      this.#peak > 0 && this.#donorCount <= Math.min(drainingDonorsMax, this.#peak / 2);
    const successor =
      hasDrained || (isSteady && this.#donorCount <= smallDonorsMax)
        ? this.#chooseSuccessor(!isSteady)
        : null;
    if (successor !== this.#successor) {
      this.#successor = successor;
      this.#transfers = new Map();
      this.#ledgers = new Map();
      this.context.publish('handover', { to: successor });
    }
    if (successor === null) return;
    void this.#pushes.attempt('ledgers', () => this.#pushLedgers(successor));
    if (this.#mayUpload)
      void this.#pushes.attempt('objects', () =>
        this.#pushObjects(successor, isSteady ? steadyAgeMs : 0),
      );
  }

  #countDonors(): void {
    const group = this.context.self.group();
    const donorCount = new Set(
      this.#members.filter(storesForOthers).map(({ identity }) => identity),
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
  #chooseSuccessor(isUrgent: boolean): GroupId | null {
    for (const exceeded of [drainingDonorsMax, this.#donorCount, ...(isUrgent ? [0] : [])]) {
      const groups = this.#neighbours.flatMap((neighbour) =>
        donorsOf(neighbour).length > exceeded ? [neighbour.group] : [],
      );
      if (groups.length > 0)
        return (
          groups.find((group) => group === this.#successor) ??
          rankByRendezvous(this.context.self.group(), groups)[0]!
        );
    }
    return null;
  }

  async #pushLedgers(successor: GroupId): Promise<boolean> {
    const sent = this.#ledgers;
    const due = (await heldLedgers(this.context)).filter(
      (job) => sent.get(job.id) !== versionOf(job),
    );
    for (const job of due) {
      if (this.#successor !== successor) break;
      const request = { job: job.id, group: successor };
      const options = { timeoutMs: slowTransferMsMax };
      if ((await this.context.ask(ledgerContract.syncWithGroup, request, options)).ok)
        sent.set(job.id, versionOf(job));
    }
    return due.every((job) => sent.get(job.id) === versionOf(job));
  }

  async #pushObjects(successor: GroupId, ageMsMin: number): Promise<boolean> {
    const { platform, self, scope } = this.context;
    const sizes = await this.#listObjects();
    if (sizes === undefined || this.#successor !== successor) return false;
    for (const { transfers, bytes } of this.#dueBatches(sizes, ageMsMin)) {
      assert(bytes <= batchBytes || transfers.size === 1, 'only a lone object exceeds a batch');
      if (this.#successor === successor) await this.#throttle.pass(bytes);
      const neighbour = this.#neighbours.find(({ group }) => group === successor);
      const donors = neighbour === undefined ? [] : donorsOf(neighbour).map(({ peer }) => peer);
      const peer = rankByRendezvous(self.peer, donors)[this.#failures % donors.length];
      if (this.#successor !== successor || peer === undefined || !this.#mayUpload) return false;
      const { ok } = await this.targets.copyToPeer(peer, [...transfers.keys()]);
      if (!ok) this.#failures++;
      for (const transfer of transfers.values()) {
        assert(transfer.dueAt < Infinity, 'the successor is sent no object that it has taken');
        transfer.dueAt = ok
          ? Infinity
          : platform.clock.now() + backoffMs(++transfer.failures, checkEveryMs, steadyAfterMs);
      }
    }
    return scope.sleep(pausePerObjectMs * sizes.size);
  }

  /**
   * Smallest objects first. Batches shrink with each failure, so that one bad object cannot hold
   * back others.
   */
  #dueBatches(sizes: ReadonlyMap<ObjectId, number>, ageMsMin: number) {
    const now = this.context.platform.clock.now();
    for (const id of this.#transfers.keys()) if (!sizes.has(id)) this.#transfers.delete(id);
    const due = [];
    for (const [id, size] of sizes) {
      const transfer = this.#transfers.get(id) ?? { seenAt: now, failures: 0, dueAt: now };
      this.#transfers.set(id, transfer);
      if (transfer.dueAt <= now && now - transfer.seenAt >= ageMsMin)
        due.push({ id, transfer, bytes: Math.max(objectBytesMin, size) });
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

  /** What this tab must send, with sizes. Only this group's queue refers to its checkpoints. */
  async #listObjects(): Promise<Map<ObjectId, number> | undefined> {
    const sizes = new Map<ObjectId, number>();
    let after: ObjectId | undefined;
    do {
      const request = { of: 'stewarded' as const, max: objectsListedMax, ...(after && { after }) };
      const page = await this.context.ask(blocksContract.listObjects, request);
      if (!page.ok) return undefined;
      for (const { id, type, size } of page.value.body.objects)
        if (!type.startsWith(checkpointType)) sizes.set(id, size);
      after = page.value.body.next ?? undefined;
    } while (after !== undefined && (await this.context.scope.sleep(0)));
    return sizes;
  }
}
