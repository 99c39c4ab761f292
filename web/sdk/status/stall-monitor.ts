// Finds out why a job is stalled. Only the donors know why they do not run it, so the groups that
// it depends on are probed.
import { GroupCaller } from '../../kernel/group-caller.ts';
import { auditReason, auditRunningReason } from '../../kernel/lib/verification/audit-reason.ts';
import type { GroupId, JobId } from '../../kernel/lib/ids.ts';
import { ledgerContract, type JobSummary } from '../../kernel/protocol/contracts/ledger.ts';
import { schedulerContract } from '../../kernel/protocol/contracts/scheduler.ts';
import { trackerContract } from '../../kernel/protocol/contracts/tracker.ts';
import {
  noStorageReason,
  type ExclusionCode,
} from '../../kernel/protocol/donors/job-exclusions.ts';
import { quorumOf } from '../../kernel/protocol/jobs/job-manifest.ts';
import type { Bus } from '../../kernel/service.ts';
import { stallReason } from './stall-reason.ts';

const probeEveryMs = 5_000;
/** Long enough for other groups to be invited and to start. */
const stallMs = 10_000;
const probeTimeoutMs = 12_000;
/** How many current leaseholders are probed, and likewise how many recent ones. */
const sampledGroupsMax = 3;
const recentEventsMax = 100;
const outdatedReason =
  'The site has been upgraded, and its donors are leaving this version. Reload the page or restart the program, and find the job by its id.';
const silent: ExclusionCode = 'silent';

const decidedOf = ({ committed, failed }: JobSummary) => committed + failed;
const hasWork = (job: JobSummary) =>
  (job.state === 'queued' || job.state === 'running') &&
  (decidedOf(job) < job.items || job.reason === auditReason);

interface Stall {
  readonly decided: number;
  probeAt: number;
  reason: string;
}

export class StallMonitor {
  #stalls = new Map<JobId, Stall>();
  #nextProbeAt = 0;
  #isProbing = false;
  #isOutdated = false;

  constructor(
    private readonly bus: () => Bus,
    private readonly onChange: () => void,
  ) {}

  markOutdated(): void {
    this.#isOutdated = true;
    this.onChange();
  }

  /**
   * A reason that the job already has is more specific, except that nothing else matters while
   * results cannot be stored.
   */
  explain(job: JobSummary): JobSummary {
    const stall = this.#stalls.get(job.id);
    if (stall?.decided !== decidedOf(job) || !hasWork(job)) return job;
    if (this.#isOutdated && (job.reason !== '' || stall.reason !== ''))
      return { ...job, reason: outdatedReason };
    if (job.reason === auditReason)
      return stall.reason === auditRunningReason ? { ...job, reason: stall.reason } : job;
    return job.reason === '' || stall.reason === noStorageReason
      ? { ...job, reason: stall.reason }
      : job;
  }

  /** Probes one stalled job at a time, round robin. */
  async refresh(jobs: readonly JobSummary[], now: number): Promise<void> {
    const waiting = jobs.filter(hasWork).map((job) => {
      const [stall, decided] = [this.#stalls.get(job.id), decidedOf(job)];
      return {
        job,
        stall: stall?.decided === decided ? stall : { decided, probeAt: now + stallMs, reason: '' },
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
    const ask = next.job.reason === auditReason ? probeAudit : probe;
    const reason = await ask(this.bus(), next.job).finally(() => (this.#isProbing = false));
    if (reason === next.stall.reason) return;
    next.stall.reason = reason;
    this.onChange();
  }
}

async function probeAudit(bus: Bus, { id: job, manifest }: JobSummary): Promise<string> {
  const reply = await bus.ask(
    schedulerContract,
    'standings',
    'query',
    { job },
    { timeoutMs: probeTimeoutMs },
  );
  const own = reply.ok
    ? reply.value.body.members.filter(({ identity }) => identity === manifest.submitter)
    : [];
  return own.some(({ standing }) => (standing?.runs.length ?? 0) > 0) ? auditRunningReason : '';
}

async function probe(bus: Bus, job: JobSummary): Promise<string> {
  const caller = new GroupCaller(bus);
  const home = job.away ? job.home : bus.self.group();
  const { current, recent } = await leaseholders(bus, job);
  const facts = {
    quorum: quorumOf(job.manifest),
    exclusions: [] as string[],
    silentHome: undefined as GroupId | undefined,
    silentLeaseholder: undefined as GroupId | undefined,
    census: null,
  };
  for (const group of new Set([home, ...current, ...recent])) {
    const reply = await caller.call(group, (peer) =>
      bus.ask(
        schedulerContract,
        'standings',
        'query',
        { job: job.id },
        { peer, timeoutMs: probeTimeoutMs },
      ),
    );
    if (reply.ok)
      facts.exclusions.push(
        ...reply.value.body.members.map(({ standing }) => standing?.excludedBy ?? silent),
      );
    else if (group === home && job.away) facts.silentHome = home;
    else if (current.includes(group)) facts.silentLeaseholder ??= group;
    if (facts.exclusions.includes('')) return stallReason(facts);
  }
  const tracker = await bus.ask(trackerContract, 'census', 'get', {});
  return stallReason({ ...facts, census: tracker.ok ? tracker.value.body.census : null });
}

/** Groups that hold shards of the job, and recent holders that may have returned theirs. */
async function leaseholders(
  bus: Bus,
  { id: job, sharding, events }: JobSummary,
): Promise<Record<'current' | 'recent', GroupId[]>> {
  if (sharding === undefined) return { current: [], recent: [] };
  const open = await bus.ask(ledgerContract, 'leases', 'query', { job });
  const history = await bus.ask(ledgerContract, 'history', 'query', {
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
