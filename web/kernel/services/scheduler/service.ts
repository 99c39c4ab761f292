// The scheduler service: decides what this tab works on next and, while this tab is a job's steward, keeps the queue filled.
//
//   planning/       sizes and appends parts, and allocates members
//   donor/          claims and runs parts
//   commit/         stores and announces results
//   balancing/      work shedding, migration and speculative execution
//   checkpoints/    saves the states of unfinished items
//   verification/   votes, spot checks and audits
import { FaultError } from '../../lib/outcome.ts';
import type { JobId } from '../../lib/ids.ts';
import { hasEnded } from '../../lib/job-ends.ts';
import type { Cancel } from '../../platform.ts';
import { executorContract } from '../../protocol/contracts/executor.ts';
import { groupsContract } from '../../protocol/contracts/groups.ts';
import { ledgerContract, type JobSummary } from '../../protocol/contracts/ledger.ts';
import { membershipContract, type Member } from '../../protocol/contracts/membership.ts';
import { queueContract } from '../../protocol/contracts/queue.ts';
import { resourcesContract } from '../../protocol/contracts/resources.ts';
import { schedulerContract } from '../../protocol/contracts/scheduler.ts';
import type { Service, ServiceFactory } from '../../service.ts';
import { Words } from './allocate.ts';
import { standingHere, standingOf } from './standing.ts';
import { Stewardship } from './stewardship.ts';
import { Worker } from './worker.ts';

/** The totals are republished periodically, so that the rate falls to 0 when work stops. */
const givenIdleMs = 1_000;

export const schedulerService: ServiceFactory<typeof schedulerContract> = (context): Service<typeof schedulerContract> => {
  const { clock } = context.platform;
  const cancels: Cancel[] = [];
  let running = false;
  let publishTimer: Cancel | undefined;
  let idleTimer: Cancel | undefined;
  let published = '';
  const given = () => ({ ...worker.given.read(clock.now()), waitingFor: worker.waitingFor().slice(0, 200) });
  const changed = () => {
    if (!running) return;
    publishTimer ??= clock.after(250, () => {
      publishTimer = undefined;
      const now = given();
      const gist = JSON.stringify(now);
      if (gist === published) return;
      published = gist;
      context.publish('given', now);
      context.tell(resourcesContract, 'activity', 'update', { itemsPerSecond: now.itemsPerSecond }, context.self.peer);
    });
  };
  const tick = () => {
    idleTimer = clock.after(givenIdleMs, () => {
      tick();
      changed();
    });
  };
  const words = new Words();
  const worker = new Worker(context, changed, words);
  const stewardship = new Stewardship(context, words, worker.declines);
  let members: readonly Member[] = [];
  /** The job that the donor runs even while using the machine. */
  let forcedJob: JobId | undefined;
  let jobsKnown: ReadonlyMap<JobId, JobSummary> = new Map();
  // The donor's own filter overrides an allocation, because the steward cannot know it.
  const allocated = (job: JobId) => (worker.declines(job) ? false : words.allocated(job));
  const here = (job: JobId) => standingHere(context, job, jobsKnown.has(job), allocated(job), () => worker.exclusionOf(job));

  return {
    contract: schedulerContract,
    handlers: {
      receipts: { query: async () => ({ receipts: await worker.receipts.list() }) },
      jobs: { submit: async ({ job }) => ({ parts: await stewardship.submit(job) }) },
      team: {
        replace: ({ mark }) => {
          worker.setTeam(mark);
          return {};
        },
      },
      allocations: {
        update: ({ jobs }, call) => {
          if (!members.some(({ peer }) => peer === call.from)) return { declined: [] };
          for (const { job, allocated } of jobs) words.hear(call.from, job, allocated);
          return { declined: jobs.flatMap(({ job, allocated }) => (allocated && worker.declines(job) ? [job] : [])) };
        },
      },
      moves: {
        lookup: ({ job }) => worker.mover.offer(job),
        update: async ({ job, item }, { identity }) => ({ ready: await worker.mover.expect(job, item, identity) }),
      },
      items: {
        query: ({ job }) => ({ items: worker.mover.items(job) }),
        delete: ({ job, item }, { identity }) => {
          const manifest = jobsKnown.get(job)?.manifest;
          if (manifest?.submitter !== identity) throw new FaultError('refused', 'Only the submitter of a job can move its items.');
          return { left: worker.mover.move(job, item) };
        },
      },
      standings: {
        get: ({ job }) => here(job),
        query: ({ job }) => standingOf(context, job, members, () => here(job)),
      },
      state: {
        get: () => {
          const { parts, items, cpuMs, waitingFor } = given();
          return { ...worker.counts(), partsDone: parts, itemsDone: items, cpuMs, waitingFor };
        },
      },
    },
    start: () => {
      if (running) return;
      running = true;
      worker.start();
      stewardship.start();
      tick();
      cancels.push(
        context.watch(resourcesContract, 'state', (state) => {
          forcedJob = state.anyway?.job;
          stewardship.setWorkers(state.workersAllowed);
          worker.setResources(state);
        }),
        context.watch(membershipContract, 'view', (view) => {
          members = view.members;
          words.setMembers(members);
          stewardship.setMembers(members);
          worker.setMembers(members);
        }),
        context.watch(groupsContract, 'view', (view) => stewardship.setGroups(view)),
        context.watch(ledgerContract, 'jobs', (publication) => {
          const jobs = new Map<JobId, JobSummary>(publication.jobs.map((job) => [job.id, job]));
          jobsKnown = jobs;
          stewardship.setJobs(jobs);
          worker.setJobs(jobs);
          const forced = forcedJob && jobs.get(forcedJob);
          if (forcedJob && (!forced || hasEnded(forced))) void context.ask(resourcesContract, 'anyway', 'replace', { job: null });
          changed();
        }),
        context.watch(ledgerContract, 'decided', ({ job, ranges, ended }) => {
          if (!ended) void stewardship.decided(job, ranges);
        }),
        context.watch(queueContract, 'changed', ({ waiting }) => worker.nudge(waiting)),
        context.watch(executorContract, 'running', ({ running: runs }) => worker.setRunning(runs)),
        context.watch(queueContract, 'lost', ({ records }) => worker.claimsLost(records)),
      );
    },
    stop: () => {
      running = false;
      for (const cancel of cancels.splice(0)) cancel();
      publishTimer?.();
      idleTimer?.();
      publishTimer = idleTimer = undefined;
      stewardship.stop();
      worker.stop();
    },
  };
};
