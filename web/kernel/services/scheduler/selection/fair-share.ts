// Chooses whose job this tab serves next: weighted fair queueing of worker time, after Goyal, Vin
// and Cheng, "Start-time Fair Queueing" (SIGCOMM 1996), in two levels. Each submitter that this
// donor follows, itself included, has its own share; all others split one share equally, however
// many jobs they have. `JobShares` divides a submitter's share among their jobs.
import { groupBy } from '../../../../lib/collections/group-by.ts';
import type { IdentityId } from '../../../../lib/ids.ts';

interface BackloggedJob {
  readonly manifest: { readonly submitter: IdentityId };
}

/** What a part is assumed to cost before one of its submitter has ended here. */
const partMsGuess = 100;
const submittersMax = 1_024;
const othersFlow = 'others';

/** A flow shares worker time equally with its siblings. */
interface Flow {
  /**
   * The time received so far, plus the expected time of its claimed parts. The lowest is served
   * first.
   */
  virtualMs: number;
  /** Breaks ties: the least recently served comes first. */
  lastTurn: number;
  /**
   * Whether it had work at the last ordering. If not, it rejoins at the level's virtual time, so
   * that no flow can save up time.
   */
  isBacklogged: boolean;
}

interface Level {
  /** The start tag of the flow that was served last. */
  virtualMs: number;
  readonly flows: Map<string, Flow>;
}

interface Account {
  claimed: number;
  partMs: number;
}

/** A claimed part and its expected cost, which is charged until the real one is known. */
export interface FairShareDebit {
  readonly submitter: IdentityId;
  readonly expectedMs: number;
}

export class FairShare {
  readonly #top: Level = { virtualMs: 0, flows: new Map() };
  readonly #unfollowed: Level = { virtualMs: 0, flows: new Map() };
  readonly #accounts = new Map<IdentityId, Account>();
  #turn = 0;

  constructor(
    /** The result may change. The submitter then starts at the virtual time of its new level. */
    private readonly follows: (submitter: IdentityId) => boolean,
  ) {}

  /**
   * Jobs in order of preference: all jobs of the submitter to serve first, then those of the next,
   * in case the first have nothing to claim. Of equal submitters, the one named first wins.
   */
  order<T extends BackloggedJob>(jobs: readonly T[]): T[] {
    const bySubmitter = groupBy(jobs, ({ manifest }) => manifest.submitter);
    const unfollowed = [...bySubmitter.keys()].filter((submitter) => !this.follows(submitter));
    const followed = [...bySubmitter.keys()].filter((submitter) => this.follows(submitter));
    const top = [...followed, ...(unfollowed.length > 0 ? [othersFlow] : [])];
    markBacklogged(this.#top, top);
    markBacklogged(this.#unfollowed, unfollowed);
    return serviceOrder(this.#top, top)
      .flatMap((name) =>
        name === othersFlow ? serviceOrder(this.#unfollowed, unfollowed) : [name],
      )
      .flatMap((submitter) => bySubmitter.get(submitter as IdentityId)!);
  }

  /** Charges a claim in flight, so that concurrent ones go to others. Returns its refund. */
  reserve(submitter: IdentityId): () => void {
    const { partMs } = this.#account(submitter);
    const flows = this.#path(submitter).map(({ flow }) => flow);
    for (const flow of flows) flow.virtualMs += partMs;
    return () => {
      for (const flow of flows) flow.virtualMs -= partMs;
    };
  }

  /**
   * The submitters in `skipped` ranked higher but had nothing to claim. They are waiting for parts,
   * not for this donor, so they save up no time.
   */
  onPartClaimed(submitter: IdentityId, skipped: Iterable<IdentityId> = []): FairShareDebit {
    const turn = ++this.#turn;
    for (const { level, flow } of this.#path(submitter)) {
      level.virtualMs = Math.max(level.virtualMs, flow.virtualMs);
      flow.lastTurn = turn;
    }
    const served = new Set(this.#path(submitter).map(({ flow }) => flow));
    for (const other of skipped) {
      for (const { level, flow } of this.#path(other)) {
        if (!served.has(flow)) flow.virtualMs = Math.max(flow.virtualMs, level.virtualMs);
      }
    }
    return this.onTurnContinued(submitter);
  }

  /** Such a part is claimed out of order, so it does not advance the virtual time of its level. */
  onTurnContinued(submitter: IdentityId): FairShareDebit {
    const account = this.#account(submitter);
    account.claimed++;
    const expectedMs = account.partMs;
    this.#charge(submitter, expectedMs);
    this.#evictIdle();
    return { submitter, expectedMs };
  }

  /** Charges the part's actual worker time. */
  onPartEnded({ submitter, expectedMs }: FairShareDebit, workerMs: number): void {
    const account = this.#account(submitter);
    account.claimed = Math.max(0, account.claimed - 1);
    if (workerMs > 0) account.partMs = workerMs;
    this.#charge(submitter, workerMs - expectedMs);
  }

  #charge(submitter: IdentityId, ms: number): void {
    for (const { flow } of this.#path(submitter)) flow.virtualMs += ms;
  }

  /** The submitter's flow at the top level and, if that is the shared one, its own flow below. */
  #path(submitter: IdentityId): readonly { readonly level: Level; readonly flow: Flow }[] {
    if (this.follows(submitter)) return [{ level: this.#top, flow: flowOf(this.#top, submitter) }];
    return [
      { level: this.#top, flow: flowOf(this.#top, othersFlow) },
      { level: this.#unfollowed, flow: flowOf(this.#unfollowed, submitter) },
    ];
  }

  #account(submitter: IdentityId): Account {
    let account = this.#accounts.get(submitter);
    if (account === undefined)
      this.#accounts.set(submitter, (account = { claimed: 0, partMs: partMsGuess }));
    return account;
  }

  /** Evicts submitters without work, but never one with a claimed part. */
  #evictIdle(): void {
    for (const [submitter, { claimed }] of this.#accounts) {
      if (this.#accounts.size <= submittersMax) return;
      const level = this.follows(submitter) ? this.#top : this.#unfollowed;
      if (claimed > 0 || level.flows.get(submitter)?.isBacklogged === true) continue;
      this.#accounts.delete(submitter);
      level.flows.delete(submitter);
    }
  }
}

function flowOf(level: Level, name: string): Flow {
  let flow = level.flows.get(name);
  if (flow === undefined)
    level.flows.set(
      name,
      (flow = { virtualMs: level.virtualMs, lastTurn: 0, isBacklogged: false }),
    );
  return flow;
}

function markBacklogged(level: Level, names: readonly string[]): void {
  const backlogged = new Set(names);
  for (const [name, flow] of level.flows) {
    if (backlogged.has(name)) continue;
    flow.isBacklogged = false;
    // It would start here anyway.
    if (flow.virtualMs <= level.virtualMs) level.flows.delete(name);
  }
  for (const name of names) {
    const flow = flowOf(level, name);
    if (!flow.isBacklogged) flow.virtualMs = Math.max(flow.virtualMs, level.virtualMs);
    flow.isBacklogged = true;
  }
}

const serviceOrder = ({ flows }: Level, names: readonly string[]) =>
  names.toSorted((a, b) => {
    const [x, y] = [flows.get(a)!, flows.get(b)!];
    return x.virtualMs - y.virtualMs || x.lastTurn - y.lastTurn;
  });
