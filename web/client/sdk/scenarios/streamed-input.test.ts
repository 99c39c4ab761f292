import { expect, test } from 'vitest';
import { serviceCatalogue } from '../../../kernel/service-catalogue.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { scriptedSandbox } from '../../../kernel/testing/scripted-sandbox.ts';
import { SharedUplink } from '../../../kernel/testing/shared-uplink.ts';
import type { StartOptions } from '../../../kernel/testing/test-group.ts';
import { checksumIn, checksumsOf, fileItems } from '../testing/file-items.ts';
import { TestNetwork, type Tab } from '../testing/test-network.ts';
import type { Job, JobSpec } from '../../api/types.ts';

const files = fileItems(40, 100_000);
const inputBytes = 4_000_000;
const checksums = checksumsOf(files);

/** The submitter needs 20 s to send the input once. */
async function open(
  seed: string,
  { donors = 6, size = 24, own = {} as StartOptions, first = {} as StartOptions } = {},
) {
  const net = await TestNetwork.open(seed, { groups: 0, size });
  const uplink = new SharedUplink(net.clock, 200);
  const openSubmitter = () =>
    net.join('submitter', false, { ...own, transport: (plain) => uplink.wrap(plain) });
  const submitter = await openSubmitter();
  for (let n = 0; n < donors; n++) {
    const sandbox = scriptedSandbox(net.clock, checksumIn(2_000));
    await net.join(`donor ${n}`, true, { sandbox, ...(n === 0 && first) });
  }
  await net.clock.advance(10_000);
  const code = await net.settle(submitter.lull.put('export default checksum'));
  const start = async (options: Partial<JobSpec> = {}) => {
    const job = submitter.lull.map(code, files, options);
    await net.eventually(() => job.progress.committed > 0);
    return job;
  };
  /** Reads all results and all input without the submitter. */
  const expectComplete = async ({ id }: Job, leaving: Tab = submitter) => {
    await net.kill([leaving]);
    const job = await net.settle(net.tabs.at(-1)!.lull.find(id));
    expect(await net.settle(job.values())).toEqual(checksums);
    expect(checksumsOf((await net.settle(job.inputs(0, 40))) as Uint8Array[])).toEqual(checksums);
  };
  const copiesSent = () => uplink.sentBytes / inputBytes;
  return { net, uplink, submitter, openSubmitter, start, expectComplete, copiesSent };
}

const inMemory: StartOptions = { storage: (disk) => ({ ...disk, durable: false }) };

test.each([
  ['one donor', { donors: 1 }],
  ['full copies', { donors: 3 }],
  ['coded slices', { donors: 6 }],
  ['two groups', { donors: 6, size: 4 }],
  ['a submitter without a disk', { own: inMemory }],
])('work starts on the first pages, and the input is sent once: %s', async (seed, shape) => {
  const { net, start, expectComplete, copiesSent } = await open(seed, shape);
  const job = await start();
  const { value: result } = await net.settle(job.asCompleted()[Symbol.asyncIterator]().next());
  expect(checksums).toContain(result.value);
  expect(job).toMatchObject({ state: 'uploading', closable: false });
  expect(copiesSent()).toBeLessThan(0.5);
  expect(job.uploadedShare).toBeLessThanOrEqual(copiesSent());
  expect(job.reason).toMatch(/^Uploading .+B of 3\.8 MB at \d+ kB\/s, about .+ left\./);

  await net.settle(job.ready);
  expect(job).toMatchObject({ closable: true, reason: '' });
  expect(copiesSent()).toBeLessThan(1.1);
  await expectComplete(job);
});

test.each([1, 3])('a job goes on after its links to %i donors stop sending', async (donors) => {
  const { net, uplink, start, expectComplete } = await open('stall', { donors, own: inMemory });
  const job = await start({ open: true });
  uplink.stall();
  await net.clock.until(() => job.closable, 180_000, 'the upload');
  await net.settle(job.close());
  await expectComplete(job);
});

test('appends count as one upload, whose rate leaves out the time between them', async () => {
  const { net, submitter } = await open('appends', { donors: 1 });
  const job = submitter.lull.map('export default checksum', files.slice(0, 20), { open: true });
  await net.settle(job.ready);
  await net.eventually(() => job.activity.kind === 'awaiting-input');
  await net.clock.advance(60_000);
  const appending = job.append(files.slice(20));
  await net.eventually(() => job.activity.kind === 'uploading');
  expect(job.reason).toMatch(/^Uploading .+ of 3\.8 MB at 1\d\d kB\/s/);
  await net.settle(appending);
  expect(job.activity.kind).not.toBe('uploading');
});

test('a job says that donors wait for its upload', async () => {
  const { net, start } = await open('behind', { donors: 8 });
  const job = await start();
  await net.eventually(() => job.reason.endsWith('Donors await it.'), 10_000);
  expect(job.state).toBe('uploading');
});

test.each([3, 6])('the same input is not sent to %i donors again', async (donors) => {
  const { net, start, expectComplete, copiesSent } = await open('again', { donors });
  await net.settle((await start()).values());
  const before = copiesSent();
  const again = await start();
  await net.settle(again.ready);
  expect(copiesSent() - before).toBeLessThan(0.05);
  await expectComplete(again);
});

test('a file is sent once, and reports its progress', async () => {
  const { net, submitter, copiesSent } = await open('put');
  const [file] = fileItems(1, inputBytes);
  const progress: number[] = [];
  const onProgress = (bytes: number) => void progress.push(bytes);
  const ref = await net.settle(submitter.lull.put(file!, { onProgress }));
  expect(copiesSent()).toBeLessThan(1.1);
  expect(progress.at(-1)).toBe(inputBytes);
  await net.kill(net.tabs.slice(0, 5));
  const read = await net.settle(net.tabs[0]!.lull.get(ref));
  expect(checksumsOf([new Uint8Array(await read.arrayBuffer())])).toEqual(checksumsOf([file!]));
});

test.each([2, 5])('the upload goes on when %i of six holders crash', async (crashes) => {
  const { net, start, expectComplete } = await open('crashes');
  const job = await start();
  await net.kill(net.tabs.slice(1, 1 + crashes));
  await net.settle(job.ready);
  expect(job.closable).toBe(true);
  await net.settle(job.values());
  await expectComplete(job);
});

test('a job whose submitter leaves mid-upload says why it waits, and goes on after a reload', async () => {
  const { net, submitter, openSubmitter, start, expectComplete, copiesSent } = await open('reload');
  const { id } = await start();
  await net.kill([submitter]);
  const watched = await net.settle(net.tabs[0]!.lull.find(id));
  await net.eventually(() => watched.reason.includes('unable to fetch the data'), 120_000);
  expect(watched.progress.failed).toBe(0);
  expect(watched.closable).toBe(false);

  const before = copiesSent();
  const reloaded = await openSubmitter();
  const job = await net.settle(reloaded.lull.find(id));
  await net.clock.advance(70_000);
  expect(copiesSent() - before).toBeLessThan(1.2);
  await expectComplete(job, reloaded);
});

/** A donor whose blocks service answers requests to forward slices like this. */
function forwardingBy(distributeSegment: () => unknown): StartOptions {
  const honest = serviceCatalogue.get('blocks')!;
  const faulty: typeof honest = (context) => {
    const service = honest(context);
    return { ...service, handlers: { ...service.handlers, distributeSegment } };
  };
  return { services: new Map([...serviceCatalogue, ['blocks', faulty]]) };
}

test.each([
  ['only claims to have forwarded', () => ({ stored: [0, 1, 2, 3, 4, 5] })],
  ['never replies', () => new Promise(() => {})],
])('nothing is lost to a distributor that %s', async (seed, create) => {
  const { net, start, expectComplete } = await open(seed, { first: forwardingBy(create) });
  const job = await start();
  await net.settle(job.ready);
  expect(job.closable).toBe(true);
  await net.kill([net.tabs[1]!]);
  await expectComplete(job);
});

test('a tab distributes only with consent, and only what the author sends', async () => {
  const { net, submitter } = await open('guards', { donors: 2 });
  const [, donor, other] = net.tabs as [Tab, Tab, Tab];
  const [file] = fileItems(1, 1_500_000);
  const { object } = await net.settle(submitter.lull.put(file!));
  const send = async ({ kernel }: Tab, bytes = file!.slice(0, 2 ** 20)) => {
    const request = { object, segment: 0, data: 0 };
    const options = { peer: donor.kernel.self.peer, buffers: [bytes] };
    const reply = await net.settle(kernel.bus.ask(blocksContract.cacheSegment, request, options));
    return reply.ok || reply.fault.code;
  };
  expect(await send(submitter)).toBe(true);
  expect(await send(submitter, new Uint8Array(10))).toBe('malformed');
  expect(await send(other)).toBe('refused');
  await net.setLimits([donor], { uploadMiBPerDay: 0 });
  expect(await send(submitter)).toBe('refused');
});

test.each(['cancel', 'abort'])('the upload stops on %s', async (how) => {
  const { net, submitter, start, copiesSent } = await open(how, { donors: 3 });
  const controller = new AbortController();
  const job = await start({ signal: controller.signal });
  const before = copiesSent();
  if (how === 'abort') controller.abort();
  else await net.settle(job.cancel());
  await net.clock.advance(40_000);
  // Eight pages were on their way.
  expect(copiesSent() - before).toBeLessThan(0.3);
  expect((await net.settle(net.tabs[1]!.lull.find(job.id))).state).toBe('cancelled');
  const { objects } = unwrap(
    await submitter.kernel.bus.ask(blocksContract.listObjects, { of: 'mine', max: 100 }),
  ).body;
  expect(objects.filter(({ name, heldHereBytes }) => name === 'input' && heldHereBytes)).toEqual(
    [],
  );
});

test("input that does not fit in the submitter's store is sent before the job starts", async () => {
  const { net, submitter, expectComplete } = await open('small store', { donors: 2 });
  await net.setLimits([submitter], { storageMiB: 2 });
  const job = submitter.lull.map('export default checksum', files);
  await net.eventually(() => /^Uploading .+B of 3\.8 MB at /.test(job.reason));
  expect(job.id).toBe('');
  await net.settle(job.ready);
  expect(job.closable).toBe(true);
  await expectComplete(job);
});
