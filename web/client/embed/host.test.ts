// Tests the host with the SDK's client over an in-memory port, on real kernels.
import { getEventListeners } from 'node:events';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { failure, unwrap } from '../../lib/outcome.ts';
import { blocksContract } from '../../protocol/contracts/blocks.ts';
import { ledgerContract } from '../../protocol/contracts/ledger.ts';
import { TestGroup, type TestPeer } from '../../kernel/testing/test-group.ts';
import { runReduce } from '../sdk/remote/reduce-worker.ts';
import { createPortConnection } from '../sdk/remote/remote-net.ts';
import type { EmbedLimits } from './rate-limits.ts';
import { stubMachine, noSandbox } from './stub-ports.ts';
import { EmbedHost } from './host.ts';
import type { Port } from '../sdk/remote/port-calls.ts';
import { hostOf, lullOf } from '../sdk/testing/lull-of.ts';
import { analyzeFunctions } from '../sdk/functions/analyze-functions.ts';

/** Two ends of a port that delivers cloned messages in order. */
function ports(): { page: Port; host: Port; messages: { t: string }[] } {
  const listeners: Record<'page' | 'host', ((event: { data?: unknown }) => void)[]> = {
    page: [],
    host: [],
  };
  const messages: { t: string }[] = [];
  const end = (here: 'page' | 'host', there: 'page' | 'host') => ({
    postMessage: (message: unknown) => {
      const data: unknown = structuredClone(message);
      if (here === 'host') messages.push(data as { t: string });
      queueMicrotask(() => listeners[there].forEach((listener) => listener({ data })));
    },
    addEventListener: (type: string, listener: (event: { data?: unknown }) => void) => {
      if (type === 'message') listeners[here].push(listener);
    },
    start: () => undefined,
    // Messages sent earlier still arrive.
    close: () => {
      listeners[here].length = 0;
    },
  });
  return { page: end('page', 'host'), host: end('host', 'page'), messages };
}

const closing: (() => void)[] = [];
afterEach(() => closing.splice(0).forEach((close) => close()));

async function served(
  seed: string,
  donors: number,
  allowances: Partial<EmbedLimits> = {},
  delayMs = 1,
) {
  const group = new TestGroup({
    seed,
    network: { delayMs },
    script: (index) => (index === 7 ? { ms: 5, error: 'seven' } : { ms: 5, value: index * 2 }),
  });
  const embedded = await group.start('embedded');
  const givers: TestPeer[] = [];
  for (let i = 0; i < donors; i++) givers.push(await group.start(`donor ${i}`));
  for (const donor of givers) await group.donate(donor);
  await group.joined([embedded, ...givers], donors);
  const lull = lullOf(group, embedded);
  await group.clock.until(() => lull.peers().length > donors, 5_000, 'the view');
  const { page, host, messages } = ports();
  new EmbedHost({
    lull,
    port: host,
    kernel: hostOf(group, embedded),
    exportIdentity: () => Promise.resolve('5'.repeat(64)),
    kept: true,
    analyze: async (request) => analyzeFunctions(request),
    allowances,
  });
  const connection = createPortConnection(page, 'https://lull.example', {
    onEnd: () => undefined,
    runReduce,
  });
  closing.push(() => connection.net.close());
  await group.clock.finish(connection.up);
  return { group, embedded, lull, net: connection.net, page, host, messages, givers };
}

describe('an embedding page', () => {
  it('acknowledges what it has read even if it closes at once, but not what was prefetched', async () => {
    const { group, net, givers } = await served('acknowledge', 1);
    const start = () => net.map('export default (n) => n', { range: [0, 3] });
    const [begun, read] = [start(), start()];
    await group.clock.finish(begun.done.then(() => begun[Symbol.asyncIterator]().next()));
    await group.clock.finish(read.values().then(() => net.close()));
    await expect(net.findJobs()).rejects.toMatchObject({ code: 'aborted' });
    await group.clock.advance(2_000);
    const known = await givers[0]!.kernel.bus.ask(blocksContract.listRetentionRecords, {});
    expect(unwrap(known).body.releases.map(({ job }) => job)).toEqual([read.id]);
  });

  it('waits for a job again after a retry, as the site does', async () => {
    const { group, net, lull } = await served('retry', 1);
    for (const client of [lull, net]) {
      const job = client.map('export default (n) => n', { range: [0, 3] });
      await group.clock.finish(job.done);
      await group.clock.finish(job.pause());
      await group.clock.finish(job.retry([1]));
      expect(await Promise.race([job.done, Promise.resolve(job.activity)])).toEqual({
        kind: 'paused',
      });
      await group.clock.finish(job.resume());
      expect([await group.clock.finish(job.done), job.state]).toEqual(['done', 'done']);
    }
  });

  it('is not disconnected for answering a flood of requests to its service', async () => {
    const { group, net, givers } = await served('flood', 1, {
      messages: { perSecond: 40, burst: 20 },
      calls: { perSecond: 10, burst: 5 },
    });
    const { uri } = await group.clock.finish(net.serve({ echo: { get: (value) => value } }));
    const caller = lullOf(group, givers[0]!);
    const values = Array.from({ length: 50 }, (_, n) => n);
    const replies = values.map((value) => caller.request(`${uri}/echo`, 'get', value));
    expect(await group.clock.finish(Promise.all(replies))).toEqual(values);
  });

  it('stops waiting for its jobs when the connection ends', async () => {
    const { group, net } = await served('disconnect', 0);
    const start = () => net.map('export default (n) => n', { range: [0, 3] });
    const job = start();
    await group.clock.finish(job.ready);
    const ends = Promise.all([job.done, start().done]);
    net.close();
    expect(await group.clock.finish(ends)).toEqual(['queued', 'failed']);
    expect(job.activity).toEqual({ kind: 'unknown', message: expect.stringContaining('closed') });
  });

  it('is sent a new job without the cost of its earlier ones', async () => {
    const { group, net, lull, messages } = await served('history', 1);
    const run = async (client: Pick<typeof net, 'map'>) => {
      const job = client.map('export default (n) => n', { range: [0, 3] });
      await group.clock.finish(job.values());
      await group.clock.advance(60_000);
      return job.id;
    };
    const earlier = await run(net);
    const reads = vi.spyOn(lull.job(earlier)!, 'progress', 'get');
    messages.length = 0;
    const later = [await run(net), await run(lull)];
    expect(reads).not.toHaveBeenCalled();
    expect(JSON.stringify(messages)).not.toContain(earlier);
    const ids = [earlier, ...later].toReversed();
    expect(net.jobs().map(({ id }) => id)).toEqual(ids);
  });

  it('no longer lists a job that it has deleted', async () => {
    const { group, net } = await served('delete', 1);
    const job = net.map('export default (n) => n', { range: [0, 3] }, { open: true });
    await group.clock.finish(job.delete());
    expect([net.jobs(), net.job(job.id), await job.done]).toEqual([[], undefined, 'cancelled']);
  });

  it('refuses an instance that the port would strip of its class, wherever it is passed', async () => {
    const { group, net } = await served('embed instances', 2);
    const box = new (class Box {
      side = 3;
      get area() {
        return this.side ** 2;
      }
    })();
    const open = net.map((n: unknown) => n, [], { open: true });
    for (const send of [
      () => net.map((n: unknown) => n, [{ box }]).ready,
      () => net.map((n: number) => n, [1], { args: { box } }).ready,
      () => open.append([{ box }]),
      () => net.wrap((n: unknown) => n)({ box }),
      () => net.app('ab'.repeat(32)).call({ box }),
    ])
      await expect(group.clock.finish<unknown>(send())).rejects.toThrow(/class Box .*\.box\.$/);
  });

  it('can append many times before the job is ready', async () => {
    const { group, net } = await served('embed early appends', 1);
    const job = net.map((n) => n, [0], { open: true });
    const indices = Array.from({ length: 40 }, (_, i) => i + 1);
    expect(await group.clock.finish(Promise.all(indices.map((n) => job.append([n]))))).toEqual(
      indices,
    );
  });

  it('makes calls transient', async () => {
    const { group, embedded, net } = await served('embed transient', 1);
    const double = net.wrap((n: number) => 2 * n, {
      expiresAt: new Date(group.clock.wall() + 3_600_000),
    });
    expect(await group.clock.finish(double(0))).toBe(0);
    const reply = await embedded.kernel.bus.ask(ledgerContract.listJobs, {});
    expect(unwrap(reply).body.jobs[0]!.manifest.transient).toBe(true);
  });

  it('runs a map, follows it, and reads results in order, as completed and one by one', async () => {
    const { group, net, lull } = await served('embed map', 2);
    const job = net.map((n: number) => 2 * n, [0, 1, 2, 3, 4, 5], {
      name: 'doubles',
      args: { by: 2 },
    });
    expect([job.state, job.id, job.args]).toEqual(['uploading', '', { by: 2 }]);
    let changes = 0;
    job.subscribe(() => changes++);
    await group.clock.finish(job.ready);
    expect(await group.clock.finish(job.values())).toEqual([0, 2, 4, 6, 8, 10]);
    expect(await group.clock.finish(job.done)).toBe('done');
    expect(changes).toBeGreaterThan(1);
    expect(job.progress).toMatchObject({ items: 6, committed: 6, failed: 0 });
    const completed: number[] = [];
    const reading = (async () => {
      for await (const { index } of job.asCompleted()) completed.push(index);
    })();
    await group.clock.finish(reading);
    expect(completed.toSorted((a, b) => a - b)).toEqual([0, 1, 2, 3, 4, 5]);
    expect(await group.clock.finish(job.reduce((sum, value) => sum + (value as number), 0))).toBe(
      30,
    );
    expect(net.jobs()).toEqual([job]);
    expect(net.job(job.id)).toBe(job);
    expect(net.self).toEqual(lull.self);
    expect(net.peers()).toHaveLength(3);
    expect(net.groups()).toEqual(lull.groups());
    expect(net.groups()[0]).toMatchObject({ self: true, group: net.self.group });
    expect((await group.clock.finish(job.source())).code).toContain('2 * n');
  });

  it('receives a failed item with its remote stack', async () => {
    const { group, net } = await served('embed failure', 2);
    const job = net.map('export default (n) => n', { range: [0, 9] });
    const error = (await group.clock.finish(
      job.values().catch((caught: unknown) => caught),
    )) as AggregateError;
    expect(error.errors).toEqual([
      expect.objectContaining({
        name: 'ItemError',
        index: 7,
        message: expect.stringContaining('Item 7: '),
      }),
    ]);
    await expect(group.clock.finish(job.reduce((sum) => sum, 0))).rejects.toMatchObject({
      name: 'ItemError',
      index: 7,
    });
  });

  it('sends long lists in chunks, and gets an error for an unsendable value', async () => {
    const { group, net } = await served('embed lists', 1);
    const job = net.map(
      'export default (n) => n',
      Array.from({ length: 12_000 }, (_, index) => index),
    );
    await group.clock.finish(job.ready);
    await group.clock.until(() => job.progress.items === 12_000, 5_000, 'the items');
    const bad = net.map('export default (n) => n', [
      ...Array.from({ length: 6_000 }, () => 0),
      () => 1,
    ] as number[]);
    await expect(group.clock.finish(bad.ready)).rejects.toMatchObject({
      code: 'bad-input',
      message: 'Item 6000 cannot be sent: a function.',
    });
    expect(bad.state).toBe('failed');
  });

  it('maps over the rows of a table, and over files', async () => {
    const { group, net } = await served('embed tables', 1);
    const rows = net.map('export default (row) => row', {
      table: new Blob(['a;b\n1;0,5\n2;\n']),
      separator: ';',
    });
    await group.clock.finish(rows.ready);
    expect(await group.clock.finish(rows.inputs(0, 5))).toEqual([
      { a: 1, b: 0.5 },
      { a: 2, b: null },
    ]);
    const files = net.map('export default (file) => file', { files: [new File(['ACGT'], 'a.fa')] });
    await group.clock.finish(files.ready);
    const [file] = (await group.clock.finish(files.inputs(0, 1))) as Blob[];
    expect(await file!.text()).toBe('ACGT');
    await expect(
      group.clock.finish(net.map('export default (n) => n', { table: 'a;b\nx;1,234' }).ready),
    ).rejects.toMatchObject({
      code: 'bad-input',
      message: expect.stringContaining('Say so with decimal'),
    });
  });

  it("stops listening to a job's signal when the job ends", async () => {
    const { group, net } = await served('embed late abort', 2);
    const abort = new AbortController();
    const job = net.map('export default (n) => n', { range: [0, 3] }, { signal: abort.signal });
    await group.clock.finish(job.values());
    abort.abort();
    await group.clock.advance(5_000);
    expect([job.state, getEventListeners(abort.signal, 'abort')]).toEqual(['done', []]);
  });

  it('cancels a job by its signal, before and after submission', async () => {
    const { group, net, embedded, lull } = await served('embed abort', 2, {}, 250);
    const early = new AbortController();
    const late = new AbortController();
    const first = net.map(
      'export default (n) => n',
      { range: [0, 100_000] },
      { signal: early.signal },
    );
    const second = net.map(
      'export default (n) => n',
      { range: [0, 100_000] },
      { signal: late.signal },
    );
    // The jobs are created here; other peers acknowledge them half a second later.
    await group.clock.until(() => lull.jobs().length === 2, 30_000, 'the jobs');
    early.abort();
    await expect(group.clock.finish(first.ready)).rejects.toMatchObject({ code: 'aborted' });
    await group.clock.finish(second.ready);
    late.abort();
    expect(await group.clock.finish(second.done)).toBe('cancelled');
    expect(
      await Promise.all(
        lull.jobs().map(async ({ id }) => (await group.summary(embedded, id as never))?.state),
      ),
    ).toEqual(['cancelled', 'cancelled']);
  });

  it('cannot donate or find the jobs of other identities', async () => {
    const { group, net, givers, embedded } = await served('embed theirs', 1);
    const theirs = await group.clock.finish(
      lullOf(group, givers[0]!).submit({
        name: 'theirs',
        code: 'export default (n) => n',
        inputs: { range: [0, 5] },
      }),
    );
    await expect(net.donate(true)).rejects.toMatchObject({ code: 'refused' });
    await expect(group.clock.finish(net.find(theirs.id))).rejects.toMatchObject({
      code: 'refused',
    });
    expect(await group.summary(embedded, theirs.id as never)).toBeDefined();
    expect([net.jobs(), net.job(theirs.id)]).toEqual([[], undefined]);
    await expect(
      group.clock.finish(net.usage({ submitter: theirs.submitter })),
    ).rejects.toMatchObject({ code: 'refused' });
  });

  it('is refused every operation on the job of another identity', async () => {
    const { group, page, messages, givers } = await served('embed by id', 1);
    const theirs = await group.clock.finish(
      lullOf(group, givers[0]!).submit({
        name: 'theirs',
        code: 'export default (n) => n',
        inputs: { range: [0, 5] },
      }),
    );
    page.postMessage({ t: 'call', id: 900, method: 'source', job: theirs.id, args: [] });
    const options = { order: 'input', encoded: false, partial: false };
    page.postMessage({ t: 'open', id: 901, job: theirs.id, ...options });
    page.postMessage({ t: 'pull', id: 901, max: 10 });
    const spec = { code: 'export default (n) => n', inputs: { results: theirs.id } };
    page.postMessage({ t: 'call', id: 902, method: 'start', job: null, args: [1, spec] });
    const copy = { ...spec, inputs: { job: theirs.id } };
    page.postMessage({ t: 'call', id: 903, method: 'start', job: null, args: [2, copy] });
    await group.clock.until(
      () => messages.filter(({ t }) => t === 'fault').length >= 4,
      5_000,
      'the refusals',
    );
    expect(messages.filter(({ t }) => t === 'fault')).toMatchObject(
      [900, 901, 902, 903].map(() => ({ fault: { code: 'not-found' } })),
    );
  });

  it('is disconnected for an invalid message, or for too many', async () => {
    for (const [seed, send] of [
      [
        'malformed',
        (page: Port) =>
          page.postMessage({ t: 'call', id: 1, method: 'donate', job: null, args: [true] }),
      ],
      [
        'flood',
        (page: Port) => Array.from({ length: 60 }, (_, n) => page.postMessage({ t: 'ping', n })),
      ],
    ] as const) {
      const { group, page, messages, net } = await served(seed, 0, {
        messages: { perSecond: 1, burst: 50 },
      });
      send(page);
      await group.clock.until(() => messages.some(({ t }) => t === 'refused'), 1_000, 'the end');
      await expect(net.find('0'.repeat(64))).rejects.toMatchObject({ name: 'LullError' });
    }
  });

  it('is delayed when it exceeds a rate or concurrency limit', async () => {
    const { group, net } = await served('embed rates', 0, {
      costly: { perSecond: 1, burst: 2 },
      putsAtOnceMax: 1,
    });
    const began = group.clock.now();
    const puts = await group.clock.finish(
      Promise.all(['a', 'b', 'c', 'd'].map((text) => net.put(text, { name: `${text}.txt` }))),
    );
    expect(group.clock.now() - began).toBeGreaterThanOrEqual(2_000);
    expect(await (await group.clock.finish(net.get(puts[3]!))).text()).toBe('d');
    expect(await group.clock.finish(net.exportIdentity())).toBe('5'.repeat(64));
  });

  it('has all pending calls rejected when the connection closes', async () => {
    const { net } = await served('embed close', 0);
    const job = net.map('export default (n) => n', { range: [0, 5] });
    const waiting = job.values();
    net.close();
    await expect(waiting).rejects.toMatchObject({ code: 'aborted' });
    expect(job.state).toBe('failed');
  });
});

it('an embedded kernel has no sandbox and no information about the machine', async () => {
  expect(await noSandbox.open({} as never, { event: () => undefined })).toEqual(
    failure('refused', 'An embedded page cannot run job code.'),
  );
  expect(stubMachine).toMatchObject({ cores: 1, memoryMiB: null });
  expect(stubMachine.signals).toBeUndefined();
});

it('names the nearest option when it refuses an unknown one', async () => {
  const { group, net } = await served('unknown options', 0);
  for (const [call, nearest] of [
    [() => net.host('code', { acess: 'invited' } as never), 'access'],
    [() => net.put('data', { expires: new Date() } as never), 'expiresAt'],
    [() => net.usage({ mnoth: '2030-01' } as never), 'month'],
    [() => net.map('code', { table: 'a', seperator: ';' } as never).ready, 'separator'],
  ] as const)
    await expect(group.clock.finish<unknown>(call())).rejects.toThrow(`Did you mean "${nearest}"?`);
});
