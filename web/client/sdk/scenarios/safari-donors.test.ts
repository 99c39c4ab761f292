// Tests donors in Safari, whose stack is small, and who may run only JavaScript, on full kernels.
import { expect, test } from 'vitest';
import { stackOverflow } from '../../../protocol/jobs/interpreter-crash.ts';
import type { WebKitSupport } from '../../../protocol/donors/offer.ts';
import type { Sandbox } from '../../../platform/ports.ts';
import { scriptedSandbox, type Scripted } from '../../../kernel/testing/scripted-sandbox.ts';
import { TestNetwork, tripled, tripleIn } from '../testing/test-network.ts';

const overflow: Scripted = { ms: 5, error: stackOverflow.message, name: stackOverflow.name };
const isDeep = (item: number) => item % 2 === 1;

/** Safari is the faster browser, so it gets to the items first. */
async function groupOf(safaris: number, others: number, support: WebKitSupport = 'all-jobs') {
  const net = await TestNetwork.open('safari', { groups: 0, size: 24, script: tripleIn(2_000) });
  await net.join('submitter', false);
  for (let n = 0; n < safaris; n++) {
    const sandbox = scriptedSandbox(
      net.clock,
      (item) => (isDeep(item) ? overflow : { ms: 100, value: 3 * item }),
      { noEngine: support === 'only-javascript' },
    );
    await net.join(`safari ${n}`, true, { sandbox: { ...sandbox, webKit: () => support } });
  }
  for (let n = 0; n < others; n++) await net.join(`other ${n}`, true);
  await net.clock.advance(5_000);
  return net;
}

test.each([1, 2])(
  'with redundancy %i, other browsers compute deep items, and nobody is caught',
  async (redundancy) => {
    const net = await groupOf(4, redundancy);
    const job = await net.map(20, { redundancy });
    expect(await net.settle(job.values())).toEqual(tripled(20));
    expect((await net.settle(job.overview())).caught ?? []).toEqual([]);
  },
);

test('a module that Safari refuses to load is left to another browser', async () => {
  const net = await groupOf(0, 0);
  const message = "WebAssembly.Module doesn't parse at byte 9: too many locals";
  const load = () => ({ index: 0, name: 'CompileError', message, stack: '' });
  for (const name of ['one', 'two', 'three']) {
    const sandbox = scriptedSandbox(net.clock, () => overflow, { load });
    await net.join(name, true, { sandbox: { ...sandbox, webKit: () => 'all-jobs' } });
  }
  const job = await net.map(4, { redundancy: 2 });
  await net.clock.advance(120_000);
  for (const name of ['late', 'later']) await net.join(name, true);
  expect(await net.settle(job.values())).toEqual(tripled(4));
});

test('a donor whose engine does not start fails no job, and takes no further one', async () => {
  const net = await groupOf(0, 0);
  const load = () => ({ index: 0, name: 'CompileError', message: 'Invalid module.', stack: '' });
  const broken = scriptedSandbox(net.clock, () => overflow, { load });
  const sandbox: Sandbox = {
    ...broken,
    open: (job, host) =>
      broken.open(job, {
        ...host,
        event: (event) =>
          host.event(event.type === 'failed' ? { ...event, isEngine: true } : event),
      }),
    lacksEngine: () => broken.opened.length > 0,
  };
  await net.join('phone', true, { sandbox });
  const first = await net.map(4);
  await net.clock.advance(60_000);
  const tries = broken.opened.length;
  const second = await net.map(5);
  await net.clock.advance(60_000);
  expect((await net.settle(second.status())).message).toContain('missing the runtime');
  expect(broken.opened).toHaveLength(tries);
  await net.join('laptop', true);
  expect(await net.settle(first.values())).toEqual(tripled(4));
  expect(await net.settle(second.values())).toEqual(tripled(5));
});

test.each([0, 1])(
  'an item that is too deep for all fails, with %i other browsers',
  async (others) => {
    const net = await groupOf(2, 0);
    if (others > 0) await net.join('other', true, { script: () => overflow });
    await expect(net.settle((await net.map(2)).values())).rejects.toThrow('stack is full');
  },
);

test.each([
  ['all-jobs', /exceeds Safari’s limits.*use Chrome/],
  ['only-javascript', /Safari runs only JavaScript.*allow Python.*use Chrome/],
] as const)(
  'a checked job that waits for donors with %s names Safari and the remedy',
  async (support, message) => {
    const net = await groupOf(2, 0, support);
    const job = await net.map(2, { redundancy: 2 });
    await net.clock.advance(30_000);
    expect((await net.settle(job.status())).message).toMatch(message);
  },
);
