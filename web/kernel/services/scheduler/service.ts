// The scheduler service: decides what this tab works on next and, while this tab is a job's
// steward, keeps the queue filled.
//
//   load/           the model of the group's load
//   planning/       pure planners, which turn that model into actions with reasons
//   steward/        surveys jobs, appends parts and allocates members
//   donor/          claims, runs, splits and moves parts
//   selection/      which jobs a donor may run, and in what order
//   commit/         stores and announces results
//   checkpoints/    saves the states of unfinished items
//   verification/   votes, spot checks and audits
import { FaultError } from '../../../lib/outcome.ts';
import type { JobId } from '../../../lib/ids.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import { pacedEvery } from '../../pace.ts';
import { executorContract } from '../../../protocol/contracts/executor.ts';
import { groupsContract } from '../../../protocol/contracts/groups.ts';
import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import { membershipContract } from '../../../protocol/contracts/membership.ts';
import { queueContract } from '../../../protocol/contracts/queue.ts';
import { resourcesContract } from '../../../protocol/contracts/resources.ts';
import { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import type { Service, ServiceFactory } from '../../../platform/service.ts';
import { isVoted } from '../../../protocol/jobs/job-manifest.ts';
import { noTail } from '../../../protocol/jobs/stragglers.ts';
import { DecisionLog } from './decision-log.ts';
import { DonorLoop } from './donor/donor-loop.ts';
import { DonorView } from './donor/donor-view.ts';
import { localJobStatus, groupJobStatus } from './job-status-report.ts';
import { LoadTracker } from './load/load-tracker.ts';
import { planCopies } from './planning/copies.ts';
import { StewardLoop } from './steward/steward-loop.ts';
import { propagationMs } from './timing.ts';

export const schedulerService: ServiceFactory<typeof schedulerContract> = (
  context,
): Service<typeof schedulerContract> => {
  const { clock } = context.platform;
  let published = '';
  const contribution = () => ({
    ...donor.contribution.read(clock.now()),
    waitingFor: donor.gate.idleReason(tracker.waiting > 0).slice(0, 200),
  });
  const publishTimer = new Timer(clock, () => {
    const now = contribution();
    const serialized = JSON.stringify(now);
    if (serialized === published) return;
    published = serialized;
    context.publish('given', now);
    context.tell(
      resourcesContract.reportActivity,
      { itemsPerSecond: now.itemsPerSecond },
      context.self.peer,
    );
  });
  const changed = () => publishTimer.start(250);
  const view = new DonorView(context.scope);
  const tracker = new LoadTracker(context.self.peer, clock);
  const log = new DecisionLog(context.platform);
  const donor: DonorLoop = new DonorLoop(context, view, tracker, log, changed);
  const steward = new StewardLoop(context, tracker, log);
  const localStatus = async (job: JobId, withDecisions: boolean) => {
    // The donor's own filter overrides an allocation, because the steward cannot know it.
    const allocated = donor.gate.declines(job) ? false : view.allocated(job);
    const status = await localJobStatus(context, job, view.jobs.has(job), allocated, () =>
      donor.gate.exclusionOf(job, tracker.waiting > 0),
    );
    const memory = status.excludedBy === 'job-memory' && donor.gate.memoryShortfallOf(job);
    return {
      ...status,
      ...(memory && { memory }),
      ...(withDecisions && { decisions: log.list(job) }),
    };
  };

  return {
    contract: schedulerContract,
    handlers: {
      listReceipts: async () => ({ receipts: await donor.receipts.list() }),
      queueFirstParts: async ({ job }) => ({ parts: await steward.submit(job) }),
      setTeam: ({ mark }) => {
        donor.setTeam(mark);
        return {};
      },
      allocate: ({ job, allocated }, { from }) => {
        if (view.members.some(({ peer }) => peer === from)) view.onAllocation(from, job, allocated);
        return { declined: allocated && donor.gate.declines(job) };
      },
      getTail: ({ job }) => {
        const summary = view.jobs.get(job);
        return summary === undefined ? noTail : planCopies(tracker.read(), summary).tail;
      },
      logDecision: ({ job, decision }) => {
        log.add(job, decision);
        return {};
      },
      proposeMove: ({ job }) => ({ free: donor.migrator.isFreeFor(job) }),
      prepareMove: async ({ job, item }, { identity }) => ({
        ready: await donor.migrator.prefetch(job, item, identity),
      }),
      listRunningItems: ({ job }) => ({ items: donor.migrator.items(job) }),
      moveItem: ({ job, item }, { identity }) => {
        const manifest = view.jobs.get(job)?.manifest;
        if (manifest?.submitter !== identity)
          throw new FaultError('refused', 'Only the submitter of a job can move its items.');
        // Each voter has to compute an item alone.
        return { left: !isVoted(manifest) && donor.migrator.evict(job, item) };
      },
      stopOrphan: ({ record }) => {
        donor.supervisor.onRejected(record);
        return {};
      },
      listLocalStates: async ({ job, range }) => ({
        checkpoints: await donor.checkpoints.offer(job, range),
      }),
      handOverStates: () => {
        void donor.checkpoints.handOverAll();
        return {};
      },
      getMemberStatus: ({ job, withDecisions = false }) => localStatus(job, withDecisions),
      collectJobStatus: ({ job }) =>
        groupJobStatus(context, job, view.members, () => localStatus(job, true)),
      getState: () => {
        const { parts, items, cpuMs, waitingFor } = contribution();
        const itemsFailed = donor.contribution.failed;
        return {
          ...donor.counts(),
          partsDone: parts,
          itemsDone: items,
          itemsFailed,
          cpuMs,
          waitingFor,
        };
      },
    },
    start: () => {
      donor.start();
      // The rate must fall to 0 when work stops.
      pacedEvery(context, propagationMs, changed);
      context.watch(resourcesContract, 'state', (state) => {
        tracker.ownWorkers = state.workersAllowed;
        donor.setResources(state);
      });
      context.watch(membershipContract, 'view', ({ members }) => {
        view.members = members;
        tracker.setMembers(members);
        steward.onMembersChanged();
      });
      void context
        .ask(membershipContract.awaitContacts, {})
        .then(({ ok }) => ok && steward.onJoined());
      context.watch(groupsContract, 'view', (groups) => steward.setGroups(groups));
      context.watch(ledgerContract, 'jobs', (publication) => {
        const jobs = new Map<JobId, JobSummary>(publication.jobs.map((job) => [job.id, job]));
        steward.setJobs(jobs);
        donor.setJobs(jobs);
        const forcedJob = view.resources?.anyway?.job;
        const forced = forcedJob && jobs.get(forcedJob);
        if (forcedJob && (!forced || hasEnded(forced)))
          void context.ask(resourcesContract.forceJob, { job: null });
        changed();
      });
      context.watch(ledgerContract, 'decided', ({ job, ranges, ended }) => {
        if (!ended) void steward.onDecided(job, ranges);
      });
      context.watch(queueContract, 'changed', ({ waiting }) => donor.onQueueChanged(waiting));
      context.watch(executorContract, 'running', ({ running: runs }) => donor.setRunning(runs));
      context.watch(executorContract, 'memory', (state) => donor.setMemory(state));
      context.watch(queueContract, 'lost', ({ records }) => donor.supervisor.onClaimsLost(records));
    },
  };
};
