// Hides dormancy from the API and the pages. A request brings this tab online and keeps it there,
// and wakes the other tabs that it depends on.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { Clock } from '../../../platform/ports.ts';
import { dormancyContract, leaseMs, workKey } from '../../../protocol/contracts/dormancy.ts';
import { membershipContract, storesForOthers } from '../../../protocol/contracts/membership.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import { appsContract } from '../../../protocol/contracts/apps.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import type { Operation } from '../../../protocol/contract.ts';
import { rosterContract } from '../../../protocol/contracts/roster.ts';
import type { Bus } from '../../../platform/service.ts';

const renewEveryMs = leaseMs.request / 3;
const wakeOptions = { timeoutMs: 15_000 };
const retryMs = 500;
const retriesMax = 30;
const recentJobsMax = 8;

/** A page repeats these for as long as it is open, so they must not keep its tab online. */
const passive = new Set<Operation>([
  ledgerContract.loadJobs,
  ledgerContract.listJobStates,
  rosterContract.getTotals,
]);
const uploads = new Set<Operation>([blocksContract.putObject, blocksContract.beginPut]);
const reads = new Set<Operation>([
  blocksContract.getManifest,
  blocksContract.readSegment,
  ledgerContract.findJob,
  ledgerContract.listDecided,
]);

/** Whether the operation looks for a job or a file in other tabs. */
export const isRead = (operation: Operation): boolean => reads.has(operation);

export function wakingBus(bus: Bus, clock: Clock): Bus {
  let pending = 0;
  let renewedAt = -Infinity;
  let online: Promise<unknown> | undefined;
  let hasStores = false;
  /** Results are not announced, so their holders are woken by the keys of their jobs. */
  const recentJobs = new Set<string>();
  bus.watch(membershipContract, 'view', ({ members }) => {
    hasStores = members.slice(1).some(storesForOthers);
  });

  const renewal = new Timer(clock, () => pending > 0 && renew());
  function renew(): void {
    renewedAt = clock.now();
    renewal.restart(renewEveryMs);
    online = bus.ask(dormancyContract.renewLease, { kind: 'request' }, wakeOptions);
  }

  const ask: Bus['ask'] = async (operation, request, options) => {
    if (operation === appsContract.createApp || (uploads.has(operation) && !hasStores))
      await wakeTabs(bus, [workKey]);
    // A retention record that no store has heard of would end with this peer.
    if (operation === blocksContract.updateRetentionRecord && !hasStores) {
      const { job, subject } = request as Partial<Record<'job' | 'subject', string>>;
      await wakeTabs(bus, [job === undefined ? `object ${subject}` : `job ${job}`]);
    }
    if (!reads.has(operation)) return bus.ask(operation, request, options);

    const { job, id, object = id } = request as Partial<Record<'job' | 'id' | 'object', string>>;
    if (job !== undefined) evictOldest(recentJobs.add(`job ${job}`), recentJobsMax);
    for (let retries = 0; ; retries++) {
      const reply = await bus.ask(operation, request, options);
      if (reply.ok || !['not-found', 'unreachable'].includes(reply.fault.code)) return reply;
      const keys = job === undefined ? [`object ${object}`, ...recentJobs] : [`job ${job}`];
      if (retries === retriesMax || !(await wakeTabs(bus, keys))) return reply;
      await new Promise<void>((resolve) => void clock.after(retryMs, resolve));
    }
  };

  return {
    self: bus.self,
    tell: (...args) => bus.tell(...args),
    watch: (...args) => bus.watch(...args),
    ask: async (...args) => {
      if (passive.has(args[0])) return bus.ask(...args);
      if (clock.now() - renewedAt >= renewEveryMs) renew();
      pending++;
      // A donor's "stop" or new limit must not wait for the network.
      if (args[0].service !== 'resources') await online;
      return ask(...args).finally(() => pending--);
    },
  };
}

/** Wakes the dormant tabs that announce one of these tracker keys. Returns whether any are waking. */
export async function wakeTabs(bus: Bus, keys: string[]): Promise<boolean> {
  const reply = await bus.ask(dormancyContract.wakeTabs, { keys }, wakeOptions);
  return reply.ok && reply.value.body.isWaking;
}
