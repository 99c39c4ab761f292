// What must come true within a bound once the faults have ended.
import type { JobSummary } from '../../../web/protocol/contracts/ledger.ts';
import { itemAttemptsMax, itemAttemptsOfAnyMax } from '../../../web/protocol/limits.ts';
import { durationOf } from '../scenario/item-scripts.ts';
import { resourcesContract } from '../../../web/protocol/contracts/resources.ts';
import { membershipContract } from '../../../web/protocol/contracts/membership.ts';
import type { JobId } from '../../../web/lib/ids.ts';
import type { Storage } from '../../../web/platform/ports.ts';
import { abbreviateId } from '../monitors/queue-checker.ts';
import { hash53 } from '../../../web/lib/distributed/rendezvous-hashing.ts';
import type { HistoryChecker, JobReplica } from './history-checker.ts';
import { isNondeterministic } from '../scenario/plan.ts';
import {
  fetchJobSummaries,
  fetchJobSummary,
  hasEnded,
  homeMembersOf,
  submitterOf,
} from './job-queries.ts';
import { networkName, type CheckedWorld, type TabProcess } from '../world/checked-world.ts';
import type { SimJob } from '../scenario/sim-job.ts';

const gatherMsMax = 60_000;
const convergeMsMax = 60_000;

export interface LivenessBounds {
  readonly finishMs: number;
  readonly cleanUpMs: number;
}

/** Sharded jobs also wait for leases to expire. */
export const defaultBounds = (jobs: readonly SimJob[]): LivenessBounds =>
  jobs.some(({ plan }) => plan.shardable !== undefined)
    ? { finishMs: 300_000, cleanUpMs: 120_000 }
    : { finishMs: 180_000, cleanUpMs: 60_000 };

/** The tabs whose view differs from the directory's, and how many they list of other groups. */
export async function compareViews({ processes, directory }: CheckedWorld) {
  const differing: number[] = [];
  let strangers = 0;
  for (const [self, { kernel, number }] of processes) {
    const view = await kernel.bus.ask(membershipContract.getView, {});
    const listed = view.ok
      ? view.value.body.members.filter(({ status }) => status === 'alive')
      : [];
    const placed = directory.membersOf(networkName, kernel.self.group());
    const group = directory.groupOf(self);
    if (
      group !== kernel.self.group() ||
      listed.length !== placed.length ||
      listed.some(({ peer }) => !placed.includes(peer))
    )
      differing.push(number);
    if (group !== undefined)
      strangers += listed.filter(({ peer }) => (directory.groupOf(peer) ?? group) !== group).length;
  }
  return { differing, strangers };
}

export function awaitGroupsFormed(world: CheckedWorld, groupsMax = Infinity): Promise<boolean> {
  return world.expectEventually(gatherMsMax, 'every tab sees its group', async () => {
    const closed = world.tabs.find(({ process, lost }) => process === undefined && !lost);
    if (closed !== undefined) return `tab ${closed.number} is closed`;
    if (world.directory.groups > groupsMax) return `there are ${world.directory.groups} groups`;
    const { differing } = await compareViews(world);
    return differing.length === 0 ? undefined : `tabs ${differing.slice(0, 10).join(' ')} do not`;
  });
}

/** According to its submitter, or else a member of its home. */
export function awaitJobsEnded(
  world: CheckedWorld,
  jobs: readonly SimJob[],
  { finishMs }: LivenessBounds,
  mustSubmitAll = false,
): Promise<boolean> {
  // An item that throws may fail in one shard, and then use up a lone donor's attempts in turn.
  const failingMs = jobs.flatMap(({ plan }) => [...plan.throws].map((at) => durationOf(plan, at)));
  const attemptsMs = (itemAttemptsMax + itemAttemptsOfAnyMax) * Math.max(0, ...failingMs);
  return world.expectEventually(Math.max(finishMs, attemptsMs), 'every job ends', async () => {
    const own = jobs.flatMap(({ number, id, origin }) => (origin ? { number, id, origin } : []));
    for (const known of world.gather('jobs', own).flat()) Object.assign(jobs[known.number]!, known);
    for (const job of jobs) {
      if (job.id === undefined && mustSubmitAll) return `job ${job.number} is not submitted`;
      if (job.id === undefined) continue;
      const witness =
        submitterOf(world, job) ??
        homeMembersOf(world, job).flatMap((peer) => world.processes.get(peer) ?? [])[0];
      if (witness === undefined) continue;
      const summary = await fetchJobSummary(witness, job.id);
      if (summary === undefined || !hasEnded(summary))
        return `job ${job.number} (${abbreviateId(job.id)}) is ${summary?.state ?? 'unknown'} with ${(summary?.committed ?? 0) + (summary?.failed ?? 0)} of ${job.plan.items} items`;
    }
    return undefined;
  });
}

export const fingerprintOf = ({ clock }: JobReplica) =>
  JSON.stringify(Object.entries(clock).toSorted(([a], [b]) => (a < b ? -1 : 1)));

/** All replicas of a job have the same events, and every donor of its home is a replica. */
export function awaitConvergence(
  world: CheckedWorld,
  history: HistoryChecker,
  jobs: readonly SimJob[],
): Promise<boolean> {
  return world.expectEventually(convergeMsMax, 'all ledgers are equal', async () => {
    const sample = await history.sample();
    const replicas = jobs.map(({ id }) => sample.get(id!) ?? []);
    const hashes = world.gather(
      'clocks',
      replicas.map((all) => all.map((replica) => hash53(fingerprintOf(replica)))),
    );
    for (const [at, job] of jobs.entries()) {
      const { size } = new Set(hashes.flatMap((ofThread) => ofThread[at]!));
      if (size !== 1) return `job ${job.number} has ${size} different clocks`;
      for (const member of homeMembersOf(world, job).flatMap(
        (peer) => world.processes.get(peer) ?? [],
      ))
        if (!replicas[at]!.some(({ by }) => by === member) && (await isDonating(member)))
          return `tab ${member.number} does not know job ${job.number}`;
    }
    return undefined;
  });
}

async function isDonating({ kernel }: TabProcess): Promise<boolean> {
  const state = await kernel.bus.ask(resourcesContract.getState, {});
  return state.ok && state.value.body.donating;
}

const hasEndedCorrectly = ({ plan }: SimJob, { state, activity }: JobSummary): boolean =>
  isNondeterministic(plan)
    ? activity.kind === 'failed' && ['nondeterminism', 'audit-mismatch'].includes(activity.cause)
    : state === 'done';

/** L: no home continues a job that has ended. S11: no shard, record or lock of the job remains. */
export async function awaitCleanUp(
  world: CheckedWorld,
  jobs: readonly SimJob[],
  { cleanUpMs }: LivenessBounds,
): Promise<void> {
  const byId = new Map(jobs.map((job) => [job.id!, job]));
  await world.expectEventually(cleanUpMs, 'every home knows the end', async () => {
    for (const process of world.processes.values())
      for (const summary of await fetchJobSummaries(process)) {
        const job = byId.get(summary.id);
        if (job === undefined || summary.away || hasEndedCorrectly(job, summary)) continue;
        if (!(job.cancelAsked && summary.state === 'cancelled'))
          return `job ${job.number} is ${summary.state} in tab ${process.number}: ${JSON.stringify(summary.activity)}`;
      }
    return undefined;
  });
  const ended = [...byId.keys()];
  const remains = async () => {
    for (const { number, store, process } of world.live) {
      for (const { id, sharding } of await fetchJobSummaries(process!))
        if (byId.has(id) && (sharding?.here ?? 0) > 0)
          return `tab ${number} keeps a shard of job ${byId.get(id)!.number}`;
      const left = await findLeftovers(store, ended);
      if (left !== undefined) return `tab ${number} keeps ${left}`;
    }
    return undefined;
  };
  await world.expectEventually(cleanUpMs, 'ended jobs are cleaned up', remains, 'S11');
}

async function findLeftovers(store: Storage, ended: readonly JobId[]): Promise<string | undefined> {
  const records = await store.entries('records', '');
  const locks = await store.keys('locks', '');
  if (!records.ok || !locks.ok) return 'an unreadable store';
  const text = new TextDecoder('latin1');
  const mine = records.value.filter(([, bytes]) => {
    const content = text.decode(bytes as Uint8Array);
    return ended.some((job) => content.includes(job));
  });
  if (mine.length > 0) return `${mine.length} records of ended jobs`;
  const kept = new Set(records.value.map(([key]) => key));
  const orphans = locks.value.filter((key) => !kept.has(key));
  return orphans.length > 0 ? `${orphans.length} orphaned locks` : undefined;
}
