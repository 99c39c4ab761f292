// Decides which checkpoints a run of a checked job may resume from (rule 14). A state could be
// forged, so only those of one lane (choose-lane.ts) qualify, or before manifest version 4 only the
// donor's own. With 'intervals', until the item is disputed, any donor's qualify after one of the
// intervals that led to them has been recomputed:
//
//   taken over --o--o--o==o--o--o--> furthest checkpoint --> this tab computes the rest
//                      drawn here, after all of them were signed
import type { IdentityId } from '../../../../lib/ids.ts';
import { intervalMs, laneAuthorsMax } from '../../../../protocol/limits.ts';
import { objectsOf, type Checkpoint } from '../../../../protocol/checkpoints/checkpoint.ts';
import type { JobSummary } from '../../../../protocol/contracts/ledger.ts';
import { queueContract } from '../../../../protocol/contracts/queue.ts';
import type { schedulerContract } from '../../../../protocol/contracts/scheduler.ts';
import { isOwnMachine, quorumOf } from '../../../../protocol/jobs/job-manifest.ts';
import type { Lane } from '../../../../protocol/checkpoints/lane.ts';
import type { ServiceContext } from '../../../../platform/service.ts';
import { checkVerdictOf, type CheckRunner } from './check-runner.ts';
import type { Committer } from '../commit/committer.ts';
import { chooseLane, type LaneFacts } from './choose-lane.ts';
import type { ResumePolicy } from '../checkpoints/run-checkpointer.ts';
import type { UndecidedRange } from '../spans.ts';
import { hasLanes } from '../../../../protocol/formats/job-rules.ts';

export class CheckedResumePolicy implements ResumePolicy {
  /** A check was stopped. The part has to be released, or its item would restart for nothing. */
  interrupted = false;
  readonly saveEveryMs: number | undefined;
  readonly #byIntervals: boolean;
  #isDisputed: boolean;
  /** `Checkpoint.since` of each item that resumes from a state. */
  readonly #since = new Map<number, number>();
  /** The lane of each item that has checkpoints. */
  readonly #lanes = new Map<number, Lane>();

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly committer: Committer,
    private readonly runs: CheckRunner,
    private readonly job: JobSummary,
    private readonly spans: readonly UndecidedRange[],
    private readonly present: ReadonlySet<IdentityId>,
  ) {
    this.#byIntervals = job.manifest.redundancy === 'intervals';
    this.#isDisputed = spans.some(({ votes }) => votes?.disputed);
    this.saveEveryMs = this.#byIntervals ? intervalMs : undefined;
  }

  async choose(found: readonly Checkpoint[]): Promise<Checkpoint[]> {
    // The submitter's machine is trusted alone only with what it has computed from the start.
    if (isOwnMachine(this.job.manifest, this.context.self.identity))
      found = found.filter((one) => this.#isOwn(one) && (one.lane?.authors.length ?? 1) === 1);
    const chosen: Checkpoint[] = [];
    for (const span of this.#usesLanes ? [] : this.spans) {
      const inSpan = found.filter(
        ({ item, lane }) => lane === undefined && span.range[0] <= item && item < span.range[1],
      );
      const sampled =
        this.#byIntervals && span.votes?.disputed !== true
          ? await this.#verifyBySampling(inSpan, span)
          : undefined;
      chosen.push(...(sampled ?? inSpan.filter((one) => this.#isOwnWork(one))));
    }
    // A sample may just have caused a dispute.
    if (this.#usesLanes)
      return [...new Set(found.map(({ item }) => item))].flatMap((item) =>
        this.#enterLane(item, found),
      );
    // Step 0 would pass for this donor's own start.
    for (const one of chosen)
      this.#since.set(one.item, this.#isOwn(one) ? (one.since ?? 0) : Math.max(1, one.step));
    return chosen;
  }

  originOf(item: number): Pick<Checkpoint, 'since' | 'lane'> {
    if (this.#usesLanes)
      return { lane: this.#lanes.get(item) ?? chooseLane([], this.#factsOf(item)).lane };
    return this.#byIntervals ? { since: this.#since.get(item) ?? 0 } : {};
  }

  /** The lanes of these items, merged; undefined if they contain only this donor's work. */
  sharedLane([first, end]: UndecidedRange['range']): Lane | undefined {
    const lanes = [...this.#lanes].flatMap(([item, lane]) =>
      first <= item && item < end ? [lane] : [],
    );
    const authors = [...new Set(lanes.flatMap((lane) => lane.authors))];
    return authors.length > 1
      ? { number: Math.max(...lanes.map(({ number }) => number)), authors }
      : undefined;
  }

  get #usesLanes(): boolean {
    return hasLanes(this.job.manifest) && (!this.#byIntervals || this.#isDisputed);
  }

  #enterLane(item: number, found: readonly Checkpoint[]): readonly Checkpoint[] {
    const facts = this.#factsOf(item);
    const ofItem = found.filter((one) => one.item === item);
    const { lane, from } = chooseLane(ofItem, facts);
    // One result names the authors of all its items.
    const fits =
      new Set([lane, ...this.#lanes.values()].flatMap(({ authors }) => authors)).size <=
      laneAuthorsMax;
    if (fits) this.#lanes.set(item, lane);
    return fits && from.length > 0 ? from : ofItem.filter((one) => this.#isOwnWork(one));
  }

  #factsOf(item: number): LaneFacts {
    const { votes } = this.spans.find(({ range }) => range[0] <= item && item < range[1]) ?? {};
    const { manifest, caught: convicted = [] } = this.job;
    return {
      self: this.context.self.identity,
      quorum: quorumOf(manifest),
      votes,
      present: this.present,
      convicted,
    };
  }

  /** Whether any of these items resumes from another donor's work. */
  buildsOnOthers([first, end]: UndecidedRange['range']): boolean {
    return [...this.#since].some(([item, since]) => first <= item && item < end && since > 0);
  }

  /** The furthest checkpoint of each item; undefined if one of them does not pass. */
  async #verifyBySampling(
    found: readonly Checkpoint[],
    span: UndecidedRange,
  ): Promise<Checkpoint[] | undefined> {
    const usable = found.filter(({ by }) => !this.job.caught?.includes(by));
    const heads = usable.filter(({ item }, index) => usable[index - 1]?.item !== item);
    for (const head of heads)
      if (!this.#isOwn(head) && !(await this.#verifyInterval(head, span))) return undefined;
    return heads;
  }

  async #verifyInterval(head: Checkpoint, { range, round }: UndecidedRange): Promise<boolean> {
    const { job, item, by } = head;
    const found = await this.context.ask(queueContract.findTrail, head);
    const trail = found.ok ? found.value.body.checkpoints : [];
    const ends = trail.filter((one) => one.by === by);
    const index = Math.floor(this.context.platform.random.fraction() * ends.length);
    const to = ends[index];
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
    const { same } = checkVerdictOf(outcome);
    this.#isDisputed ||= !same;
    const { batch, tookMs } = outcome.runs[0]!;
    const sample = { item, by, interval: index + 1, intervals: ends.length, same, tookMs };
    const event = await this.committer.announce(job, {
      kind: 'repeated',
      ...(batch !== null && { batch }),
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
