// Spreads large jobs over all groups (rule 13). Leases make it efficient; no result depends on
// them.
import { GroupCaller } from '../../../platform/requests/group-caller.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import { groupsContract } from '../../../protocol/contracts/groups.ts';
import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import { membershipContract } from '../../../protocol/contracts/membership.ts';
import type { AnnouncedRun } from '../../../protocol/contracts/queue.ts';
import { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import { shardsContract } from '../../../protocol/contracts/shards.ts';
import { trackerContract } from '../../../protocol/contracts/tracker.ts';
import type { ServiceFactory } from '../../../platform/service.ts';
import { ShardAgent } from './work-finding-agent.ts';
import { HomeGroup } from './home-group-server.ts';
import { adoptOrphan } from './orphan-adoption.ts';
import { retryLater, type ShardsContext } from './shards-context.ts';
import { isShardable } from '../../../protocol/formats/job-rules.ts';

export const busyTickMs = 250;
const tickMs = 1_000;

export const shardsService: ServiceFactory<typeof shardsContract> = (context) => {
  const view = { answersFor: [context.self.group()], neighbours: [] };
  const host: ShardsContext = {
    context,
    caller: new GroupCaller(context),
    jobs: new Map(),
    members: [],
    view,
  };
  const home = new HomeGroup(host);
  const agent = new ShardAgent(host, home.demand);
  let shardable: readonly JobSummary[] = [];
  let isDormant = false;
  let orphans: readonly AnnouncedRun[] = [];

  /**
   * Runs `tick` when woken, and again for as long as `nextMs` names a delay. An idle tab has no
   * timer.
   */
  function loop(
    tick: () => Promise<unknown>,
    nextMs: () => number | undefined,
  ): (ms: number) => Promise<void> {
    let isAwake = false;
    return async (ms: number | undefined) => {
      if (isAwake) return;
      isAwake = true;
      for (; ms !== undefined && (await context.scope.sleep(ms)); ms = nextMs())
        await retryLater(host, tick());
      isAwake = false;
    };
  }

  const hasJobs = () =>
    [...host.jobs.values()].some(
      (job) => (!hasEnded(job) && !job.away) || (job.sharding?.here ?? 0) > 0,
    );
  const wakeHome = loop(
    () => home.tick(),
    () => (hasJobs() || !home.isIdle ? tickMs : undefined),
  );
  const wakeAgent = loop(
    () => agent.tick(),
    () => (agent.isBusy ? busyTickMs : hasJobs() ? tickMs : undefined),
  );
  const wakeAdoption = loop(
    () => Promise.all(orphans.map((run) => retryLater(host, adoptOrphan(host, run)))),
    () => (orphans.length > 0 ? 2 * tickMs : undefined),
  );

  /** A dormant tab is alone, so it would elect itself and end the leases of working groups. */
  function updateJobs(): void {
    host.jobs = new Map(isDormant ? [] : shardable.map((job) => [job.id, job]));
    home.onJobsChanged();
    if (hasJobs()) for (const wake of [wakeHome, wakeAgent]) void wake(busyTickMs);
  }

  return {
    contract: shardsContract,
    handlers: home.handlers,
    start: () => {
      context.watch(ledgerContract, 'jobs', ({ jobs }) => {
        shardable = jobs.filter(({ manifest }) => isShardable(manifest));
        updateJobs();
      });
      context.watch(membershipContract, 'view', ({ members, signaling }) => {
        host.members = members;
        if (isDormant === (signaling === 'dormant')) return;
        isDormant = !isDormant;
        updateJobs();
      });
      context.watch(groupsContract, 'view', (next) => {
        host.view = next;
        void wakeAgent(0);
      });
      context.watch(schedulerContract, 'orphans', ({ runs }) => {
        orphans = runs;
        void wakeAdoption(0);
      });
      context.watch(trackerContract, 'demand', ({ groups }) => {
        agent.setDemand(groups);
        void wakeAgent(0);
      });
    },
  };
};
