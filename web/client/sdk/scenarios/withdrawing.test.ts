import { expect, test } from 'vitest';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { jobId } from '../../../lib/ids.ts';
import type { Result } from '../../api/types.ts';
import { lullOf } from '../testing/lull-of.ts';
import { TestNetwork, tripleIn } from '../testing/test-network.ts';
import { scriptedSandbox } from '../../../kernel/testing/scripted-sandbox.ts';

const open = { open: true, transient: true };
const upTo = (end: number) => Array.from({ length: end }, (_, index) => index);

async function indicesOf(results: AsyncIterable<Result>): Promise<number[]> {
  const indices = [];
  for await (const { index } of results) indices.push(index);
  return indices.toSorted((a, b) => a - b);
}

test.each([1, 2, 'adaptive', 'audited'] as const)(
  'with redundancy %s, donors give up withdrawn items for later ones',
  async (redundancy) => {
    const script = (index: number) => ({ ms: index < 30 || index >= 200 ? 50 : 500_000, value: 0 });
    const net = await TestNetwork.open('give up', { groups: 1, viewers: 0, script });
    const job = await net.map(200, { ...open, redundancy });
    const reading = Promise.all([indicesOf(job), indicesOf(job.asCompleted())]);
    await net.clock.advance(3_000);
    await net.settle(job.withdraw({ ranges: [[30, 200]], computedLocally: 500 }));
    await net.settle(job.release([[30, 200]]));
    await net.settle(job.append([1]));
    await net.settle(job.close());
    const expected = [...upTo(30), 200];
    expect(await net.settle(reading, 20_000)).toEqual([expected, expected]);
    expect(await net.settle(job.done)).toBe('done');
    expect(job.progress).toMatchObject({
      committed: 31,
      failed: 0,
      withdrawn: 170,
      computedLocally: 500,
    });
    expect((await net.settle(job.overview())).caught).toBeUndefined();
  },
);

test.each([
  { when: 'it loads', afterMs: 1_000, itemMs: 60_000, started: [1], loads: 1 },
  { when: 'a short item runs', afterMs: 5_000, itemMs: 3_500, started: [0, 1], loads: 1 },
  { when: 'a long item runs', afterMs: 5_000, itemMs: 60_000, started: [0, 1], loads: 2 },
])(
  'after a withdrawal while $when, an interpreter has $loads start(s)',
  async ({ afterMs, itemMs, started, loads }) => {
    const net = await TestNetwork.open('interpreter', { groups: 0 });
    const seen = { started: [] as number[], loads: 0 };
    const script = (index: number) => {
      seen.started.push(index);
      return { ms: index === 0 ? itemMs : 10, value: 0 };
    };
    const sandbox = scriptedSandbox(net.clock, script, {
      loadMs: 4_000,
      load() {
        seen.loads++;
        return 'ready';
      },
    });
    await net.join('donor', true, { sandbox });
    await net.clock.advance(10_000);
    const job = await net.map(1, open);
    await net.clock.advance(afterMs);
    await net.settle(job.withdraw({ ranges: [[0, 1]] }));
    await net.clock.advance(6_000);
    await net.settle(job.append([1]));
    await net.eventually(() => job.progress.committed === 1, 6_000);
    expect(seen).toEqual({ started, loads });
  },
);

test('an audit blames nobody for a sampled item that is withdrawn and released', async () => {
  const net = await TestNetwork.open('audit', { groups: 1, script: tripleIn(1_000) });
  const job = await net.map(4, { ...open, redundancy: 'audited' });
  await net.settle(job.release([]));
  await net.settle(job.append(upTo(20)));
  await net.eventually(() => job.progress.committed === 24);
  await net.donate(net.tabs[0]!);
  await net.eventually(() => net.tabs[0]!.started.length > 0);
  await net.settle(job.withdraw({ ranges: [[4, 24]] }));
  await net.settle(job.release([[4, 24]]));
  await net.settle(job.close());
  expect(await net.settle(job.done, 60_000)).toBe('done');
  expect((await net.settle(job.overview())).checks?.audit).toMatchObject({ mismatches: 0 });
});

test('finished items lose their credit and their failure', async () => {
  const script = (index: number) =>
    index === 3 ? { ms: 10, error: 'three' } : { ms: 10, value: 0 };
  const net = await TestNetwork.open('finished', { groups: 1, script });
  const job = await net.map(4, open);
  await net.eventually(() => job.progress.failed === 1);
  await net.settle(job.peek(0, 4));
  await net.settle(job.withdraw({ ranges: [[2, 4]] }));
  await net.settle(job.close());
  expect(await net.settle(job.done)).toBe('done');
  expect(job.progress).toMatchObject({ committed: 2, failed: 0, withdrawn: 2 });
  const { contributors } = await net.settle(job.overview());
  expect(contributors.reduce((sum, { items }) => sum + items, 0)).toBe(2);
  await expect(net.settle(job.values())).rejects.toThrow('Withdrawn items have no value');
});

test('a closed job ends after its donors have gone, also through a new handle', async () => {
  const net = await TestNetwork.open('alone', { groups: 1, script: () => 'hang' });
  const job = await net.map(40, open);
  await net.settle(job.close());
  await net.kill(net.tabs.slice(1));
  for (const item of upTo(20))
    await net.settle(job.withdraw({ ranges: [[item, item + 1]] }), 1_000);
  const again = await net.settle(lullOf(net, net.tabs[0]!).find(job.id));
  const reading = indicesOf(again.asCompleted());
  await net.settle(again.withdraw({ ranges: [[20, 40]] }), 1_000);
  expect([await net.settle(reading, 5_000), again.state]).toEqual([[], 'done']);
});

test('other groups give up the withdrawn items of their shards, also under a new coordinator', async () => {
  const net = await TestNetwork.open('shards', { groups: 2 });
  const job = await net.map(2_000, open);
  await net.eventually(() => net.tabs.at(-1)!.started.length > 0);
  await net.settle(job.withdraw({ ranges: [[4, 2_000]] }));
  await net.kill([net.tabs[1]!]);
  await net.clock.advance(30_000);
  const { runs } = net;
  await net.clock.advance(15_000);
  expect(net.runs).toBe(runs);
  await net.settle(job.append([1]));
  await net.settle(job.close());
  expect(await net.settle(indicesOf(job), 60_000)).toEqual([...upTo(4), 2_000]);
});

test('a caller that restarts in another group goes on withdrawing', async () => {
  const net = await TestNetwork.open('restart', { groups: 1, script: () => 'hang' });
  const job = await net.map(8, open);
  await net.settle(job.withdraw({ ranges: [[4, 8]] }));
  await net.settle(job.close());
  const { lull } = await net.join('again', false, { identityOf: 'tab 0' });
  const again = await net.settle(lull.find(job.id));
  await net.kill([net.tabs[0]!]);
  await net.settle(again.withdraw({ ranges: [[0, 4]] }), 1_000);
  expect(await net.settle(indicesOf(again.asCompleted()), 5_000)).toEqual([]);
  await net.eventually(() => net.tabs[0]!.lull.job(job.id)?.state === 'done', 10_000);
});

test('a caller that holds items back is not advised to submit them sooner', async () => {
  const net = await TestNetwork.open('advice', { groups: 1, size: 2, script: tripleIn(100) });
  const job = await net.map(1, open);
  await net.clock.advance(10_000);
  await net.settle(job.append([1]));
  await net.eventually(() => job.progress.committed === 2);
  expect((await net.settle(job.timing())).advice).toContain('sooner');
  await net.settle(job.withdraw({ ranges: [], computedLocally: 5 }));
  expect((await net.settle(job.timing())).advice).toBe('');
});

test('repeated calls add ever fewer events, and the last count arrives', async () => {
  const net = await TestNetwork.open('coalesce', { groups: 1, size: 1 });
  const job = await net.map(2, open);
  await net.settle(job.close());
  for (const computedLocally of upTo(1_200)) {
    void job.withdraw({ ranges: [[0, 2]], computedLocally });
    await net.clock.advance(500);
  }
  await net.eventually(() => job.progress.computedLocally === 1_199, 7_000);
  expect((await net.summary(net.tabs[0]!, jobId(job.id)))!.events).toBeLessThan(350);
});

test('only the submitter withdraws, and only items of an open job', async () => {
  const net = await TestNetwork.open('refused', { groups: 1, script: tripleIn(10) });
  const job = await net.map(2, open);
  const { lull, kernel } = net.tabs[1]!;
  const theirs = await net.settle(lull.find(job.id));
  await expect(theirs.withdraw({ ranges: [] })).rejects.toMatchObject({ code: 'refused' });
  const body = { kind: 'withdrawn' as const, ranges: [], computedLocally: 1 };
  const writing = kernel.bus.ask(ledgerContract.createEvent, { job: jobId(job.id), body });
  expect(await net.settle(writing)).toMatchObject({ fault: { code: 'refused' } });
  for (const bad of [null, { ranges: [[0, 3]] }, { ranges: [], computedLocally: -1 }])
    await expect(job.withdraw(bad as never)).rejects.toMatchObject({ code: 'bad-input' });
  const closed = await net.map(2);
  await expect(closed.withdraw({ ranges: [[0, 1]] })).rejects.toThrow('submitted open');
});
