// Decides by vote which results of a checked job count (rule 14). Like the rest of the fold it
// depends only on the set of events. There are three steps, and none depends on a later one:
//
//   1. trusted:   agreed with others often enough, in sealed results (track-records.ts)
//   2. convicted: loses more votes than a flaky function explains (convictions.ts)
//   3. verdict:   the result with a quorum, ignoring convicted donors. A part without one is split,
//                 and a single item without one fails
import type { Evidence } from '../../../../protocol/verification/liar-evidence.ts';
import type { EventId, IdentityId, JobId } from '../../../../lib/ids.ts';
import {
  isSubmitters,
  quorumOf,
  type JobManifest,
} from '../../../../protocol/jobs/job-manifest.ts';
import type { DecidedSpan } from '../../../../protocol/contracts/ledger.ts';
import {
  checksPerReplyMax,
  type ClosingCheck,
  type Comparison,
  type Findings,
  type DonorRecord,
  type PartVotes,
} from '../../../../protocol/jobs/votes.ts';
import { agreesByNear } from '../../../../protocol/jobs/compared-values.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import {
  allResults,
  resultKeyOf,
  authorsOf,
  beginsIn,
  byId,
  agreeingSetsOf,
  computedAt,
  emptyPart,
  independentResults,
  isSingle,
  partKeyOf,
  opinionKey,
  opinionOf,
  partPositionOf,
  storedResultOf,
  supports,
  uncomparedBy,
  verdictFor,
  votersOf,
  type DonorResult,
  type EventOfKind,
  type CheckedPart,
  type PartPosition,
  type PartVerdict,
} from './part-results.ts';
import { convictOutvoted } from './strict-convictions.ts';
import { Convictions, type DonorJudgement } from './convictions.ts';
import { disagreementCause, findingsIn } from './findings-summary.ts';
import { legacyVotingRules } from './legacy-voting-rules.ts';
import { OpenParts } from './open-parts.ts';
import type { ComputedEvent } from '../events/packed-events.ts';
import { awaitsSecondRun, isDeclaredTied, ownMachineResultIn, winnerOf } from './quorum.ts';
import { TrackRecords } from './track-records.ts';
import { currentVotingRules, type VotingRules } from './voting-rules.ts';
import { votesByItem } from '../../../../protocol/formats/job-rules.ts';
import type { DelayCause, Disagreement } from '../../../../protocol/jobs/activity.ts';

/** An event about a part other than a result. */
export type VoteEvent = EventOfKind<'sealed' | 'tied' | 'recomputed' | 'compared' | 'repeated'>;

/** A change of a part's verdict. `added` lists the rows that have started to count. */
export interface VerdictChange {
  readonly batch: EventId | null;
  readonly range: Range;
  readonly round: number;
  readonly added: readonly number[];
  /** Whether a result that counted has been withdrawn. */
  readonly withdrawn: boolean;
}

export class Votes {
  readonly #parts = new Map<string, CheckedPart>();
  readonly #partsOf = new Map<IdentityId, Set<CheckedPart>>();
  readonly #disputed = new Set<CheckedPart>();
  readonly open = new OpenParts(
    ({ batch, round, range }) =>
      this.#parts.get(partKeyOf({ batch: batch ?? undefined, round, range: [...range] })),
    (part) => this.#voteStatus(part),
  );
  readonly #alone = new Set<CheckedPart>();
  readonly #nondeterministic = new Set<CheckedPart>();
  readonly #rows = new Map<number, CheckedPart>();
  /** Parts in which a donor has yet to run the comparator. */
  readonly #comparing = new Set<CheckedPart>();
  /** Cache of `#passedAt`. */
  readonly #passed = new Map<IdentityId, number>();
  /** The row of each donor's latest result for a part that was decided alone. */
  readonly #checkedAt = new Map<IdentityId, number>();
  #comparatorError = '';
  /** How many different results fail a part. It depends on the number of donors. */
  #differingMin = 0;
  #judged: DonorJudgement = { convicted: new Set(), suspected: new Set(), distrusted: new Set() };
  /** Undefined where one lost vote convicts (strict-convictions.ts). */
  readonly #convictions: Convictions | undefined;
  readonly #rules: VotingRules;
  readonly #quorum: number;
  readonly #hasClosingChecks: boolean;
  readonly #records: TrackRecords;

  /** Seals always name the job, so a shard, whose events carry an id of their own, passes `job`. */
  constructor(
    private readonly manifest: JobManifest,
    job?: JobId,
  ) {
    const { redundancy } = manifest;
    this.#quorum = quorumOf(manifest);
    this.#rules = votesByItem(manifest) ? currentVotingRules(manifest) : legacyVotingRules;
    this.#convictions = this.#rules.convictsByOneVote ? undefined : new Convictions(manifest);
    this.#hasClosingChecks = redundancy === 'adaptive' && manifest.votes !== undefined;
    this.#records = new TrackRecords(manifest, job);
  }

  addVoteEvent(id: EventId, event: VoteEvent): VerdictChange[] {
    const { identity, body } = event;
    const part = this.#partFor(identity, body);
    if (body.kind === 'sealed') part.seals.set(id, { ...event, body });
    else if (body.kind === 'tied') part.ties.add(identity);
    else if (body.kind === 'recomputed') part.recomputed.add(resultKeyOf(this.manifest, body));
    else if (body.kind === 'compared') {
      const key = opinionKey(identity, body.resultHash);
      part.opinions?.set(key, body.same && part.opinions.get(key) !== false);
      if (body.problem !== undefined && body.problem > this.#comparatorError)
        this.#comparatorError = body.problem;
    } else {
      part.sampled?.repeated.push({ ...event, body });
      // The part is re-evaluated if the interval's author is convicted.
      this.#partFor(body.by, body);
    }
    return this.#reevaluate(part);
  }

  addResult(id: EventId, row: number, event: ComputedEvent): VerdictChange[] {
    const { body, identity } = event;
    const part = this.#partFor(identity, body);
    // The part is re-evaluated if an earlier author of its lane is convicted.
    for (const author of body.lane?.authors ?? []) this.#partFor(author, body);
    this.#rows.set(row, part);
    if (this.#alone.has(part) && body.opens === undefined) this.#checkedAt.set(identity, row);
    const results =
      body.lane === undefined ? ((body.resumed && part.sampled) ?? part).results : part.relayed;
    const before = results.get(identity);
    if (before !== undefined && before.id <= id) return [];
    results.set(identity, {
      id,
      row,
      event,
      key: resultKeyOf(this.manifest, body),
      hasFailures: body.failed.length > 0,
    });
    return this.#reevaluate(part);
  }

  /** How the computed event in `row` counts; undefined if it does not. */
  of(row: number): 'ok' | 'nondeterministic' | undefined {
    const verdict = this.#rows.get(row)?.verdict;
    if (verdict?.rows.includes(row) !== true) return undefined;
    return verdict.how === 'nondeterministic' ? 'nondeterministic' : 'ok';
  }

  /** Who agrees with the computed event in `row`, which counts or was accepted. */
  checkOf(
    row: number,
    { identity, body }: Pick<ComputedEvent, 'identity' | 'body'>,
    job: { readonly ended: boolean; readonly open: boolean },
  ): NonNullable<DecidedSpan['checked']> {
    const part = this.#rows.get(row)!;
    const { how, agreeing: winners = [] } = part.verdict ?? {};
    // If its author has repeated the result, the vote has only the one with the smaller id.
    const key = resultKeyOf(this.manifest, body);
    const isOwn = (result: DonorResult) =>
      result.row === row || (result.event.identity === identity && result.key === key);
    const agreeing = winners.some(isOwn) ? winners : this.#rules.formerAgreement(part, row);
    const own = agreeing.find(isOwn);
    const others = own === undefined ? [] : agreeing.filter((result) => result !== own);
    const near = agreesByNear(this.manifest) ? own?.event.body.near : undefined;
    // An open job may never end, so there it is enough that the author has passed a later check.
    const awaitsChecks = job.open
      ? this.#awaitsCheck(part)
      : how === 'alone' || how === 'intervals';
    const isFinal = job.ended || ownMachineResultIn(this.manifest, part) !== undefined;
    return {
      nondeterministic: how === 'nondeterministic',
      how: others.length === 0 ? 'alone' : how === 'intervals' ? how : 'agreed',
      provisional: !isFinal && (awaitsChecks || this.#rules.awaitsSubmitter(part)),
      ...(near !== undefined && { near }),
      range: partPositionOf(part).range,
      others: others.map((result) => ({ by: result.event.identity, ...storedResultOf(result) })),
    };
  }

  voteStatusOf(position: PartPosition): PartVotes | undefined {
    const part = this.#parts.get(partKeyOf(position));
    return part && this.#voteStatus(part);
  }

  /**
   * The latest unconfirmed result of each donor who has passed no check since. A donor who has
   * turned malicious fails there.
   */
  closingChecks(decides: (row: number, range: Range) => boolean): ClosingCheck[] {
    const latest = new Map<IdentityId, readonly [CheckedPart, DonorResult]>();
    for (const part of this.#alone) {
      const result = part.verdict!.agreeing[0]!;
      if (!this.#awaitsCheck(part) || !decides(result.row, part.range)) continue;
      const before = latest.get(result.event.identity);
      const later = before === undefined ? 1 : computedAt(part, result) - computedAt(...before);
      if (later > 0 || (later === 0 && result.id < before![1].id))
        latest.set(result.event.identity, [part, result]);
    }
    return [...latest.values()].slice(0, checksPerReplyMax).map(([part, { event }]) => ({
      ...partPositionOf(part),
      answered: [...part.results.keys()],
      tookMs: event.body.tookMs,
    }));
  }

  comparisonsOf(self: IdentityId): Comparison[] {
    const all = [...this.#comparing].flatMap((part) => {
      const own = votersOf(part).get(self);
      return own === undefined
        ? []
        : uncomparedBy(part, own).map((other) => ({
            ...partPositionOf(part),
            own: storedResultOf(own),
            other: storedResultOf(other),
          }));
    });
    return all.slice(0, checksPerReplyMax);
  }

  /**
   * Parts that `self` has computed and that need a tie-breaker or a declared tie. If `self` is not
   * in `answered`, it is the tie-breaker.
   */
  tiesOf(self: IdentityId): ClosingCheck[] {
    const ties = [...(this.#rules.splitsTies ? this.open.voting : [])].flatMap((part) => {
      const own = part.results.get(self);
      if (own === undefined || uncomparedBy(part, own).length > 0) return [];
      const answered = [...part.results.keys()].filter(
        (identity) => !this.#judged.convicted.has(identity),
      );
      // For its second run, the submitter counts as a further donor.
      const pending = awaitsSecondRun(this.manifest, part) ? this.manifest.submitter : undefined;
      if (answered.length < this.#quorum || (part.ties.has(self) && self !== pending)) return [];
      return [
        {
          ...partPositionOf(part),
          answered: answered.filter((identity) => identity !== pending),
          tookMs: own.event.body.tookMs,
        },
      ];
    });
    return ties.slice(0, checksPerReplyMax);
  }

  /** Items on which donors could not agree. */
  get nondeterministic(): Range[] {
    return [...this.#nondeterministic].map(({ range }) => range);
  }

  /**
   * Picks an unconfirmed result for `self` to check: the one at `share` (0 to 1) of those that
   * arrived since its last check. A draw among all would rarely hit the late ones. This is only
   * advice, so it may depend on arrival order.
   */
  pickUnconfirmed(
    share: number,
    self: IdentityId,
  ): { readonly range: [number, number]; readonly round: number } | undefined {
    const rowOf = (part: CheckedPart) => part.verdict!.rows[0]!;
    const all = [...this.#alone].filter((part) => !part.results.has(self));
    const fresh = all.filter((part) => rowOf(part) > (this.#checkedAt.get(self) ?? -1));
    const among = fresh.length > 0 ? fresh : all;
    const part = among[Math.min(among.length - 1, Math.floor(share * among.length))];
    return part && { range: partPositionOf(part).range, round: part.round };
  }

  /** With `within`, only the parts that begin in these ranges are counted. */
  findings(within: readonly Range[] = [[0, Infinity]]): Findings {
    const parts = [...this.#parts.values()].filter(beginsIn(within));
    return { ...findingsIn(parts), disputed: this.#tied().length, problem: this.#comparatorError };
  }

  evidence(within: readonly Range[] = [[0, Infinity]]): Evidence[] {
    return this.#convictions?.evidence(this.#judged.convicted, beginsIn(within)) ?? [];
  }

  /** Undefined unless results differ. */
  get delay(): DelayCause | undefined {
    const tied = this.#tied();
    if (tied.length === 0) return undefined;
    return disagreementCause(tied, this.#comparatorError) ?? { cause: 'tie' };
  }

  /** Why donors could not agree on items, if it is not the job's function. */
  get nondeterminismCause(): Disagreement | undefined {
    return disagreementCause([...this.#nondeterministic], this.#comparatorError);
  }

  donorStatus(identity: IdentityId): DonorRecord {
    return {
      identity,
      agreed: this.#records.agreedOf(identity),
      known: this.#isTrusted(identity),
      convicted: this.#judged.convicted.has(identity),
      again: this.#withdrawnItems(identity),
    };
  }

  get convicted(): readonly IdentityId[] {
    return [...this.#judged.convicted];
  }

  donors(): DonorRecord[] {
    return [...this.#partsOf.keys()].map((identity) => this.donorStatus(identity));
  }

  #tied(): CheckedPart[] {
    return [...this.#disputed].filter(
      (part) => this.open.voting.has(part) && !this.#comparing.has(part),
    );
  }

  #voteStatus(part: CheckedPart): PartVotes {
    const doubted = this.#isDoubted(part);
    const disputed = doubted || this.#differs(part);
    const seals = [...part.seals].map(([event, { identity }]) => ({ event, identity }));
    const sealers = [...new Set(seals.map(({ identity }) => identity))];
    const opening =
      sealers.length >= this.#quorum && sealers.some((identity) => !part.results.has(identity));
    const needsSeal = !disputed && this.#rules.needsSeal(part, sealers.length);
    const results = (doubted ? [...part.results.values()] : allResults(part)).map(
      ({ event }) => event.identity,
    );
    const answered = needsSeal ? results.filter((identity) => sealers.includes(identity)) : results;
    const settling = opening || this.#comparing.has(part) || awaitsSecondRun(this.manifest, part);
    const lanes = [...part.relayed.values()].map(({ event }) => event.body.lane!);
    return { seals, answered, disputed, settling, ...(lanes.length > 0 && { lanes }) };
  }

  /** Whether the part rests on one donor who has passed no check since. */
  #awaitsCheck(part: CheckedPart): boolean {
    if (!this.#hasClosingChecks || part.verdict?.how !== 'alone') return false;
    const result = part.verdict.agreeing[0]!;
    const { identity } = result.event;
    return (
      !isSubmitters(this.manifest, identity) && computedAt(part, result) > this.#passedAt(identity)
    );
  }

  /** When the donor computed its latest result that another donor has confirmed. */
  #passedAt(identity: IdentityId): number {
    let at = this.#passed.get(identity);
    if (at !== undefined) return at;
    at = -Infinity;
    for (const part of this.#partsOf.get(identity)!) {
      const own = part.results.get(identity);
      if (own === undefined) continue;
      for (const [by, other] of part.results)
        if (by !== identity && !this.#judged.suspected.has(by) && supports(part, other, own))
          at = Math.max(at, computedAt(part, own));
    }
    this.#passed.set(identity, at);
    return at;
  }

  /**
   * With 'intervals': whether samples are no longer enough, so that only results computed from the
   * start count.
   */
  #isDoubted(part: CheckedPart): boolean {
    if (part.sampled === undefined) return false;
    const results = allResults(part);
    return (
      part.relayed.size > 0 ||
      part.sampled.repeated.some(({ body }) => !body.same || this.#judged.convicted.has(body.by)) ||
      results.some(
        ({ key, event }) => key !== results[0]!.key || this.#judged.convicted.has(event.identity),
      )
    );
  }

  /**
   * The number of items that counted on this convicted donor's results, with no other support than
   * from convicted donors.
   */
  #withdrawnItems(identity: IdentityId): number {
    if (!this.#judged.convicted.has(identity)) return 0;
    let items = 0;
    for (const part of this.#partsOf.get(identity)!) {
      const own = part.results.get(identity);
      if (own === undefined) continue;
      const others = (own.event.body.opens?.seals ?? []).flatMap((id) => {
        const other = part.results.get(part.seals.get(id)?.identity ?? identity);
        return other === undefined || other === own || !supports(part, other, own)
          ? []
          : [other.event.identity];
      });
      const counted = this.#records.isSealed(part, own)
        ? others.length + 1 >= this.#quorum
        : this.#records.hasEarnedTrust(identity) || part.sampled !== undefined;
      if (counted && others.every((other) => this.#judged.convicted.has(other)))
        items += part.range[1] - part.range[0];
    }
    return items;
  }

  #partFor(identity: IdentityId, position: PartPosition): CheckedPart {
    const key = partKeyOf(position);
    const part = this.#parts.get(key) ?? emptyPart(this.manifest, position);
    this.#parts.set(key, part);
    const existing = this.#partsOf.get(identity);
    if (existing === undefined) this.#partsOf.set(identity, new Set([part]));
    else existing.add(part);
    return part;
  }

  /** Call after any event about `part`. */
  #reevaluate(part: CheckedPart): VerdictChange[] {
    this.#passed.clear();
    if ([...votersOf(part).values()].some((own) => uncomparedBy(part, own).length > 0))
      this.#comparing.add(part);
    else this.#comparing.delete(part);
    const stale = new Set([part]);
    const invalidate = (donor: IdentityId) => {
      for (const each of this.#partsOf.get(donor) ?? []) stale.add(each);
    };
    for (const donor of this.#records.recordAgreement(part)) invalidate(donor);
    const differingMin = this.#rules.differingMin(this.#partsOf.size);
    if (differingMin !== this.#differingMin) for (const each of this.#disputed) stale.add(each);
    this.#differingMin = differingMin;
    let judge = false;
    for (const each of stale) {
      const differs = this.#differs(each);
      if (differs || this.#disputed.has(each)) {
        judge = true;
        this.#convictions?.record(each, differs ? this.#counted(each) : []);
      }
      if (differs) this.#disputed.add(each);
      else this.#disputed.delete(each);
    }
    if (judge) {
      const before = this.#judged;
      this.#judged = this.#convictions?.judge() ?? this.#outvoted();
      for (const level of ['convicted', 'suspected', 'distrusted'] as const)
        changed(before[level], this.#judged[level]).forEach(invalidate);
    }
    return [...stale].flatMap((each) => this.#decide(each) ?? []);
  }

  #outvoted(): DonorJudgement {
    const outvoted = convictOutvoted(
      new Map([...this.#disputed].map((part) => [part, this.#counted(part)])),
    );
    const convicted = new Set([...outvoted].filter((identity) => this.#rules.mayConvict(identity)));
    return { convicted, suspected: convicted, distrusted: convicted };
  }

  /**
   * Whether a part without a quorum is given up. Several items are split after one tie-breaker; a
   * single one gets more.
   */
  #isExhausted(part: CheckedPart): boolean {
    if (!this.#rules.splitsTies || votersOf(part).size < this.#quorum) return false;
    const results = this.#eligible(
      part.relayed.size > 0 ? [...votersOf(part).values()] : this.#counted(part),
    );
    const agreeingSets = agreeingSetsOf(part, results);
    if (results.length < this.#quorum || agreeingSets.length < 2) return false;
    const answersMax = isSingle(part) ? this.#differingMin : this.#quorum + 1;
    // A quorum that needs a suspect's vote counts once no other donor is left.
    const awaitsDonor =
      isSingle(part) &&
      part.relayed.size === 0 &&
      winnerOf(this.manifest, part, agreeingSets) !== undefined;
    const isSettling =
      awaitsDonor || this.#comparing.has(part) || awaitsSecondRun(this.manifest, part);
    return isDeclaredTied(this.manifest, part) || (results.length >= answersMax && !isSettling);
  }

  #eligible(results: readonly DonorResult[]): DonorResult[] {
    return results.filter(
      (result) => !authorsOf(result).some((author) => this.#judged.convicted.has(author)),
    );
  }

  #isTrusted(identity: IdentityId): boolean {
    return this.#records.hasEarnedTrust(identity) && !this.#judged.distrusted.has(identity);
  }

  /**
   * The results that take part in the vote. Once two of those differ, copying is a gamble, and
   * every result counts.
   */
  #counted(part: CheckedPart): DonorResult[] {
    const results = [...part.results.values()];
    // Seals would hide nothing: the last checkpoint gives the result away.
    if (part.sampled !== undefined || part.relayed.size > 0 || isDeclaredTied(this.manifest, part))
      return results;
    const reliable = results.filter(
      (result) =>
        this.#records.hasEarnedTrust(result.event.identity) || this.#records.isSealed(part, result),
    );
    if (reliable.length === 0 || reliable.length === results.length) return reliable;
    const agreeingSets = agreeingSetsOf(part, reliable);
    // There may be only newcomers left for a closing check. It takes two of them to object.
    const objections = this.#hasClosingChecks
      ? results.filter((result) => opinionOf(part, result, agreeingSets[0]![0]!) === false)
      : [];
    return agreeingSets.length > 1 || objections.length >= 2 ? results : reliable;
  }

  #differs(part: CheckedPart): boolean {
    return part.results.size > 1 && agreeingSetsOf(part, this.#counted(part)).length > 1;
  }

  #verdictOf(part: CheckedPart): PartVerdict | undefined {
    const own = ownMachineResultIn(this.manifest, part);
    if (own !== undefined) {
      const equal = [...part.results.values()].filter(({ key }) => key === own.key).toSorted(byId);
      return verdictFor(equal.length > 1 ? 'agreed' : 'alone', equal);
    }
    if (part.relayed.size > 0) {
      const agreeingSets = agreeingSetsOf(part, this.#eligible([...votersOf(part).values()])).map(
        independentResults,
      );
      const winner = winnerOf(
        this.manifest,
        part,
        agreeingSets.toSorted((a, b) => b.length - a.length),
      );
      return winner && verdictFor('agreed', winner);
    }
    if (part.sampled !== undefined && part.results.size < this.#quorum) {
      const [agreeing = []] = agreeingSetsOf(part, [
        ...new Map([...part.sampled.results, ...part.results]).values(),
      ]);
      if (agreeing.length < this.#quorum || this.#isDoubted(part)) return undefined;
      // The donor who did most of the work decides, because parts are sized by that event's time.
      const [longest] = agreeing.toSorted((a, b) => b.event.body.tookMs - a.event.body.tookMs);
      return { how: 'intervals', agreeing, rows: [longest!.row] };
    }
    const counted = this.#counted(part);
    const ignored = isDeclaredTied(this.manifest, part)
      ? this.#judged.convicted
      : this.#judged.suspected;
    const results = counted.filter(({ event }) => !ignored.has(event.identity));
    if (results.length === 0) return undefined;
    // If no donor disagrees, an agreement with a donor who was convicted elsewhere still stands.
    const agreeingSets = agreeingSetsOf(part, this.#differs(part) ? results : counted);
    const largest = agreeingSets[0]!;
    const next = agreeingSets[1];
    const winner = winnerOf(this.manifest, part, agreeingSets);
    if (winner !== undefined) return verdictFor('agreed', winner);
    if (next === undefined) {
      const { hasFailures, event } = largest[0]!;
      const isLone =
        this.#records.hasEarnedTrust(event.identity) &&
        this.#rules.countsAlone(largest[0]!, this.#judged.distrusted);
      return isLone && !hasFailures ? verdictFor('alone', largest) : undefined;
    }
    return this.#rules.failsWhole(part, results, agreeingSets, this.#differingMin)
      ? verdictFor('nondeterministic', largest)
      : undefined;
  }

  #decide(part: CheckedPart): VerdictChange | undefined {
    const before = part.verdict;
    let verdict = this.#verdictOf(part);
    const isExhausted = verdict === undefined && this.#isExhausted(part);
    if (isExhausted && isSingle(part))
      verdict = verdictFor(
        'nondeterministic',
        [...votersOf(part).values()].toSorted(byId).slice(0, 1),
      );
    part.verdict = verdict;
    this.open.set(part, verdict !== undefined ? 'decided' : isExhausted ? 'split' : 'voting');
    toggle(this.#alone, part, verdict?.how === 'alone');
    toggle(this.#nondeterministic, part, verdict?.how === 'nondeterministic');
    const [was, is] = [before?.rows ?? [], verdict?.rows ?? []];
    const withdrawn =
      was.some((row) => !is.includes(row)) ||
      (before !== undefined &&
        (before.how === 'nondeterministic') !== (verdict?.how === 'nondeterministic'));
    const added = is.filter((row) => !was.includes(row));
    if (!withdrawn && added.length === 0) return undefined;
    const { batch, range, round } = part;
    return { batch, range, round, added, withdrawn };
  }
}

const toggle = <T>(set: Set<T>, member: T, isIn: boolean) =>
  void (isIn ? set.add(member) : set.delete(member));

const changed = <T>(before: ReadonlySet<T>, after: ReadonlySet<T>): T[] =>
  [...before, ...after].filter((member) => before.has(member) !== after.has(member));
