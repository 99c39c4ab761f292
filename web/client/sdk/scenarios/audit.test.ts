// Audited jobs on full kernels, through the public API.
import { expect, test } from 'vitest';
import { scriptedSandbox, type Scripted } from '../../../kernel/testing/scripted-sandbox.ts';
import { TestNetwork, tripled, tripleIn } from '../testing/test-network.ts';
import { isWaitingFor } from '../../../protocol/jobs/activity.ts';

const audited = { redundancy: 'audited', wrongMax: 0.05 } as const;
const open = (script: (index: number, tab: string) => Scripted) =>
  TestNetwork.open('audit', { groups: 1, size: 4, script });
const lying = (liar: string) => (index: number, tab: string) => ({
  ms: 20,
  value: tab === liar ? -1 : 3 * index,
});

test('results are pending, and the job says why, until the submitter has recomputed a sample', async () => {
  const net = await open(tripleIn(20));
  const [submitter] = net.tabs;
  const job = await net.map(1_000, audited);
  await net.eventually(() => isWaitingFor(job, 'audit'));
  expect(await net.settle(job.peek(0, 1))).toMatchObject([{ value: 0, checked: 'pending' }]);
  await net.clock.advance(10_000);
  expect(job.state).toBe('running');
  await net.donate(submitter!);
  expect(await net.settle(job.results())).toMatchObject(
    tripled(1_000).map((value) => ({ value, checked: 'audited' })),
  );
  expect(new Set(submitter!.started).size).toBe(74);
});

test('a long audit says whether it is running', async () => {
  const net = await open(tripleIn(2_000));
  const submitter = net.tabs[0]!;
  const job = await net.map(20, audited);
  await net.eventually(() => isWaitingFor(job, 'audit'));
  await net.donate(submitter);
  await net.eventually(() => job.activity.kind === 'auditing', 20_000);
  await net.settle(submitter.lull.donate(false));
  await net.eventually(() => isWaitingFor(job, 'audit'), 20_000);
});

test('audits of several jobs do not start a sandbox for each item', async () => {
  const net = await open(tripleIn(2));
  const sandbox = scriptedSandbox(net.clock, (index) => ({ ms: 2, value: 3 * index }));
  await net.kill([net.tabs[0]!]);
  const submitter = await net.join('submitter', false, { sandbox });
  const jobs = [await net.map(200, audited, submitter), await net.map(201, audited, submitter)];
  await net.eventually(() => jobs.every((job) => isWaitingFor(job, 'audit')));
  await net.donate(submitter);
  expect(await net.settle(Promise.all(jobs.map(({ done }) => done)))).toEqual(['done', 'done']);
  expect(sandbox.opened.length).toBeLessThanOrEqual(16);
});

test('while the submitter is away, others see that the job waits for its audit', async () => {
  const net = await open(tripleIn(20));
  const { id } = await net.map(300, audited);
  await net.kill([net.tabs[0]!]);
  await net.eventually(() =>
    net.tabs.map(({ lull }) => lull.job(id)).every((job) => job && isWaitingFor(job, 'audit')),
  );
  const { lull } = await net.join('tab 0', true);
  expect(await net.settle(lull.find(id).then((job) => job.values()))).toEqual(tripled(300));
});

test("a mismatch voids its author's results, accuses nobody, and stays in the totals", async () => {
  const net = await open(lying('tab 2'));
  const job = await net.map(1_000, audited);
  await net.eventually(() => isWaitingFor(job, 'audit'));
  await net.donate(net.tabs[0]!);
  expect(await net.settle(job.values())).toEqual(tripled(1_000));
  const { caught = [], checks } = await net.settle(job.overview());
  expect(caught).toEqual([]);
  const liar = net.tabs[2]!;
  const { sampled, mismatches, voided, donors } = checks!.audit!;
  expect(donors).toMatchObject([{ identity: liar.kernel.self.identity }]);
  expect(sampled).toBe(74 + 88);
  expect(mismatches).toBeGreaterThan(0);
  expect(voided).toBeGreaterThan(mismatches);
  expect(voided).toBeLessThanOrEqual(liar.started.length);
  expect(checks!.price).toBeCloseTo((1_000 + sampled + voided) / 1_000);
});

test('a failing item does not wait for a donor that the audit has excluded', async () => {
  const net = await open((index, tab) =>
    index === 7 ? { ms: 20, error: 'Bad input.' } : lying('tab 2')(index, tab),
  );
  await net.kill([net.tabs[3]!]);
  const job = await net.map(100, { ...audited, wrongMax: 0.1, limits: { itemMs: 86_400_000 } });
  await net.eventually(() => isWaitingFor(job, 'audit'));
  await net.donate(net.tabs[0]!);
  await net.eventually(() => job.state === 'done', 60_000);
  expect(job.progress).toMatchObject({ committed: 99, failed: 1 });
});

test('liars who keep returning under new identities fail the job, and none of their results is returned', async () => {
  const net = await TestNetwork.open('sybils', {
    groups: 1,
    size: 2,
    script: (index, tab) => ({ ms: 20, value: tab === 'tab 0' ? 3 * index : -1 }),
  });
  const [submitter] = net.tabs;
  const job = await net.map(500, audited);
  for (let identity = 1; identity <= 3; identity++) {
    await net.eventually(() => isWaitingFor(job, 'audit'));
    await net.donate(submitter!);
    await net.eventually(() => !isWaitingFor(job, 'audit'));
    await net.settle(submitter!.lull.donate(false));
    await net.kill(net.tabs.slice(1));
    await net.clock.advance(12_000);
    await net.join(`liar ${identity}`, true);
  }
  expect([job.state, job.reason]).toEqual([
    'failed',
    expect.stringContaining('The audit failed 3 times'),
  ]);
  const read = async () => {
    for await (const result of job) expect(result).toMatchObject({ value: 3 * result.index });
  };
  await expect(net.settle(read())).rejects.toThrow('The audit failed');
});

test('in a job that is recomputed in full, an unsteady item fails alone', async () => {
  let calls = 0;
  const net = await open((index) => ({ ms: 20, value: index === 7 ? ++calls : 3 * index }));
  const job = await net.map(20, { ...audited, checkpoints: true });
  await net.donate(net.tabs[0]!);
  const results = await net.settle(job.results());
  expect(results.filter((result) => 'error' in result)).toMatchObject([
    { index: 7, checked: 'disputed' },
  ]);
});

test("a deviating result from the submitter's machine voids nothing", async () => {
  const seen = new Set<number>();
  const net = await open((index, tab) => ({
    ms: 20,
    value: tab === 'tab 0' && !seen.has(index) && seen.add(index) ? -1 : 3 * index,
  }));
  const job = await net.map(200, audited);
  await net.eventually(() => isWaitingFor(job, 'audit'));
  await net.donate(net.tabs[0]!);
  expect(await net.settle(job.values())).toEqual(tripled(200));
  expect(net.runs).toBe(200 + 2 * 74);
});

test("the submitter's own results are audited too", async () => {
  let calls = 0;
  const net = await TestNetwork.open('own', {
    groups: 1,
    size: 1,
    viewers: 0,
    script: () => ({ ms: 20, value: ++calls }),
  });
  const job = await net.map(100, { ...audited, wrongMax: 0.2 });
  expect(await net.settle(job.done)).toBe('failed');
});

test('a call is audited, and a lie replaced, while an earlier call is still running', async () => {
  let hasLied = false;
  const net = await open((index, tab) => {
    const lies = index === 1 && tab !== 'tab 0' && !hasLied;
    hasLied ||= lies;
    return { ms: index === 0 ? 600_000 : 20, value: lies ? -1 : 3 * index };
  });
  const limits = { itemMs: 3_600_000 };
  const job = await net.map(1, { ...audited, open: true, transient: true, limits });
  await net.eventually(() => net.runs > 0);
  await net.settle(job.append([1]));
  await net.eventually(() => job.progress.committed === 1);
  await net.donate(net.tabs[0]!, 2);
  const results = job.stream({ order: 'completed' })[Symbol.asyncIterator]();
  const { value } = await net.settle(results.next(), 60_000);
  expect(value).toMatchObject({ index: 1, value: 3, checked: 'audited' });
});

test('calls of an open job are audited as they come', async () => {
  const net = await open(lying('tab 1'));
  await net.donate(net.tabs[0]!);
  const triple = net.tabs[0]!.lull.wrap((n: number) => 3 * n, audited);
  for (let n = 0; n < 8; n++) expect(await net.clock.finish(triple(n))).toBe(3 * n);
});
