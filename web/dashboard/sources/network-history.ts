// What this tab has seen happen in its network since it was opened, the latest first. The functions
// return the same array if they change nothing.
import type { GroupId, IdentityId, JobId } from '../../lib/ids.ts';
import type { ObservedRepair } from '../../protocol/contracts/blocks.ts';
import type { ClockRelationOfJob, JobSummary } from '../../protocol/contracts/ledger.ts';

export type NetworkChange =
  | { readonly kind: 'entered'; readonly group: GroupId }
  | { readonly kind: 'dormant' }
  | {
      /** 'slept': it left the group on purpose, as a dormant tab. */
      readonly kind: 'joined' | 'left' | 'lost' | 'slept';
      readonly identity: IdentityId;
      /** It happened earlier, while no page was following the roster. */
      readonly isUnobserved?: true;
    }
  | { readonly kind: 'split' | 'merged'; readonly group: GroupId; readonly other: GroupId }
  | { readonly kind: 'cut' | 'reconnected'; readonly other: GroupId }
  | ({ readonly kind: 'repaired' } & ObservedRepair)
  | {
      readonly kind: 'concurrent';
      readonly job: JobId;
      readonly name: string;
      /** null if both copies were in this tab's group. */
      readonly other: GroupId | null;
      readonly mergedAt: number | null;
    };

/** `at` is in ms since 1970, by this machine's clock. */
export type NetworkEvent = NetworkChange & { readonly at: number };
export type NetworkHistory = readonly NetworkEvent[];

/** Per kind, so that a busy evening of joins does not displace a partition. */
export const eventsPerKindMax = 40;
/** Several members may report one divergence, and it may take a few exchanges to end. */
const episodeMs = 30_000;

export function withEvent(history: NetworkHistory, event: NetworkEvent): NetworkHistory {
  const sorted = [event, ...history].toSorted((a, b) => b.at - a.at);
  const evicted = sorted.filter(({ kind }) => kind === event.kind)[eventsPerKindMax];
  return evicted === event ? history : sorted.filter((other) => other !== evicted);
}

/** The event by which this machine last joined or left. */
export const lastMoveOf = (history: NetworkHistory, identity: IdentityId) =>
  history.filter((event) => 'identity' in event).find((event) => event.identity === identity);

/** A repair has one event, whose count grows. */
export function withRepair(
  history: NetworkHistory,
  repair: ObservedRepair,
  now: number,
): NetworkHistory {
  const known = history.find(
    (event) =>
      event.kind === 'repaired' && event.holder === repair.holder && event.lostAt === repair.lostAt,
  );
  const others = history.filter((event) => event !== known);
  return withEvent(others, { kind: 'repaired', ...repair, at: known?.at ?? now });
}

interface Viewpoint {
  readonly group: GroupId | undefined;
  readonly jobs: readonly JobSummary[];
  readonly now: number;
  /** How far this machine's clock is ahead of the kernels'. */
  readonly clockAheadMs: number;
}

/** Adds the concurrent clocks that a member reports, and their merges. Reports repeat, and may lie. */
export function withConcurrency(
  history: NetworkHistory,
  relations: readonly ClockRelationOfJob[],
  { group: own, jobs, now, clockAheadMs }: Viewpoint,
): NetworkHistory {
  const openedAt = history.at(-1)?.at ?? now;
  let next = history;
  for (const { job, group, history: steps } of relations) {
    const summary = steps.length === 0 ? undefined : jobs.find(({ id }) => id === job);
    if (summary === undefined) continue;
    const other = group === own ? null : group;
    for (const [i, { relation, since }] of steps.entries()) {
      const at = since + clockAheadMs;
      if (relation !== 'concurrent' || at < openedAt || at > now + episodeMs) continue;
      const merge = steps[i + 1];
      const mergedAt = merge === undefined ? null : Math.min(now, merge.since + clockAheadMs);
      const { name } = summary.manifest;
      next = withEpisode(next, {
        kind: 'concurrent',
        job,
        name,
        other,
        mergedAt,
        at: Math.min(now, at),
      });
    }
  }
  return next;
}

function withEpisode(
  history: NetworkHistory,
  episode: Extract<NetworkEvent, { kind: 'concurrent' }>,
): NetworkHistory {
  const known = history
    .filter((event) => event.kind === 'concurrent')
    .find(
      ({ job, other, at }) =>
        job === episode.job && other === episode.other && Math.abs(at - episode.at) <= episodeMs,
    );
  if (known === undefined) return withEvent(history, episode);
  if (known.mergedAt !== null || episode.mergedAt === null) return history;
  const mergedAt = Math.max(known.at, episode.mergedAt);
  return history.map((event) => (event === known ? { ...known, mergedAt } : event));
}
