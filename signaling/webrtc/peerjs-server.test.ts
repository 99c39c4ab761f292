import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { introductionToken } from '../../web/protocol/signaling/directory.ts';
import {
  TestSocket,
  join,
  connectToPeerServer,
  testPeer,
  tokenOf,
  until,
} from '../testing/client.ts';
import { serverUnderTest, type ServerUnderTest } from '../testing/server-under-test.ts';

let server: ServerUnderTest;
beforeEach(async () => {
  server = await serverUnderTest();
});
afterEach(() => server.close());

const type = (name: string) => (frame: { type?: string }) => frame.type === name;
const open = async (...args: Parameters<typeof connectToPeerServer>) => {
  const client = await connectToPeerServer(...args);
  await client.nextWhere(type('OPEN'), 'OPEN');
  return client;
};

describe('the embedded PeerServer', () => {
  test('relays an offer to its destination with the real sender', async () => {
    const [ann, ben] = [testPeer(), testPeer()];
    const [a, b] = [await open(server.wsUrl, ann), await open(server.wsUrl, ben)];
    a.send({
      type: 'OFFER',
      src: 'somebody else',
      dst: ben.peer,
      payload: { sdp: { type: 'offer', sdp: 'v=0' } },
    });
    expect(await b.nextWhere(type('OFFER'), 'the offer')).toEqual({
      type: 'OFFER',
      src: ann.peer,
      dst: ben.peer,
      payload: { sdp: { type: 'offer', sdp: 'v=0' } },
    });
  });

  test('reserves an id for its owner, even while the owner is offline', async () => {
    const [ann, eve] = [testPeer(), testPeer()];
    const tokens = [
      '',
      'x',
      tokenOf(eve),
      introductionToken(ann.identity, '00'.repeat(64)),
      introductionToken(eve.identity, tokenOf(ann).slice(65)),
    ];
    for (const token of tokens) {
      const squatter = await connectToPeerServer(server.wsUrl, ann, token);
      await squatter.nextWhere(type('ERROR'), 'the refusal');
      expect(await squatter.closed).toBe(4000);
    }
    await open(server.wsUrl, ann);
  });

  test('lets an owner reconnect before the old socket has closed', async () => {
    const [ann, ben] = [testPeer(), testPeer()];
    const old = await open(server.wsUrl, ann);
    const again = await open(server.wsUrl, ann);
    expect(await old.closed).toBe(4001);
    const b = await open(server.wsUrl, ben);
    b.send({ type: 'OFFER', dst: ann.peer, payload: {} });
    await again.nextWhere(type('OFFER'), 'the offer');
  });

  test('notifies the caller when the destination is absent', async () => {
    const [ann, ben] = [testPeer(), testPeer()];
    const full = await serverUnderTest({ absentByteRate: { burst: 200, perSecond: 0 } });
    try {
      const a = await open(full.wsUrl, ann);
      // The first offer is queued in case the peer returns; beyond the quota, the response is
      // immediate.
      a.send({ type: 'OFFER', dst: ben.peer, payload: { a: 'x'.repeat(60) } });
      a.send({ type: 'OFFER', dst: ben.peer, payload: { b: 'x'.repeat(60) } });
      expect(await a.nextWhere(type('EXPIRE'), 'EXPIRE')).toEqual({
        type: 'EXPIRE',
        src: ben.peer,
        dst: ann.peer,
      });
      const b = await open(full.wsUrl, ben);
      expect(await b.nextWhere(type('OFFER'), 'the kept offer')).toMatchObject({
        src: ann.peer,
        payload: { a: 'x'.repeat(60) },
      });
    } finally {
      await full.close();
    }
  });

  test.each([
    ['text that is not JSON', 'not JSON at all'],
    ['null', 'null'],
    ['a made-up type', { type: 'EXPIRE', dst: testPeer().peer }],
    ['no receiver', { type: 'OFFER', payload: {} }],
    ['a binary frame', Buffer.from([1, 2, 3])],
    [
      'nesting that would throw further on',
      `{"type":"OFFER","dst":"${testPeer().peer}","payload":{"a":${'['.repeat(20_000)}${']'.repeat(20_000)}}}`,
    ],
    ['a frame past its size', 'x'.repeat(70_000)],
  ])('disconnects a client that sends %s, and keeps serving the others', async (_what, frame) => {
    const [ann, ben, eve] = [testPeer(), testPeer(), testPeer()];
    const [a, b, e] = [
      await open(server.wsUrl, ann),
      await open(server.wsUrl, ben),
      await open(server.wsUrl, eve),
    ];
    e.send(frame);
    await e.closed;
    a.send({ type: 'HEARTBEAT' });
    a.send({ type: 'ANSWER', dst: ben.peer, payload: {} });
    await b.nextWhere(type('ANSWER'), 'the answer');
    expect(a.isClosed).toBe(false);
  });

  test('rejects other paths and issues no ids', async () => {
    await expect(TestSocket.open(`${server.wsUrl}/peerjs`)).rejects.toThrow('refused with 404');
    expect((await server.get('/peerjs/peerjs/id')).status).toBe(404);
    expect((await server.get('/peerjs/peerjs/peers')).status).toBe(404);
  });

  test('removes a disconnected peer independently of the directory', async () => {
    const ann = testPeer();
    const a = await open(server.wsUrl, ann);
    await join(server.wsUrl, ann);
    a.terminate();
    await until(
      async () => (await server.metric('lull_sockets{endpoint="introductions"}')) === 0,
      'the socket is gone',
    );
    expect(await server.metric('lull_peers')).toBe(1);
    await open(server.wsUrl, ann);
  });
});
