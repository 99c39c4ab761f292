import * as v from 'valibot';
import { expect, test } from 'vitest';
import {
  Dispatcher,
  pendingPerServiceMax,
  subscriptionsPerPeerMax,
  type RemoteSender,
} from './dispatcher.ts';
import { type Caller, SecurityManager } from './security-manager.ts';
import { groupId, makePeerId, type PeerId } from '../lib/ids.ts';
import { failure, FaultError, success, type Outcome } from '../lib/outcome.ts';
import { contract, operation } from '../protocol/contract.ts';
import type { Message } from '../protocol/transport/message.ts';
import { bufferIndex, empty, natural } from '../protocol/schemas.ts';
import { makeUri } from '../protocol/transport/uri.ts';
import { WithBuffers, type Service } from '../platform/service.ts';
import { MemoryNetwork } from './testing/memory-transport.ts';
import { seededRandom } from './testing/seeded-random.ts';
import { testSigner } from './testing/test-crypto.ts';
import { testPlatform } from './testing/test-kernel.ts';
import { VirtualClock } from './testing/virtual-clock.ts';

const deskContract = contract({
  name: 'desk',
  operations: {
    getPapers: operation(
      'papers/get',
      'member',
      v.strictObject({ data: bufferIndex }),
      v.strictObject({ data: bufferIndex }),
    ),
    queryPapers: operation(
      'papers/query',
      'member',
      v.strictObject({ n: natural }),
      v.strictObject({ n: natural }),
    ),
    lookupPapers: operation('papers/lookup', 'member', empty, empty),
    deletePapers: operation('papers/delete', 'local', empty, empty),
    dropPapers: operation('papers/drop', 'member', empty, empty),
    submitPapers: operation('papers/submit', 'member', empty, empty),
  },
  publishes: { count: v.strictObject({ n: natural }) },
  memberPublications: ['count'],
});

function setUp() {
  const clock = new VirtualClock();
  const { platform, reports } = testPlatform({
    name: 'ada',
    clock,
    transport: new MemoryNetwork(clock, seededRandom('none')).transport(),
  });
  const { identity } = platform.signer;
  const self = {
    identity,
    network: 'public',
    peer: makePeerId(identity, new Uint8Array(8)),
    group: () => groupId('0'.repeat(32)),
  };
  const security = new SecurityManager(identity);
  const dispatcher = new Dispatcher(platform, security, self);
  const bus = dispatcher.bus('test');
  const context = dispatcher.context(deskContract);
  const desk: Service<typeof deskContract> = {
    contract: deskContract,
    handlers: {
      getPapers: ({ data }, call) => new WithBuffers({ data: 0 }, [call.buffers[data]!]),
      queryPapers: ({ n }) => ({ n: n + 1 }),
      lookupPapers: () => new Promise(() => undefined),
      deletePapers: () => ({}),
      dropPapers: () => {
        throw new FaultError('conflict', 'Somebody else owns it.');
      },
      submitPapers: () => {
        throw new Error('a bug');
      },
    },
    start: () => undefined,
  };
  const registered = dispatcher.register(desk);
  const signer = testSigner('bob');
  const bob: Caller = {
    peer: makePeerId(signer.identity, new Uint8Array(8)),
    identity: signer.identity,
    local: false,
  };
  const message = (more: Partial<Message['header']> = {}, body: unknown = { n: 1 }): Message => ({
    header: {
      id: 1,
      to: makeUri('g', self.peer, 'desk', 'papers'),
      from: makeUri('g', bob.peer, 'test'),
      verb: 'query',
      binding: 'msgpack',
      buffers: [],
      deadline: 1_000,
      trace: '0'.repeat(16),
      ...more,
    },
    body,
  });
  return {
    clock,
    reports,
    self,
    security,
    dispatcher,
    bus,
    context,
    desk,
    registered,
    bob,
    message,
  };
}

const codeOf = (outcome: Outcome<unknown>) => (outcome.ok ? 'ok' : outcome.fault.code);

test('two services of one tab exchange 64 MiB without a copy', async () => {
  const { bus } = setUp();
  const large = new Uint8Array(64 * 1024 * 1024);
  const answer = await bus.ask(deskContract.getPapers, { data: 0 }, { buffers: [large] });
  if (!answer.ok) throw new Error(answer.fault.message);
  expect(answer.value.buffers[0]).toBe(large);
  expect(answer.value.buffers[0]!.buffer === large.buffer).toBe(true);
});

test('a local request waits for a slow service, until the kernel stops', async () => {
  const { clock, bus, dispatcher } = setUp();
  const codes: string[] = [];
  void bus.ask(deskContract.lookupPapers, {}).then((reply) => codes.push(codeOf(reply)));
  await clock.advance(60_000);
  expect(codes).toEqual([]);
  dispatcher.abortRequests();
  await clock.advance(1);
  expect(codes).toEqual(['unreachable']);
});

test('every local failure is a typed fault', async () => {
  const { clock, bus, dispatcher, reports } = setUp();
  expect(codeOf(await bus.ask({ ...deskContract.queryPapers, service: 'attic' }, { n: 1 }))).toBe(
    'unknown-uri',
  );
  expect(
    codeOf(await bus.ask({ ...deskContract.queryPapers, resource: 'drawers' }, { n: 1 })),
  ).toBe('unknown-uri');
  expect(codeOf(await bus.ask({ ...deskContract.queryPapers, verb: 'upsert' }, { n: 1 }))).toBe(
    'unknown-uri',
  );
  expect(
    codeOf(await bus.ask({ ...deskContract.queryPapers, resource: 'toString' }, { n: 1 })),
  ).toBe('unknown-uri');
  expect(codeOf(await bus.ask(deskContract.dropPapers, {}))).toBe('conflict');
  expect(
    codeOf(await clock.finish(bus.ask(deskContract.lookupPapers, {}, { timeoutMs: 100 }))),
  ).toBe('too-late');
  expect(
    codeOf(
      await bus.ask(
        deskContract.getPapers,
        { data: 0 },
        { buffers: Array.from({ length: 65 }, () => new Uint8Array(1)) },
      ),
    ),
  ).toBe('too-large');
  expect(
    codeOf(
      await bus.ask(
        deskContract.queryPapers,
        { n: 1 },
        { peer: makePeerId(testSigner('x').identity, new Uint8Array(8)) },
      ),
    ),
  ).toBe('unreachable');
  expect(reports).toEqual([]);
  expect(codeOf(await bus.ask(deskContract.submitPapers, {}))).toBe('internal');
  expect(reports).toMatchObject([{ level: 'bug' }]);
  expect(codeOf(await bus.ask(deskContract.queryPapers, { n: 1 }))).toBe('ok');
  expect(dispatcher.uris.names()).toEqual(['desk']);
});

test('a remote message is validated, and limited to member access', async () => {
  const { dispatcher, bob, message, self, security } = setUp();
  const receive = async (more?: Partial<Message['header']>, body?: unknown) =>
    codeOf(await dispatcher.receive(message(more, body), bob));
  expect(await receive()).toBe('ok');
  expect(await receive({}, { n: -1 })).toBe('malformed');
  expect(await receive({}, { n: 1, more: true })).toBe('malformed');
  expect(await receive({}, null)).toBe('malformed');
  expect(await receive({ to: 'lull://g' as never })).toBe('malformed');
  expect(await receive({ to: `http://g/${self.peer}/desk` as never })).toBe('malformed');
  expect(await receive({ to: makeUri('g', bob.peer, 'desk', 'papers') })).toBe('unknown-uri');
  expect(await receive({ to: makeUri('g', self.peer, 'desk') })).toBe('unknown-uri');
  expect(await receive({ to: makeUri('g', self.peer, 'desk', '__proto__') })).toBe('unknown-uri');
  expect(await receive({ to: makeUri('g', 'group', 'desk', 'papers') })).toBe('ok');
  expect(await receive({ verb: 'delete' }, {})).toBe('refused');
  security.setDenied([bob.identity]);
  expect(await receive()).toBe('refused');
});

test('a service refuses requests beyond its limit, and recovers', async () => {
  const { clock, bus } = setUp();
  const waiting = Array.from({ length: pendingPerServiceMax }, () =>
    bus.ask(deskContract.lookupPapers, {}, { timeoutMs: 100 }),
  );
  expect(codeOf(await bus.ask(deskContract.queryPapers, { n: 1 }))).toBe('overloaded');
  await clock.finish(Promise.all(waiting));
});

test('a subscriber gets the latest value, then each change, and nothing after cancelling', async () => {
  const { clock, bus, context } = setUp();
  context.publish('count', { n: 1 });
  context.publish('count', { n: 2 });
  const seen: number[] = [];
  const cancel = bus.watch(deskContract, 'count', ({ n }) => seen.push(n));
  await clock.advance(0);
  context.publish('count', { n: 3 });
  expect(seen).toEqual([2]);
  await clock.advance(0);
  context.publish('count', { n: 4 });
  cancel();
  await clock.advance(0);
  expect(seen).toEqual([2, 3]);
});

test('a subscriber that throws is reported and affects no others', async () => {
  const { clock, bus, context, reports } = setUp();
  const seen: number[] = [];
  bus.watch(deskContract, 'count', () => {
    throw new Error('mine');
  });
  bus.watch(deskContract, 'count', ({ n }) => seen.push(n));
  context.publish('count', { n: 1 });
  await clock.advance(0);
  expect(seen).toEqual([1]);
  expect(reports).toMatchObject([{ level: 'bug' }]);
});

test('a remote subscriber gets updates until it is gone', async () => {
  const { clock, dispatcher, context, bob, message, self } = setUp();
  const pushed: unknown[] = [];
  let reply: Outcome<never> | ReturnType<typeof success> = success({ body: {}, buffers: [] });
  const remote: RemoteSender = {
    send: (_, push) => {
      pushed.push(push.body);
      return Promise.resolve(reply as never);
    },
    anyPeer: () => undefined,
  };
  dispatcher.connect(remote);
  const subscribe = (verb: 'subscribe' | 'unsubscribe', publication: string, notify: string) =>
    dispatcher.receive(
      message({ verb, to: makeUri('g', self.peer, 'desk', publication) }, { notify }),
      bob,
    );
  expect(codeOf(await subscribe('subscribe', 'rumours', '1'))).toBe('unknown-uri');
  expect(codeOf(await subscribe('subscribe', 'count', '../1'))).toBe('malformed');
  expect(codeOf(await subscribe('subscribe', 'count', '1'))).toBe('ok');
  context.publish('count', { n: 1 });
  await clock.advance(0);
  expect(pushed).toEqual([{ n: 1 }]);
  reply = failure('unreachable', 'gone');
  context.publish('count', { n: 2 });
  await clock.advance(0);
  context.publish('count', { n: 3 });
  await clock.advance(0);
  expect(pushed).toEqual([{ n: 1 }, { n: 2 }]);
  reply = success({ body: {}, buffers: [] });
  for (let i = 0; i < subscriptionsPerPeerMax; i++)
    expect(codeOf(await subscribe('subscribe', 'count', `${i}`))).toBe('ok');
  expect(codeOf(await subscribe('subscribe', 'count', '999999'))).toBe('overloaded');
  expect(codeOf(await subscribe('subscribe', 'count', '5'))).toBe('ok');
  expect(codeOf(await subscribe('unsubscribe', 'count', '5'))).toBe('ok');
  expect(codeOf(await subscribe('subscribe', 'count', '999999'))).toBe('ok');
});

test('"self" resolves to this tab, and "group" to any peer that offers the service', async () => {
  const { bus, dispatcher, bob } = setUp();
  const asked: PeerId[] = [];
  expect(codeOf(await bus.ask(deskContract.queryPapers, { n: 1 }, { peer: 'self' }))).toBe('ok');
  expect(codeOf(await bus.ask(deskContract.queryPapers, { n: 1 }, { peer: 'group' }))).toBe('ok');
  const attic = { ...deskContract.queryPapers, service: 'attic' };
  expect(codeOf(await bus.ask(attic, { n: 1 }, { peer: 'group' }))).toBe('unreachable');
  dispatcher.connect({
    send: (peer) => {
      asked.push(peer);
      return Promise.resolve(success({ body: { n: 2 }, buffers: [] }));
    },
    anyPeer: () => bob.peer,
  });
  expect(codeOf(await bus.ask(attic, { n: 1 }, { peer: 'group' }))).toBe('ok');
  expect(asked).toEqual([bob.peer]);
});

test('a remote response that violates the contract is malformed', async () => {
  const { bus, dispatcher, bob } = setUp();
  dispatcher.connect({
    send: () => Promise.resolve(success({ body: { n: 'many' }, buffers: [] })),
    anyPeer: () => undefined,
  });
  expect(codeOf(await bus.ask(deskContract.queryPapers, { n: 1 }, { peer: bob.peer }))).toBe(
    'malformed',
  );
});

test('only local code registers services, each name once, and never a reserved name', () => {
  const { dispatcher, desk, registered, bob } = setUp();
  expect(registered).toMatchObject({ ok: true, value: { name: 'desk' } });
  expect(codeOf(dispatcher.register(desk))).toBe('conflict');
  const named = (name: string) => ({
    ...desk,
    contract: { ...deskContract, name: name as 'desk' },
  });
  for (const name of ['network', 'kernel', 'self', 'group', 'notify'])
    expect(codeOf(dispatcher.register(named(name)))).toBe('refused');
  expect(codeOf(dispatcher.registerOwn(named('network')))).toBe('ok');
  for (const name of ['', 'Desk', '../desk', 'a'.repeat(65)])
    expect(codeOf(dispatcher.register(named(name)))).toBe('malformed');
  expect(
    codeOf(
      dispatcher.uris.register(bob, 'spy', () =>
        Promise.resolve(success({ body: {}, buffers: [] })),
      ),
    ),
  ).toBe('refused');
  const unnamed = dispatcher.uris.register({ ...bob, local: true }, undefined, () =>
    Promise.resolve(success({ body: {}, buffers: [] })),
  );
  expect(unnamed.ok && unnamed.value.name).toMatch(/^service-\d+$/);
  if (registered.ok) registered.value.remove();
  expect(codeOf(dispatcher.register(desk))).toBe('ok');
});
