// The scheduler service: decides what this tab works on next and, while this tab is a job's
// steward, keeps the queue filled.
//
//   planning/       sizes and appends parts, and allocates members
//   donor/          claims and runs parts
//   commit/         stores and announces results
//   balancing/      work shedding, migration and speculative execution
//   checkpoints/    saves the states of unfinished items
//   verification/   votes, spot checks and audits
import { FaultError } from '../../lib/outcome.ts';
import type { JobId } from '../../lib/ids.ts';
import { hasEnded } from '../../lib/jobs/terminal-states.ts';
import { pacedEvery } from '../../pace.ts';
import { executorContract } from '../../protocol/contracts/executor.ts';
import { groupsContract } from '../../protocol/contracts/groups.ts';
import { ledgerContract, type JobSummary } from '../../protocol/contracts/ledger.ts';
import { membershipContract, type Member } from '../../protocol/contracts/membership.ts';
import { queueContract } from '../../protocol/contracts/queue.ts';
import { resourcesClient } from '../../clients/resources.ts';
import { resourcesContract } from '../../protocol/contracts/resources.ts';
import { schedulerContract } from '../../protocol/contracts/scheduler.ts';
import { Timer } from '../../runtime/timer.ts';
import type { Service, ServiceFactory } from '../../service.ts';
import { Allocations } from './planning/member-allocation.ts';
import { localJobStatus, groupJobStatus } from './job-status-report.ts';
import { Stewardship } from './planning/steward-loop.ts';
import { DonorLoop } from './donor/donor-loop.ts';

/** The totals are republished periodically, so that the rate falls to 0 when work stops. */
const republishEveryMs = 1_000;

export const schedulerService: ServiceFactory<typeof schedulerContract> = (
  context,
): Service<typeof schedulerContract> => {
  const { clock } = context.platform;
  let published = '';
  const contribution = () => ({
    ...donor.contribution.read(clock.now()),
    waitingFor: donor.idleReason().slice(0, 200),
  });
  const publishTimer = new Timer(clock, () => {
    const now = contribution();
    const serialized = JSON.stringify(now);
    if (serialized === published) return;
    published = serialized;
    context.publish('given', now);
    context.tell(
      resourcesContract,
      'activity',
      'update',
      { itemsPerSecond: now.itemsPerSecond },
      context.self.peer,
    );
  });
  const changed = () => publishTimer.start(250);
  const allocations = new Allocations();
  const donor: DonorLoop = new DonorLoop(context, changed, {
    allocated: (job) => allocations.allocated(job),
    claimDelayMs: (job, isBusy) => stewardship.claimDelayMs(job, isBusy),
  });
  const stewardship = new Stewardship(context, allocations, donor.declines);
  let members: readonly Member[] = [];
  /** The job that the donor runs even while using the machine. */
  let forcedJob: JobId | undefined;
  let knownJobs: ReadonlyMap<JobId, JobSummary> = new Map();
  // The donor's own filter overrides an allocation, because the steward cannot know it.
  const allocated = (job: JobId) => (donor.declines(job) ? false : allocations.allocated(job));
  const localStatus = async (job: JobId) => {
    const status = await localJobStatus(context, job, knownJobs.has(job), allocated(job), () =>
      donor.exclusionOf(job),
    );
    const memory = status.excludedBy === 'job-memory' && donor.memoryShortfallOf(job);
    return { ...status, ...(memory && { memory }) };
  };

  return {
    contract: schedulerContract,
    handlers: {
      receipts: { query: async () => ({ receipts: await donor.receipts.list() }) },
      jobs: { submit: async ({ job }) => ({ parts: await stewardship.submit(job) }) },
      team: {
        replace: ({ mark }) => {
          donor.setTeam(mark);
          return {};
        },
      },
      allocations: {
        update: ({ jobs }, call) => {
          if (!members.some(({ peer }) => peer === call.from)) return { declined: [] };
          for (const { job, allocated } of jobs) allocations.record(call.from, job, allocated);
          return {
            declined: jobs.flatMap(({ job, allocated }) =>
              allocated && donor.declines(job) ? [job] : [],
            ),
          };
        },
      },
      moves: {
        lookup: ({ job }) => donor.migrator.offer(job),
        update: async ({ job, item }, { identity }) => ({
          ready: await donor.migrator.prefetch(job, item, identity),
        }),
      },
      items: {
        query: ({ job }) => ({ items: donor.migrator.items(job) }),
        delete: ({ job, item }, { identity }) => {
          const manifest = knownJobs.get(job)?.manifest;
          if (manifest?.submitter !== identity)
            throw new FaultError('refused', 'Only the submitter of a job can move its items.');
          return { left: donor.migrator.move(job, item) };
        },
      },
      orphans: {
        delete: ({ record }) => {
          donor.supervisor.onRejected(record);
          return {};
        },
      },
      states: {
        query: async ({ job, range }) => ({
          checkpoints: await donor.checkpoints.offer(job, range),
        }),
        submit: () => {
          void donor.checkpoints.handOverAll();
          return {};
        },
      },
      standings: {
        get: ({ job }) => localStatus(job),
        query: ({ job }) => groupJobStatus(context, job, members, () => localStatus(job)),
      },
      state: {
        get: () => {
          const { parts, items, cpuMs, waitingFor } = contribution();
          return { ...donor.counts(), partsDone: parts, itemsDone: items, cpuMs, waitingFor };
        },
      },
    },
    start: () => {
      donor.start();
      pacedEvery(context, republishEveryMs, changed);
      context.watch(resourcesContract, 'state', (state) => {
        forcedJob = state.anyway?.job;
        stewardship.setWorkers(state.workersAllowed);
        donor.setResources(state);
      });
      context.watch(membershipContract, 'view', (view) => {
        members = view.members;
        allocations.setMembers(members);
        stewardship.setMembers(members);
        donor.setMembers(members);
      });
      context.watch(groupsContract, 'view', (view) => stewardship.setGroups(view));
      context.watch(ledgerContract, 'jobs', (publication) => {
        const jobs = new Map<JobId, JobSummary>(publication.jobs.map((job) => [job.id, job]));
        knownJobs = jobs;
        stewardship.setJobs(jobs);
        donor.setJobs(jobs);
        const forced = forcedJob && jobs.get(forcedJob);
        if (forcedJob && (!forced || hasEnded(forced)))
          void resourcesClient.computeAnyway(context, { job: null });
        changed();
      });
      context.watch(ledgerContract, 'decided', ({ job, ranges, ended }) => {
        if (!ended) void stewardship.onDecided(job, ranges);
      });
      context.watch(queueContract, 'changed', ({ waiting }) => donor.onQueueChanged(waiting));
      context.watch(executorContract, 'running', ({ running: runs }) => donor.setRunning(runs));
      context.watch(executorContract, 'memory', (state) => donor.setMemory(state));
      context.watch(queueContract, 'lost', ({ records }) => donor.supervisor.onClaimsLost(records));
    },
  };
};
