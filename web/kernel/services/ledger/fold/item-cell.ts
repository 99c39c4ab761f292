// A cell is the immutable fold state of a range of items with the same history, with the decision
// that follows from it (rule 6).
//
// It depends only on the set of events applied, not on their order, and its size is bounded.
// Results of other rounds do not affect it.
import type { EventId, IdentityId } from '../../../../lib/ids.ts';
import { itemAttemptsMax, itemAttemptsOfAnyMax } from '../../../../protocol/limits.ts';
import type { RaisedCall } from '../../../../protocol/jobs/ledger-event.ts';

/** A computed event, as a cell sees it. */
export interface CellCandidate {
  readonly id: EventId;
  readonly identity: IdentityId;
}

/** The submitter's `accepted` event `by` fixes `candidate`'s outcome. */
export interface CellAcceptance {
  readonly by: EventId;
  readonly outcome: 'ok' | 'failed';
  readonly candidate: CellCandidate;
  readonly raised?: RaisedCall | undefined;
}

export interface CellDecision {
  readonly outcome: 'ok' | 'failed';
  readonly event: EventId;
  readonly accepted: boolean;
}

export interface ItemCell {
  /** The round that the items are in: the highest one that a setting has opened for them. */
  readonly round: number;
  /** The result with the smallest event id. */
  readonly ok: CellCandidate | null;
  readonly okCount: number;
  readonly failures: number;
  /**
   * The number of shards in which the items failed permanently, and the smallest id among those
   * deliveries.
   */
  readonly failedShards?: { readonly count: number; readonly event: EventId };
  /**
   * Each identity's failure with the smallest id; at most `failedDonorsMax`, in ascending order.
   */
  readonly failed: readonly CellCandidate[];
  /** The first acceptance in the order of `earlier`. */
  readonly accepted: CellAcceptance | null;
  readonly decision: CellDecision | null;
}

const failedDonorsMax = 16;

type CellFacts = Omit<ItemCell, 'decision'>;
const emptyFacts: CellFacts = {
  round: 0,
  ok: null,
  okCount: 0,
  failures: 0,
  failed: [],
  accepted: null,
};
const decided = (facts: CellFacts, failureQuorum: number): ItemCell => ({
  ...facts,
  decision: decide(facts, failureQuorum),
});

/**
 * `failureQuorum`: how many identities must have failed (job-fold.ts); 0 if a vote has settled that
 * already (votes.ts).
 */
export function withOk(
  cell: ItemCell | undefined,
  candidate: CellCandidate,
  failureQuorum: number,
): ItemCell {
  const facts = cell ?? emptyFacts;
  const ok = facts.ok === null || candidate.id < facts.ok.id ? candidate : facts.ok;
  return decided({ ...facts, ok, okCount: facts.okCount + 1 }, failureQuorum);
}

export function withFailed(
  cell: ItemCell | undefined,
  candidate: CellCandidate,
  failureQuorum: number,
): ItemCell {
  const facts = cell ?? emptyFacts;
  return decided(
    { ...facts, failures: facts.failures + 1, failed: firstOfEach(facts.failed, candidate) },
    failureQuorum,
  );
}

export function withFailedShard(
  cell: ItemCell | undefined,
  { id }: CellCandidate,
  failureQuorum: number,
): ItemCell {
  const facts = cell ?? emptyFacts;
  const { count, event } = facts.failedShards ?? { count: 0, event: id };
  return decided(
    { ...facts, failedShards: { count: count + 1, event: id < event ? id : event } },
    failureQuorum,
  );
}

export function withAccepted(
  cell: ItemCell | undefined,
  acceptance: CellAcceptance,
  failureQuorum: number,
): ItemCell {
  const facts = cell ?? emptyFacts;
  if (facts.accepted !== null && !earlier(acceptance, facts.accepted)) return cell!;
  return decided({ ...facts, accepted: acceptance }, failureQuorum);
}

export const emptyCellInRound = (round: number): ItemCell => ({
  ...emptyFacts,
  round,
  decision: null,
});

/** Withdrawn items are in a round that no result can name, and no other round can follow. */
export const withdrawnRound = Infinity;

export const isWithdrawn = (cell: ItemCell | undefined): boolean => cell?.round === withdrawnRound;

export const isUndecided = (cell: ItemCell | undefined): boolean =>
  (cell?.decision ?? null) === null && !isWithdrawn(cell);

export const redecided = (cell: ItemCell, failureQuorum: number): ItemCell =>
  decided(cell, failureQuorum);

/** The identities that failed at these items in this round; another donor should try. */
export const failedBy = (cell: ItemCell): readonly IdentityId[] =>
  cell.failed.map(({ identity }) => identity).toSorted();

/**
 * An acceptance beats everything. Then a result beats failures, and among results the smallest id
 * wins.
 */
function decide(
  { ok, failures, failed, failedShards, accepted }: CellFacts,
  failureQuorum: number,
): CellDecision | null {
  if (accepted !== null)
    return { outcome: accepted.outcome, event: accepted.candidate.id, accepted: true };
  if (ok !== null) return { outcome: 'ok', event: ok.id, accepted: false };
  // One attacker can be a whole group, so a second shard must confirm a failure.
  if (failedShards !== undefined && failedShards.count >= 2)
    return { outcome: 'failed', event: failedShards.event, accepted: false };
  const enough =
    (failureQuorum === 0 && failures > 0) ||
    failures >= itemAttemptsOfAnyMax ||
    (failures >= itemAttemptsMax && failed.length >= failureQuorum);
  return enough ? { outcome: 'failed', event: failed[0]!.id, accepted: false } : null;
}

/**
 * A call is marked as raised after its part or delivery was accepted, so that mark comes first. One
 * accepted event may name two results for the same item. Then the smaller one counts, so that the
 * order of arrival decides nothing.
 */
function earlier(a: CellAcceptance, b: CellAcceptance): boolean {
  if (!a.raised !== !b.raised) return a.raised !== undefined;
  return a.by === b.by ? a.candidate.id < b.candidate.id : a.by < b.by;
}

function firstOfEach(
  candidates: readonly CellCandidate[],
  added: CellCandidate,
): readonly CellCandidate[] {
  const existing = candidates.find(({ identity }) => identity === added.identity);
  if (existing !== undefined && existing.id <= added.id) return candidates;
  const others = candidates.filter((candidate) => candidate !== existing);
  return [...others, added].toSorted((a, b) => (a.id < b.id ? -1 : 1)).slice(0, failedDonorsMax);
}
