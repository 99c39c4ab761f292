// Decides which checkpoints a run of a checked job may resume from (rule 14). A state could be forged, so only those of one lane (lanes.ts) qualify, or before manifest version 4 only the donor's own. With 'intervals', until the item is disputed, any donor's qualify after one of the intervals that led to them has been recomputed:
//
//   taken over --o--o--o==o--o--o--> furthest checkpoint --> this tab computes the rest
//                      drawn here, after all of them were signed
import type { IdentityId } from '../../lib/ids.ts';
import { intervalMs, laneAuthorsMax } from '../../limits.ts';
import { objectsOf, type Checkpoint } from '../../protocol/checkpoint.ts';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import { queueContract } from '../../protocol/contracts/queue.ts';
import type { schedulerContract } from '../../protocol/contracts/scheduler.ts';
import { hasLanes, quorumOf } from '../../protocol/job-manifest.ts';
import type { Lane } from '../../protocol/lane.ts';
import type { ServiceContext } from '../../service.ts';
import { verdictOf, type CheckRuns } from './check-runs.ts';
import type { Committer } from './committer.ts';
import { chooseLane, type LaneFacts } from './lanes.ts';
import type { StatePolicy } from './saving.ts';
import type { Undecided } from './steward.ts';

export class Resumption implements StatePolicy {
  /** A check was stopped. The part has to be released, or its item would restart for nothing. */
  interrupted = false;
  readonly saveEveryMs: number | undefined;
  readonly #byIntervals: boolean;
  #isDoubted: boolean;
  /** `Checkpoint.since` of each item that resumes from a state. */
  readonly #since = new Map<number, number>();
  /** The lane of each item that has checkpoints. */
  readonly #lanes = new Map<number, Lane>();

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly committer: Committer,
    private readonly runs: CheckRuns,
    private readonly job: JobSummary,
    private readonly pieces: readonly Undecided[],
    private readonly present: ReadonlySet<IdentityId>,
  ) {
    this.#byIntervals = job.manifest.redundancy === 'intervals';
    this.#isDoubted = pieces.some(({ said }) => said?.disputed);
    this.saveEveryMs = this.#byIntervals ? intervalMs : undefined;
  }

  async choose(found: readonly Checkpoint[]): Promise<Checkpoint[]> {
    const chosen: Checkpoint[] = [];
    for (const piece of this.#usesLanes ? [] : this.pieces) {
      const ofPiece = found.filter(({ item, lane }) => lane === undefined && piece.range[0] <= item && item < piece.range[1]);
      const sampled = this.#byIntervals && piece.said?.disputed !== true ? await this.#sampled(ofPiece, piece) : undefined;
      chosen.push(...(sampled ?? ofPiece.filter((one) => this.#isOwnWork(one))));
    }
    // A sample may just have caused a dispute.
    if (this.#usesLanes) return [...new Set(found.map(({ item }) => item))].flatMap((item) => this.#enterLane(item, found));
    // Step 0 would pass for this donor's own start.
    for (const one of chosen) this.#since.set(one.item, this.#isOwn(one) ? (one.since ?? 0) : Math.max(1, one.step));
    return chosen;
  }

  originOf(item: number): Pick<Checkpoint, 'since' | 'lane'> {
    if (this.#usesLanes) return { lane: this.#lanes.get(item) ?? chooseLane([], this.#factsOf(item)).lane };
    return this.#byIntervals ? { since: this.#since.get(item) ?? 0 } : {};
  }

  /** The lanes of these items, merged; undefined if they contain only this donor's work. */
  sharedLane([first, end]: Undecided['range']): Lane | undefined {
    const lanes = [...this.#lanes].flatMap(([item, lane]) => (first <= item && item < end ? [lane] : []));
    const authors = [...new Set(lanes.flatMap((lane) => lane.authors))];
    return authors.length > 1 ? { number: Math.max(...lanes.map(({ number }) => number)), authors } : undefined;
  }

  get #usesLanes(): boolean {
    return hasLanes(this.job.manifest) && (!this.#byIntervals || this.#isDoubted);
  }

  #enterLane(item: number, found: readonly Checkpoint[]): readonly Checkpoint[] {
    const facts = this.#factsOf(item);
    const ofItem = found.filter((one) => one.item === item);
    const { lane, from } = chooseLane(ofItem, facts);
    // One result names the authors of all its items.
    const fits = new Set([lane, ...this.#lanes.values()].flatMap(({ authors }) => authors)).size <= laneAuthorsMax;
    if (fits) this.#lanes.set(item, lane);
    return fits && from.length > 0 ? from : ofItem.filter((one) => this.#isOwnWork(one));
  }

  #factsOf(item: number): LaneFacts {
    const { said } = this.pieces.find(({ range }) => range[0] <= item && item < range[1]) ?? {};
    const { manifest, caught = [] } = this.job;
    return { self: this.context.self.identity, quorum: quorumOf(manifest), said, present: this.present, caught };
  }

  /** Whether any of these items resumes from another donor's work. */
  restsOnOthers([first, end]: Undecided['range']): boolean {
    return [...this.#since].some(([item, since]) => first <= item && item < end && since > 0);
  }

  /** The furthest checkpoint of each item; undefined if one of them does not pass. */
  async #sampled(found: readonly Checkpoint[], piece: Undecided): Promise<Checkpoint[] | undefined> {
    const usable = found.filter(({ by }) => !this.job.caught?.includes(by));
    const heads = usable.filter(({ item }, place) => usable[place - 1]?.item !== item);
    for (const head of heads) if (!this.#isOwn(head) && !(await this.#passes(head, piece))) return undefined;
    return heads;
  }

  async #passes(head: Checkpoint, { range, round }: Undecided): Promise<boolean> {
    const { job, item, by } = head;
    const found = await this.context.ask(queueContract, 'trails', 'lookup', head);
    const trail = found.ok ? found.value.body.checkpoints : [];
    const ends = trail.filter((one) => one.by === by);
    const place = Math.floor(this.context.platform.random.fraction() * ends.length);
    const to = ends[place];
    if (to === undefined) return false;
    const from = trail[trail.indexOf(to) - 1];
    const outcome = await this.runs.run(this.job, [[item, item + 1]], {
      kind: 'interval',
      from: from ? objectsOf(from) : [],
      to: objectsOf(to),
    });
    this.interrupted ||= outcome.ended === 'stopped';
    // There is no second draw, or withholding a false state would pay.
    if (outcome.ended !== 'finished') return false;
    const { same } = verdictOf(outcome);
    this.#isDoubted ||= !same;
    const { batch, tookMs } = outcome.runs[0]!;
    const sample = { item, by, interval: place + 1, intervals: ends.length, same, tookMs };
    const event = await this.committer.announce(job, {
      kind: 'repeated',
      ...(batch !== null && { part: batch }),
      range: [...range],
      round,
      ...sample,
    });
    return same && event !== undefined;
  }

  /** Whether the checkpoint is outside any lane and builds on no other donor's state. */
  #isOwnWork(one: Checkpoint): boolean {
    return this.#isOwn(one) && one.lane === undefined && (one.since ?? 0) === 0;
  }

  #isOwn({ by }: Checkpoint): boolean {
    return by === this.context.self.identity;
  }
}
