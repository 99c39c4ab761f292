// Chooses which lane of a long checked item a donor serves (rule 14). Each required copy is a lane,
// and any donor may resume one from its checkpoint. Results confirm each other only if their lanes
// share no author, so no donor serves two. Pure.
import type { IdentityId } from '../../../../lib/ids.ts';
import { laneAuthorsMax } from '../../../../protocol/limits.ts';
import { laneKeyOf, type Checkpoint } from '../../../../protocol/checkpoints/checkpoint.ts';
import type { Lane } from '../../../../protocol/checkpoints/lane.ts';
import type { PartVotes } from '../../../../protocol/jobs/votes.ts';

export interface LaneFacts {
  readonly self: IdentityId;
  readonly quorum: number;
  readonly votes: PartVotes | undefined;
  /** Members of the group. Their lanes are left to them while there are others. */
  readonly present: ReadonlySet<IdentityId>;
  readonly convicted: readonly IdentityId[];
}

export interface LaneChoice {
  readonly lane: Lane;
  /** The furthest first; empty for a new lane. */
  readonly from: readonly Checkpoint[];
}

/**
 * The donors whose work is already in a result. The seal of a donor that has left will never be
 * revealed, so it does not count.
 */
export function usedAuthorsOf({
  self,
  votes,
  present,
}: Pick<LaneFacts, 'self' | 'votes' | 'present'>): ReadonlySet<IdentityId> {
  const { answered = [], seals = [], lanes = [] } = votes ?? {};
  const sealers = seals
    .map(({ identity }) => identity)
    .filter((identity) => identity !== self && present.has(identity));
  return new Set([...answered, ...sealers, ...lanes.flatMap(({ authors }) => authors)]);
}

/** `checkpoints` are those of one item, with the furthest of each lane first. */
export function chooseLane(checkpoints: readonly Checkpoint[], facts: LaneFacts): LaneChoice {
  const { self, quorum, votes, present, convicted } = facts;
  const lanes = lanesIn(checkpoints);
  const number =
    Math.max(
      -1,
      ...[...lanes.map(({ lane }) => lane), ...(votes?.lanes ?? [])].map((lane) => lane.number),
    ) + 1;
  const fresh = {
    lane: { number: Math.min(number, Number.MAX_SAFE_INTEGER), authors: [self] },
    from: [],
  };
  const used = usedAuthorsOf(facts);
  // Having served a finished lane, this donor can only replace it with one that has no other
  // authors.
  if (used.has(self))
    return lanes.find(({ lane }) => lane.authors.every((author) => author === self)) ?? fresh;
  const open = lanes.filter(
    ({ lane }) => !lane.authors.some((author) => used.has(author) || convicted.includes(author)),
  );
  const own = open.find(({ lane }) => lane.authors.includes(self));
  if (own !== undefined) return own;
  const finished =
    (votes?.lanes?.length ?? 0) +
    [...used].filter((one) => !votes?.lanes?.some(({ authors }) => authors.includes(one))).length;
  if (finished + open.length < quorum) return fresh;
  const attended = ({ lane }: LaneChoice) =>
    lane.authors.filter((author) => present.has(author)).length;
  const [next] = open
    .filter(({ lane }) => lane.authors.length < laneAuthorsMax)
    .toSorted((a, b) => attended(a) - attended(b));
  return next === undefined
    ? fresh
    : { ...next, lane: { ...next.lane, authors: [...next.lane.authors, self] } };
}

/** The furthest lane first. A signer counts as an author whatever its checkpoint says. */
function lanesIn(checkpoints: readonly Checkpoint[]): LaneChoice[] {
  const keys = new Set(checkpoints.filter(({ lane }) => lane !== undefined).map(laneKeyOf));
  const lanes = [...keys].map((key) => {
    const from = checkpoints.filter((one) => laneKeyOf(one) === key);
    const authors = [...new Set(from.flatMap(({ lane, by }) => [...lane!.authors, by]))];
    return { lane: { number: from[0]!.lane!.number, authors }, from };
  });
  return lanes
    .filter(({ lane }) => lane.authors.length <= laneAuthorsMax)
    .toSorted((a, b) => b.from[0]!.step - a.from[0]!.step);
}
