// Checked jobs among honest donors, when the function is flaky or donors come and go: on full
// kernels, through the public API.
import { expect, test } from 'vitest';
import { sized } from '../../../../e2e/harness/soak-size.ts';
import { chainResultOf, type Scripted } from '../../../kernel/testing/scripted-sandbox.ts';
import { seededRandom } from '../../../kernel/testing/seeded-random.ts';
import { TestNetwork, tripled, type Tab } from '../testing/test-network.ts';
import type { JobSpec, Result } from '../../api/types.ts';
import { usageOf } from '../status/usage.ts';

type Flaky = (index: number, chance: () => number) => Scripted;

const offByOne: Flaky = (index, chance) => ({ ms: 40, value: 3 * index + Number(chance() < 0.01) });
const oneNondeterministic: Flaky = (index, chance) => ({
  ms: 5,
  value: index === 700 ? chance() : 3 * index,
});
const throws: Flaky = (index, chance) =>
  chance() < 0.01 ? { ms: 5, error: 'again' } : { ms: 5, value: 3 * index };
const random: Flaky = (_, chance) => ({ ms: 40, value: chance() });

async function submit(
  flaky: Flaky,
  donors: number,
  items: number,
  redundancy: JobSpec['redundancy'] = 2,
) {
  const dice = seededRandom('flaky');
  const net = await TestNetwork.open('flaky', {
    groups: 1,
    size: donors + 1,
    script: (index) => flaky(index, () => dice.fraction()),
  });
  return { net, job: await net.map(items, { redundancy }) };
}

const failedIn = (results: readonly Result[]) => results.filter((result) => 'error' in result);

test.each([
  ['one call in 100 is off by one', offByOne, 4, 2],
  ['one call in 100 is off by one', offByOne, 4, 'adaptive'],
  ['one call in 100 is off by one', offByOne, 2, 2],
  ['one call in 100 throws', throws, 4, 2],
] as const)('a job ends and accuses nobody when %s (%#)', async (_, flaky, donors, redundancy) => {
  const { net, job } = await submit(flaky, donors, sized({ ci: 400, soak: 800 }), redundancy);
  const results = await net.settle(job.results(), 120_000);
  // Two donors cannot outvote each other, and fail about one item in such a job.
  expect(failedIn(results).length).toBeLessThan(donors === 2 ? 6 : 3);
  expect((await net.settle(job.overview())).caught ?? []).toEqual([]);
});

test.each([2, 4])(
  'one unsteady item fails alone, with %i donors, and stays failed once it is read',
  async (donors) => {
    const { net, job } = await submit(oneNondeterministic, donors, 1_000);
    for (let reading = 0; reading < 2; reading++)
      expect(failedIn(await net.settle(job.results(), 120_000))).toMatchObject([
        {
          index: 700,
          checked: 'disputed',
          error: { message: expect.stringContaining('redundancy: 1') },
        },
      ]);
    expect([job.state, job.progress.failed]).toEqual(['done', 1]);
  },
);

test.each([
  [2, 2],
  [2, 'adaptive'],
  [4, 2],
] as const)(
  'a nondeterministic job ends after a few items, with %i donors and %s',
  async (donors, redundancy) => {
    const { net, job } = await submit(random, donors, 100_000, redundancy);
    expect(await net.settle(job.done, 30_000)).toBe('failed');
    expect(job.reason).toMatch(/nondeterministic.*measured duration.*redundancy: 1/);
    expect(job.progress.failed).toBeLessThan(32);
  },
);

test('so does a job whose items become nondeterministic late', async () => {
  const late: Flaky = (index, chance) => ({ ms: 40, value: index < 300 ? index : chance() });
  const { net, job } = await submit(late, 2, 400);
  expect(await net.settle(job.done, 120_000)).toBe('failed');
  expect(job.reason).toContain('redundancy: 1');
});

test.each([2, 'adaptive'] as const)(
  'one liar among three is outvoted with %s',
  async (redundancy) => {
    const script = (index: number, tab: string) => ({
      ms: 40,
      value: tab === 'tab 1' ? (3 * index) ^ 1 : 3 * index,
    });
    const net = await TestNetwork.open('liar', { groups: 1, size: 4, script });
    const job = await net.map(200, { redundancy });
    expect(await net.settle(job.values(), 120_000)).toEqual(tripled(200));
  },
);

test("the submitter's deviating result does not beat the donors", async () => {
  const odd = new Set<number>();
  const script = (index: number, tab: string) => ({
    ms: 500,
    value: tab === 'tab 0' && index % 5 === 0 && !odd.has(index) && odd.add(index) ? -1 : 3 * index,
  });
  const net = await TestNetwork.open('odd', { groups: 1, size: 3, viewers: 0, script });
  const job = await net.map(40, { redundancy: 2 });
  expect(await net.settle(job.values(), 120_000)).toEqual(tripled(40));
  expect(odd.size).toBeGreaterThan(2);
});

const work = { steps: 150, stepMs: 200, seed: 7 };

async function longItem(script: (tab: string) => Scripted = () => work) {
  const net = await TestNetwork.open('lanes', {
    groups: 1,
    size: 5,
    viewers: 5,
    script: (_, tab) => script(tab),
  });
  const job = await net.map(1, { redundancy: 2, checkpoints: true, limits: { itemMs: 600_000 } });
  const give = async (tab: Tab, ms: number) => {
    const runs = tab.started.length;
    await net.donate(tab);
    for (
      let waited = 0;
      waited < 35_000 && tab.started.length === runs && job.state !== 'done';
      waited += 500
    )
      await net.clock.advance(500);
    await net.clock.advance(ms);
    await net.settle(tab.lull.donate(false));
    await net.clock.advance(2_000);
  };
  const [a, b, c, d] = net.tabs.slice(1) as [Tab, Tab, Tab, Tab];
  await give(a, 17_000);
  await give(b, 15_000);
  await net.kill([a, b]);
  return { net, job, give, a, b, c, d };
}

test('a long item continues in its lanes when its donors change', async () => {
  const { net, job, give, c, d } = await longItem();
  for (const tab of [c, d, c, d]) await give(tab, 10_000);
  expect(job.state).toBe('done');
  expect(await net.settle(job.results())).toMatchObject([
    { value: chainResultOf(work), checked: 'agreed' },
  ]);
  expect((await net.settle(job.overview())).checks?.price).toBeCloseTo(2);
});

test('each donor of a lane is credited with its own time', async () => {
  const { net, job, give, a, b, c, d } = await longItem();
  await give(c, 5_000);
  await give(d, 5_000);
  await net.kill([c, d]);
  await net.clock.advance(12_000);
  // In turn: two owners of a lost record's items (rule 7) would resume the same lane.
  const last = [await net.join('e', true)];
  await net.clock.advance(15_000);
  last.push(await net.join('f', true));
  await net.settle(job.results());
  const { rows, total } = await net.settle(usageOf(net.tabs[0]!.kernel.bus, null, { of: job.id }));
  const secondsOf = ({ kernel }: Tab) =>
    (rows.find(({ id }) => id === kernel.self.identity)?.cpuMs ?? 0) / 1_000;
  expect([a, b, c, d].map(secondsOf)).toEqual(
    [17, 15, 5, 5].map((seconds) => expect.closeTo(seconds, -0.3)),
  );
  expect(Math.min(...last.map(secondsOf))).toBeGreaterThan(5);
  expect(total.cpuMs! / 1_000).toBeCloseTo(60, -0.3);
});

test('a false state in one lane is not confirmed, and convicts none of its successors', async () => {
  const { net, job, c, d } = await longItem((tab) =>
    tab === 'tab 1' ? { ...work, flips: (step) => step === 5 } : work,
  );
  for (const tab of [c, d]) await net.donate(tab);
  expect(await net.settle(job.values(), 300_000)).toEqual([chainResultOf(work)]);
  expect((await net.settle(job.overview())).caught ?? []).toEqual([]);
});
