// Flaky functions and audits in jobs that span several groups.
import { expect, test } from 'vitest';
import { soakTest } from '../../../../../e2e/harness/soak-test.ts';
import { sized } from '../../../../../e2e/harness/soak-size.ts';
import { seededRandom } from '../../../../kernel/testing/seeded-random.ts';
import { TestNetwork, tripled, type Tab } from '../../testing/test-network.ts';
import { isWaitingFor } from '../../../../protocol/jobs/activity.ts';

const groupsThatRan = (tabs: readonly Tab[]) =>
  new Set(tabs.filter(({ started }) => started.length > 0).map(({ kernel }) => kernel.self.group()))
    .size;

soakTest('a flaky function fails only its unsteady item, and nobody is accused', async () => {
  const items = sized({ ci: 450, soak: 900 });
  const unsteady = (7 * items) / 9;
  const dice = seededRandom('flaky');
  const script = (index: number) => ({
    ms: 500,
    value: index === unsteady ? dice.fraction() : 3 * index + Number(dice.fraction() < 0.01),
  });
  const net = await TestNetwork.open('flaky shards', { groups: 3, script });
  const job = await net.map(items, { redundancy: 2 });
  const results = await net.settle(job.results());
  expect(results.filter((result) => 'error' in result)).toMatchObject([
    { index: unsteady, checked: 'disputed' },
  ]);
  expect((await net.settle(job.overview())).caught ?? []).toEqual([]);
  expect(groupsThatRan(net.tabs)).toBe(3);
});

soakTest('a nondeterministic job ends early, though its home has no donors', async () => {
  const dice = seededRandom('random');
  const net = await TestNetwork.open('random shards', {
    groups: 3,
    viewers: 3,
    script: () => ({ ms: 200, value: dice.fraction() }),
  });
  const job = await net.map(100_000, { redundancy: 2 });
  expect(await net.settle(job.done, 900_000)).toBe('failed');
  expect(job.reason).toContain('nondeterministic');
  expect(net.runs).toBeLessThan(10_000);
});

test('an audit voids what a group of liars has delivered', async () => {
  const items = sized({ ci: 300, soak: 600 });
  const liars = ['tab 3', 'tab 4', 'tab 5'];
  const script = (index: number, tab: string) => ({
    ms: 1_000,
    value: liars.includes(tab) ? -1 : 3 * index,
  });
  const net = await TestNetwork.open('audited shards', { groups: 3, script });
  const job = await net.map(items, { redundancy: 'audited', wrongMax: 0.1 });
  await net.eventually(() => isWaitingFor(job, 'audit'));
  const pending = await net.settle(job.peek(0, items));
  expect(
    pending.filter((result) => 'value' in result && result.value === -1).length,
  ).toBeGreaterThan(items / 10);
  expect(new Set(pending.map(({ checked }) => checked))).toEqual(new Set(['pending']));
  await net.donate(net.tabs[0]!);
  expect(await net.settle(job.values())).toEqual(tripled(items));
});
