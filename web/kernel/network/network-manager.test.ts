import * as v from 'valibot';
import { expect, test } from 'vitest';
import type { PeerId } from '../../lib/ids.ts';
import { foreignLinkIdleMs, linksMax } from '../../protocol/limits.ts';
import { contract, operation } from '../../protocol/contract.ts';
import { networkContract } from '../../protocol/contracts/network.ts';
import { bufferIndex, empty, listOf, natural } from '../../protocol/schemas.ts';
import { WithBuffers, type ServiceFactory } from '../../platform/service.ts';
import { MemoryNetwork, type MemoryNetworkOptions } from '../testing/memory-transport.ts';
import { seededRandom } from '../testing/seeded-random.ts';
import { testKernel, type TestKernel } from '../testing/test-kernel.ts';
import { VirtualClock } from '../testing/virtual-clock.ts';
import { clockContract } from '../../protocol/contracts/clock.ts';

/** A test service that stores its input, echoes requests, and may respond slowly. */
const shelfContract = contract({
  name: 'shelf',
  operations: {
    insertThings: operation(
      'things/insert',
      'member',
      v.strictObject({ data: listOf(bufferIndex, 64) }),
      v.strictObject({ lengths: listOf(natural, 64) }),
    ),
    getThings: operation(
      'things/get',
      'member',
      v.strictObject({ bytes: natural }),
      v.strictObject({ data: bufferIndex }),
    ),
    queryThings: operation(
      'things/query',
      'member',
      v.strictObject({ text: v.string() }),
      v.strictObject({ text: v.string() }),
    ),
    /** Replies with the request's buffers. */
    replaceThings: operation('things/replace', 'member', empty, empty),
    /** Never responds. */
    lookupThings: operation('things/lookup', 'member', empty, empty),

    getSecrets: operation('secrets/get', 'local', empty, empty),
    insertNews: operation('news/insert', 'local', v.strictObject({ text: v.string() }), empty),
  },
  publishes: { news: v.strictObject({ text: v.string() }) },
  memberPublications: ['news'],
});

const shelf: ServiceFactory<typeof shelfContract> = (context) => ({
  contract: shelfContract,
  handlers: {
    insertThings: (_, call) => ({ lengths: call.buffers.map((buffer) => buffer.length) }),
    getThings: ({ bytes }) => new WithBuffers({ data: 0 }, [pattern(bytes)]),
    queryThings: ({ text }) => ({ text }),
    replaceThings: (_, call) => new WithBuffers({}, call.buffers),
    lookupThings: () => new Promise(() => undefined),
    getSecrets: () => ({}),
    insertNews: ({ text }) => {
      context.publish('news', { text });
      return {};
    },
  },
  start: () => undefined,
});

const pattern = (bytes: number) =>
  Uint8Array.from({ length: bytes }, (_, i) => (i * 31 + (i >> 8)) & 255);

async function tabs(names: readonly string[], options: MemoryNetworkOptions = {}) {
  const clock = new VirtualClock();
  const net = new MemoryNetwork(clock, seededRandom('network'), options);
  const kernels: Record<string, TestKernel> = {};
  for (const name of names) {
    kernels[name] = await clock.finish(
      testKernel({ name, clock, transport: net.transport(), services: { shelf } }),
    );
  }
  const link = async (a: string, b: string) => {
    const outcome = await clock.finish(
      kernels[a]!.bus.ask(networkContract.connect, { peer: kernels[b]!.self.peer }),
    );
    if (!outcome.ok) throw new Error(outcome.fault.message);
    await clock.advance(50);
  };
  const linksOf = async (name: string): Promise<PeerId[]> => {
    const outcome = await kernels[name]!.bus.ask(networkContract.listLinks, {});
    return outcome.ok ? outcome.value.body.links.map(({ peer }) => peer) : [];
  };
  return { clock, net, kernels, link, linksOf };
}

test('a remote service is called by URI like a local one', async () => {
  const { clock, kernels } = await tabs(['ada', 'bob']);
  const { ada, bob } = kernels as { ada: TestKernel; bob: TestKernel };
  const ask = (peer?: PeerId) =>
    ada.bus.ask(shelfContract.queryThings, { text: 'hello' }, peer === undefined ? {} : { peer });
  expect(await clock.finish(ask(bob.self.peer))).toEqual(await clock.finish(ask()));
  const time = await clock.finish(ada.bus.ask(clockContract.getTime, {}, { peer: bob.self.peer }));
  expect(time.ok && time.value.body).toBeGreaterThan(1_000);
  const heard: string[] = [];
  const cancel = ada.bus.watch(shelfContract, 'news', ({ text }) => heard.push(text), {
    peer: bob.self.peer,
  });
  await clock.advance(100);
  await bob.bus.ask(shelfContract.insertNews, { text: 'one' });
  await bob.bus.ask(shelfContract.insertNews, { text: 'two' });
  await clock.advance(100);
  cancel();
  await bob.bus.ask(shelfContract.insertNews, { text: 'three' });
  await clock.advance(100);
  expect(heard).toEqual(['one', 'two']);
});

test('a one-way message is delivered without a response, also by relay and when refused', async () => {
  const { clock, kernels, link } = await tabs(['ada', 'bob', 'cy']);
  const { ada, bob, cy } = kernels as { ada: TestKernel; bob: TestKernel; cy: TestKernel };
  await link('ada', 'bob');
  await link('bob', 'cy');
  await clock.advance(1_000);
  const bytesOf = async (of: TestKernel) => {
    const links = await of.bus.ask(networkContract.listLinks, {});
    return links.ok
      ? links.value.body.links.map(({ bytesIn, bytesOut }) => ({ in: bytesIn, out: bytesOut }))[0]!
      : { in: 0, out: 0 };
  };
  const before = { ada: await bytesOf(ada), cy: await bytesOf(cy) };
  ada.bus.tell(shelfContract.queryThings, { text: 'hello' }, bob.self.peer);
  ada.bus.tell(shelfContract.getSecrets, {}, bob.self.peer);
  ada.bus.tell(shelfContract.queryThings, { text: 'hello' }, cy.self.peer);
  await clock.advance(10_000);
  const after = { ada: await bytesOf(ada), cy: await bytesOf(cy) };
  expect(after.ada.out).toBeGreaterThan(before.ada.out);
  expect(after.ada.in).toBe(before.ada.in);
  expect(after.cy.in).toBeGreaterThan(before.cy.in);
  expect(after.cy.out).toBe(before.cy.out);
});

test('small buffers travel in their frame, and arrive with memory of their own', async () => {
  const { clock, net, kernels } = await tabs(['ada', 'bob']);
  const { ada, bob } = kernels as { ada: TestKernel; bob: TestKernel };
  const buffers = [pattern(3), pattern(0), pattern(1_000)];
  const echo = () =>
    clock.finish(ada.bus.ask(shelfContract.replaceThings, {}, { peer: bob.self.peer, buffers }));
  await echo();
  let messages = 0;
  net.intercept = (message) => {
    messages++;
    return message;
  };
  const reply = await echo();
  const echoed = reply.ok ? reply.value.buffers : [];
  expect([echoed, messages]).toEqual([buffers, 2]);
  expect(echoed.map(({ buffer }) => buffer.byteLength)).toEqual([3, 0, 1_000]);
});

test('buffers arrive byte for byte, empty ones too, in both directions', async () => {
  const { clock, kernels } = await tabs(['ada', 'bob']);
  const { ada, bob } = kernels as { ada: TestKernel; bob: TestKernel };
  const peer = bob.self.peer;
  const put = await clock.finish(
    ada.bus.ask(
      shelfContract.insertThings,
      { data: [0, 1, 2, 3] },
      { peer, buffers: [pattern(0), pattern(3_000_000), pattern(0), pattern(70_000)] },
    ),
  );
  expect(put).toMatchObject({ ok: true, value: { body: { lengths: [0, 3_000_000, 0, 70_000] } } });
  const got = await clock.finish(
    ada.bus.ask(shelfContract.getThings, { bytes: 2_500_001 }, { peer }),
  );
  expect(got.ok && Buffer.compare(got.value.buffers[0]!, pattern(2_500_001))).toBe(0);
  expect(
    await clock.finish(
      ada.bus.ask(shelfContract.insertThings, { data: [0] }, { peer, buffers: [pattern(0)] }),
    ),
  ).toMatchObject({
    ok: true,
    value: { body: { lengths: [0] } },
  });
});

test('unknown names, refusals, bad requests and missed deadlines are typed faults, and the tab keeps working', async () => {
  const { clock, kernels } = await tabs(['ada', 'bob']);
  const { ada, bob } = kernels as { ada: TestKernel; bob: TestKernel };
  const peer = bob.self.peer;
  const nowhere = { ...shelfContract.queryThings, service: 'nowhere' };
  const code = async (work: Promise<{ ok: boolean; fault?: { code: string } }>) =>
    (await clock.finish(work)).fault?.code;
  expect(await code(ada.bus.ask(nowhere, { text: '' }, { peer }))).toBe('unknown-uri');
  expect(await code(ada.bus.ask(shelfContract.getSecrets, {}, { peer }))).toBe('refused');
  expect(await code(ada.bus.ask(shelfContract.queryThings, { text: 7 as never }, { peer }))).toBe(
    'malformed',
  );
  expect(await code(ada.bus.ask(shelfContract.lookupThings, {}, { peer, timeoutMs: 300 }))).toBe(
    'too-late',
  );
  expect(
    await code(ada.bus.ask(shelfContract.queryThings, { text: 'x'.repeat(5_000_000) }, { peer })),
  ).toBe('too-large');
  expect(
    await code(ada.bus.ask(shelfContract.queryThings, { text: (() => 1) as never }, { peer })),
  ).toBe('malformed');
  expect(
    await code(
      ada.bus.ask(
        shelfContract.insertThings,
        { data: [] },
        { peer, buffers: [new Uint8Array(64 * 1024 * 1024 + 1)] },
      ),
    ),
  ).toBe('too-large');
  expect(
    await code(ada.bus.ask(shelfContract.queryThings, { text: 'still here' }, { peer })),
  ).toBeUndefined();
  expect([...ada.reports, ...bob.reports].filter(({ level }) => level === 'bug')).toEqual([]);
});

test('a body larger than a channel message is fragmented and reassembled', async () => {
  const { clock, kernels } = await tabs(['ada', 'bob'], {
    messageBytesMax: 64 * 1024,
    bytesPerMs: 10_000,
  });
  const { ada, bob } = kernels as { ada: TestKernel; bob: TestKernel };
  const text = 'abcdefgh'.repeat(400_000);
  const answers = await clock.finish(
    Promise.all(
      ['before', text, 'after'].map((one) =>
        ada.bus.ask(shelfContract.queryThings, { text: one }, { peer: bob.self.peer }),
      ),
    ),
  );
  expect(answers.map((answer) => answer.ok && answer.value.body.text.length)).toEqual([
    6,
    text.length,
    5,
  ]);
});

test('requests beyond the limit are refused immediately, and responses free capacity', async () => {
  const { clock, kernels } = await tabs(['ada', 'bob']);
  const { ada, bob } = kernels as { ada: TestKernel; bob: TestKernel };
  const peer = bob.self.peer;
  await clock.finish(ada.bus.ask(shelfContract.queryThings, { text: '' }, { peer }));
  const many = Array.from({ length: 600 }, () =>
    ada.bus.ask(shelfContract.lookupThings, {}, { peer, timeoutMs: 1_000 }),
  );
  const codes = (await clock.finish(Promise.all(many))).map((answer) =>
    answer.ok ? 'ok' : answer.fault.code,
  );
  expect(codes.filter((code) => code === 'too-late')).toHaveLength(512);
  expect(codes.filter((code) => code === 'overloaded')).toHaveLength(88);
  expect(
    await clock.finish(ada.bus.ask(shelfContract.queryThings, { text: 'room' }, { peer })),
  ).toMatchObject({ ok: true });
});

test('pending calls fail as unreachable as soon as their link closes', async () => {
  const { clock, kernels, net } = await tabs(['ada', 'bob'], { noticeMs: 200 });
  const { ada, bob } = kernels as { ada: TestKernel; bob: TestKernel };
  const peer = bob.self.peer;
  await clock.finish(ada.bus.ask(shelfContract.queryThings, { text: '' }, { peer }));
  const startedAt = clock.now();
  const waiting = ada.bus.ask(shelfContract.lookupThings, {}, { peer, timeoutMs: 60_000 });
  net.crash(peer);
  expect(await clock.finish(waiting)).toMatchObject({ ok: false, fault: { code: 'unreachable' } });
  expect(clock.now() - startedAt).toBeLessThan(300);
  expect(
    await clock.finish(
      ada.bus.ask(shelfContract.queryThings, { text: '' }, { peer, timeoutMs: 1_000 }),
    ),
  ).toMatchObject({
    ok: false,
    fault: { code: 'unreachable' },
  });
});

test('a peer whose links keep dropping is redialled with backoff, until a link is stable', async () => {
  const { clock, kernels, net } = await tabs(['ada', 'bob']);
  const { ada, bob } = kernels as { ada: TestKernel; bob: TestKernel };
  const peer = bob.self.peer;
  const call = async () =>
    (await clock.finish(ada.bus.ask(shelfContract.queryThings, { text: '' }, { peer }))).ok;
  /** Drops the link, and returns the whole seconds until a call gets through again. */
  const dropAndRedial = async () => {
    net.drop(ada.self.peer, peer);
    const droppedAt = clock.now();
    do await clock.advance(100);
    while (!(await call()));
    return Math.floor((clock.now() - droppedAt) / 1_000);
  };
  expect(await call()).toBe(true);
  const waited: number[] = [];
  for (let drops = 0; drops < 6; drops++) waited.push(await dropAndRedial());
  expect(waited).toEqual([0, 1, 2, 4, 8, 8]);
  await clock.advance(5_000);
  expect([await dropAndRedial(), await dropAndRedial()]).toEqual([0, 0]);
});

test('a leaving tab sends a bye, and causes no warning', async () => {
  const { clock, kernels, linksOf, link } = await tabs(['ada', 'bob']);
  await link('ada', 'bob');
  await clock.finish(kernels['bob']!.stop());
  await clock.advance(500);
  expect(await linksOf('ada')).toEqual([]);
  expect(kernels['ada']!.reports).toEqual([]);
});

test('sending 8 MiB over a slow link respects the send window, and small buffers overtake', async () => {
  const { clock, kernels, net } = await tabs(['ada', 'bob'], { bytesPerMs: 4_000 });
  const { ada, bob } = kernels as { ada: TestKernel; bob: TestKernel };
  const peer = bob.self.peer;
  await clock.finish(ada.bus.ask(shelfContract.queryThings, { text: '' }, { peer }));
  let most = 0;
  const watching = clock.after(0, function look() {
    most = Math.max(most, net.bufferedBytes());
    clock.after(5, look);
  });
  const order: string[] = [];
  const large = ada.bus.ask(
    shelfContract.insertThings,
    { data: [0] },
    { peer, buffers: [pattern(8 * 1024 * 1024)], timeoutMs: 30_000 },
  );
  void large.then(() => order.push('large'));
  await clock.advance(50);
  const small = ada.bus.ask(
    shelfContract.insertThings,
    { data: [0] },
    { peer, buffers: [pattern(1_000)], timeoutMs: 30_000 },
  );
  void small.then(() => order.push('small'));
  expect(await clock.finish(large)).toMatchObject({
    ok: true,
    value: { body: { lengths: [8 * 1024 * 1024] } },
  });
  watching();
  expect(order).toEqual(['small', 'large']);
  expect(most).toBeGreaterThan(256 * 1024);
  expect(most).toBeLessThan(1024 * 1024 + 2 * 64 * 1024);
});

test('transfers that make progress do not time out, in either direction or concurrently', async () => {
  const { clock, kernels } = await tabs(['ada', 'bob'], { bytesPerMs: 100 });
  const { ada, bob } = kernels as { ada: TestKernel; bob: TestKernel };
  const options = { peer: bob.self.peer, timeoutMs: 2_000 };
  const bytes = pattern(1024 * 1024);
  const put = () =>
    ada.bus.ask(shelfContract.insertThings, { data: [0] }, { ...options, buffers: [bytes] });
  const get = () => ada.bus.ask(shelfContract.getThings, { bytes: bytes.length }, options);
  const answers = await clock.finish(
    Promise.all([put(), get(), put(), get(), put(), get()]),
    60_000,
  );
  expect(answers.map(({ ok }) => ok)).toEqual(Array.from({ length: 6 }, () => true));
  const got = answers[5]!;
  expect(got.ok && got.value.buffers[0]).toEqual(bytes);
  // Thirty seconds' worth each way.
  expect(clock.now()).toBeGreaterThan(30_000);
});

test('once its buffers are sent, a call times out normally despite other traffic', async () => {
  const { clock, kernels } = await tabs(['ada', 'bob'], { bytesPerMs: 100 });
  const { ada, bob } = kernels as { ada: TestKernel; bob: TestKernel };
  const peer = bob.self.peer;
  const unanswered = ada.bus.ask(
    shelfContract.lookupThings,
    {},
    { peer, buffers: [pattern(200_000)], timeoutMs: 2_000 },
  );
  const other = ada.bus.ask(
    shelfContract.insertThings,
    { data: [0] },
    { peer, buffers: [pattern(2 * 1024 * 1024)], timeoutMs: 2_000 },
  );
  expect(await clock.finish(unanswered)).toMatchObject({ ok: false, fault: { code: 'too-late' } });
  expect(clock.now()).toBeLessThan(10_000);
  expect(await clock.finish(other)).toMatchObject({ ok: true });
  expect(clock.now()).toBeGreaterThan(20_000);
});

test.each([
  ['heard', 10],
  ['silent', 30],
])('a link that has stopped sending to a %s peer is closed after %i s', async (peer, seconds) => {
  const { clock, kernels, net, link, linksOf } = await tabs(['ada', 'bob'], { noticeMs: 600_000 });
  const { ada, bob } = kernels as { ada: TestKernel; bob: TestKernel };
  const call = (from: TestKernel, to: TestKernel) =>
    void from.bus.ask(shelfContract.queryThings, { text: '' }, { peer: to.self.peer });
  await link('ada', 'bob');
  await clock.advance(10_000);
  net.cut(ada.self.peer, bob.self.peer, 'one-way');
  call(ada, bob);
  const isOpen: boolean[] = [];
  for (let second = 0; second <= seconds; second++) {
    if (peer === 'heard') call(bob, ada);
    await clock.advance(1_000);
    await ada.bus.ask(networkContract.pruneLinks, {});
    isOpen.push((await linksOf('ada')).length > 0);
  }
  expect(isOpen.indexOf(false)).toBe(seconds);
});

test('a link whose data leaves its channel but never arrives is closed', async () => {
  const { clock, kernels, net, link, linksOf } = await tabs(['ada', 'bob'], { noticeMs: 600_000 });
  const { ada, bob } = kernels as { ada: TestKernel; bob: TestKernel };
  await link('ada', 'bob');
  net.linksOf(ada.self.peer)[0]!.muted = true;
  const options = { peer: bob.self.peer, buffers: [pattern(100_000)] };
  void ada.bus.ask(shelfContract.insertThings, { data: [0] }, options);
  for (let second = 0; second <= 30; second++) {
    expect(await linksOf('ada')).toHaveLength(1);
    await clock.advance(1_000);
    await ada.bus.ask(networkContract.pruneLinks, {});
  }
  expect(await linksOf('ada')).toEqual([]);
});

test('a trickling transfer counts as stalled', async () => {
  const { clock, kernels } = await tabs(['ada', 'bob'], {
    bytesPerMs: 0.5,
    messageBytesMax: 65_536,
  });
  const { ada, bob } = kernels as { ada: TestKernel; bob: TestKernel };
  const options = { peer: bob.self.peer, timeoutMs: 40_000, buffers: [pattern(1024 * 1024)] };
  const put = ada.bus.ask(shelfContract.insertThings, { data: [0] }, options);
  const startedAt = clock.now();
  expect(await clock.finish(put, 200_000)).toMatchObject({
    ok: false,
    fault: { code: 'too-late' },
  });
  expect(clock.now() - startedAt).toBeLessThan(90_000);
});

test('a transfer is stopped when its caller times out, and the link keeps working', async () => {
  const { clock, kernels, net } = await tabs(['ada', 'bob'], { bytesPerMs: 1_000 });
  const { ada, bob } = kernels as { ada: TestKernel; bob: TestKernel };
  const peer = bob.self.peer;
  const getting = ada.bus.ask(
    shelfContract.getThings,
    { bytes: 16 * 1024 * 1024 },
    { peer, timeoutMs: 2_000 },
  );
  await clock.advance(1_000);
  net.cut(peer, ada.self.peer, 'one-way');
  expect(await clock.finish(getting)).toMatchObject({ ok: false, fault: { code: 'too-late' } });
  net.heal();
  const startedAt = clock.now();
  expect(
    await clock.finish(ada.bus.ask(shelfContract.getThings, { bytes: 100_000 }, { peer })),
  ).toMatchObject({ ok: true });
  expect(clock.now() - startedAt).toBeLessThan(3_000);
});

test('buffers beyond the inbound limit of a link are refused, and later ones are accepted', async () => {
  const { clock, kernels } = await tabs(['ada', 'bob'], { bytesPerMs: 100_000 });
  const { ada, bob } = kernels as { ada: TestKernel; bob: TestKernel };
  const peer = bob.self.peer;
  const block = new Uint8Array(60 * 1024 * 1024);
  const put = () =>
    ada.bus.ask(
      shelfContract.insertThings,
      { data: [0] },
      { peer, buffers: [block], timeoutMs: 60_000 },
    );
  const answers = await clock.finish(Promise.all([put(), put(), put()]), 120_000);
  expect(answers.map((answer) => (answer.ok ? 'ok' : answer.fault.code)).toSorted()).toEqual([
    'ok',
    'ok',
    'overloaded',
  ]);
  expect(await clock.finish(put(), 120_000)).toMatchObject({ ok: true });
});

test('tabs without a direct link communicate through a common neighbour, including buffers', async () => {
  const { clock, kernels, net, link, linksOf } = await tabs(['ada', 'bob', 'cyd']);
  const { ada, bob, cyd } = kernels as { ada: TestKernel; bob: TestKernel; cyd: TestKernel };
  await link('ada', 'bob');
  await link('bob', 'cyd');
  net.cut(ada.self.peer, cyd.self.peer);
  const peer = cyd.self.peer;
  const first = await clock.finish(
    ada.bus.ask(shelfContract.queryThings, { text: 'over bob' }, { peer }),
  );
  expect(first).toMatchObject({ ok: true, value: { body: { text: 'over bob' } } });
  const put = await clock.finish(
    ada.bus.ask(
      shelfContract.insertThings,
      { data: [0, 1] },
      { peer, buffers: [pattern(30_000), pattern(0)] },
    ),
  );
  expect(put).toMatchObject({ ok: true, value: { body: { lengths: [30_000, 0] } } });
  const got = await clock.finish(
    ada.bus.ask(shelfContract.getThings, { bytes: 700_000 }, { peer }),
  );
  expect(got.ok && Buffer.compare(got.value.buffers[0]!, pattern(700_000))).toBe(0);
  // Large buffers try a direct link first, and fall back to the relay.
  const large = ada.bus.ask(
    shelfContract.insertThings,
    { data: [0] },
    { peer, buffers: [pattern(200_000)], timeoutMs: 20_000 },
  );
  expect(await clock.finish(large)).toMatchObject({
    ok: true,
    value: { body: { lengths: [200_000] } },
  });
  expect(await linksOf('ada')).toEqual([bob.self.peer]);
  const heard: string[] = [];
  ada.bus.watch(shelfContract, 'news', ({ text }) => heard.push(text), { peer });
  await clock.advance(100);
  await cyd.bus.ask(shelfContract.insertNews, { text: 'through bob' });
  await clock.advance(100);
  expect(heard).toEqual(['through bob']);
});

test('a call fails immediately if the relay cannot forward it', async () => {
  const { clock, kernels, net, link } = await tabs(['ada', 'bob', 'cyd']);
  const { ada, bob, cyd } = kernels as { ada: TestKernel; bob: TestKernel; cyd: TestKernel };
  await link('ada', 'bob');
  await link('bob', 'cyd');
  net.cut(ada.self.peer, cyd.self.peer);
  // Bob loses cyd, and ada does not know yet.
  await bob.bus.ask(networkContract.disconnect, { peer: cyd.self.peer });
  const startedAt = clock.now();
  const answer = await clock.finish(
    ada.bus.ask(shelfContract.queryThings, { text: '' }, { peer: cyd.self.peer, timeoutMs: 5_000 }),
  );
  expect(answer).toMatchObject({ ok: false, fault: { code: 'unreachable' } });
  expect(clock.now() - startedAt).toBeLessThan(100);
});

test('a large message dials a direct link even if a relay is available', async () => {
  const { clock, kernels, link, linksOf } = await tabs(['ada', 'bob', 'cyd']);
  const { ada, cyd } = kernels as { ada: TestKernel; cyd: TestKernel };
  await link('ada', 'bob');
  await link('bob', 'cyd');
  expect(
    await clock.finish(
      ada.bus.ask(
        shelfContract.insertThings,
        { data: [0] },
        { peer: cyd.self.peer, buffers: [pattern(200_000)] },
      ),
    ),
  ).toMatchObject({ ok: true });
  expect(await linksOf('ada')).toContain(cyd.self.peer);
});

test('simultaneous dials leave both tabs with the same link, and lose no message', async () => {
  const { clock, kernels, net, linksOf } = await tabs(['ada', 'bob']);
  const { ada, bob } = kernels as { ada: TestKernel; bob: TestKernel };
  const asks = [
    ...Array.from({ length: 20 }, (_, i) =>
      ada.bus.ask(shelfContract.queryThings, { text: `${i}` }, { peer: bob.self.peer }),
    ),
    ...Array.from({ length: 20 }, (_, i) =>
      bob.bus.ask(shelfContract.queryThings, { text: `${i}` }, { peer: ada.self.peer }),
    ),
  ];
  const answers = await clock.finish(Promise.all(asks));
  expect(answers.every((answer) => answer.ok)).toBe(true);
  expect(net.openLinks).toBe(2);
  const more = ada.bus.ask(shelfContract.getThings, { bytes: 3_000_000 }, { peer: bob.self.peer });
  expect(await clock.finish(more)).toMatchObject({ ok: true });
  await clock.advance(10_000);
  expect(net.openLinks).toBe(1);
  expect(await linksOf('ada')).toEqual([bob.self.peer]);
  expect(await linksOf('bob')).toEqual([ada.self.peer]);
  expect(
    await clock.finish(
      bob.bus.ask(shelfContract.queryThings, { text: 'still' }, { peer: ada.self.peer }),
    ),
  ).toMatchObject({
    ok: true,
  });
  expect([...ada.reports, ...bob.reports]).toEqual([]);
});

test('a subscription is renewed when its link reopens', async () => {
  const { clock, kernels, link } = await tabs(['ada', 'bob']);
  const { ada, bob } = kernels as { ada: TestKernel; bob: TestKernel };
  await link('ada', 'bob');
  const heard: string[] = [];
  ada.bus.watch(shelfContract, 'news', ({ text }) => heard.push(text), { peer: bob.self.peer });
  await clock.advance(50);
  await bob.bus.ask(networkContract.disconnect, { peer: ada.self.peer });
  await clock.advance(2_000);
  await link('bob', 'ada');
  await bob.bus.ask(shelfContract.insertNews, { text: 'again' });
  await clock.advance(100);
  expect(heard.at(-1)).toBe('again');
});

test('the name "network" is reserved, and links are published on every change', async () => {
  const { clock, kernels, link } = await tabs(['ada', 'bob']);
  const { ada, bob } = kernels as { ada: TestKernel; bob: TestKernel };
  const seen: number[] = [];
  ada.bus.watch(networkContract, 'links', ({ links }) => seen.push(links.length));
  await link('ada', 'bob');
  await ada.bus.ask(networkContract.disconnect, { peer: bob.self.peer });
  await clock.advance(1_000);
  expect(seen).toEqual([1, 0]);
  expect(
    await clock.finish(ada.bus.ask(networkContract.listLinks, {}, { peer: bob.self.peer })),
  ).toMatchObject({
    ok: false,
    fault: { code: 'refused' },
  });
  const group = 'a'.repeat(32) as never;
  await ada.bus.ask(networkContract.setGroup, { group });
  expect(ada.self.group()).toBe(group);
});

/** A hub whose only pinned peer is `member`. */
async function star(others: readonly string[]) {
  const world = await tabs(['hub', 'member', ...others]);
  const { kernels, clock, link } = world;
  const peerOf = (name: string) => kernels[name]!.self.peer;
  const hub = kernels['hub']!.bus;
  await hub.ask(networkContract.pinLinks, {
    members: [peerOf('member')],
    bridgeEnds: [],
  });
  await link('member', 'hub');
  const call = (from: string, to = 'hub', timeoutMs = 5_000) =>
    clock.finish(
      kernels[from]!.bus.ask(
        shelfContract.queryThings,
        { text: 'ping' },
        { peer: peerOf(to), timeoutMs },
      ),
    );
  const callPending = (from: string) =>
    void kernels[from]!.bus.ask(
      shelfContract.lookupThings,
      {},
      { peer: peerOf('hub'), timeoutMs: 600_000 },
    );
  return { ...world, hub, peerOf, call, callPending };
}

test('an idle on-demand link is closed, but not one with a heartbeat or a pending call', async () => {
  const { clock, hub, call, callPending, linksOf, peerOf } = await star([
    'idle',
    'heartbeat',
    'pending',
  ]);
  callPending('pending');
  await call('idle');
  for (let ms = 0; ms < 3 * foreignLinkIdleMs; ms += 5_000) {
    await call('heartbeat');
    await clock.advance(5_000);
    await hub.ask(networkContract.pruneLinks, {});
    expect(await linksOf('hub')).toContain(peerOf('heartbeat'));
  }
  expect(await linksOf('hub')).toEqual(['member', 'pending', 'heartbeat'].map(peerOf));
});

test('a tab serves 400 callers by evicting its least recently used idle links', async () => {
  const callers = Array.from({ length: 400 }, (_, i) => `caller ${i}`);
  const { clock, call, callPending, linksOf, peerOf } = await star(['pending', ...callers]);
  callPending('pending');
  for (const caller of callers) {
    await clock.advance(20);
    expect(await call(caller)).toMatchObject({ ok: true });
  }
  expect(await linksOf('hub')).toEqual(
    ['member', 'pending', ...callers.slice(2 - linksMax)].map(peerOf),
  );
  expect(await call('hub', callers[0])).toMatchObject({ ok: true });
});

test('a tab whose links are all busy refuses more, even when they arrive together', async () => {
  const callers = Array.from({ length: linksMax + 10 }, (_, i) => `caller ${i}`);
  const { clock, call, callPending, linksOf } = await star(['late', ...callers]);
  for (const wave of [callers.slice(0, 50), callers.slice(50)]) {
    for (const caller of wave) callPending(caller);
    await clock.advance(2_000);
  }
  expect(await linksOf('hub')).toHaveLength(linksMax);
  expect(await call('late')).toMatchObject({ ok: false });
});

test('on-demand peers dial each other instead of relaying, and long calls take a direct link', async () => {
  const { kernels, call, link, linksOf, peerOf } = await star(['ada', 'bob']);
  await kernels['bob']!.bus.ask(networkContract.pinLinks, {
    members: [peerOf('hub')],
    bridgeEnds: [],
  });
  await link('ada', 'hub');
  await link('bob', 'hub');
  await call('bob', 'ada');
  expect(await call('bob', 'member')).toMatchObject({ ok: true });
  expect(await linksOf('bob')).toEqual(['hub', 'ada'].map(peerOf));
  await call('bob', 'member', foreignLinkIdleMs);
  expect(await linksOf('bob')).toContain(peerOf('member'));
});

test('a call does not depend on a relay in another group, which may have crashed unnoticed', async () => {
  const { kernels, net, call, link, peerOf } = await star(['ada']);
  await kernels['ada']!.bus.ask(networkContract.pinLinks, {
    members: [],
    bridgeEnds: [peerOf('hub')],
  });
  await link('ada', 'hub');
  net.crash(peerOf('hub'));
  expect(await call('ada', 'member')).toMatchObject({ ok: true });
});
