// Totals a team's signed contributions.
import type { TeamContribution } from '../../protocol/contracts/ledger.ts';

export interface TeamMemberTotal {
  readonly identity: string;
  readonly items: number;
  readonly parts: number;
  readonly jobs: number;
}

export interface TeamTotal extends Omit<TeamMemberTotal, 'identity'> {
  /** Largest contributor first. Always includes this browser's identity. */
  readonly members: readonly TeamMemberTotal[];
}

/** A job that several members helped counts once for the team. */
export function teamTotalOf(contributions: readonly TeamContribution[], self: string): TeamTotal {
  const members = new Map<string, { items: number; parts: number; readonly jobs: Set<string> }>();
  const of = (identity: string) => {
    const total = members.get(identity) ?? { items: 0, parts: 0, jobs: new Set<string>() };
    members.set(identity, total);
    return total;
  };
  of(self);
  for (const { identity, job, items, parts } of contributions) {
    const member = of(identity);
    member.items += items;
    member.parts += parts;
    member.jobs.add(job);
  }
  const list = [...members].map(([identity, { items, parts, jobs }]) => ({
    identity,
    items,
    parts,
    jobs: jobs.size,
  }));
  return {
    members: list.toSorted(
      (a, b) => b.items - a.items || b.parts - a.parts || (a.identity < b.identity ? -1 : 1),
    ),
    items: list.reduce((sum, { items }) => sum + items, 0),
    parts: list.reduce((sum, { parts }) => sum + parts, 0),
    jobs: new Set(contributions.map(({ job }) => job)).size,
  };
}
