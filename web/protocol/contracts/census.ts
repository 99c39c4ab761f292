// The size and load of each group of a network, as the groups report them. For display only.
import * as v from 'valibot';
import { groupMembersMax } from './groups.ts';
import type { ObservedPeer } from '../donors/peer-state.ts';
import { groupIdSchema, listOf, natural } from '../schemas.ts';

/** As many as fit into one frame of the directory. The totals count all groups. */
export const censusGroupsMax = 512;
export const groupCountMax = 9_999;
/** A tab that claims more cores is counted with this many. */
export const tabCoresMax = 256;
const count = v.pipe(natural, v.maxValue(groupCountMax));

/** `cores` are those offered, and `jobs` the running jobs whose home is the group. */
export const groupStatsSchema = v.object({
  donors: v.pipe(natural, v.maxValue(groupMembersMax)),
  cores: count,
  busy: count,
  jobs: count,
});
export type GroupStats = v.InferOutput<typeof groupStatsSchema>;

export const censusSchema = v.object({
  totals: v.object({
    groups: natural,
    members: natural,
    donors: natural,
    cores: natural,
    busy: natural,
    jobs: natural,
  }),
  /** `stats` is null until a member has reported. */
  groups: listOf(
    v.object({ group: groupIdSchema, members: natural, stats: v.nullable(groupStatsSchema) }),
    censusGroupsMax,
  ),
});
export type Census = v.InferOutput<typeof censusSchema>;

const sum = (values: readonly number[]) => values.reduce((total, value) => total + value, 0);

export function sumOfStats(all: readonly (GroupStats | null)[]): GroupStats {
  const total = (field: keyof GroupStats) => sum(all.map((stats) => stats?.[field] ?? 0));
  return {
    donors: total('donors'),
    cores: total('cores'),
    busy: total('busy'),
    jobs: total('jobs'),
  };
}

export function censusOf(groups: Census['groups']): Census {
  const members = sum(groups.map((group) => group.members));
  return {
    totals: { groups: groups.length, members, ...sumOfStats(groups.map(({ stats }) => stats)) },
    groups: groups.slice(0, censusGroupsMax),
  };
}

export function groupStatsOf(members: readonly ObservedPeer[], jobs: number): GroupStats {
  const donors = members.flatMap(({ status, offer }) =>
    status === 'alive' && offer !== null && offer.state !== 'off' ? [offer.sandbox] : [],
  );
  const total = (coresOf: (donor: (typeof donors)[number]) => number) =>
    Math.min(groupCountMax, sum(donors.map((donor) => Math.min(tabCoresMax, coresOf(donor)))));
  return {
    donors: donors.length,
    // Workers that are winding down still count as offered.
    cores: total(({ workersAllowed, workersRunning }) => Math.max(workersAllowed, workersRunning)),
    busy: total(({ workersRunning }) => workersRunning),
    jobs: Math.min(groupCountMax, jobs),
  };
}
