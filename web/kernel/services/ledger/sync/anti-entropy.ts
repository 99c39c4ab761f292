// Anti-entropy within the group: brings this tab and another member to the same jobs and events,
// whatever messages were lost (rule 9). If either keeps no history, that covers only the unfinished
// jobs, and the finished ones that it holds already.
import type { JobId, PeerId } from '../../../../lib/ids.ts';
import { IntervalClock } from '../../../../lib/distributed/interval-clock.ts';
import type { Outcome } from '../../../../lib/outcome.ts';
import { clockExchangeEveryMs, groupPeersMax, recentJobsMax } from '../../../../protocol/limits.ts';
import { pacedEvery } from '../../../pace.ts';
import type { Platform } from '../../../../platform/ports.ts';
import {
  ledgerContract,
  forkNumbersMax,
  type JobSelection,
} from '../../../../protocol/contracts/ledger.ts';
import type { ScopedBus } from '../../../../platform/service.ts';
import { isUnfinished } from '../storage/job-index.ts';
import type { LedgerStore } from '../storage/ledger-store.ts';
import type { EventChunk } from '../events/event-table.ts';
import {
  missingChunks,
  batchSignedEvents,
  rangeOfPrefix,
  clockWindowOf,
  type ClocksReply,
  type JobIdRange,
} from './clock-exchange.ts';
import type { LedgerMerkleTree } from './merkle-tree.ts';
import type { JobLog } from '../storage/job-log.ts';
import type { LedgerMembers } from './member-broadcaster.ts';
import { decodeEvent } from '../../../../protocol/formats/signed-event.ts';
import type { HeldJob } from '../storage/archived-job.ts';
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';

/**
 * Request budgets of an exchange with a new member, and of a periodic one. The next exchange
 * handles the rest.
 */
const fullSyncRequestsMax = 512;
const periodicRequestsMax = 48;
/**
 * Every nth exchange compares the Merkle trees even if the XOR digests are equal, because those can
 * be forged.
 */
const treeCheckEvery = 8;
/** Up to this many jobs are compared by their clocks instead of their hashes. */
const directJobsMax = 16;
/** If more of a node's children differ, a full exchange compares the clocks below them directly. */
const descendedNodesMax = 8;
/** Bounds the depth, because an attacker can grind ids with a common prefix. */
const prefixDigitsMax = 8;
const forkedActorsMax = 16;
/** Later jobs arrive while they run, so finished ones are rarely worth fetching again. */
const refetchAfterMs = 600_000;
const fetchesRememberedMax = 64;

/** One exchange with one member. */
interface SyncRound {
  readonly peer: PeerId;
  readonly isFull: boolean;
  /** Which of this tab's jobs are compared, and which others it wants. By default, all. */
  readonly isNamed?: (job: HeldJob) => boolean;
  readonly only?: JobSelection;
  requestsLeft: number;
}

interface SyncListener {
  /** Called at the pace of the exchanges. */
  tick(): void;
  /** A member has dropped these jobs. */
  over(jobs: readonly JobId[]): void;
}

export class AntiEntropy {
  #count = 0;
  #running = false;
  readonly #waiting = new Set<PeerId>();
  /** In a tab without history: a donor that has this version of the job. */
  readonly #handedOver = new Map<JobId, { readonly peer: PeerId; readonly digest: string }>();
  readonly #fetchedAt = new Map<string, number>();
  /** A member with one of these has nothing new on the finished jobs here. */
  readonly #comparedDigests = new Set<string>();
  #hasOwnJobs = false;

  constructor(
    private readonly platform: Platform,
    private readonly bus: ScopedBus,
    private readonly store: LedgerStore,
    private readonly tree: LedgerMerkleTree,
    private readonly members: LedgerMembers,
    /** Sends one job's events to a member, and the job if the member lacks it. Never rejects. */
    private readonly send: (
      peer: PeerId,
      log: JobLog,
      events: EventChunk,
    ) => Promise<Outcome<void>>,
    private readonly listener: SyncListener,
  ) {}

  start(): void {
    const { scope } = this.bus;
    // Jittered, so that tabs that started together do not stay in lockstep.
    const intervalMs = () => clockExchangeEveryMs * (0.75 + this.platform.random.fraction() / 2);
    pacedEvery(this.bus, intervalMs, () => this.#tick());
    scope.defer(() => this.#waiting.clear());
  }

  /** Queues a full exchange with a new member. */
  onJoin(peer: PeerId): void {
    for (const key of this.#fetchedAt.keys()) if (key.startsWith(peer)) this.#fetchedAt.delete(key);
    this.#waiting.add(peer);
    void this.#run();
  }

  /** The member's own query showed equal ledgers, so its queued exchange is not needed. */
  markInSync(peer: PeerId): void {
    this.#waiting.delete(peer);
  }

  dropJob(job: JobId): void {
    this.#handedOver.delete(job);
  }

  /** Fetches these jobs from a member, finished or not. Returns whether that succeeded. */
  async fetch(peer: PeerId, only: JobSelection): Promise<boolean> {
    const { clock } = this.platform;
    const key = peer + JSON.stringify(only);
    if (clock.now() - (this.#fetchedAt.get(key) ?? -Infinity) < refetchAfterMs) return true;
    const probe = await this.#probe(peer);
    if (probe === undefined || probe.same) return probe !== undefined;
    const isNamed = (job: HeldJob) =>
      (only.job ?? job.id) === job.id &&
      (only.submitter ?? job.manifest.submitter) === job.manifest.submitter &&
      !(only.unfinished && job.ended);
    const isDone = await this.#exchangeSome(peer, isNamed, only);
    if (isDone && only.job === undefined)
      evictOldest(this.#fetchedAt.set(key, clock.now()), fetchesRememberedMax);
    return isDone;
  }

  #tick(): void {
    this.listener.tick();
    const alive = this.members.alive();
    const member = alive[Math.floor(this.platform.random.fraction() * alive.length)];
    if (member !== undefined && !this.#running) void this.#run(member.peer);
  }

  /**
   * One exchange at a time, so that a tab joining a large group does not fetch the same events from
   * everyone.
   */
  async #run(periodic?: PeerId): Promise<void> {
    if (this.#running) return;
    this.#running = true;
    try {
      if (periodic !== undefined)
        await this.#exchange(periodic, ++this.#count % treeCheckEvery === 0 ? 'tree' : 'quick');
      for (const peer of this.#waiting) {
        this.#waiting.delete(peer);
        if (this.members.has(peer)) await this.#exchange(peer, 'full');
      }
    } catch (error) {
      this.platform.report('bug', 'ledger: an anti-entropy exchange threw', error);
    } finally {
      this.#running = false;
    }
  }

  async #probe(peer: PeerId): Promise<ClocksReply | undefined> {
    const request = { jobsKnown: this.store.index.digest, window: null, clocks: [], over: [] };
    const reply = await this.bus.ask(ledgerContract.exchangeClocks, request, { peer });
    return reply.ok ? reply.value.body : undefined;
  }

  /**
   * 'full' settles all differences with a new member. 'tree' compares the trees whatever the XOR
   * digests say.
   */
  async #exchange(peer: PeerId, how: 'quick' | 'tree' | 'full'): Promise<void> {
    const probe = await this.#probe(peer);
    if (probe === undefined || (probe.same && how !== 'tree')) return;
    if (!probe.same && (probe.lazy || !this.members.keepsHistory))
      return this.#exchangeLazily(peer, probe, how !== 'quick');
    const round: SyncRound = {
      peer,
      isFull: how === 'full',
      requestsLeft: how === 'full' ? fullSyncRequestsMax : periodicRequestsMax,
    };
    await this.#descend(round, '', how === 'tree');
  }

  /**
   * A tab without history also compares the finished jobs that it has used last, and those that no
   * donor is known to have: it may hold the only copy.
   */
  async #exchangeLazily(peer: PeerId, probe: ClocksReply, isThorough: boolean): Promise<void> {
    const { store, members } = this;
    const handsOver = !members.keepsHistory && !probe.lazy;
    const owed = handsOver ? store.index.select().filter((job) => this.#isOwed(job)) : [];
    const { all = '', unfinished } = probe.digests ?? {};
    const isNews = !members.keepsHistory && !this.#comparedDigests.has(all);
    const recent = isNews ? store.index.finishedLogs().slice(0, recentJobsMax) : [];
    if (
      isThorough ||
      owed.length + recent.length > 0 ||
      unfinished !== store.index.unfinishedDigest
    ) {
      const named = new Set([...owed, ...recent].map(({ id }) => id));
      // A job stays named if it ends during the exchange, because more events may follow.
      const isNamed = (job: HeldJob) => (isUnfinished(job) ? named.add(job.id) : named).has(job.id);
      if (await this.#exchangeSome(peer, isNamed, { unfinished: true }))
        evictOldest(this.#comparedDigests.add(all), groupPeersMax);
    }
    // With a disk, the user's own jobs are downloaded only once.
    if (handsOver && this.platform.storage.durable && !this.#hasOwnJobs)
      this.#hasOwnJobs = await this.fetch(peer, { submitter: this.bus.self.identity });
  }

  #isOwed({ id, ended, denial, digest }: HeldJob): boolean {
    const copy = this.#handedOver.get(id);
    return (
      ended && denial === undefined && !(copy?.digest === digest && this.members.has(copy.peer))
    );
  }

  #exchangeSome(
    peer: PeerId,
    isNamed: (job: HeldJob) => boolean,
    only: JobSelection,
  ): Promise<boolean> {
    const round = { peer, isFull: true, isNamed, only, requestsLeft: fullSyncRequestsMax };
    return this.#exchangeRange(round, rangeOfPrefix(''));
  }

  /**
   * Returns false if the exchange must stop early. A few jobs are compared directly, unless
   * `forceTree`.
   */
  async #descend(round: SyncRound, prefix: string, forceTree = false): Promise<boolean> {
    const few =
      this.store.index.withPrefix(prefix).length <= directJobsMax ||
      prefix.length >= prefixDigitsMax;
    if (few && !forceTree) return this.#exchangeRange(round, rangeOfPrefix(prefix));
    if (!this.#takeRequest(round)) return false;
    const children = await this.tree.children(prefix);
    const reply = await this.bus.ask(
      ledgerContract.compareTreeNode,
      { prefix, children },
      { peer: round.peer },
    );
    if (!reply.ok) return false;
    const differing = reply.value.body.unlike.map((digit) => prefix + digit);
    const skipTree = round.isFull && differing.length > descendedNodesMax;
    // Start at a random child, so that one that never converges does not starve the others.
    const first = Math.floor(this.platform.random.fraction() * differing.length);
    for (const child of [...differing.slice(first), ...differing.slice(0, first)]) {
      const continues = skipTree
        ? await this.#exchangeRange(round, rangeOfPrefix(child))
        : await this.#descend(round, child);
      if (!continues) return false;
    }
    return true;
  }

  async #exchangeRange(round: SyncRound, { after, until }: JobIdRange): Promise<boolean> {
    const { peer, only, isNamed = () => true } = round;
    while (this.#takeRequest(round)) {
      const window = clockWindowOf(this.store, { after, until }, isNamed);
      const { clocks } = window;
      // A selection spans all ids, so it would repeat every tombstone.
      const over = only === undefined ? window.over : [];
      const request = {
        jobsKnown: this.store.index.digest,
        window: { after, until: window.until },
        clocks,
        over,
        ...(only && { only }),
      };
      const reply = await this.bus.ask(ledgerContract.exchangeClocks, request, { peer });
      if (!reply.ok) return false;
      const response = reply.value.body;
      this.listener.over(response.over);
      if (!this.members.keepsHistory && !response.lazy) {
        const differing = new Set([...response.over, ...response.clocks.map(({ job }) => job)]);
        for (const { job, digest } of clocks)
          if (!differing.has(job) && this.store.index.held(job)?.ended)
            this.#handedOver.set(job, { peer, digest });
      }
      const { fresh, failed } = await this.#storeReply(peer, response);
      if (failed || !(await this.#pushMissing(peer, response))) return false;
      if (response.more && fresh > 0) continue;
      after = window.until;
      if (after === until) return true;
    }
    return false;
  }

  #takeRequest(round: SyncRound): boolean {
    return !this.bus.scope.isClosed && round.requestsLeft-- > 0;
  }

  /** `fresh` counts the jobs and events that were new. */
  async #storeReply(
    peer: PeerId,
    response: ClocksReply,
  ): Promise<{ fresh: number; failed: boolean }> {
    let fresh = 0;
    const offered: JobLog[] = [];
    for (const signed of response.jobs) {
      const before = this.store.index.changes;
      const stored = await this.store.storeJob(signed);
      if (!stored.ok && stored.fault.code === 'storage') return { fresh, failed: true };
      if (stored.ok && this.store.index.changes > before) fresh++;
      if (stored.ok) offered.push(stored.value);
    }
    for (const { job, ...chunk } of response.events) {
      const log = await this.store.open(job);
      if (log === undefined) continue;
      const stored = await this.store.events.storeChunk(log, chunk, peer);
      if (!stored.ok) return { fresh, failed: true };
      fresh += stored.value.fresh;
    }
    if (!response.more) for (const log of offered) log.markLoaded();
    return { fresh, failed: false };
  }

  /** Sends the events that the peer's clocks lack. False if it did not respond. */
  async #pushMissing(peer: PeerId, response: ClocksReply): Promise<boolean> {
    for (const { job, clock, digest } of response.clocks) {
      const theirs = IntervalClock.from(clock);
      if (response.lazy && theirs.size === 0 && this.store.index.held(job)?.ended) continue;
      const log = await this.store.peek(job);
      if (log === undefined) continue;
      const batches =
        theirs.size === 0 && log.size === 0 ? [{ events: [] }] : missingChunks(log, theirs);
      for (const batch of batches) {
        const sent = await this.send(peer, log, batch);
        if (!sent.ok) {
          if (sent.fault.code === 'unreachable' || sent.fault.code === 'too-late') return false;
          break;
        }
      }
      if (digest !== log.digest && log.clock.relation(theirs) === 'equal')
        await this.findForks(peer, (await this.store.open(job)) ?? log);
    }
    return true;
  }

  /**
   * Equal clocks with different digests mean a fork: an author has signed two events with one
   * number. Exchanges both sides of it.
   */
  async findForks(peer: PeerId, log: JobLog): Promise<void> {
    const actors = Object.fromEntries(log.actorDigests()) as Record<PeerId, string>;
    const asked = await this.bus.ask(
      ledgerContract.compareAuthors,
      { job: log.id, actors },
      { peer },
    );
    if (!asked.ok) return;
    for (const actor of asked.value.body.actors.slice(0, forkedActorsMax)) {
      this.platform.report(
        'warning',
        `${actor} signed two events with one number; both are kept.`,
        log.id,
      );
      const highest = log.clock.highest(actor);
      for (let from = 1; from <= highest; from += forkNumbersMax) {
        const count = Math.min(forkNumbersMax, highest - from + 1);
        const digests = log.digestsOf(actor, from, count);
        const found = await this.bus.ask(
          ledgerContract.fetchForkedEvents,
          { job: log.id, actor, from, digests },
          { peer },
        );
        if (!found.ok) return;
        if (found.value.body.events.length === 0) continue;
        const numbers = new Set(
          found.value.body.events.map((signed) => decodeEvent(signed)?.n ?? 0),
        );
        const ours = [...numbers].flatMap((n) => [...log.eventsOf(actor, n, n + 1)]);
        const stored = await this.store.events.storeEvents(log, found.value.body.events);
        if (!stored.ok) return;
        for (const events of batchSignedEvents(ours))
          if (!(await this.send(peer, log, { events })).ok) return;
      }
    }
  }
}
