// Spreads large jobs over all groups (rule 13). Leases make it efficient; no result depends on
// them.
import { GroupCaller } from '../../group-caller.ts';
import { hasEnded } from '../../lib/jobs/terminal-states.ts';
import type { Cancel } from '../../platform.ts';
import { groupsContract } from '../../protocol/contracts/groups.ts';
import { ledgerContract } from '../../protocol/contracts/ledger.ts';
import { membershipContract } from '../../protocol/contracts/membership.ts';
import { shardsContract } from '../../protocol/contracts/shards.ts';
import { trackerContract } from '../../protocol/contracts/tracker.ts';
import type { ServiceFactory } from '../../service.ts';
import { ShardAgent } from './work-finding-agent.ts';
import { HomeGroup } from './home-group-server.ts';
import { retryLater, type ShardsContext } from './shards-context.ts';
import { isShardable } from '../../formats/job-rules.ts';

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
  const agent = new ShardAgent(host);
  let cancels: Cancel[] = [];

  /**
   * Runs `tick` when woken, and again for as long as `nextMs` names a delay. An idle tab has no
   * timer.
   */
  function loop(
    tick: () => Promise<void>,
    nextMs: () => number | undefined,
  ): { wake: (ms: number) => void; cancel: Cancel } {
    let timer: Cancel | undefined;
    const wake = (ms: number | undefined) => {
      if (ms === undefined || cancels.length === 0) return;
      timer ??= context.platform.clock.after(ms, () => {
        void retryLater(host, tick()).then(() => {
          timer = undefined;
          wake(nextMs());
        });
      });
    };
    const cancel = () => {
      timer?.();
      timer = undefined;
    };
    return { wake, cancel };
  }

  const hasJobs = () =>
    [...host.jobs.values()].some(
      (job) => !hasEnded(job) && (!job.away || (job.sharding?.here ?? 0) > 0),
    );
  const homeLoop = loop(
    () => home.tick(),
    () => (hasJobs() || !home.isIdle ? tickMs : undefined),
  );
  const agentLoop = loop(
    () => agent.tick(),
    () => (agent.isBusy ? busyTickMs : hasJobs() ? tickMs : undefined),
  );

  return {
    contract: shardsContract,
    handlers: home.handlers,
    start: () => {
      if (cancels.length > 0) return;
      cancels = [
        homeLoop.cancel,
        agentLoop.cancel,
        context.watch(ledgerContract, 'jobs', ({ jobs }) => {
          host.jobs = new Map(
            jobs.filter(({ manifest }) => isShardable(manifest)).map((job) => [job.id, job]),
          );
          home.demand.update();
          if (hasJobs()) for (const { wake } of [homeLoop, agentLoop]) wake(busyTickMs);
        }),
        context.watch(membershipContract, 'view', ({ members }) => (host.members = members)),
        context.watch(groupsContract, 'view', (next) => {
          host.view = next;
          agentLoop.wake(0);
        }),
        context.watch(trackerContract, 'demand', ({ groups }) => {
          agent.setDemand(groups);
          agentLoop.wake(0);
        }),
      ];
    },
    stop: () => {
      for (const cancel of cancels.splice(0)) cancel();
    },
  };
};
