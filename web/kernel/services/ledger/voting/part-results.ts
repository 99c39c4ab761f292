// The results that donors have reported for one part of a checked job, and which of them agree.
// Pure.
import type { EventId, IdentityId } from '../../../../lib/ids.ts';
import type { EventBody, LedgerEvent } from '../../../../protocol/jobs/ledger-event.ts';
import { type JobManifest } from '../../../../protocol/jobs/job-manifest.ts';
import { agreesByNear } from '../../../../protocol/jobs/compared-values.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import type { StoredResultRef } from '../../../../protocol/jobs/votes.ts';
import type { ComputedEvent } from '../events/packed-events.ts';

export type EventOfKind<Kind extends EventBody['kind']> = LedgerEvent & {
  readonly body: Extract<EventBody, { kind: Kind }>;
};

export interface DonorResult {
  readonly id: EventId;
  readonly row: number;
  readonly event: ComputedEvent;
  /** Results with the same key agree. */
  readonly key: string;
  readonly hasFailures: boolean;
}

export interface PartVerdict {
  /** 'nondeterministic': every donor got a different result. */
  readonly how: 'agreed' | 'intervals' | 'alone' | 'nondeterministic';
  readonly agreeing: readonly DonorResult[];
  /**
   * Rows of the results that may be delivered. Excludes supporters that only matched through the
   * comparator.
   */
  readonly rows: readonly number[];
}

/** A range of items in one round, as computed by several donors. */
export interface CheckedPart {
  readonly batch: EventId | null;
  readonly range: Range;
  readonly round: number;
  readonly seals: Map<EventId, EventOfKind<'sealed'>>;
  /** One for each donor: the one with the smallest id. */
  readonly results: Map<IdentityId, DonorResult>;
  /**
   * Only with 'intervals': results resumed from other donors' checkpoints, and the intervals that
   * were repeated to verify those.
   */
  readonly sampled:
    | {
        readonly results: Map<IdentityId, DonorResult>;
        readonly repeated: EventOfKind<'repeated'>[];
      }
    | undefined;
  /**
   * Results of lanes with several authors, keyed by the last author. They vote, but neither earn
   * trust nor convict.
   */
  readonly relayed: Map<IdentityId, DonorResult>;
  /** Donors who have declared that no further donor is available to break a tie. */
  readonly ties: Set<IdentityId>;
  /** Result keys from the submitter's second run of the part. */
  readonly recomputed: Set<string>;
  /** Only with a comparator: its outcome for each donor and result, by `opinionKey`. */
  readonly opinions: Map<string, boolean> | undefined;
  /** Groups of donors whose sealed results agree. */
  agreed: readonly (readonly IdentityId[])[];
  verdict: PartVerdict | undefined;
}

export const emptyPart = (
  manifest: JobManifest,
  { batch, range, round }: PartPosition,
): CheckedPart => ({
  batch: batch ?? null,
  range,
  round,
  seals: new Map(),
  results: new Map(),
  relayed: new Map(),
  ties: new Set(),
  recomputed: new Set(),
  sampled: manifest.redundancy === 'intervals' ? { results: new Map(), repeated: [] } : undefined,
  opinions: manifest.comparator === undefined ? undefined : new Map(),
  agreed: [],
  verdict: undefined,
});

export function resultKeyOf(
  manifest: JobManifest,
  { resultHash, near, failed }: Pick<ComputedEvent['body'], 'resultHash' | 'near' | 'failed'>,
): string {
  return `${agreesByNear(manifest) ? (near ?? resultHash) : resultHash} ${failed.join(' ')}`;
}

export const verdictFor = (
  how: PartVerdict['how'],
  agreeing: readonly DonorResult[],
): PartVerdict => ({
  how,
  agreeing,
  rows: agreeing.filter(({ key }) => key === agreeing[0]!.key).map(({ row }) => row),
});

export const isSingle = ({ range }: CheckedPart): boolean => range[1] - range[0] === 1;

export const beginsIn = (ranges: readonly Range[]) => (part: CheckedPart) =>
  ranges.some(([first, end]) => first <= part.range[0] && part.range[0] < end);

export const byId = (a: DonorResult, b: DonorResult): number => (a.id < b.id ? -1 : 1);
export const allResults = ({ results, sampled }: CheckedPart): DonorResult[] => [
  ...results.values(),
  ...(sampled?.results.values() ?? []),
];

/** One result for each identity, preferring the one that it computed alone. */
export const votersOf = ({ results, relayed }: CheckedPart): ReadonlyMap<IdentityId, DonorResult> =>
  relayed.size === 0 ? results : new Map([...relayed, ...results]);

export const authorsOf = ({ event }: DonorResult): IdentityId[] => [
  ...new Set([...(event.body.lane?.authors ?? []), event.identity]),
];

/**
 * The agreeing results that share no author, preferring those with few authors. One forged
 * checkpoint could be behind all that share one.
 */
export function independentResults(agreeing: readonly DonorResult[]): DonorResult[] {
  const seen = new Set<IdentityId>();
  const independent = new Set<DonorResult>();
  for (const result of agreeing.toSorted(
    (a, b) => authorsOf(a).length - authorsOf(b).length || byId(a, b),
  )) {
    if (authorsOf(result).some((author) => seen.has(author))) continue;
    for (const author of authorsOf(result)) seen.add(author);
    independent.add(result);
  }
  return agreeing.filter((result) => independent.has(result));
}

/** The fields by which an event names this part. */
export const partPositionOf = ({ batch, range, round }: CheckedPart) => ({
  ...(batch !== null && { batch }),
  range: [range[0], range[1]] as [number, number],
  round,
});

export const opinionKey = (identity: IdentityId, resultHash: string): string =>
  `${identity} ${resultHash}`;

/**
 * Whether the author of `own` considers `other` equal; undefined until the comparator has run
 * there.
 */
export function opinionOf(
  { opinions }: CheckedPart,
  own: DonorResult,
  other: DonorResult,
): boolean | undefined {
  if (own.key === other.key) return true;
  if (opinions === undefined || String(own.event.body.failed) !== String(other.event.body.failed))
    return false;
  return opinions.get(opinionKey(own.event.identity, other.event.body.resultHash));
}

/**
 * The other donor can object but need not reply, because it may have left. A liar's support never
 * gets the liar's own result delivered.
 */
export const supports = (part: CheckedPart, own: DonorResult, other: DonorResult): boolean =>
  opinionOf(part, own, other) === true && opinionOf(part, other, own) !== false;

/**
 * Groups results into agreeing sets: a result followed by its supporters. Sorted by size, then by
 * smallest event id.
 */
export function agreeingSetsOf(
  part: CheckedPart,
  results: readonly DonorResult[],
): DonorResult[][] {
  const sorted = results.toSorted(byId);
  const leaders = sorted.filter(
    (result) => sorted.find(({ key }) => key === result.key) === result,
  );
  const bySize = (a: DonorResult[], b: DonorResult[]) => b.length - a.length;
  const possible = leaders.map((leader) => [
    leader,
    ...sorted.filter((one) => one !== leader && supports(part, one, leader)),
  ]);
  // A comparator need not be transitive, so these may overlap.
  const free = new Set(sorted);
  return possible
    .toSorted(bySize)
    .flatMap((agreeing) =>
      free.has(agreeing[0]!) ? [agreeing.filter((result) => free.delete(result))] : [],
    )
    .toSorted(bySize);
}

/** Equal except for the last digits, in which browsers differ. */
export const isNear = (a: DonorResult, b: DonorResult): boolean =>
  a.event.body.near !== undefined && a.event.body.near === b.event.body.near;

export type PartPosition = Pick<ComputedEvent['body'], 'batch' | 'range' | 'round'>;

export const partKeyOf = ({ batch, range, round }: PartPosition): string =>
  `${batch ?? null} ${round} ${range[0]} ${range[1]}`;

export const storedResultOf = ({ event: { body } }: DonorResult): StoredResultRef => ({
  result: body.result,
  resultHash: body.resultHash,
});

/** By the author's clock. A sealed result may be revealed long after it was computed. */
export const computedAt = ({ seals }: CheckedPart, { event }: DonorResult): number =>
  Math.min(
    event.at,
    ...[...seals.values()]
      .filter(({ identity }) => identity === event.identity)
      .map(({ at }) => at),
  );

export const uncomparedBy = (part: CheckedPart, own: DonorResult): DonorResult[] =>
  [...votersOf(part).values()].filter((other) => opinionOf(part, own, other) === undefined);
