// Finds out why a job is stalled. Only the donors know why they do not run it, so the groups that
// it depends on are probed.
import { describeActivity } from '../../../data/text/describe-activity.ts';
import { GroupCaller } from '../../../platform/requests/group-caller.ts';
import type { GroupId, JobId } from '../../../lib/ids.ts';
import { membershipContract } from '../../../protocol/contracts/membership.ts';
import type { Census } from '../../../protocol/contracts/census.ts';
import { networkContract, type Obstacle } from '../../../protocol/contracts/network.ts';
import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import { trackerContract } from '../../../protocol/contracts/tracker.ts';
import { isOwnMachine, isVoted, quorumOf } from '../../../protocol/jobs/job-manifest.ts';
import type { Bus } from '../../../platform/service.ts';
import { exclusionOf, type MemberReply } from './job-status.ts';
import { donates, isWilling, stallCause, type Voters } from './stall-cause.ts';
import {
  isWaitingFor,
  type JobActivity,
  type Loading,
  type MemoryShortfall,
  type OutdatedCause,
  type WaitCause,
} from '../../../protocol/jobs/activity.ts';
import { undecidedCount } from '../../../protocol/jobs/item-counts.ts';

const probeEveryMs = 5_000;
/** Long enough for other groups to be invited and to start. */
const stallMs = 10_000;
/** A job with votes is probed sooner, but only to learn whether it has enough donors. */
const quorumProbeMs = 1_500;
const probeTimeoutMs = 12_000;
/** How many current leaseholders are probed, and likewise how many recent ones. */
const sampledGroupsMax = 3;
const recentEventsMax = 100;
const running: JobActivity = { kind: 'running' };

const decidedOf = ({ committed, failed }: JobSummary) => committed + failed;
const hasWork = (job: JobSummary) =>
  (job.state === 'queued' || job.state === 'running') &&
  (undecidedCount(job) > 0 || isWaitingFor(job, 'audit', 'last-checks'));
const lacksDonors = (job: Pick<Stall, 'activity'>) => isWaitingFor(job, 'too-few-donors');

interface Stall {
  readonly decided: number;
  readonly since: number;
  probeAt: number;
  /** What the last probe found. */
  activity: JobActivity;
}

export class StallMonitor {
  #stalls = new Map<JobId, Stall>();
  #nextProbeAt = 0;
  #isProbing = false;
  #outdated: OutdatedCause | undefined;

  constructor(
    private readonly bus: () => Bus,
    private readonly onChange: () => void,
    private readonly warn: (message: string) => void = () => undefined,
  ) {}

  markOutdated(cause: OutdatedCause): void {
    this.#outdated = cause;
    this.onChange();
  }

  /**
   * A cause that the ledger reports is more specific, except that nothing else matters while
   * results cannot be stored.
   */
  explain(job: JobSummary): JobSummary {
    const stall = this.#stalls.get(job.id);
    if (stall?.decided !== decidedOf(job) || !hasWork(job)) return job;
    const { activity } = stall;
    const isUnexplained = job.activity.kind === 'running';
    if (this.#outdated && !(isUnexplained && activity.kind === 'running'))
      return { ...job, activity: { kind: 'waiting', cause: this.#outdated } };
    const applies = isWaitingFor(job, 'audit')
      ? activity.kind === 'auditing'
      : ['waiting', 'loading'].includes(activity.kind) &&
        (isUnexplained ||
          isWaitingFor(stall, 'no-storage') ||
          (lacksDonors(stall) && isWaitingFor(job, 'last-checks')));
    return applies ? { ...job, activity } : job;
  }

  /** Probes one stalled job at a time, round robin. */
  async refresh(jobs: readonly JobSummary[], now: number): Promise<void> {
    const waiting = jobs.filter(hasWork).map((job) => {
      const [stall, decided] = [this.#stalls.get(job.id), decidedOf(job)];
      const probeAt = now + (isVoted(job.manifest) ? quorumProbeMs : stallMs);
      return {
        job,
        stall:
          stall?.decided === decided ? stall : { decided, since: now, probeAt, activity: running },
      };
    });
    this.#stalls = new Map(waiting.map(({ job, stall }) => [job.id, stall]));
    const [next] = waiting.toSorted((a, b) => a.stall.probeAt - b.stall.probeAt);
    if (
      next === undefined ||
      this.#isProbing ||
      now < Math.max(this.#nextProbeAt, next.stall.probeAt)
    )
      return;
    this.#nextProbeAt = next.stall.probeAt = now + probeEveryMs;
    this.#isProbing = true;
    const ask = isWaitingFor(next.job, 'audit') ? probeAudit : probe;
    const activity = await ask(this.bus(), next.job).finally(() => (this.#isProbing = false));
    const { stall } = next;
    if (lacksDonors({ activity }) && !lacksDonors(stall)) this.warn(describeActivity(activity));
    stall.activity = lacksDonors({ activity }) || now >= stall.since + stallMs ? activity : running;
    this.onChange();
  }
}

async function probeAudit(bus: Bus, { id: job, manifest }: JobSummary): Promise<JobActivity> {
  const reply = await bus.ask(
    schedulerContract.collectJobStatus,
    { job },
    { timeoutMs: probeTimeoutMs },
  );
  const own = reply.ok
    ? reply.value.body.members.filter(({ identity }) => identity === manifest.submitter)
    : [];
  return own.some(({ standing }) => (standing?.runs.length ?? 0) > 0)
    ? { kind: 'auditing' }
    : running;
}

function activityOf(cause: WaitCause | undefined, loading?: Loading): JobActivity {
  if (cause) return { kind: 'waiting', ...cause };
  return loading ? { kind: 'loading', ...loading } : running;
}

/** The download with the least left, unless a donor needs none. Files come before the runtime. */
function loadingOf(members: readonly MemberReply[]): Loading | undefined {
  const working = members.filter(({ standing }) => standing?.excludedBy === '');
  const loads = working.flatMap(({ standing }) => standing?.loading ?? []);
  const isLast = ({ what }: Loading) => Number(what === 'runtime');
  const leftOf = ({ doneBytes, totalBytes }: Loading) => totalBytes - doneBytes;
  if (loads.length < working.length) return undefined;
  return loads.toSorted((a, b) => isLast(b) - isLast(a) || leftOf(a) - leftOf(b))[0];
}

async function probe(bus: Bus, job: JobSummary): Promise<JobActivity> {
  const caller = new GroupCaller(bus);
  const home = job.away ? job.home : bus.self.group();
  const { current, recent } = await leaseholders(bus, job);
  const facts = {
    quorum: quorumOf(job.manifest),
    exclusions: [] as string[],
    shortfalls: [] as MemoryShortfall[],
    silentHome: undefined as GroupId | undefined,
    silentLeaseholder: undefined as GroupId | undefined,
    voters: undefined as Voters | undefined,
    // Whether a job with votes can finish depends on other groups, even while a donor runs it.
    census: isVoted(job.manifest) ? await censusOf(bus) : null,
    obstacle: await obstacleOf(bus),
  };
  for (const group of new Set([home, ...current, ...recent])) {
    const reply = await caller.call(group, (peer) =>
      bus.ask(
        schedulerContract.collectJobStatus,
        { job: job.id },
        { peer, timeoutMs: probeTimeoutMs },
      ),
    );
    if (reply.ok)
      for (const member of reply.value.body.members) {
        facts.exclusions.push(exclusionOf(member));
        if (member.standing?.memory) facts.shortfalls.push(member.standing.memory);
      }
    else if (group === home && job.away) facts.silentHome = home;
    else if (current.includes(group)) facts.silentLeaseholder ??= group;
    if (reply.ok && isVoted(job.manifest))
      facts.voters = withGroup(facts.voters, group, reply.value.body.members, job);
    if (reply.ok && facts.exclusions.includes(''))
      return activityOf(stallCause(facts), loadingOf(reply.value.body.members));
  }
  return activityOf(stallCause({ ...facts, census: facts.census ?? (await censusOf(bus)) }));
}

async function censusOf(bus: Bus): Promise<Census | null> {
  const reply = await bus.ask(trackerContract.getCensus, {});
  return reply.ok ? reply.value.body.census : null;
}

function withGroup(
  before: Voters | undefined,
  group: GroupId,
  members: readonly MemberReply[],
  { manifest }: JobSummary,
): Voters {
  const willing = members.filter((member) => isWilling(exclusionOf(member)));
  const own = members.filter(({ identity }) => isOwnMachine(manifest, identity));
  return {
    willing: Math.max(before?.willing ?? 0, new Set(willing.map(({ identity }) => identity)).size),
    hasOwnMachine:
      before?.hasOwnMachine === true ||
      own.some(({ standing }) => standing && donates(standing.excludedBy)),
    probed: [...(before?.probed ?? []), group],
  };
}

async function obstacleOf(bus: Bus): Promise<Obstacle | null> {
  const unreached = await bus.ask(membershipContract.countUnreached, {});
  if (!unreached.ok || unreached.value.body.peers === 0) return null;
  const routes = await bus.ask(networkContract.listRoutes, {});
  return routes.ok ? routes.value.body.obstacle : null;
}

/** Groups that hold shards of the job, and recent holders that may have returned theirs. */
async function leaseholders(
  bus: Bus,
  { id: job, sharding, events }: JobSummary,
): Promise<Record<'current' | 'recent', GroupId[]>> {
  if (sharding === undefined) return { current: [], recent: [] };
  const open = await bus.ask(ledgerContract.listLeases, { job });
  const history = await bus.ask(ledgerContract.listLeaseChanges, {
    job,
    from: Math.max(0, events - recentEventsMax),
  });
  const current = open.ok ? open.value.body.leases.map(({ shard }) => shard.to) : [];
  const recent = history.ok
    ? history.value.body.changes.flatMap((change) =>
        change.kind === 'leased' ? [change.group] : [],
      )
    : [];
  const sample = (groups: GroupId[]) => [...new Set(groups)].slice(0, sampledGroupsMax);
  return { current: sample(current), recent: sample(recent.toReversed()) };
}
