// Anti-entropy within the group: brings this tab and another member to the same jobs and events, whatever messages were lost (rule 9).
import type { PeerId } from '../../lib/ids.ts';
import { IntervalClock } from '../../lib/interval-clock.ts';
import type { Outcome } from '../../lib/outcome.ts';
import { clockExchangeEveryMs } from '../../limits.ts';
import type { Cancel, Platform } from '../../platform.ts';
import { forkNumbersMax, ledgerContract } from '../../protocol/contracts/ledger.ts';
import type { Bus } from '../../service.ts';
import type { Book } from './book.ts';
import type { Piece } from './event-table.ts';
import { batchesFor, batchesOf, stretchOf, windowOf, type ClocksReply, type Stretch } from './exchange.ts';
import type { HashTree } from './hash-tree.ts';
import type { JobLog } from './job-log.ts';
import type { Members } from './members.ts';
import { readEvent } from './signed.ts';

/** Request budgets of an exchange with a new member, and of a periodic one. The next exchange handles the rest. */
const questionsMax = 512;
const questionsNowAndThenMax = 48;
/** Every nth exchange compares the Merkle trees even if the XOR digests are equal, because those can be forged. */
const closelyEvery = 8;
/** Up to this many jobs are compared by their clocks instead of their hashes. */
const jobsAtOnce = 16;
/** If more of a node's children differ, a full exchange compares the clocks below them directly. */
const nodesAtOnce = 8;
/** Bounds the depth, because an attacker can grind ids with a common prefix. */
const prefixDigitsMax = 8;
const forkedActorsMax = 16;

/** One exchange with one member. */
interface Visit {
  readonly peer: PeerId;
  readonly isFull: boolean;
  requestsLeft: number;
}

export class AntiEntropy {
  #cancel: Cancel | undefined;
  #count = 0;
  #running = false;
  readonly #waiting = new Set<PeerId>();

  constructor(
    private readonly platform: Platform,
    private readonly bus: Bus,
    private readonly book: Book,
    private readonly tree: HashTree,
    private readonly members: Members,
    /** Sends one job's events to a member, and the job if the member lacks it. Never rejects. */
    private readonly send: (peer: PeerId, log: JobLog, events: Piece) => Promise<Outcome<void>>,
  ) {}

  start(): void {
    if (this.#cancel === undefined) this.#schedule();
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
    this.#waiting.clear();
  }

  /** Queues a full exchange with a new member. */
  meet(peer: PeerId): void {
    if (this.#cancel === undefined) return;
    this.#waiting.add(peer);
    void this.#run();
  }

  /** The member's own query showed equal ledgers, so its queued exchange is not needed. */
  agrees(peer: PeerId): void {
    this.#waiting.delete(peer);
  }

  #schedule(): void {
    // Jittered, so that tabs that started together do not stay in lockstep.
    const ms = clockExchangeEveryMs * (0.75 + this.platform.random.fraction() / 2);
    this.#cancel = this.platform.clock.after(ms, () => {
      this.#schedule();
      void this.book.tidy();
      const alive = this.members.others.filter((member) => member.status === 'alive');
      const member = alive[Math.floor(this.platform.random.fraction() * alive.length)];
      if (member !== undefined && !this.#running) void this.#run(member.peer);
    });
  }

  /** One exchange at a time, so that a tab joining a large group does not fetch the same events from everyone. */
  async #run(periodic?: PeerId): Promise<void> {
    if (this.#running) return;
    this.#running = true;
    try {
      if (periodic !== undefined) {
        const closely = ++this.#count % closelyEvery === 0;
        if (closely || !(await this.#isSame(periodic))) await this.#exchange(periodic, closely ? 'tree' : 'quick');
      }
      for (const peer of this.#waiting) {
        this.#waiting.delete(peer);
        if (this.members.has(peer) && !(await this.#isSame(peer))) await this.#exchange(peer, 'full');
      }
    } catch (error) {
      this.platform.report('bug', 'ledger: an anti-entropy exchange threw', error);
    } finally {
      this.#running = false;
    }
  }

  async #isSame(peer: PeerId): Promise<boolean> {
    const question = { jobsKnown: this.book.known, window: null, clocks: [], over: [] };
    const reply = await this.bus.ask(ledgerContract, 'clocks', 'query', question, { peer });
    return reply.ok && reply.value.body.same;
  }

  /** 'full' settles all differences with a new member. 'tree' compares the trees whatever the XOR digests say. */
  async #exchange(peer: PeerId, how: 'quick' | 'tree' | 'full'): Promise<void> {
    const visit: Visit = { peer, isFull: how === 'full', requestsLeft: how === 'full' ? questionsMax : questionsNowAndThenMax };
    await this.#descend(visit, '', how === 'tree');
  }

  /** Returns false if the exchange must stop early. A few jobs are compared directly, unless `forceTree`. */
  async #descend(visit: Visit, prefix: string, closely = false): Promise<boolean> {
    const few = this.book.under(prefix).length <= jobsAtOnce || prefix.length >= prefixDigitsMax;
    if (few && !closely) return this.#exchangeStretch(visit, stretchOf(prefix));
    if (!this.#mayAsk(visit)) return false;
    const children = await this.tree.children(prefix);
    const reply = await this.bus.ask(ledgerContract, 'clocks', 'lookup', { prefix, children }, { peer: visit.peer });
    if (!reply.ok) return false;
    const unlike = reply.value.body.unlike.map((digit) => prefix + digit);
    const asTheyAre = visit.isFull && unlike.length > nodesAtOnce;
    // Start at a random child, so that one that never converges does not starve the others.
    const first = Math.floor(this.platform.random.fraction() * unlike.length);
    for (const child of [...unlike.slice(first), ...unlike.slice(0, first)]) {
      const goesOn = asTheyAre ? await this.#exchangeStretch(visit, stretchOf(child)) : await this.#descend(visit, child);
      if (!goesOn) return false;
    }
    return true;
  }

  async #exchangeStretch(visit: Visit, { after, until }: Stretch): Promise<boolean> {
    const { peer } = visit;
    while (this.#mayAsk(visit)) {
      const window = windowOf(this.book, { after, until });
      const { clocks, over } = window;
      const question = { jobsKnown: this.book.known, window: { after, until: window.until }, clocks, over };
      const reply = await this.bus.ask(ledgerContract, 'clocks', 'query', question, { peer });
      if (!reply.ok) return false;
      const answer = reply.value.body;
      void this.book.dropEarly(answer.over);
      const { fresh, failed } = await this.#take(peer, answer);
      if (failed || !(await this.#give(peer, answer))) return false;
      if (answer.more && fresh > 0) continue;
      after = window.until;
      if (after === until) return true;
    }
    return false;
  }

  #mayAsk(visit: Visit): boolean {
    return this.#cancel !== undefined && visit.requestsLeft-- > 0;
  }

  /** `fresh` counts the jobs and events that were new. */
  async #take(peer: PeerId, answer: ClocksReply): Promise<{ fresh: number; failed: boolean }> {
    let fresh = 0;
    for (const signed of answer.jobs) {
      const before = this.book.size;
      const kept = await this.book.keepJob(signed);
      if (!kept.ok && kept.fault.code === 'storage') return { fresh, failed: true };
      fresh += this.book.size - before;
    }
    for (const { job, ...piece } of answer.events) {
      const log = this.book.get(job);
      if (log === undefined) continue;
      const kept = await this.book.keepPiece(log, piece, peer);
      if (!kept.ok) return { fresh, failed: true };
      fresh += kept.value.fresh;
    }
    return { fresh, failed: false };
  }

  /** Sends the events that the peer's clocks lack. False if it did not respond. */
  async #give(peer: PeerId, answer: ClocksReply): Promise<boolean> {
    for (const { job, clock, digest } of answer.clocks) {
      const log = this.book.get(job);
      if (log === undefined) continue;
      const theirs = IntervalClock.from(clock);
      const batches = theirs.size === 0 && log.size === 0 ? [{ events: [] }] : batchesFor(log, theirs);
      for (const batch of batches) {
        const sent = await this.send(peer, log, batch);
        if (!sent.ok) {
          if (sent.fault.code === 'unreachable' || sent.fault.code === 'too-late') return false;
          break;
        }
      }
      if (digest !== log.digest && log.clock.relation(theirs) === 'equal') await this.findForks(peer, log);
    }
    return true;
  }

  /** Equal clocks with different digests mean a fork: an author has signed two events with one number. Exchanges both sides of it. */
  async findForks(peer: PeerId, log: JobLog): Promise<void> {
    const actors = Object.fromEntries(log.actorDigests()) as Record<PeerId, string>;
    const asked = await this.bus.ask(ledgerContract, 'forks', 'query', { job: log.id, actors }, { peer });
    if (!asked.ok) return;
    for (const actor of asked.value.body.actors.slice(0, forkedActorsMax)) {
      this.platform.report('warning', `${actor} signed two events with one number; both are kept.`, log.id);
      const highest = log.clock.highest(actor);
      for (let from = 1; from <= highest; from += forkNumbersMax) {
        const count = Math.min(forkNumbersMax, highest - from + 1);
        const digests = log.digestsOf(actor, from, count);
        const found = await this.bus.ask(ledgerContract, 'forks', 'lookup', { job: log.id, actor, from, digests }, { peer });
        if (!found.ok) return;
        if (found.value.body.events.length === 0) continue;
        const numbers = new Set(found.value.body.events.map((signed) => readEvent(signed)?.n ?? 0));
        const ours = [...numbers].flatMap((n) => [...log.eventsOf(actor, n, n + 1)]);
        const kept = await this.book.keepEvents(log, found.value.body.events);
        if (!kept.ok) return;
        for (const events of batchesOf(ours)) if (!(await this.send(peer, log, { events })).ok) return;
      }
    }
  }
}
