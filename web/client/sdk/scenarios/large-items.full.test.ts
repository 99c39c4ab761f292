// Items and results that are larger than a segment, or than one run may collect.
import { expect, test, vi } from 'vitest';
import { soakTest } from '../../../../e2e/harness/soak-test.ts';
import { SharedUplink } from '../../../kernel/testing/shared-uplink.ts';
import { scriptedSandbox } from '../../../kernel/testing/scripted-sandbox.ts';
import { checksumIn, checksumsOf, fileItems } from '../testing/file-items.ts';
import { TestNetwork } from '../testing/test-network.ts';

vi.setConfig({ testTimeout: 240_000 });

type Script = Parameters<typeof scriptedSandbox>[1];

const MiB = 2 ** 20;
const code = 'export default scripted';

async function open(seed: string, script: Script, count = 2) {
  const net = await TestNetwork.open(seed, { groups: 0, size: 24 });
  const submitter = await net.join('submitter', false);
  const donors = [];
  for (let n = 0; n < count; n++)
    donors.push(
      await net.join(`donor ${n}`, true, { sandbox: scriptedSandbox(net.clock, script) }),
    );
  await net.clock.advance(10_000);
  return { net, submitter, donors, lull: submitter.lull };
}

test('large items among small ones arrive whole, also after their submitter has left', async () => {
  const { net, submitter, donors, lull } = await open('items', checksumIn(30_000));
  const files = [10, 17 * MiB, 20, 21 * MiB].flatMap((bytes) => fileItems(1, bytes));
  const submitted = lull.map(code, files.slice(0, 3), { open: true });
  await net.settle(submitted.ready);
  await net.settle(submitted.append(files.slice(3)));
  await net.settle(submitted.close());
  await net.kill([submitter]);
  const job = await net.settle(donors[0]!.lull.find(submitted.id));
  expect(await net.settle(job.values())).toEqual(checksumsOf(files));
  const inputs = (await net.settle(job.inputs(0, 4))) as Uint8Array[];
  expect(checksumsOf(inputs)).toEqual(checksumsOf(files));
});

test('a result may be larger than a message, and its download is shown', async () => {
  const files = fileItems(1, 70 * MiB);
  const script = () => ({ ms: 10, value: files[0] });
  const { net, submitter, lull } = await open('result', script, 0);
  const uplink = new SharedUplink(net.clock, 10_000);
  const sandbox = scriptedSandbox(net.clock, script);
  await net.join('donor', true, { sandbox, transport: (plain) => uplink.wrap(plain) });
  await net.setLimits([submitter], { storageMiB: 0 });
  const job = lull.map(code, [0]);
  const reasons = new Set<string>();
  job.subscribe(() => reasons.add(job.reason));
  const values = (await net.settle(job.values())) as Uint8Array[];
  expect([...reasons]).toContainEqual(expect.stringMatching(/^Downloading .*\d+ MB of 70 MB/));
  expect(job.reason).toBe('');
  expect(checksumsOf(values)).toEqual(checksumsOf(files));
});

soakTest('a checked part keeps its results when they exceed the limit of one run', async () => {
  const files = fileItems(3, 25 * MiB);
  const script = vi.fn<Script>((index) => ({ ms: 1, value: files[index - 100] ?? index }));
  const { net, lull } = await open('checked', script);
  const job = lull.map(code, { range: [0, 200] }, { redundancy: 2 });
  await net.eventually(() => job.state === 'done');
  const values = await net.settle(job.values());
  expect(checksumsOf(values.slice(100, 103) as Uint8Array[])).toEqual(checksumsOf(files));
  expect(script.mock.calls.filter(([index]) => index === 100)).toHaveLength(2);
});

test.each([
  [512, 2],
  [256, 1],
])('a donor of two cores and %i MiB holds %i large items at a time', async (memoryMiB, atOnce) => {
  const startedAt: number[] = [];
  const script = () => ({ ms: 30_000, value: startedAt.push(net.clock.now()) });
  const { net, donors, lull } = await open('memory', script, 1);
  await net.settle(donors[0]!.lull.donate(true, { cores: 2, memoryMiB }));
  await net.settle(lull.map(code, fileItems(2, 30 * MiB)).values());
  expect(startedAt.filter((at) => at < startedAt[0]! + 30_000)).toHaveLength(atOnce);
});

test('a job says that its items need more memory than its donors allow', async () => {
  const { net, donors, lull } = await open('small donor', checksumIn(1), 1);
  await net.settle(donors[0]!.lull.donate(true, { memoryMiB: 128 }));
  const job = lull.map(code, fileItems(1, 25 * MiB));
  job.subscribe(() => undefined);
  await net.eventually(() => job.reason.includes('memory'));
  expect(job.progress.committed).toBe(0);
});

test('donors do not compute an item again and again while its result crosses a slow line', async () => {
  const files = fileItems(2, 4 * MiB);
  const script = vi.fn<Script>((index) => ({ ms: 5_000, value: files[index] }));
  const { net, lull } = await open('slow line', script, 0);
  for (const name of ['a', 'b']) {
    const uplink = new SharedUplink(net.clock, 20);
    const sandbox = scriptedSandbox(net.clock, script);
    await net.join(name, true, { sandbox, transport: (plain) => uplink.wrap(plain) });
  }
  await net.clock.advance(10_000);
  const job = lull.map(code, [0, 1]);
  await net.clock.until(() => job.state === 'done', 1_500_000, 'the end');
  expect(script.mock.calls.length).toBeLessThanOrEqual(4);
});
