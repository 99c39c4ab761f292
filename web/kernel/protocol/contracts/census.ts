// The size and load of each group of a network, as the groups report them. For display only.
import * as v from 'valibot';
import { groupMembersMax } from './groups.ts';
import type { Member } from './membership.ts';
import { groupIdSchema, listOf, natural } from '../schemas.ts';

/** As many as fit into one frame of the directory. The totals count all groups. */
export const censusGroupsMax = 512;
const countMax = 9_999;
const count = v.pipe(natural, v.maxValue(countMax));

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

export function censusOf(groups: Census['groups']): Census {
  const total = (field: keyof GroupStats) => sum(groups.map(({ stats }) => stats?.[field] ?? 0));
  const members = sum(groups.map((group) => group.members));
  return {
    totals: {
      groups: groups.length,
      members,
      donors: total('donors'),
      cores: total('cores'),
      busy: total('busy'),
      jobs: total('jobs'),
    },
    groups: groups.slice(0, censusGroupsMax),
  };
}

export function groupStatsOf(
  members: readonly Pick<Member, 'status' | 'offer'>[],
  jobs: number,
): GroupStats {
  const donors = members.flatMap(({ status, offer }) =>
    status === 'alive' && offer !== null && offer.state !== 'off' ? [offer.sandbox] : [],
  );
  return {
    donors: donors.length,
    // Workers that are winding down still count as offered.
    cores: Math.min(
      countMax,
      sum(
        donors.map(({ workersAllowed, workersRunning }) =>
          Math.max(workersAllowed, workersRunning),
        ),
      ),
    ),
    busy: Math.min(countMax, sum(donors.map(({ workersRunning }) => workersRunning))),
    jobs: Math.min(countMax, jobs),
  };
}
