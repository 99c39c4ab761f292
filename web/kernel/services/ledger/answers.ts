// What people have said about one part of a checked job, and which of their answers agree. Pure.
import type { EventId, IdentityId } from '../../lib/ids.ts';
import type { EventBody, LedgerEvent } from '../../protocol/event.ts';
import { checkingOf, type JobManifest } from '../../protocol/job-manifest.ts';
import type { Range } from '../../protocol/schemas.ts';
import type { StoredAnswer } from '../../protocol/votes.ts';
import type { Computed } from './packed-events.ts';

export type EventOf<Kind extends EventBody['kind']> = LedgerEvent & { readonly body: Extract<EventBody, { kind: Kind }> };

export interface Answer {
  readonly id: EventId;
  readonly row: number;
  readonly event: Computed;
  /** Answers with the same key agree. */
  readonly key: string;
  readonly hasFailures: boolean;
}

export interface Verdict {
  /** 'unsteady': everybody got another answer. */
  readonly how: 'agreed' | 'intervals' | 'alone' | 'unsteady';
  readonly camp: readonly Answer[];
  /** The answers that may be delivered: not those that have only accepted another one by the comparator. */
  readonly rows: readonly number[];
}

/** The same items in the same round, as several people have computed them. */
export interface Part {
  readonly batch: EventId | null;
  readonly range: Range;
  readonly round: number;
  readonly seals: Map<EventId, EventOf<'sealed'>>;
  /** One for each person: the one with the smallest id. */
  readonly answers: Map<IdentityId, Answer>;
  /** Only with 'intervals': answers that rest on the states of others, and the samples that were taken of those. */
  readonly sampled: { readonly answers: Map<IdentityId, Answer>; readonly repeated: EventOf<'repeated'>[] } | undefined;
  /** Answers at the end of a lane with several authors, by its last one. They vote, but neither earn trust nor convict. */
  readonly relayed: Map<IdentityId, Answer>;
  /** Who has declared that no further donor is there to break a tie. */
  readonly ties: Set<IdentityId>;
  /** The keys of what the submitter's machine got when it computed the part again. */
  readonly recomputed: Set<string>;
  /** Only with a comparator: what it has told whom about which result, by `opinionKey`. */
  readonly opinions: Map<string, boolean> | undefined;
  /** Who has agreed here without being able to copy: several groups if not all of them say the same. */
  agreed: readonly (readonly IdentityId[])[];
  verdict: Verdict | undefined;
}

export const emptyPart = (manifest: JobManifest, { part: batch, range, round }: Place): Part => ({
  batch: batch ?? null,
  range,
  round,
  seals: new Map(),
  answers: new Map(),
  relayed: new Map(),
  ties: new Set(),
  recomputed: new Set(),
  sampled: manifest.redundancy === 'intervals' ? { answers: new Map(), repeated: [] } : undefined,
  opinions: checkingOf(manifest).comparator === undefined ? undefined : new Map(),
  agreed: [],
  verdict: undefined,
});

export function answerKeyOf(
  manifest: JobManifest,
  { resultHash, near, failed }: Pick<Computed['body'], 'resultHash' | 'near' | 'failed'>,
): string {
  return `${checkingOf(manifest).close === undefined ? resultHash : (near ?? resultHash)} ${failed.join(' ')}`;
}

export const verdictFor = (how: Verdict['how'], camp: readonly Answer[]): Verdict => ({
  how,
  camp,
  rows: camp.filter(({ key }) => key === camp[0]!.key).map(({ row }) => row),
});

export const isSingle = ({ range }: Part): boolean => range[1] - range[0] === 1;

export const beginsIn = (ranges: readonly Range[]) => (part: Part) =>
  ranges.some(([first, end]) => first <= part.range[0] && part.range[0] < end);

export const byId = (a: Answer, b: Answer): number => (a.id < b.id ? -1 : 1);
export const allAnswers = ({ answers, sampled }: Part): Answer[] => [...answers.values(), ...(sampled?.answers.values() ?? [])];

/** One answer for each identity: the one that it computed alone, if there is one. */
export const votersOf = ({ answers, relayed }: Part): ReadonlyMap<IdentityId, Answer> =>
  relayed.size === 0 ? answers : new Map([...relayed, ...answers]);

export const authorsOf = ({ event }: Answer): IdentityId[] => [...new Set([...(event.body.lane?.authors ?? []), event.identity])];

/** Those of a camp that share no author, the ones with the fewest authors first. One false state could be behind all the others. */
export function independentIn(camp: readonly Answer[]): Answer[] {
  const seen = new Set<IdentityId>();
  const independent = new Set<Answer>();
  for (const answer of camp.toSorted((a, b) => authorsOf(a).length - authorsOf(b).length || byId(a, b))) {
    if (authorsOf(answer).some((author) => seen.has(author))) continue;
    for (const author of authorsOf(answer)) seen.add(author);
    independent.add(answer);
  }
  return camp.filter((answer) => independent.has(answer));
}

/** The fields by which an event names this part. */
export const placeOf = ({ batch, range, round }: Part) => ({
  ...(batch !== null && { part: batch }),
  range: [range[0], range[1]] as [number, number],
  round,
});

export const opinionKey = (identity: IdentityId, resultHash: string): string => `${identity} ${resultHash}`;

/** Whether the author of `own` takes `other` for the same; undefined until they have run the comparator. */
export function opinionOf({ opinions }: Part, own: Answer, other: Answer): boolean | undefined {
  if (own.key === other.key) return true;
  if (opinions === undefined || String(own.event.body.failed) !== String(other.event.body.failed)) return false;
  return opinions.get(opinionKey(own.event.identity, other.event.body.resultHash));
}

/** The other side can object but need not reply, because it may have left. A liar's support never gets the liar's own result delivered. */
export const supports = (part: Part, own: Answer, other: Answer): boolean =>
  opinionOf(part, own, other) === true && opinionOf(part, other, own) !== false;

/** Each camp is an answer followed by its supporters: the largest camp first, of equal ones the one with the smallest event id. */
export function campsOf(part: Part, answers: readonly Answer[]): Answer[][] {
  const sorted = answers.toSorted(byId);
  const leaders = sorted.filter((answer) => sorted.find(({ key }) => key === answer.key) === answer);
  const bySize = (a: Answer[], b: Answer[]) => b.length - a.length;
  const possible = leaders.map((leader) => [leader, ...sorted.filter((one) => one !== leader && supports(part, one, leader))]);
  // A comparator need not be transitive, so these may overlap.
  const free = new Set(sorted);
  return possible
    .toSorted(bySize)
    .flatMap((camp) => (free.has(camp[0]!) ? [camp.filter((answer) => free.delete(answer))] : []))
    .toSorted(bySize);
}

/** The same but for the last digits, in which browsers differ. */
export const isNear = (a: Answer, b: Answer): boolean => a.event.body.near !== undefined && a.event.body.near === b.event.body.near;

export type Place = Pick<Computed['body'], 'part' | 'range' | 'round'>;

export const keyOf = ({ part, range, round }: Place): string => `${part ?? null} ${round} ${range[0]} ${range[1]}`;

export const storedOf = ({ event: { body } }: Answer): StoredAnswer => ({ result: body.result, resultHash: body.resultHash });

/** By its author's clock. A sealed answer may be named much later than it was computed. */
export const computedAt = ({ seals }: Part, { event }: Answer): number =>
  Math.min(event.at, ...[...seals.values()].filter(({ identity }) => identity === event.identity).map(({ at }) => at));

export const uncomparedBy = (part: Part, own: Answer): Answer[] =>
  [...votersOf(part).values()].filter((other) => opinionOf(part, own, other) === undefined);
