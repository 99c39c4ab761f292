// Whose job this tab serves next: weighted fair queueing of worker time, after Goyal, Vin and Cheng, "Start-time Fair Queueing" (SIGCOMM
// 1996), in two levels. Each submitter that this donor follows, itself included, has a share of its own; all others share one. Within that,
// all submitters get the same, however many jobs they have. A submitter's own jobs go by priority, then by age.
import type { IdentityId, JobId } from '../../lib/ids.ts';

export interface Wanting {
  readonly id: JobId;
  readonly submitter: IdentityId;
  readonly priority: number;
  /** By the submitter's clock, so it only orders that submitter's own jobs. */
  readonly createdAt: number;
  /** Such a job yields to its submitter's small ones of the same priority. */
  readonly isSharded?: boolean;
}

/** The weights by which worker time is divided among those that want some. */
export interface Shares {
  readonly eachFollowed: number;
  readonly allOthers: number;
}
const equalShares: Shares = { eachFollowed: 1, allOthers: 1 };

/** What a part is assumed to cost before one of its submitter has ended here. */
const partMsGuess = 100;
const submittersMax = 1_024;
const others = 'others';

/** One that shares worker time with its siblings. Virtual time is worker time divided by weight, in milliseconds. */
interface Queue {
  /** The time it has had so far, and what its parts in hand are expected to take. Whoever has least comes first. */
  virtualMs: number;
  /** Breaks ties: whoever was served longest ago comes first. */
  lastTurn: number;
  /** Whether it wanted something at the last look. If it did not, it starts where the others are, because nobody can save up time. */
  wanting: boolean;
}

interface Level {
  /** Where the one that was served last began. */
  virtualMs: number;
  readonly queues: Map<string, Queue>;
}

interface Account {
  inHand: number;
  partMs: number;
}

/** A part that was taken, with what it was expected to cost until the real figure is known. */
export interface Debit {
  readonly submitter: IdentityId;
  readonly expectedMs: number;
}

export class FairShare {
  readonly #top: Level = { virtualMs: 0, queues: new Map() };
  readonly #strangers: Level = { virtualMs: 0, queues: new Map() };
  readonly #accounts = new Map<IdentityId, Account>();
  #turn = 0;

  constructor(
    /** The answer may change. Whoever it is about then starts where the others are. */
    private readonly follows: (submitter: IdentityId) => boolean,
    private readonly shares: Shares = equalShares,
  ) {}

  /**
   * Jobs in order of preference: first all jobs of the submitter whose turn it is, then those of the next, in case the first have nothing
   * to claim.
   */
  order(jobs: readonly Wanting[]): Wanting[] {
    const bySubmitter = new Map<IdentityId, Wanting[]>();
    for (const job of jobs) {
      const own = bySubmitter.get(job.submitter);
      if (own === undefined) bySubmitter.set(job.submitter, [job]);
      else own.push(job);
    }
    const strangers = [...bySubmitter.keys()].filter((submitter) => !this.follows(submitter));
    const followed = [...bySubmitter.keys()].filter((submitter) => this.follows(submitter));
    arrive(this.#top, [...followed, ...(strangers.length > 0 ? [others] : [])]);
    arrive(this.#strangers, strangers);
    return inTurn(this.#top)
      .flatMap((name) => (name === others ? inTurn(this.#strangers) : [name]))
      .flatMap((submitter) =>
        bySubmitter
          .get(submitter as IdentityId)!
          .toSorted(
            (a, b) =>
              b.priority - a.priority ||
              Number(a.isSharded ?? false) - Number(b.isSharded ?? false) ||
              a.createdAt - b.createdAt ||
              compare(a.id, b.id),
          ),
      );
  }

  /**
   * A part of `submitter` was taken. Those in `passedOver` came before it and had nothing to claim. They are waiting for work and not for
   * us, so they save up nothing meanwhile.
   */
  took(submitter: IdentityId, passedOver: Iterable<IdentityId> = []): Debit {
    const account = this.#account(submitter);
    account.inHand++;
    const expectedMs = account.partMs;
    const turn = ++this.#turn;
    for (const { level, queue } of this.#path(submitter)) {
      level.virtualMs = Math.max(level.virtualMs, queue.virtualMs);
      queue.lastTurn = turn;
    }
    const served = new Set(this.#path(submitter).map(({ queue }) => queue));
    for (const other of passedOver) {
      for (const { level, queue } of this.#path(other)) {
        if (!served.has(queue)) queue.virtualMs = Math.max(queue.virtualMs, level.virtualMs);
      }
    }
    this.#charge(submitter, expectedMs);
    this.#forgetSome();
    return { submitter, expectedMs };
  }

  /** The part has ended, and counts for as long as it had a worker. */
  ended({ submitter, expectedMs }: Debit, workerMs: number): void {
    const account = this.#account(submitter);
    account.inHand = Math.max(0, account.inHand - 1);
    if (workerMs > 0) account.partMs = workerMs;
    this.#charge(submitter, workerMs - expectedMs);
  }

  #charge(submitter: IdentityId, ms: number): void {
    const [top, inner] = this.#path(submitter);
    top!.queue.virtualMs += ms / (inner === undefined ? this.shares.eachFollowed : this.shares.allOthers);
    if (inner !== undefined) inner.queue.virtualMs += ms;
  }

  /** Its queue at the top level and, if it shares one with others, also the one below. */
  #path(submitter: IdentityId): readonly { readonly level: Level; readonly queue: Queue }[] {
    if (this.follows(submitter)) return [{ level: this.#top, queue: queueOf(this.#top, submitter) }];
    return [
      { level: this.#top, queue: queueOf(this.#top, others) },
      { level: this.#strangers, queue: queueOf(this.#strangers, submitter) },
    ];
  }

  #account(submitter: IdentityId): Account {
    let account = this.#accounts.get(submitter);
    if (account === undefined) this.#accounts.set(submitter, (account = { inHand: 0, partMs: partMsGuess }));
    return account;
  }

  /** Forgets submitters that want nothing, but never one with a part in hand. */
  #forgetSome(): void {
    for (const [submitter, { inHand }] of this.#accounts) {
      if (this.#accounts.size <= submittersMax) return;
      const level = this.follows(submitter) ? this.#top : this.#strangers;
      if (inHand > 0 || level.queues.get(submitter)?.wanting === true) continue;
      this.#accounts.delete(submitter);
      level.queues.delete(submitter);
    }
  }
}

function queueOf(level: Level, name: string): Queue {
  let queue = level.queues.get(name);
  if (queue === undefined) level.queues.set(name, (queue = { virtualMs: level.virtualMs, lastTurn: 0, wanting: false }));
  return queue;
}

function arrive(level: Level, names: readonly string[]): void {
  const wanted = new Set(names);
  for (const [name, queue] of level.queues) {
    if (wanted.has(name)) continue;
    queue.wanting = false;
    // It would start here anyway.
    if (queue.virtualMs <= level.virtualMs) level.queues.delete(name);
  }
  for (const name of names) {
    const queue = queueOf(level, name);
    if (!queue.wanting) queue.virtualMs = Math.max(queue.virtualMs, level.virtualMs);
    queue.wanting = true;
  }
}

const inTurn = (level: Level) =>
  [...level.queues]
    .filter(([, { wanting }]) => wanting)
    .toSorted(([a, x], [b, y]) => x.virtualMs - y.virtualMs || x.lastTurn - y.lastTurn || compare(a, b))
    .map(([name]) => name);

const compare = <T extends string>(a: T, b: T) => (a < b ? -1 : a > b ? 1 : 0);
