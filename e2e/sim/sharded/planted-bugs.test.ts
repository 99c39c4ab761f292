// Bugs planted in sharding, which the checks must catch.
import { afterEach, expect, test, vi } from 'vitest';
import { soakTest } from '../../harness/soak-test.ts';
import { eventId } from '../../../web/lib/ids.ts';
import { ledgerContract, type DecidedSpan } from '../../../web/protocol/contracts/ledger.ts';
import * as jobManifest from '../../../web/protocol/jobs/job-manifest.ts';
import type { Shard } from '../../../web/protocol/jobs/shard.ts';
import { LocalShards } from '../../../web/kernel/services/ledger/sharding/local-shards.ts';
import { LeaseMonitor } from '../../../web/kernel/services/shards/lease-monitor.ts';
import type { JobPlan } from '../scenario/plan.ts';
import { patchHandler } from '../testing/plants.ts';
import type { PlantedBug } from '../world/world.ts';
import { shardedPlanOf, type ShardedPlan } from './plan.ts';
import { schedulerContract } from '../../../web/protocol/contracts/scheduler.ts';
import { shardsContract } from '../../../web/protocol/contracts/shards.ts';
import { runSharded } from './run.ts';

afterEach(() => void vi.restoreAllMocks());

/** Two groups, one job, and no faults. */
function smallPlan(groupSize: number, job: Partial<JobPlan> = {}): ShardedPlan {
  const base = shardedPlanOf('plants');
  const plain = {
    submitter: 0,
    items: 24,
    itemMs: 4_000,
    appends: [],
    throws: new Set<number>(),
    source: null,
    saves: false,
  };
  return {
    ...base,
    groupSize,
    tabs: base.tabs
      .slice(0, 2 * groupSize)
      .map((tab, number) => ({ ...tab, startMs: 200 * number, cores: 1, donates: true })),
    jobs: [{ ...base.jobs[0]!, ...plain, shardable: { v: 3, redundancy: 1 }, ...job }],
    faults: [],
    groupFaults: [],
    liar: groupSize,
    calmMs: 25_000,
  };
}

const plans = {
  plain: smallPlan(2),
  checked: smallPlan(3, { shardable: { v: 3, redundancy: 2 } }),
  // Items with checkpoints are never repeated speculatively, so only the expiry of their lease
  // frees them.
  groupLost: {
    ...smallPlan(2, { saves: true, items: 6, itemMs: 25_000 }),
    groupFaults: [[20_000, { kind: 'group lost', tab: 2 }]],
  },
} satisfies Record<string, ShardedPlan>;

async function violated(plan: ShardedPlan, plant: PlantedBug = {}): Promise<string[]> {
  return (await runSharded('plants', { plant }, plan)).violations.map(({ invariant }) => invariant);
}

test.each(Object.entries(plans))(
  'without a bug, the plan %s violates nothing',
  async (_name, plan) => {
    expect((await runSharded('plants', {}, plan)).violations).toEqual([]);
  },
);

test("all parts of a delivery resolve to its first part's result", async () => {
  const plant = patchHandler(ledgerContract.listDecided, (before) => async (request, call) => {
    const reply: { spans: DecidedSpan[] } = await before(request, call);
    const firstOf = (span: DecidedSpan) =>
      reply.spans.find(({ shard }) => shard !== undefined && shard.event === span.shard?.event) ??
      span;
    return {
      ...reply,
      spans: reply.spans.map((span) => ({ ...span, result: firstOf(span).result })),
    };
  });
  // The reader rejects a result of other items, and so never gets these.
  expect(await violated(plans.plain, plant)).toContain('S6');
});

test('one vote decides a checked item', async () => {
  vi.spyOn(jobManifest, 'quorumOf').mockReturnValue(1);
  expect(await violated(plans.checked)).toContain('S2');
});

test('an item fails as disputed although a tie-breaker is there', async () => {
  const plant = patchHandler(schedulerContract.collectJobStatus, () => () => ({ members: [] }));
  // Items outlast the wait for a tie-breaker.
  const plan = smallPlan(4, { items: 8, itemMs: 15_000, shardable: { v: 4, redundancy: 2 } });
  expect(await violated({ ...plan, tabs: plan.tabs.slice(0, 4), liar: 1 }, plant)).toContain('S1');
});

soakTest('a delivery is recorded under the wrong lease', async () => {
  const lease = eventId('1'.repeat(64));
  const plant = patchHandler(
    shardsContract.forwardDelivery,
    (before) => (request, call) =>
      before({ ...request, delivery: { ...request.delivery, lease } }, call),
  );
  expect(await violated(plans.plain, plant)).toContain('S6');
});

test('the leases of a lost group never expire', async () => {
  vi.spyOn(LeaseMonitor.prototype, 'expired').mockReturnValue([]);
  expect(await violated(plans.groupLost)).toContain('L');
});

soakTest('shards are never closed', async () => {
  vi.spyOn(LocalShards.prototype, 'sweep').mockReturnValue();
  const isOpen = ({ open }: Shard) => open.length > 0;
  const plant = patchHandler(
    ledgerContract.updateShards,
    (before) => (request, call) =>
      before({ ...request, shards: request.shards.filter(isOpen) }, call),
  );
  expect(await violated(plans.plain, plant)).toContain('S11');
});
