import { connect, type Socket } from 'node:net';
import { afterEach, describe, expect, test } from 'vitest';
import type { ServerLimits } from './limits.ts';
import { optionsFromEnvironment } from './options-from-environment.ts';
import {
  TestSocket,
  join,
  connectToPeerServer,
  testPeer,
  until,
  within,
} from './testing/client.ts';
import { serverUnderTest, type ServerUnderTest } from './testing/server-under-test.ts';

let server: ServerUnderTest;
const start = async (limits: Partial<ServerLimits> = {}, options = {}) =>
  (server = await serverUnderTest(limits, options));
afterEach(() => server.close());

const refusals = (reason: string) => server.metric(`lull_refusals_total{reason="${reason}"}`);

/** A raw TCP connection; `ended` resolves with everything the server sent. */
function raw(port: number, text: string): { socket: Socket; ended: Promise<string> } {
  const socket = connect(port, '127.0.0.1', () => socket.write(text));
  let response = '';
  socket.on('data', (chunk) => (response += chunk.toString()));
  socket.on('error', () => undefined);
  return { socket, ended: new Promise((resolve) => socket.on('close', () => resolve(response))) };
}

describe('the limits', () => {
  test('disconnects a client that floods the directory, while serving others', async () => {
    await start();
    const flooder = await TestSocket.open(`${server.wsUrl}/directory`);
    const member = await join(server.wsUrl, testPeer());
    const other = await join(server.wsUrl, testPeer());
    // A member may send a few useless frames, but not many.
    for (let i = 0; i < 1_000; i++) member.client.send('{}');
    for (let i = 0; i < 1_000; i++) flooder.send('x'.repeat(3_000));
    await within(Promise.all([flooder.closed, member.client.closed]), 4_000, 'the cut');
    await other.client.next('left');
    await join(server.wsUrl, testPeer());
    expect(await refusals('frames')).toBeGreaterThanOrEqual(1);
  });

  test('disconnects a client that floods PeerServer with frames or bytes, while serving others', async () => {
    await start();
    const [ann, ben, eve, mallory] = [testPeer(), testPeer(), testPeer(), testPeer()];
    const [a, b, e, m] = [
      await connectToPeerServer(server.wsUrl, ann),
      await connectToPeerServer(server.wsUrl, ben),
      await connectToPeerServer(server.wsUrl, eve),
      await connectToPeerServer(server.wsUrl, mallory),
    ];
    for (let i = 0; i < 3_000; i++) e.send({ type: 'HEARTBEAT' });
    for (let i = 0; i < 200; i++)
      m.send({ type: 'OFFER', dst: eve.peer, payload: { filler: 'x'.repeat(60_000) } });
    a.send({ type: 'OFFER', dst: ben.peer, payload: {} });
    await b.nextWhere((frame) => frame.type === 'OFFER', 'the offer');
    await within(Promise.all([e.closed, m.closed]), 4_000, 'the cut');
    expect(await refusals('frames')).toBe(1);
    expect(await refusals('bytes')).toBe(1);
  });

  test('pings count as frames', async () => {
    await start({ directoryFrameRate: { burst: 10, perSecond: 1 } });
    const pinger = await TestSocket.open(`${server.wsUrl}/directory`);
    for (let i = 0; i < 50; i++) pinger.socket.ping();
    await within(pinger.closed, 4_000, 'the cut');
    expect(await refusals('frames')).toBe(1);
  });

  test('an oversized frame closes only its own socket', async () => {
    await start();
    const member = await join(server.wsUrl, testPeer());
    const other = await TestSocket.open(`${server.wsUrl}/directory`);
    other.send('x'.repeat(5_000));
    await within(other.closed, 4_000, 'the cut');
    expect(await refusals('frame-size')).toBe(1);
    expect(member.client.isClosed).toBe(false);
  });

  test('a message of countless fragments closes its socket', async () => {
    await start();
    const other = await TestSocket.open(`${server.wsUrl}/directory`);
    for (let i = 0; i < 1_000; i++) other.socket.send('x', { fin: false });
    await within(other.closed, 4_000, 'the cut');
    expect(await refusals('malformed')).toBe(1);
  });

  test('an invalid WebSocket frame closes only its own socket', async () => {
    await start();
    const member = await join(server.wsUrl, testPeer());
    const handshake =
      'GET /directory HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n';
    const { socket, ended } = raw(server.port, handshake);
    await new Promise((resolve) => socket.once('data', resolve));
    socket.write(Buffer.alloc(2_000, 0xff));
    await within(ended, 4_000, 'the cut');
    expect(await refusals('malformed')).toBe(1);
    expect(member.client.isClosed).toBe(false);
  });

  test('disconnects a client that misses pings, and notifies its group', async () => {
    await start({ pingEveryMs: 60 });
    const [ann, ben] = [testPeer(), testPeer()];
    const witness = await join(server.wsUrl, ann);
    const frozen = await join(server.wsUrl, ben);
    // The connection stays open but unread, as when the network is lost.
    (frozen.client.socket as unknown as { _socket: Socket })._socket.pause();
    expect(await witness.client.next('left')).toEqual({ type: 'left', peer: ben.peer });
    expect(await refusals('half-open')).toBe(1);
    expect(witness.client.isClosed).toBe(false);
  });

  test('limits sockets per address, and frees a slot when one closes', async () => {
    await start({ socketsPerAddressMax: 2 });
    const first = await TestSocket.open(`${server.wsUrl}/directory`);
    await TestSocket.open(`${server.wsUrl}/directory`);
    await expect(TestSocket.open(`${server.wsUrl}/directory`)).rejects.toThrow('refused with 429');
    first.close();
    await until(
      async () => (await server.metric('lull_sockets{endpoint="directory"}')) === 1,
      'one socket is left',
    );
    await TestSocket.open(`${server.wsUrl}/directory`);
    expect(await refusals('sockets-address')).toBe(1);
    await TestSocket.open(`${server.wsUrl}/directory`).catch(() => undefined);
    expect(server.reports).toEqual([expect.stringContaining('SOCKETS_PER_ADDRESS_MAX')]);
  });

  test('logs advice about a proxy when TRUST_PROXY is unset', async () => {
    await start({ socketsPerAddressMax: 0 });
    await expect(
      TestSocket.open(`${server.wsUrl}/directory`, { headers: { 'X-Forwarded-For': '192.0.2.1' } }),
    ).rejects.toThrow('429');
    expect(server.reports).toEqual([expect.stringContaining('TRUST_PROXY=1')]);
  });

  test('uses the last X-Forwarded-For entry behind a trusted proxy', async () => {
    await start({ socketsPerAddressMax: 1 }, { proxyHops: 1 });
    const from = (forwarded: string) =>
      TestSocket.open(`${server.wsUrl}/directory`, { headers: { 'X-Forwarded-For': forwarded } });
    await from('10.0.0.9, 192.0.2.1');
    await from('192.0.2.2');
    await expect(from('10.0.0.8, 192.0.2.1')).rejects.toThrow('refused with 429');
  });

  test('tells visitors apart behind two proxies', async () => {
    const { proxyHops } = optionsFromEnvironment({ TRUST_PROXY: '2' });
    await start({ socketsPerAddressMax: 1 }, { proxyHops });
    const from = (forwarded: string) =>
      TestSocket.open(`${server.wsUrl}/directory`, { headers: { 'X-Forwarded-For': forwarded } });
    await from('192.0.2.1, 198.51.100.7');
    await from('192.0.2.2, 198.51.100.7');
    await from('192.0.2.3');
    await expect(from('10.0.0.8, 192.0.2.1, 198.51.100.7')).rejects.toThrow('refused with 429');
    expect(server.reports).toEqual([expect.stringContaining('TRUST_PROXY=3')]);
  });

  test('limits the total number of sockets', async () => {
    await start({ socketsMax: 1 });
    await TestSocket.open(`${server.wsUrl}/directory`);
    await expect(connectToPeerServer(server.wsUrl, testPeer())).rejects.toThrow('refused with 503');
  });

  test('refuses other origins unless they are listed', async () => {
    await start({}, { origins: ['https://lab.example'] });
    const from = (origin: string) => TestSocket.open(`${server.wsUrl}/directory`, { origin });
    await expect(from('https://evil.example')).rejects.toThrow('refused with 403');
    await expect(from('null')).rejects.toThrow('refused with 403');
    expect(server.reports).toEqual([
      expect.stringContaining(
        `Refused a page from https://evil.example, because this site is http://127.0.0.1:`,
      ),
    ]);
    await from(`http://127.0.0.1:${server.port}`);
    await from('https://lab.example');
  });

  test('limits connections per address', async () => {
    await start({ connectionsPerAddressMax: 3 });
    const held = Array.from({ length: 3 }, () => raw(server.port, 'GET / HTTP/1.1\r\n'));
    await Promise.all(
      held.map(({ socket }) => new Promise((resolve) => socket.once('connect', resolve))),
    );
    expect(
      await within(
        raw(server.port, 'GET /health HTTP/1.1\r\nHost: x\r\n\r\n').ended,
        4_000,
        'the end',
      ),
    ).toBe('');
    for (const { socket } of held) socket.destroy();
    await until(
      async () => (await refusals('connections-address').catch(() => 0)) >= 1,
      'the refusal is counted',
    );
  });

  test('closes an unused preconnection without a response', async () => {
    await start({ headersMs: 200 });
    expect(await within(raw(server.port, '').ended, 4_000, 'the end')).toBe('');
  });

  test('responds 408 to slow headers and closes the connection', async () => {
    await start({ headersMs: 200 });
    const response = await within(
      raw(server.port, 'GET / HTTP/1.1\r\nHost: x\r\nX-Slow: ').ended,
      4_000,
      'the end',
    );
    expect(response).toMatch(/^HTTP\/1\.1 408 /);
    expect((await server.get('/health')).status).toBe(200);
  });

  test('accepts the cookies of a parent domain, and responds 431 to huge headers', async () => {
    await start();
    const statusWith = async (bytes: number) =>
      (await server.get('/health', { headers: { Cookie: 'x'.repeat(bytes) } })).status;
    expect([await statusWith(20_000), await statusWith(9_000)]).toEqual([431, 200]);
  });

  test.each([
    [0, 'timeout=5'],
    [1, 'timeout=125'],
  ])('behind %i proxies, offers keep-alive with %s', async (proxyHops, expected) => {
    await start({}, { proxyHops });
    expect((await server.get('/health')).headers.get('keep-alive')).toBe(expected);
  });

  test('logs advice about a proxy that drops the Upgrade header', async () => {
    await start();
    const stripped =
      'GET /directory HTTP/1.1\r\nHost: x\r\nConnection: close\r\nSec-WebSocket-Key: a\r\n\r\n';
    await raw(server.port, stripped).ended;
    await raw(server.port, stripped).ended;
    expect(server.reports).toEqual([expect.stringContaining('forward WebSockets')]);
  });

  test('survives garbage', async () => {
    await start();
    for (const text of ['\0\x01garbage\r\n\r\n', 'GET / HTTP/9.9\r\n\r\n']) {
      expect(await within(raw(server.port, text).ended, 4_000, 'the end')).toMatch(
        /^HTTP\/1\.1 400 /,
      );
    }
    expect((await server.get('/health')).status).toBe(200);
  });

  test('rate-limits requests per connection', async () => {
    await start({ requestRate: { burst: 3, perSecond: 0 } });
    const request = 'GET /health HTTP/1.1\r\nHost: x\r\n\r\n';
    const response = await within(raw(server.port, request.repeat(5)).ended, 4_000, 'the end');
    expect(response.match(/HTTP\/1\.1 \d+/g)?.slice(0, 4)).toEqual([
      'HTTP/1.1 200',
      'HTTP/1.1 200',
      'HTTP/1.1 200',
      'HTTP/1.1 429',
    ]);
  });

  test.each([
    ['a trusted proxy each have their own limit', 1, [200, 200, 200, 429]],
    ['an unknown proxy share one limit', 0, [200, 429]],
  ])('visitors on one connection of %s', async (_, proxyHops, statuses) => {
    await start({ requestRate: { burst: 1, perSecond: 0 } }, { proxyHops });
    const requests = [1, 2, 3, 1].map(
      (n) => `GET /health HTTP/1.1\r\nHost: x\r\nX-Forwarded-For: 192.0.2.${n}\r\n\r\n`,
    );
    const response = await within(raw(server.port, requests.join('')).ended, 4_000, 'the end');
    expect(response.match(/(?<=HTTP\/1\.1 )\d+/g)?.map(Number)).toEqual(statuses);
  });

  test('refuses an upgrade that is not a WebSocket handshake', async () => {
    await start();
    const response = await within(
      raw(
        server.port,
        'GET /directory HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n',
      ).ended,
      4_000,
      'the end',
    );
    expect(response).toMatch(/^HTTP\/1\.1 4\d\d /);
  });
});
