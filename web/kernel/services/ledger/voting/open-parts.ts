// Tracks the ranges on which donors must vote next. Results are compared only if they cover exactly
// the same items (rule 14).
import type { EventId, IdentityId } from '../../../../lib/ids.ts';
import { splitFanOut } from '../../../../protocol/limits.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import type { PartVotes } from '../../../../protocol/jobs/votes.ts';
import type { CheckedPart } from './part-results.ts';

export interface OpenPart {
  readonly range: Range;
  readonly votes: PartVotes;
}

/** The parts that replace one on which donors cannot agree. */
function splitDisputedRange([first, end]: Range): Range[] {
  const size = Math.ceil((end - first) / splitFanOut);
  return Array.from({ length: Math.ceil((end - first) / size) }, (_, i) => [
    first + i * size,
    Math.min(end, first + (i + 1) * size),
  ]);
}

export class OpenParts {
  /** Parts without a verdict that may still get one. */
  readonly voting = new Set<CheckedPart>();
  /** Parts that smaller ones have replaced. */
  readonly #split = new Set<CheckedPart>();

  constructor(
    private readonly partAt: (
      position: Pick<CheckedPart, 'batch' | 'round' | 'range'>,
    ) => CheckedPart | undefined,
    private readonly votesOf: (part: CheckedPart) => PartVotes,
  ) {}

  set(part: CheckedPart, state: 'voting' | 'split' | 'decided'): void {
    this.voting.delete(part);
    this.#split.delete(part);
    if (state !== 'decided') (state === 'split' ? this.#split : this.voting).add(part);
  }

  /** Those inside [from, end), in ascending order and without overlaps. */
  within(batch: EventId | null, round: number, [from, end]: Range): OpenPart[] {
    const isNear = (part: CheckedPart) =>
      part.batch === batch && part.round === round && part.range[0] < end && part.range[1] > from;
    const isInside = (range: Range) => range[0] >= from && range[1] <= end;
    const open: OpenPart[] = [];
    const isFree = (range: Range) =>
      isInside(range) &&
      open.every((other) => other.range[1] <= range[0] || other.range[0] >= range[1]);
    const subranges = [...this.#split]
      .filter(isNear)
      .flatMap(({ range }) => splitDisputedRange(range));
    for (const range of subranges.filter(isInside).toSorted(ascending)) {
      const part = this.partAt({ batch, round, range });
      if ((part !== undefined && this.#split.has(part)) || !isFree(range)) continue;
      const votes =
        part === undefined
          ? { seals: [], answered: [], disputed: false, settling: false }
          : this.votesOf(part);
      open.push({ range, votes: { ...votes, split: true } });
    }
    // Among overlapping parts, prefer those that most donors have computed.
    for (const part of [...this.voting]
      .filter(isNear)
      .toSorted((a, b) => donorCount(b) - donorCount(a) || ascending(a.range, b.range)))
      if (isFree(part.range)) open.push({ range: part.range, votes: this.votesOf(part) });
    return open.toSorted((a, b) => ascending(a.range, b.range));
  }
}

const ascending = (a: Range, b: Range) => a[0] - b[0] || a[1] - b[1];

const donorCount = ({ seals, results, relayed }: CheckedPart): number =>
  new Set<IdentityId>([
    ...results.keys(),
    ...relayed.keys(),
    ...[...seals.values()].map(({ identity }) => identity),
  ]).size;
