// Tests donors that need minutes for a job's runtime or files, on full kernels.
import { expect, test, vi } from 'vitest';
import { executorContract } from '../../../protocol/contracts/executor.ts';
import { pack } from '../../../lib/bytes/packed-list.ts';
import { success, unwrap, type Outcome } from '../../../lib/outcome.ts';
import { encodeValue } from '../../../lib/encoding/value-codec.ts';
import { scriptedSandbox } from '../../../kernel/testing/scripted-sandbox.ts';
import { SharedUplink } from '../../../kernel/testing/shared-uplink.ts';
import { PackedValues, runReduceStep } from '../results/reduce-step.ts';
// This module is loaded up front, because a lazy import takes real time.
import '../runtimes/python-packages.ts';
import { putSegments } from '../storage/put-get-objects.ts';
import { lullOf } from '../testing/lull-of.ts';
import { TestNetwork, tripled, tripleIn, type Tab } from '../testing/test-network.ts';
import { withReadingLoad } from '../testing/with-reading-load.ts';
import { withSlowEngine } from '../testing/with-slow-engine.ts';

/** With these limits, parts and leases have deadlines of little more than a minute. */
const limits = { itemMs: 1_000 };
const lockInfo = { abi_version: '2026_0', python: '3.14.0' };
const MiB = 2 ** 20;

function joinLoading(net: TestNetwork, name: string, seconds: number): Promise<Tab> {
  const sandbox = scriptedSandbox(net.clock, (index) => ({ ms: 100, value: 3 * index }));
  return net.join(name, true, { sandbox: withSlowEngine(sandbox, net.clock, seconds) });
}

test.each([
  ["the job's group", 3],
  ['another group', 2],
])('a donor in %s computes as soon as it has the runtime', async (_, size) => {
  const net = await TestNetwork.open('slow runtime', { groups: 0, size });
  for (const name of ['submitter', 'viewer']) await net.join(name, false);
  await joinLoading(net, 'donor', 150);
  const job = await net.map(4, { limits });
  await net.clock.advance(75_000);
  expect(job.reason).toMatch(/^A donor is loading the runtime: \d.* of 20 MB at 137 kB\/s, about/);
  expect(await net.settle(job.values(), 95_000)).toEqual(tripled(4));
});

test('the submitter follows the donor that is furthest, until one computes', async () => {
  const net = await TestNetwork.open('two lines', { groups: 0, size: 3 });
  await net.join('submitter', false);
  for (const seconds of [80, 20]) await joinLoading(net, `donor ${seconds}`, seconds);
  const job = await net.map(1_000, { limits });
  await net.eventually(() => job.activity.kind === 'loading');
  expect(job.activity).toMatchObject({ what: 'runtime', bytesPerSecond: MiB });
  await net.eventually(() => job.progress.committed > 0);
  expect(job.reason).toBe('');
});

test('a donor asks for the runtime again only once the job has lost its sandbox', async () => {
  const net = await TestNetwork.open('held runtime', { groups: 0, size: 2 });
  const { lull } = await net.join('submitter', false);
  let fetches = 0;
  const fetchEngine = async () => success(void fetches++);
  const sandbox = scriptedSandbox(net.clock, () => ({ ms: 1, value: 0 }));
  await net.join('donor', true, { sandbox: { ...sandbox, fetchEngine } });
  const job = lull.map('export default (item) => item;', [0], { open: true });
  const fetchesAfter = async (pauseMs: number) => {
    await net.clock.advance(pauseMs);
    const index = await net.settle(job.append([0]));
    await net.eventually(() => job.progress.committed > index);
    return fetches;
  };
  await net.eventually(() => job.progress.committed > 0);
  expect([await fetchesAfter(0), await fetchesAfter(0), await fetchesAfter(60_000)]).toEqual([
    1, 1, 2,
  ]);
});

test('a donor reports how much of the shared files it has, and gets the runtime meanwhile', async () => {
  const net = await TestNetwork.open('slow files', { groups: 0, size: 2, script: tripleIn(100) });
  const uplink = new SharedUplink(net.clock, 100);
  const { kernel } = await net.join('submitter', false, { transport: (own) => uplink.wrap(own) });
  const segments = [1, 2].map((byte) => new Uint8Array(MiB).fill(byte));
  const settings = { name: 'data', type: '', expires: net.clock.wall() + 30 * 86_400_000 };
  const data = await net.settle(putSegments(kernel.bus, segments, settings));
  const fetchEngine = vi.fn<() => Promise<Outcome<undefined>>>(async () => success(undefined));
  const sandbox = {
    ...scriptedSandbox(net.clock, (i) => ({ ms: 100, value: 3 * i })),
    fetchEngine,
  };
  const donor = await net.join('donor', true, { sandbox });
  const job = await net.map(4, { runtime: 'python', checkpoints: false, shared: { data } });
  const loading = () => donor.lull.metrics().running[0]?.loading;
  await net.eventually(() => loading()?.doneBytes === 0);
  expect(fetchEngine).not.toHaveBeenCalled();
  await net.eventually(() => loading()?.doneBytes === MiB);
  expect(fetchEngine).toHaveBeenCalled();
  expect(loading()).toMatchObject({ what: 'files', totalBytes: 2 * MiB });
  expect(await net.settle(job.values())).toEqual(tripled(4));
});

test('the submitter and a trial see how much code has read of the files that it loads', async () => {
  const net = await TestNetwork.open('slow model', { groups: 0, size: 3 });
  const uplink = new SharedUplink(net.clock, 100);
  const { kernel } = await net.join('submitter', false, { transport: (own) => uplink.wrap(own) });
  const segments = [1, 2, 3, 4].map((byte) => new Uint8Array(MiB).fill(byte));
  const settings = { name: 'model', type: '', expires: net.clock.wall() + 30 * 86_400_000 };
  const model = await net.settle(putSegments(kernel.bus, segments, settings));
  const sandbox = withReadingLoad(scriptedSandbox(net.clock, () => ({ ms: 100, value: 0 })));
  await net.join('donor', true, { sandbox });
  const job = await net.map(4, { shared: { model } });
  await net.eventually(
    () => /^A donor is loading files: [123] MB of 4 MB/.test(job.reason),
    400_000,
  );
  await net.eventually(() => job.state === 'done', 400_000);

  const { bus } = (await net.join('author', false, { sandbox })).kernel;
  const shared = [{ role: 'data' as const, path: 'model', bytes: 4 * MiB, from: model.object }];
  const request = { id: 'a', code: '', shared, args: encodeValue(0), values: 0, indices: [0] };
  const options = { buffers: [pack([encodeValue(0)])] };
  const trial = bus.ask(executorContract.runTrial, { ...request, ...limits }, options);
  await net.clock.advance(0);
  const progress = async () =>
    unwrap(await net.settle(bus.ask(executorContract.getTrialProgress, { id: 'a' }))).body.loading;
  expect(await progress()).toMatchObject({ doneBytes: 0, totalBytes: 4 * MiB });
  expect(unwrap(await net.settle(trial, 400_000)).body.loaded).toBe(true);
  expect(await progress()).toBeNull();
});

test('a reduce step waits for its runtime for longer than it may run', async () => {
  const net = await TestNetwork.open('slow reduce', { groups: 0, size: 1 });
  const { kernel } = await joinLoading(net, 'submitter', 700);
  const reducing = runReduceStep(
    kernel.bus,
    { code: '', runtime: 'python' },
    encodeValue(0),
    new PackedValues(),
  );
  expect(await net.settle(reducing, 800_000)).toBe(0);
});

test('a submitter sees the download of its packages', async () => {
  const net = await TestNetwork.open('slow packages', { groups: 1, size: 1 });
  const six = { name: 'six', file_name: 'six.whl', sha256: '', imports: ['six'], depends: [] };
  const wheel = new TransformStream<Uint8Array, Uint8Array>();
  const fetch = async (path: string) =>
    path.endsWith('.json')
      ? Response.json({ info: lockInfo, packages: { six } })
      : new Response(wheel.readable, { headers: { 'Content-Length': '10' } });
  const job = lullOf(net, net.tabs[0]!, undefined, { fetch }).map('import six', [1], {
    runtime: 'python',
  });
  await net.eventually(
    () => job.reason === 'Waiting for the site to download six from its mirror.',
  );
  const writer = wheel.writable.getWriter();
  await writer.write(new Uint8Array(2));
  await net.clock.advance(2_000);
  await writer.write(new Uint8Array(2));
  await net.eventually(() => job.reason.startsWith('Downloading packages: 4 B of 10 B at'));
  await writer.write(new Uint8Array(6));
  await writer.close();
  await net.eventually(() => job.activity.kind !== 'downloading');
});

test("a runtime's download counts as start-up, and not as the job's data", async () => {
  const net = await TestNetwork.open('runtime time', { groups: 0, size: 2 });
  await net.join('submitter', false);
  const sandbox = scriptedSandbox(net.clock, (index) => ({ ms: 100, value: index }));
  await net.join('donor', true, { sandbox: withSlowEngine(sandbox, net.clock, 20) });
  const job = await net.map(10);
  await net.settle(job.done);
  const { ms } = await net.settle(job.timing());
  expect(ms.startup).toBeGreaterThan(18_000);
  expect(ms.transfer).toBeLessThan(2_000);
});
