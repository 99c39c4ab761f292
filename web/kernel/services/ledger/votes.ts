// Which answers count in a job whose answers are checked against each other (rule 14). Like the whole fold it depends on the set of events
// alone, not on their order. It is worked out in three steps, none of which looks at a later one:
//
//   1. who is known:  has agreed with others often enough, in answers that nobody could have copied
//   2. who is caught: was outvoted; of those who contradict each other, whoever most people contradict goes first
//   3. what counts:   in each part, the answer on which enough people agree, those who were caught left out
import type { EventId, IdentityId, JobId } from '../../lib/ids.ts';
import { agreedMin, agreedWithOneMax, differingMax } from '../../limits.ts';
import { sealOf } from '../../lib/seal.ts';
import { checkingOf, quorumOf, sealedHashOf, type JobManifest } from '../../protocol/job-manifest.ts';
import type { DecidedSpan } from '../../protocol/contracts/ledger.ts';
import {
  checksPerAnswerMax,
  type ClosingCheck,
  type Comparison,
  type Findings,
  type Person,
  type Said,
  type StoredAnswer,
} from '../../protocol/votes.ts';
import type { Range } from '../../protocol/schemas.ts';
import {
  allAnswers,
  campsOf,
  opinionKey,
  opinionOf,
  placeOf,
  supports,
  type Answer,
  type EventOf,
  type Part,
  type Verdict,
} from './answers.ts';
import { caughtIn } from './caught.ts';
import { differsInLastDigits, findingsIn } from './findings.ts';
import type { Computed } from './packed-events.ts';

/** What people say about a part besides their answers. */
export type Remark = EventOf<'sealed' | 'compared' | 'repeated'>;
type Place = Pick<Computed['body'], 'part' | 'range' | 'round'>;

/** What has changed in a part: its old verdict (rows that no longer count, if any) and the rows that count now. */
export interface Turn {
  readonly batch: EventId | null;
  readonly range: Range;
  readonly round: number;
  readonly added: readonly number[];
  /** Whether something that counted does not any more. */
  readonly taken: boolean;
}

/** An undecided part that somebody has computed. */
export interface OpenPart {
  readonly range: Range;
  readonly said: Said;
}

export class Votes {
  readonly #parts = new Map<string, Part>();
  readonly #partsOf = new Map<IdentityId, Set<Part>>();
  /** In how many parts two people have agreed. */
  readonly #together = new Map<IdentityId, Map<IdentityId, number>>();
  readonly #disputed = new Set<Part>();
  readonly #open = new Set<Part>();
  readonly #alone = new Set<Part>();
  readonly #rows = new Map<number, Part>();
  /** Parts in which somebody has yet to run the comparator. */
  readonly #comparing = new Set<Part>();
  /** Cache of `#passedAt`. */
  readonly #passed = new Map<IdentityId, number>();
  /** The row of each person's latest answer to a part that was decided alone. */
  readonly #checkedAt = new Map<IdentityId, number>();
  #problem = '';
  /** How many different answers fail a part. It depends on how many people there are. */
  #differingMin = 0;
  #caught: ReadonlySet<IdentityId> = new Set();
  readonly #needed: number;
  readonly #hasClosingChecks: boolean;
  readonly #knownBefore: ReadonlySet<IdentityId>;

  /** Seals always name the job, so a shard, whose events carry an id of their own, passes `job`. */
  constructor(
    private readonly manifest: JobManifest,
    private readonly job?: JobId,
  ) {
    const { redundancy, submitter } = manifest;
    this.#needed = quorumOf(manifest);
    this.#hasClosingChecks = redundancy === 'adaptive' && checkingOf(manifest).votes === 2;
    this.#knownBefore = new Set(redundancy === 'adaptive' ? [submitter, ...(manifest.known ?? [])] : []);
  }

  remark(id: EventId, event: Remark): Turn[] {
    const { identity, body } = event;
    const part = this.#partFor(identity, body);
    if (body.kind === 'sealed') part.seals.set(id, { ...event, body });
    else if (body.kind === 'compared') {
      const key = opinionKey(identity, body.resultHash);
      part.opinions?.set(key, body.same && part.opinions.get(key) !== false);
      if (body.problem !== undefined && body.problem > this.#problem) this.#problem = body.problem;
    } else {
      part.sampled?.repeated.push({ ...event, body });
      // The part is weighed again if whoever computed the interval is caught.
      this.#partFor(body.by, body);
    }
    return this.#weigh(part);
  }

  answer(id: EventId, row: number, event: Computed): Turn[] {
    const { body, identity } = event;
    const part = this.#partFor(identity, body);
    this.#rows.set(row, part);
    if (this.#alone.has(part) && body.opens === undefined) this.#checkedAt.set(identity, row);
    const { answers } = (body.resumed && part.sampled) ?? part;
    const before = answers.get(identity);
    if (before !== undefined && before.id <= id) return [];
    const compared = checkingOf(this.manifest).close !== undefined ? (body.near ?? body.resultHash) : body.resultHash;
    answers.set(identity, { id, row, event, key: `${compared} ${body.failed.join(' ')}`, hasFailures: body.failed.length > 0 });
    return this.#weigh(part);
  }

  /** How the computed event in `row` counts; undefined if it does not. */
  of(row: number): 'ok' | 'unsteady' | undefined {
    const verdict = this.#rows.get(row)?.verdict;
    if (verdict?.rows.includes(row) !== true) return undefined;
    return verdict.how === 'unsteady' ? 'unsteady' : 'ok';
  }

  /** Who agrees with the computed event in `row`, which counts or was accepted. */
  checkOf(row: number, job: { readonly ended: boolean; readonly open: boolean }): NonNullable<DecidedSpan['checked']> {
    const part = this.#rows.get(row)!;
    const { how, camp = [] } = part.verdict ?? {};
    const own = camp.find((answer) => answer.row === row);
    const others = own === undefined ? [] : camp.filter((answer) => answer !== own);
    const near = checkingOf(this.manifest).close === undefined ? undefined : own?.event.body.near;
    // An open job may never end, so there it is enough that the author has passed a later check.
    const awaitsChecks = job.open ? this.#awaitsCheck(part) : how === 'alone' || how === 'intervals';
    return {
      unsteady: how === 'unsteady',
      how: others.length === 0 ? 'alone' : how === 'intervals' ? how : 'agreed',
      provisional: !job.ended && awaitsChecks,
      ...(near !== undefined && { near }),
      range: placeOf(part).range,
      others: others.map((answer) => ({ by: answer.event.identity, ...storedOf(answer) })),
    };
  }

  saidOf(place: Place): Said | undefined {
    const part = this.#parts.get(keyOf(place));
    return part && this.#said(part);
  }

  /** The latest lone answer of everybody who has passed no check since: whoever has turned bad for good fails there. */
  closingChecks(decides: (row: number, range: Range) => boolean): ClosingCheck[] {
    const latest = new Map<IdentityId, readonly [Part, Answer]>();
    for (const part of this.#alone) {
      const answer = part.verdict!.camp[0]!;
      if (!this.#awaitsCheck(part) || !decides(answer.row, part.range)) continue;
      const before = latest.get(answer.event.identity);
      const later = before === undefined ? 1 : computedAt(part, answer) - computedAt(...before);
      if (later > 0 || (later === 0 && answer.id < before![1].id)) latest.set(answer.event.identity, [part, answer]);
    }
    return [...latest.values()]
      .slice(0, checksPerAnswerMax)
      .map(([part, { event }]) => ({ ...placeOf(part), answered: [...part.answers.keys()], tookMs: event.body.tookMs }));
  }

  comparisonsOf(self: IdentityId): Comparison[] {
    const all = [...this.#comparing].flatMap((part) => {
      const own = part.answers.get(self);
      return own === undefined
        ? []
        : uncomparedBy(part, own).map((other) => ({ ...placeOf(part), own: storedOf(own), other: storedOf(other) }));
    });
    return all.slice(0, checksPerAnswerMax);
  }

  /** Undecided parts inside [from, end) that somebody has computed, in ascending order and without overlaps. */
  openIn(batch: EventId | null, round: number, [from, end]: Range): OpenPart[] {
    const inside = [...this.#open].filter(
      (part) => part.batch === batch && part.round === round && part.range[0] >= from && part.range[1] <= end,
    );
    const people = ({ seals, answers }: Part) => new Set([...answers.keys(), ...[...seals.values()].map(({ identity }) => identity)]).size;
    const open: Part[] = [];
    // Of parts that overlap, those come first that most people have computed.
    for (const part of inside.toSorted((a, b) => people(b) - people(a) || a.range[0] - b.range[0] || a.range[1] - b.range[1]))
      if (open.every(({ range }) => range[1] <= part.range[0] || range[0] >= part.range[1])) open.push(part);
    return open.toSorted((a, b) => a.range[0] - b.range[0]).map((part) => ({ range: part.range, said: this.#said(part) }));
  }

  /**
   * A lone answer for `self` to check: the one at `share` (0 to 1) of those that have arrived since their last check. A draw among all would
   * hardly ever hit the late ones. It is advice to this tab, so it may depend on the order of arrival.
   */
  aloneAt(share: number, self: IdentityId): { readonly range: [number, number]; readonly round: number } | undefined {
    const rowOf = (part: Part) => part.verdict!.rows[0]!;
    const all = [...this.#alone].filter((part) => !part.answers.has(self));
    const fresh = all.filter((part) => rowOf(part) > (this.#checkedAt.get(self) ?? -1));
    const among = fresh.length > 0 ? fresh : all;
    const part = among[Math.min(among.length - 1, Math.floor(share * among.length))];
    return part && { range: placeOf(part).range, round: part.round };
  }

  /** With `within`, only the parts that begin in these ranges are counted. */
  findings(within: readonly Range[] = [[0, Infinity]]): Findings {
    const parts = [...this.#parts.values()].filter(({ range }) => within.some(([first, end]) => first <= range[0] && range[0] < end));
    return { ...findingsIn(parts), disputed: this.#tied().length, problem: this.#problem };
  }

  /** What the job waits for because answers differ; '' if none do. */
  get reason(): string {
    const tied = this.#tied();
    if (tied.length === 0) return '';
    if (this.#problem !== '') return `Results could not be compared. ${this.#problem}`;
    return tied.some(differsInLastDigits)
      ? 'Answers differ in the last digits, as browsers do. Submit the job with a tolerance, or for one engine only.'
      : 'Some answers differ, and wait for another donor to decide.';
  }

  standing(identity: IdentityId): Person {
    return {
      identity,
      agreed: this.#agreedOf(identity),
      known: this.#isKnown(identity) && !this.#caught.has(identity),
      caught: this.#caught.has(identity),
      again: this.#againFor(identity),
    };
  }

  get caught(): readonly IdentityId[] {
    return [...this.#caught];
  }

  people(): Person[] {
    return [...this.#partsOf.keys()].map((identity) => this.standing(identity));
  }

  #tied(): Part[] {
    return [...this.#disputed].filter((part) => part.verdict === undefined && !this.#comparing.has(part));
  }

  #said(part: Part): Said {
    const doubted = this.#isDoubted(part);
    const disputed = doubted || this.#differs(part);
    const seals = [...part.seals].map(([event, { identity }]) => ({ event, identity }));
    const sealers = [...new Set(seals.map(({ identity }) => identity))];
    const opening = sealers.length >= this.#needed && sealers.some((identity) => !part.answers.has(identity));
    const answered = doubted ? [...part.answers.keys()] : allAnswers(part).map(({ event }) => event.identity);
    return { seals, answered, disputed, settling: opening || this.#comparing.has(part) };
  }

  /** Whether the part rests on the word of somebody who has passed no check since. */
  #awaitsCheck(part: Part): boolean {
    if (!this.#hasClosingChecks || part.verdict?.how !== 'alone') return false;
    const answer = part.verdict.camp[0]!;
    const { identity } = answer.event;
    return identity !== this.manifest.submitter && computedAt(part, answer) > this.#passedAt(identity);
  }

  /** When somebody computed the latest of their answers that another person has confirmed. */
  #passedAt(identity: IdentityId): number {
    let at = this.#passed.get(identity);
    if (at !== undefined) return at;
    at = -Infinity;
    for (const part of this.#partsOf.get(identity)!) {
      const own = part.answers.get(identity);
      if (own === undefined) continue;
      for (const [by, other] of part.answers)
        if (by !== identity && !this.#caught.has(by) && supports(part, other, own)) at = Math.max(at, computedAt(part, own));
    }
    this.#passed.set(identity, at);
    return at;
  }

  /** With 'intervals': samples are no longer enough, and only answers count that were computed from the beginning. */
  #isDoubted(part: Part): boolean {
    if (part.sampled === undefined) return false;
    const answers = allAnswers(part);
    return (
      part.sampled.repeated.some(({ body }) => !body.same || this.#caught.has(body.by)) ||
      answers.some(({ key, event }) => key !== answers[0]!.key || this.#caught.has(event.identity))
    );
  }

  /** What nobody else who was not caught had agreed on when it was given. */
  #againFor(identity: IdentityId): number {
    if (!this.#caught.has(identity)) return 0;
    let items = 0;
    for (const part of this.#partsOf.get(identity)!) {
      const own = part.answers.get(identity);
      if (own === undefined) continue;
      const others = (own.event.body.opens?.seals ?? []).flatMap((id) => {
        const other = part.answers.get(part.seals.get(id)?.identity ?? identity);
        return other === undefined || other === own || !supports(part, other, own) ? [] : [other.event.identity];
      });
      const counted = this.#isSealed(part, own) ? others.length + 1 >= this.#needed : this.#isKnown(identity) || part.sampled !== undefined;
      if (counted && others.every((other) => this.#caught.has(other))) items += part.range[1] - part.range[0];
    }
    return items;
  }

  #partFor(identity: IdentityId, place: Place): Part {
    const { part: batch = null, range, round } = place;
    const key = keyOf(place);
    let part = this.#parts.get(key);
    if (part === undefined) {
      const sampled = this.manifest.redundancy === 'intervals' ? { answers: new Map<IdentityId, Answer>(), repeated: [] } : undefined;
      const opinions = checkingOf(this.manifest).comparator === undefined ? undefined : new Map<string, boolean>();
      part = { batch, range, round, seals: new Map(), answers: new Map(), sampled, opinions, agreed: [], verdict: undefined };
      this.#parts.set(key, part);
    }
    const known = this.#partsOf.get(identity);
    if (known === undefined) this.#partsOf.set(identity, new Set([part]));
    else known.add(part);
    return part;
  }

  /** Something was said about `part`. */
  #weigh(part: Part): Turn[] {
    this.#passed.clear();
    if ([...part.answers.values()].some((own) => uncomparedBy(part, own).length > 0)) this.#comparing.add(part);
    else this.#comparing.delete(part);
    const stale = new Set([part]);
    const restOf = (person: IdentityId) => {
      for (const each of this.#partsOf.get(person) ?? []) stale.add(each);
    };
    for (const person of this.#agree(part)) restOf(person);
    const differingMin = Math.min(differingMax, Math.max(3, this.#partsOf.size));
    if (differingMin !== this.#differingMin) for (const each of this.#disputed) stale.add(each);
    this.#differingMin = differingMin;
    let judge = false;
    for (const each of stale) {
      const differs = this.#differs(each);
      judge ||= differs || this.#disputed.has(each);
      if (differs) this.#disputed.add(each);
      else this.#disputed.delete(each);
    }
    if (judge) {
      const before = this.#caught;
      this.#caught = caughtIn(new Map([...this.#disputed].map((each) => [each, this.#counted(each)])));
      for (const person of new Set([...before, ...this.#caught])) if (before.has(person) !== this.#caught.has(person)) restOf(person);
    }
    return [...stale].flatMap((each) => this.#decide(each) ?? []);
  }

  /** Counts who agrees in this part, and returns whoever has become known by that, or is no longer. */
  #agree(part: Part): IdentityId[] {
    const sealed = [...part.answers.values()].filter((answer) => this.#isSealed(part, answer));
    const agreed = campsOf(part, sealed)
      .filter((camp) => camp.length >= this.#needed)
      .map((camp) => camp.map(({ event }) => event.identity));
    if (JSON.stringify(agreed) === JSON.stringify(part.agreed)) return [];
    const concerned = [...new Set([...agreed, ...part.agreed].flat())];
    const before = concerned.map((person) => this.#isKnown(person));
    for (const camp of part.agreed) this.#count(camp, -1);
    for (const camp of agreed) this.#count(camp, 1);
    part.agreed = agreed;
    return concerned.filter((person, i) => this.#isKnown(person) !== before[i]);
  }

  #count(people: readonly IdentityId[], by: number): void {
    for (const one of people) {
      let others = this.#together.get(one);
      if (others === undefined) this.#together.set(one, (others = new Map()));
      for (const other of people) if (other !== one) others.set(other, (others.get(other) ?? 0) + by);
    }
  }

  /** In how many parts somebody has agreed with others. No single person counts for much, so that none can make another known. */
  #agreedOf(identity: IdentityId): number {
    let sum = 0;
    for (const times of this.#together.get(identity)?.values() ?? []) sum += Math.min(times, agreedWithOneMax);
    return sum;
  }

  #isKnown(identity: IdentityId): boolean {
    return this.#knownBefore.has(identity) || (this.manifest.redundancy === 'adaptive' && this.#agreedOf(identity) >= agreedMin);
  }

  /** Whether the answer was named only after enough people had shown that they have one, and is the only one that its author has sealed. */
  #isSealed({ seals }: Part, { event }: Answer): boolean {
    const { opens } = event.body;
    if (opens === undefined) return false;
    const named = opens.seals.flatMap((id) => seals.get(id) ?? []);
    if (new Set(named.map(({ identity }) => identity)).size < this.#needed) return false;
    const own = [...seals.values()].filter(({ identity }) => identity === event.identity).map(({ body }) => body.seal);
    return (
      new Set(own).size === 1 &&
      own[0] ===
        sealOf(this.job ?? event.job, event.identity, opens.salt, { ...event.body, resultHash: sealedHashOf(this.manifest, event.body) })
    );
  }

  /** Answers that count for something. Once two of those differ, copying is a gamble, and every answer counts. */
  #counted(part: Part): Answer[] {
    const answers = [...part.answers.values()];
    // Seals would hide nothing: the last checkpoint gives the answer away.
    if (part.sampled !== undefined) return answers;
    const sure = answers.filter((answer) => this.#isKnown(answer.event.identity) || this.#isSealed(part, answer));
    if (sure.length === 0 || sure.length === answers.length) return sure;
    const camps = campsOf(part, sure);
    // There may be only newcomers left for a closing check. It takes two of them to object.
    const objections = this.#hasClosingChecks ? answers.filter((answer) => opinionOf(part, answer, camps[0]![0]!) === false) : [];
    return camps.length > 1 || objections.length >= 2 ? answers : sure;
  }

  #differs(part: Part): boolean {
    return part.answers.size > 1 && campsOf(part, this.#counted(part)).length > 1;
  }

  #verdictOf(part: Part): Verdict | undefined {
    if (part.sampled !== undefined && part.answers.size < this.#needed) {
      const [camp = []] = campsOf(part, [...new Map([...part.sampled.answers, ...part.answers]).values()]);
      if (camp.length < this.#needed || this.#isDoubted(part)) return undefined;
      // Whoever did most of the work decides, because parts are sized by that event's time.
      const [longest] = camp.toSorted((a, b) => b.event.body.tookMs - a.event.body.tookMs);
      return { how: 'intervals', camp, rows: [longest!.row] };
    }
    const counted = this.#counted(part);
    const answers = counted.filter(({ event }) => !this.#caught.has(event.identity));
    if (answers.length === 0) return undefined;
    // Where nobody disagrees, what somebody has agreed on with a person who was caught elsewhere stays.
    const camps = campsOf(part, this.#differs(part) ? answers : counted);
    const most = camps[0]!;
    const next = camps[1];
    if (most.length >= this.#needed && most.length > (next?.length ?? 0)) return verdictFor('agreed', most);
    if (next === undefined) return !most[0]!.hasFailures && this.#isKnown(most[0]!.event.identity) ? verdictFor('alone', most) : undefined;
    if (most.length > 1 || camps.length < this.#differingMin) return undefined;
    const rejectAll = answers.filter((own) => answers.every((other) => other === own || opinionOf(part, own, other) === false));
    return rejectAll.length >= 2 ? verdictFor('unsteady', most) : undefined;
  }

  #decide(part: Part): Turn | undefined {
    const before = part.verdict;
    const verdict = this.#verdictOf(part);
    part.verdict = verdict;
    if (verdict === undefined) this.#open.add(part);
    else this.#open.delete(part);
    if (verdict?.how === 'alone') this.#alone.add(part);
    else this.#alone.delete(part);
    const [was, is] = [before?.rows ?? [], verdict?.rows ?? []];
    const taken =
      was.some((row) => !is.includes(row)) || (before !== undefined && (before.how === 'unsteady') !== (verdict?.how === 'unsteady'));
    const added = is.filter((row) => !was.includes(row));
    if (!taken && added.length === 0) return undefined;
    const { batch, range, round } = part;
    return { batch, range, round, added, taken };
  }
}

const keyOf = ({ part, range, round }: Place): string => `${part ?? null} ${round} ${range[0]} ${range[1]}`;

const storedOf = ({ event: { body } }: Answer): StoredAnswer => ({ result: body.result, resultHash: body.resultHash });

/** By its author's clock. A sealed answer may be named much later than it was computed. */
const computedAt = ({ seals }: Part, { event }: Answer): number =>
  Math.min(event.at, ...[...seals.values()].filter(({ identity }) => identity === event.identity).map(({ at }) => at));

const uncomparedBy = (part: Part, own: Answer): Answer[] =>
  [...part.answers.values()].filter((other) => opinionOf(part, own, other) === undefined);

const verdictFor = (how: Verdict['how'], camp: readonly Answer[]): Verdict => ({
  how,
  camp,
  rows: camp.filter(({ key }) => key === camp[0]!.key).map(({ row }) => row),
});
