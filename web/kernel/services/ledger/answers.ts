// The results that donors have reported for one part of a checked job, and which of them agree. Pure.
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
  /** Results with the same key agree. */
  readonly key: string;
  readonly hasFailures: boolean;
}

export interface Verdict {
  /** 'unsteady': every donor got a different result. */
  readonly how: 'agreed' | 'intervals' | 'alone' | 'unsteady';
  readonly camp: readonly Answer[];
  /** Rows of the results that may be delivered. Excludes supporters that only matched through the comparator. */
  readonly rows: readonly number[];
}

/** A range of items in one round, as computed by several donors. */
export interface Part {
  readonly batch: EventId | null;
  readonly range: Range;
  readonly round: number;
  readonly seals: Map<EventId, EventOf<'sealed'>>;
  /** One for each donor: the one with the smallest id. */
  readonly results: Map<IdentityId, Answer>;
  /** Only with 'intervals': results resumed from other donors' checkpoints, and the intervals that were repeated to verify those. */
  readonly sampled: { readonly results: Map<IdentityId, Answer>; readonly repeated: EventOf<'repeated'>[] } | undefined;
  /** Results of lanes with several authors, keyed by the last author. They vote, but neither earn trust nor convict. */
  readonly relayed: Map<IdentityId, Answer>;
  /** Donors who have declared that no further donor is available to break a tie. */
  readonly ties: Set<IdentityId>;
  /** Result keys from the submitter's second run of the part. */
  readonly recomputed: Set<string>;
  /** Only with a comparator: its outcome for each donor and result, by `opinionKey`. */
  readonly opinions: Map<string, boolean> | undefined;
  /** Groups of donors whose sealed results agree. */
  agreed: readonly (readonly IdentityId[])[];
  verdict: Verdict | undefined;
}

export const emptyPart = (manifest: JobManifest, { part: batch, range, round }: Place): Part => ({
  batch: batch ?? null,
  range,
  round,
  seals: new Map(),
  results: new Map(),
  relayed: new Map(),
  ties: new Set(),
  recomputed: new Set(),
  sampled: manifest.redundancy === 'intervals' ? { results: new Map(), repeated: [] } : undefined,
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
export const allAnswers = ({ results, sampled }: Part): Answer[] => [...results.values(), ...(sampled?.results.values() ?? [])];

/** One result for each identity, preferring the one that it computed alone. */
export const votersOf = ({ results, relayed }: Part): ReadonlyMap<IdentityId, Answer> =>
  relayed.size === 0 ? results : new Map([...relayed, ...results]);

export const authorsOf = ({ event }: Answer): IdentityId[] => [...new Set([...(event.body.lane?.authors ?? []), event.identity])];

/** The results of a camp that share no author, preferring those with few authors. One forged checkpoint could be behind all that share one. */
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

/** Whether the author of `own` considers `other` equal; undefined until the comparator has run there. */
export function opinionOf({ opinions }: Part, own: Answer, other: Answer): boolean | undefined {
  if (own.key === other.key) return true;
  if (opinions === undefined || String(own.event.body.failed) !== String(other.event.body.failed)) return false;
  return opinions.get(opinionKey(own.event.identity, other.event.body.resultHash));
}

/** The other donor can object but need not reply, because it may have left. A liar's support never gets the liar's own result delivered. */
export const supports = (part: Part, own: Answer, other: Answer): boolean =>
  opinionOf(part, own, other) === true && opinionOf(part, other, own) !== false;

/** Groups results into camps: a result followed by its supporters. Sorted by size, then by smallest event id. */
export function campsOf(part: Part, results: readonly Answer[]): Answer[][] {
  const sorted = results.toSorted(byId);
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

/** Equal except for the last digits, in which browsers differ. */
export const isNear = (a: Answer, b: Answer): boolean => a.event.body.near !== undefined && a.event.body.near === b.event.body.near;

export type Place = Pick<Computed['body'], 'part' | 'range' | 'round'>;

export const keyOf = ({ part, range, round }: Place): string => `${part ?? null} ${round} ${range[0]} ${range[1]}`;

export const storedOf = ({ event: { body } }: Answer): StoredAnswer => ({ result: body.result, resultHash: body.resultHash });

/** By the author's clock. A sealed result may be revealed long after it was computed. */
export const computedAt = ({ seals }: Part, { event }: Answer): number =>
  Math.min(event.at, ...[...seals.values()].filter(({ identity }) => identity === event.identity).map(({ at }) => at));

export const uncomparedBy = (part: Part, own: Answer): Answer[] =>
  [...votersOf(part).values()].filter((other) => opinionOf(part, own, other) === undefined);
