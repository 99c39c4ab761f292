// Spreads retention records. The owner pushes a new one to its group. Tabs that hold data, and
// bridges, replicate all of them: each announces its digest when that changes or it meets a peer,
// and the peer pulls the buckets that differ. So an idle network sends nothing, and a visitor gets
// no history.
import { findStoreNodes } from '../../../../platform/requests/find-store-nodes.ts';
import { Disseminator } from '../../../gossip/disseminator.ts';
import { GroupCaller } from '../../../../platform/requests/group-caller.ts';
import { waitAtMost } from '../../../../lib/async/wait-at-most.ts';
import { equalBytes, hexOf } from '../../../../lib/bytes/bytes.ts';
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import { activeBridgeOf } from '../../../../lib/distributed/active-bridge.ts';
import type { GroupId, PeerId } from '../../../../lib/ids.ts';
import { ignoreFault, unwrap, type Outcome } from '../../../../lib/outcome.ts';
import { ackWaitMs, linksMax } from '../../../../protocol/limits.ts';
import type { Random } from '../../../../platform/ports.ts';
import {
  retentionBuckets,
  retentionDigestBytes,
  retentionRecordsPerMessageMax,
} from '../../../../protocol/contracts/blocks-retention.ts';
import { blocksContract } from '../../../../protocol/contracts/blocks.ts';
import { groupsContract } from '../../../../protocol/contracts/groups.ts';
import {
  membershipContract,
  storesForOthers,
  type Member,
} from '../../../../protocol/contracts/membership.ts';
import type { KeyVersion } from '../../../../protocol/gossip.ts';
import type { SignedRetentionRecord } from '../../../../protocol/objects/retention-record.ts';
import { retry } from '../../../../platform/runtime/retry.ts';
import { Semaphore } from '../../../../platform/runtime/semaphore.ts';
import { Timer } from '../../../../platform/runtime/timer.ts';
import type { ScopedBus } from '../../../../platform/service.ts';
import type { MemberView } from '../member-view.ts';
import type { RetentionStore } from './retention-store.ts';
import { bucketOf } from './retention-table.ts';

const announceAfterMs = 500;
const announceEveryMs = 3_000;
const earlierDigestsMax = 256;
const storesAskedMax = 2;
/** Two at a time, so that one slow peer holds nobody up. */
const pullsAtOnce = 2;
const pageTimeoutMs = 15_000;
/** How long a store that has just left may take to return from a reload. */
const reloadMsMax = 15_000;
const pushBackoff = { retryMs: 500, retryMsMax: 2_000, attemptsMax: 10 };

/** A full store accepts nothing, but needs retention records most of all. */
const holdsData = (member: Member): boolean =>
  storesForOthers(member) || (member.store !== null && (member.offer?.storage.usedMiB ?? 0) > 0);

export class RetentionSync {
  readonly #disseminator: Disseminator<KeyVersion>;
  readonly #announceTimer: Timer;
  readonly #groups: GroupCaller;
  readonly #pulls = new Semaphore(pullsAtOnce, linksMax);
  /** A peer that announces one of these has nothing new. */
  readonly #earlierDigests = new Set<string>();
  /** Announcements from before this tab replicated. */
  readonly #deferred = new Map<PeerId, Uint8Array>();
  #neighbours: readonly GroupId[] = [];
  #isReplica = false;
  #announcements = 0;
  #announcedAt = -Infinity;
  /** When the group's last store left; Infinity while it has one. */
  #storesLeftAt = -Infinity;

  constructor(
    private readonly bus: ScopedBus,
    private readonly random: Random,
    private readonly records: RetentionStore,
    private readonly members: MemberView,
  ) {
    this.#groups = new GroupCaller(bus);
    this.#disseminator = new Disseminator(
      bus,
      () => (this.#announcements === 0 ? [] : [{ key: '', version: [this.#announcements] }]),
      (peer) =>
        bus.ask(
          blocksContract.announceRetentionRecords,
          { digest: records.table.digest.slice() },
          { peer },
        ),
    );
    this.#announceTimer = new Timer(bus.scope, () => {
      this.#announcements++;
      this.#announcedAt = bus.scope.now();
      this.#disseminator.schedule();
    });
  }

  start(): void {
    this.#disseminator.start();
    this.bus.watch(membershipContract, 'view', ({ members }) => {
      const hasStore = members.some((member) => member.status === 'alive' && holdsData(member));
      this.#storesLeftAt = hasStore ? Infinity : Math.min(this.#storesLeftAt, this.bus.scope.now());
    });
    this.bus.watch(groupsContract, 'view', ({ neighbours }) => {
      this.#neighbours = neighbours.filter(({ up }) => up).map(({ group }) => group);
      if (neighbours.some(({ bridges }) => activeBridgeOf(bridges)?.here === this.bus.self.peer))
        this.replicate();
    });
  }

  /** From now on, this tab has all retention records and passes them on. */
  replicate(): void {
    if (this.#isReplica) return;
    this.#isReplica = true;
    this.onChanged();
    for (const [peer, digest] of this.#deferred)
      void this.onAnnounced(peer, digest).catch(ignoreFault);
    this.#deferred.clear();
  }

  onChanged(): void {
    const { table } = this.records;
    if (!this.#isReplica || table.size === 0) return;
    evictOldest(this.#earlierDigests.add(hexOf(table.digest)), earlierDigestsMax);
    const dueInMs = this.#announcedAt + announceEveryMs - this.bus.scope.now();
    this.#announceTimer.start(Math.max(announceAfterMs, dueInMs));
  }

  /**
   * Sends a new retention record of this identity, and returns how many stores have acknowledged
   * it.
   */
  async push(signed: SignedRetentionRecord): Promise<number> {
    const { bus } = this;
    const request = { releases: [signed] };
    for (const member of this.members.alive())
      if (!holdsData(member))
        void bus.ask(blocksContract.pushRetentionRecords, request, { peer: member.peer });
    const replies = await this.#askStores(Infinity, (peer) =>
      bus.ask(blocksContract.pushRetentionRecords, request, { peer }),
    );
    if (replies.length === 0) this.replicate();
    return replies.length;
  }

  /** Like `push`, but waits for stores that may be reloading, if none acknowledges. */
  async deliver(signed: SignedRetentionRecord): Promise<number> {
    const { scope } = this.bus;
    let acknowledged = 0;
    await retry(scope, pushBackoff, async () => {
      acknowledged = await this.push(signed);
      return acknowledged > 0 || scope.now() - this.#storesLeftAt >= reloadMsMax;
    });
    return acknowledged;
  }

  async onPushed(from: PeerId, signed: readonly SignedRetentionRecord[]): Promise<void> {
    const isNews = await this.records.accept(signed);
    // A peer of another group has told only this member.
    if (isNews && !this.members.members().some(({ peer }) => peer === from)) this.replicate();
  }

  /** Fetches the retention records of one job or file. */
  async fetch(id: string): Promise<void> {
    const replies = await this.#askStores(storesAskedMax, (peer) =>
      this.bus.ask(blocksContract.fetchRetentionRecords, { id }, { peer }),
    );
    for (const { body } of replies) await this.records.accept(body.releases);
  }

  /** @throws FaultError if the pull fails, so that the peer announces again */
  async onAnnounced(peer: PeerId, digest: Uint8Array): Promise<void> {
    if (!this.#isReplica) return evictOldest(this.#deferred.set(peer, digest), linksMax);
    const { table } = this.records;
    const isKnown = () =>
      equalBytes(digest, table.digest) || this.#earlierDigests.has(hexOf(digest));
    await this.#pulls.run(async () => {
      for (let from = 0; from < retentionBuckets && !isKnown();) {
        const request = { digests: table.digests.slice(), from };
        const options = { peer, timeoutMs: pageTimeoutMs };
        const { body } = unwrap(
          await this.bus.ask(blocksContract.pullRetentionRecords, request, options),
        );
        await this.records.accept(body.releases);
        from = Math.max(from + 1, body.next);
      }
    });
  }

  /** The buckets from `from` on that differ from a peer's, as many as fit one message. */
  page(theirs: Uint8Array, from: number): { releases: SignedRetentionRecord[]; next: number } {
    const { table } = this.records;
    const buckets = Array.from({ length: retentionBuckets }, (): SignedRetentionRecord[] => []);
    for (const entry of table.entries()) buckets[bucketOf(entry)]!.push(entry.signed);
    const records: SignedRetentionRecord[] = [];
    for (let next = from; next < retentionBuckets; next++) {
      const digestIn = (all: Uint8Array) =>
        all.subarray(next * retentionDigestBytes, (next + 1) * retentionDigestBytes);
      if (equalBytes(digestIn(theirs), digestIn(table.digests))) continue;
      const bucket = buckets[next]!;
      if (records.length > 0 && records.length + bucket.length > retentionRecordsPerMessageMax)
        return { releases: records, next };
      // Only an attacker overfills a bucket. Each reply then has another part of it.
      const first =
        bucket.length > retentionRecordsPerMessageMax
          ? Math.floor(this.random.fraction() * bucket.length)
          : 0;
      records.push(
        ...[...bucket.slice(first), ...bucket.slice(0, first)].slice(
          0,
          retentionRecordsPerMessageMax,
        ),
      );
    }
    return { releases: records, next: retentionBuckets };
  }

  /** Asks members that hold data, or if there are none, the store nodes and the neighbours. */
  async #askStores<T>(max: number, ask: (peer: PeerId) => Promise<Outcome<T>>): Promise<T[]> {
    const { members } = this;
    const replies: T[] = [];
    const askAll = async () => {
      const near = members
        .alive()
        .filter(holdsData)
        .toSorted((a, b) => members.onlineMs(b.peer) - members.onlineMs(a.peer));
      const requests =
        near.length > 0
          ? near.slice(0, max).map(({ peer }) => ask(peer))
          : [
              ...this.#neighbours
                .slice(0, storesAskedMax)
                .map((group) => this.#groups.call(group, ask)),
              ...(await findStoreNodes(this.bus)).map(({ peer }) => ask(peer)),
            ];
      await Promise.all(
        requests.map((request) => request.then((reply) => reply.ok && replies.push(reply.value))),
      );
    };
    await waitAtMost(this.bus.scope, ackWaitMs / 2, askAll());
    return [...replies];
  }
}
