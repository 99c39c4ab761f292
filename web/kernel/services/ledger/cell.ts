// What is known of a range of items with the same history, and what follows from it (rule 6). Cells are values and never change.
//
// A cell depends only on the set of events applied to it, not on their order, and its size is bounded. It knows only its own round:
// results of other rounds have no say in it.
import type { EventId, IdentityId } from '../../lib/ids.ts';
import { itemAttemptsMax, itemAttemptsOfAnyMax } from '../../limits.ts';

/** A computed event, as a cell sees it. */
export interface Candidate {
  readonly id: EventId;
  readonly identity: IdentityId;
}

/** By the accepted event `by`, the submitter took `candidate`'s outcome. */
export interface Acceptance {
  readonly by: EventId;
  readonly outcome: 'ok' | 'failed';
  readonly candidate: Candidate;
}

export interface Decision {
  readonly outcome: 'ok' | 'failed';
  readonly event: EventId;
  readonly accepted: boolean;
}

export interface Cell {
  /** The round that the items are in: the highest one that a setting has opened for them. */
  readonly round: number;
  /** The result with the smallest event id. */
  readonly ok: Candidate | null;
  readonly okCount: number;
  readonly failures: number;
  /** Shards in which the items have failed for good, and the one of those deliveries with the smallest id. */
  readonly failedShards?: { readonly count: number; readonly event: EventId };
  /** For each identity, its failure with the smallest id. Of these, the `failedOfMax` smallest are kept, in ascending order. */
  readonly failed: readonly Candidate[];
  /** The acceptance with the smallest event id. */
  readonly accepted: Acceptance | null;
  readonly decision: Decision | null;
}

export const failedOfMax = 16;

type Facts = Omit<Cell, 'decision'>;
const nothing: Facts = { round: 0, ok: null, okCount: 0, failures: 0, failed: [], accepted: null };
const decided = (facts: Facts, voices: number): Cell => ({ ...facts, decision: decide(facts, voices) });

/** `voices`: how many identities must have failed (fold.ts); 0 if whoever computed the items has agreed on that already (votes.ts). */
export function withOk(cell: Cell | undefined, candidate: Candidate, voices: number): Cell {
  const facts = cell ?? nothing;
  const ok = facts.ok === null || candidate.id < facts.ok.id ? candidate : facts.ok;
  return decided({ ...facts, ok, okCount: facts.okCount + 1 }, voices);
}

export function withFailed(cell: Cell | undefined, candidate: Candidate, voices: number): Cell {
  const facts = cell ?? nothing;
  return decided({ ...facts, failures: facts.failures + 1, failed: firstOfEach(facts.failed, candidate) }, voices);
}

export function withFailedShard(cell: Cell | undefined, { id }: Candidate, voices: number): Cell {
  const facts = cell ?? nothing;
  const { count, event } = facts.failedShards ?? { count: 0, event: id };
  return decided({ ...facts, failedShards: { count: count + 1, event: id < event ? id : event } }, voices);
}

export function withAccepted(cell: Cell | undefined, acceptance: Acceptance, voices: number): Cell {
  const facts = cell ?? nothing;
  if (facts.accepted !== null && !earlier(acceptance, facts.accepted)) return cell!;
  return decided({ ...facts, accepted: acceptance }, voices);
}

/** A cell in a round of which nothing is known yet. */
export const openedAt = (round: number): Cell => ({ ...nothing, round, decision: null });

export const decidedAnew = (cell: Cell, voices: number): Cell => decided(cell, voices);

/** Who has failed at these items in this round: somebody else should try. */
export const failedBy = (cell: Cell): readonly IdentityId[] => cell.failed.map(({ identity }) => identity).toSorted();

/** What the submitter accepted beats everything. After that a result beats failures, and among results the smallest id wins. */
function decide({ ok, failures, failed, failedShards, accepted }: Facts, voices: number): Decision | null {
  if (accepted !== null) return { outcome: accepted.outcome, event: accepted.candidate.id, accepted: true };
  if (ok !== null) return { outcome: 'ok', event: ok.id, accepted: false };
  // One stranger can be a whole group, so a second shard must confirm a failure.
  if (failedShards !== undefined && failedShards.count >= 2) return { outcome: 'failed', event: failedShards.event, accepted: false };
  const enough =
    (voices === 0 && failures > 0) || failures >= itemAttemptsOfAnyMax || (failures >= itemAttemptsMax && failed.length >= voices);
  return enough ? { outcome: 'failed', event: failed[0]!.id, accepted: false } : null;
}

/** One accepted event may name two results for the same item. Then the smaller one counts, so that the order of arrival decides nothing. */
const earlier = (a: Acceptance, b: Acceptance) => (a.by === b.by ? a.candidate.id < b.candidate.id : a.by < b.by);

function firstOfEach(candidates: readonly Candidate[], added: Candidate): readonly Candidate[] {
  const known = candidates.find(({ identity }) => identity === added.identity);
  if (known !== undefined && known.id <= added.id) return candidates;
  const others = candidates.filter((candidate) => candidate !== known);
  return [...others, added].toSorted((a, b) => (a.id < b.id ? -1 : 1)).slice(0, failedOfMax);
}
