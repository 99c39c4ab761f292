// Statements, overviews and findings of a job whose donors' events are in bundles.
import { expect, test } from 'vitest';
import { soakTest } from '../../../../../e2e/harness/soak-test.ts';
import { unwrap } from '../../../../lib/outcome.ts';
import { ledgerContract } from '../../../../protocol/contracts/ledger.ts';
import { schedulerContract } from '../../../../protocol/contracts/scheduler.ts';
import { usageContract } from '../../../../protocol/contracts/usage.ts';
import { jobId } from '../../../../lib/ids.ts';
import { TestNetwork, tripleIn, type Tab } from '../../testing/test-network.ts';
// The SDK imports these on demand, which virtual time does not wait for.
import { jobFindings } from '../../status/anomaly-findings.ts';
import { usageOf } from '../../status/usage.ts';

const itemsIn = (rows: readonly { items: number }[]) =>
  rows.reduce((sum, { items }) => sum + items, 0);
const summaryAt = async ({ kernel }: Tab) =>
  unwrap(await kernel.bus.ask(ledgerContract.listJobs, {})).body.jobs[0];

test('donors in every group agree with the submitter, and each item counts once, even after a retry', async () => {
  const net = await TestNetwork.open('usage', { groups: 5, size: 2 });
  const [submitter, ...donors] = net.tabs as [Tab, ...Tab[]];
  for (const { kernel } of donors)
    unwrap(await kernel.bus.ask(schedulerContract.setTeam, { mark: 'a'.repeat(32) }));
  const job = await net.map(120);
  await net.eventually(() => job.progress.running >= donors.length);
  const results = await net.settle(job.results());
  expect((await Promise.all(donors.map(summaryAt))).some((summary) => summary?.partial)).toBe(true);
  // A standby learns of the last delivery a moment after the submitter.
  await net.eventually(async () =>
    (await Promise.all(donors.map(summaryAt))).every(
      (one) => one?.partial || one?.state === 'done',
    ),
  );

  const { spans, contributors, unattributed } = await net.settle(job.overview());
  expect([contributors.length, itemsIn(contributors), unattributed]).toEqual([
    donors.length,
    120,
    undefined,
  ]);
  expect(spans.flatMap(({ range, by }) => Array<string>(range[1] - range[0]).fill(by))).toEqual(
    results.map(({ by }) => by[0]),
  );
  const taken = await net.settle(usageOf(submitter.kernel.bus, null, { of: job.id, files: true }));
  expect(taken).toMatchObject({ complete: true, total: { calls: 120, unmetered: 0 } });
  for (const { kernel } of donors) {
    const donor = kernel.self.identity;
    expect(await net.settle(usageOf(kernel.bus, null, { by: 'donor', donor }))).toMatchObject({
      complete: true,
      rows: [taken.rows.find(({ id }) => id === donor)],
    });
  }
  expect(
    itemsIn(
      unwrap(
        await net.settle(donors.at(-1)!.kernel.bus.ask(usageContract.listTeamContributions, {})),
      ).body.contributions,
    ),
  ).toBe(120);

  await net.settle(job.retry([60, 61, 90]));
  await net.eventually(() => job.state !== 'done');
  await net.eventually(() => job.state === 'done');
  expect((await net.settle(usageOf(submitter.kernel.bus, null, { of: job.id }))).total.calls).toBe(
    120,
  );
  expect(itemsIn((await net.settle(job.overview())).contributors)).toBe(120);
});

test.each([2, 'audited'] as const)(
  'after a cancel, donors in every group agree with the submitter, with redundancy %s',
  async (redundancy) => {
    const net = await TestNetwork.open('cancel', { groups: 3, script: tripleIn(2_000) });
    const [submitter, ...donors] = net.tabs as [Tab, ...Tab[]];
    const job = await net.map(1_000, { redundancy });
    await net.eventually(() => job.progress.committed >= 80);
    await net.settle(job.cancel());
    await net.clock.advance(30_000);
    const taken = await net.settle(usageOf(submitter.kernel.bus, null, { of: job.id }));
    expect([taken.complete, taken.rows.length]).toEqual([true, donors.length]);
    for (const { kernel } of donors) {
      const donor = kernel.self.identity;
      const contributed = await net.settle(usageOf(kernel.bus, null, { by: 'donor', donor }));
      expect(contributed).toMatchObject({
        complete: true,
        rows: [taken.rows.find(({ id }) => id === donor)],
      });
    }
  },
);

soakTest('a liar in another group is named, and earns nothing', async () => {
  const script = (index: number, tab: string) => ({
    ms: 2_000,
    value: tab === 'tab 5' ? -1 : 3 * index,
  });
  const net = await TestNetwork.open('liar', { groups: 2, size: 4, script });
  // No single shard has enough disputes to convict.
  const job = await net.map(240, { redundancy: 2 });
  const results = await net.settle(job.results());
  const liar = net.tabs[5]!.kernel.self.identity;
  const { caught, checks } = await net.settle(job.overview());
  expect(caught).toMatchObject([{ identity: liar }]);
  expect(net.tabs[5]!.started.length).toBeLessThan(net.tabs[6]!.started.length);
  expect(checks!.price).toBeGreaterThan(2);
  const { rows, total } = await net.settle(usageOf(net.tabs[0]!.kernel.bus, null, { of: job.id }));
  expect(total.calls).toBe(results.flatMap(({ by }) => by).length);
  expect(rows.map(({ id }) => id)).not.toContain(liar);
});

soakTest('a slow donor is noticed by the submitter in another group', async () => {
  const script = (index: number, tab: string) => ({
    ms: tab === 'tab 5' ? 16_000 : 3_000,
    value: index,
  });
  const net = await TestNetwork.open('slow', { groups: 2, size: 4, viewers: 4, script });
  const job = await net.map(160);
  const donor = net.tabs[5]!.kernel.self.identity;
  await net.settle(job.done);
  expect(await net.settle(jobFindings(net.tabs[0]!.kernel.bus, jobId(job.id), true))).toMatchObject(
    [{ donor, measure: 'time' }],
  );
});

soakTest('an ordinary donor is not blamed where only it and a fast one are on record', async () => {
  const script = (index: number, tab: string) => ({
    ms: tab === 'tab 1' ? 500 : 3_000,
    value: index,
  });
  const net = await TestNetwork.open('partial', { groups: 3, size: 3, script });
  const job = await net.map(240, { open: true, transient: true });
  await net.settle(job.close());
  const results = await net.settle(job.results());
  const atHome = new Set<string>(net.tabs.slice(0, 3).map(({ kernel }) => kernel.self.identity));
  const elsewhere = results.filter(({ by }) => !atHome.has(by[0]!));
  await net.settle(job.release(elsewhere.map(({ index }) => [index, index + 1])));
  await net.clock.advance(240_000);
  const { bus } = (await net.join('viewer', false)).kernel;
  await net.settle(bus.ask(ledgerContract.findJob, { job: jobId(job.id) }));
  const findings = await net.settle(jobFindings(bus, jobId(job.id), true));
  expect(findings.filter(({ than }) => than === 'elsewhere')).toEqual([]);
});
