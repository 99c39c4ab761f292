// Tests NAT traversal: the ICE settings, STUN responses and TURN credentials.
import { createSocket, Socket, type RemoteInfo } from 'node:dgram';
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import os from 'node:os';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { optionsFromEnvironment } from '../options-from-environment.ts';
import { stunResponse } from './stun-server.ts';
import { serverUnderTest, type ServerUnderTest } from '../testing/server-under-test.ts';

const started: { close(): unknown }[] = [];
afterEach(async () => {
  await Promise.all(started.splice(0).map((each) => each.close()));
});
async function serve(...args: Parameters<typeof serverUnderTest>): Promise<ServerUnderTest> {
  const server = await serverUnderTest(...args);
  started.push(server);
  return server;
}
const here = { host: null, port: null, publicPort: null };
const configOf = async (server: ServerUnderTest) =>
  (await (await server.get('/config.json')).json()) as { stunPort: number | null };

// RFC 5769, 2.2 and 2.3: the addresses and their XORed forms.
const transaction = 'b7e7a701bc34d686fa87dfae';
const request = Buffer.from(`000100002112a442${transaction}`, 'hex');

describe('a STUN response', () => {
  test.each([
    ['192.0.2.1', '0101000c2112a442', '002000080001a147e112a643'],
    ['::ffff:192.0.2.1', '0101000c2112a442', '002000080001a147e112a643'],
    [
      '2001:db8:1234:5678:11:2233:4455:6677',
      '010100182112a442',
      '002000140002a1470113a9faa5d3f179bc25f4b5bed2b9d9',
    ],
  ])('maps the source address %s', (address, head, attribute) => {
    expect(stunResponse(request, { address, port: 32_853 })?.toString('hex')).toBe(
      `${head}${transaction}${attribute}`,
    );
  });

  test.each([
    ['a shorter message', request.subarray(0, 19)],
    ['nothing', Buffer.alloc(0)],
    ['an answer', Buffer.from(`010100002112a442${transaction}`, 'hex')],
    ['another cookie', Buffer.from(`0001000021120000${transaction}`, 'hex')],
    ['a length that is not its own', Buffer.from(`000100082112a442${transaction}`, 'hex')],
    [
      'a query for a name',
      Buffer.from('12340100000100000000000003777777076578616d706c6503636f6d0000010001', 'hex'),
    ],
  ])('is not sent for %s', (_, message) => {
    expect(stunResponse(message, { address: '192.0.2.1', port: 1 })).toBeUndefined();
  });
});

describe('the server', () => {
  test('ignores a STUN request from port 0, and survives a send that throws', async () => {
    // Only a raw socket can send from port 0, so the server's socket is handed the event.
    const bind = vi.spyOn(Socket.prototype, 'bind');
    onTestFinished(() => bind.mockRestore());
    const server = await serve({}, { stun: here });
    const receiveFrom = (port: number) =>
      (bind.mock.contexts[0] as Socket).emit('message', request, { address: '127.0.0.1', port });
    receiveFrom(0);
    expect(server.reports).toEqual([]);
    vi.spyOn(bind.mock.contexts[0] as Socket, 'send').mockImplementation(() => {
      throw new Error('bad destination');
    });
    receiveFrom(server.port);
    expect(server.reports).toEqual(['STUN: Error: bad destination']);
  });

  test('serves STUN on its HTTP port number, advertises that port, and rate-limits requests', async () => {
    const server = await serve({ stunRate: { burst: 3, perSecond: 0 } }, { stun: here });
    expect(await configOf(server)).toMatchObject({ stunPort: server.port, turn: false });
    const client = createSocket('udp4');
    started.push(client);
    const answers: Buffer[] = [];
    client.on('message', (answer) => answers.push(answer));
    client.bind(0, '127.0.0.1');
    await once(client, 'listening');
    for (let i = 0; i < 5; i++) client.send(request, server.port, '127.0.0.1');
    await expect.poll(() => server.metric('lull_refusals_total{reason="stun"}')).toBe(2);
    await expect.poll(() => answers.length).toBe(3);
    expect(answers[0]).toEqual(stunResponse(request, client.address()));
    expect(await server.metric('lull_stun_answers_total')).toBe(3);
  });

  test.each(['0.0.0.0', '::'])('on %s, responds from the address that was asked', async (host) => {
    // Only Linux has further loopback addresses by default.
    const address = process.platform === 'linux' ? '127.0.0.2' : '127.0.0.1';
    const interfaces = vi.spyOn(os, 'networkInterfaces');
    onTestFinished(() => interfaces.mockRestore());
    interfaces.mockReturnValue({ lo: [{ address, family: 'IPv4' } as os.NetworkInterfaceInfo] });
    const { stunPort } = await configOf(await serve({}, { stun: { ...here, host, port: 0 } }));
    const client = createSocket('udp4');
    started.push(client);
    // The second is not listed, like an address that the machine gets later.
    for (const asked of [address, '127.0.0.1']) {
      client.send(request, stunPort!, asked);
      const [, from] = (await once(client, 'message')) as [Buffer, RemoteInfo];
      expect(from.address).toBe(asked);
    }
    await expect(serve({}, { stun: { ...here, host, port: stunPort } })).rejects.toThrow('in use');
  });

  test('runs without STUN if the default port is in use, fails for an explicit one, and advertises the public port', async () => {
    const other = createSocket('udp4');
    started.push(other);
    // The server needs the same number for TCP, whose ports are far more often taken.
    const probe = createServer().listen(0, '127.0.0.1');
    await once(probe, 'listening');
    const { port } = probe.address() as AddressInfo;
    other.bind(port, '127.0.0.1');
    await once(other, 'listening');
    await once(probe.close(), 'close');
    const without = await serve({}, { port, stun: here });
    expect(await configOf(without)).toMatchObject({ stunPort: null });
    expect(without.reports).toEqual([expect.stringContaining(`UDP port ${port} is in use`)]);
    await expect(serve({}, { stun: { ...here, port } })).rejects.toThrow(
      `UDP port ${port} is in use`,
    );
    expect(await configOf(await serve({}, { stun: { ...here, publicPort: 3_478 } }))).toMatchObject(
      { stunPort: 3_478 },
    );
  });

  test('gives each tab its own TURN credentials, or null', async () => {
    expect(await (await (await serve()).get('/turn.json')).json()).toBeNull();
    const server = await serve(
      { turnSeconds: 600 },
      { turn: { urls: ['turn:turn.example.org'], secret: 'north' } },
    );
    expect(await configOf(server)).toMatchObject({ turn: true });
    const ask = async () => (await (await server.get('/turn.json')).json()) as { username: string };
    const [one, other] = [await ask(), await ask()];
    expect(one).toEqual({
      urls: ['turn:turn.example.org'],
      username: expect.stringMatching(/^\d{10}:[\da-f]{12}$/) as unknown,
      // base64 of the 20 bytes of an HMAC-SHA1
      credential: expect.stringMatching(/^[\w+/]{27}=$/) as unknown,
      seconds: 600,
    });
    expect(other.username).not.toBe(one.username);
    const leftSeconds = Number(one.username.split(':')[0]) - Date.now() / 1_000;
    expect(leftSeconds).toBeGreaterThan(590);
    expect(leftSeconds).toBeLessThanOrEqual(600);
  });
});

describe('the settings', () => {
  const turn = { urls: 'turn:t.example', username: 'u', credential: 'c' };
  test.each([
    [{ ...turn, credential: undefined }, 'turn:t.example needs a username and a credential'],
    [{ ...turn, username: '' }, 'turn:t.example needs a username and a credential'],
    [
      { urls: ['stun:s.example', 'turns:t.example'] },
      'turns:t.example needs a username and a credential',
    ],
    [
      { urls: 'stun://s.example' },
      'browsers reject stun://s.example. Example of a valid URL: stun:stun.example.org:3478',
    ],
    [{ urls: 'stun:s.example?transport=udp' }, 'browsers reject'],
    [{ urls: 'stun:s.example:99999' }, 'browsers reject'],
    [{ urls: 'stun:s.example:0' }, 'browsers reject'],
    [{ ...turn, urls: 'turn:t.example?transport=tls' }, 'browsers reject'],
    [{ urls: [] }, 'an entry without urls'],
  ])('rejects ICE_SERVERS with %o, which would break every connection', (server, message) => {
    expect(() => optionsFromEnvironment({ ICE_SERVERS: JSON.stringify([server]) })).toThrow(
      message,
    );
  });

  test.each([
    'stun:s.example',
    'stun:192.0.2.1:3478',
    'stuns:[2001:db8::1]:5349',
    'turn:t.example:80?transport=tcp',
    'turns:t_1.example:443',
  ])('ICE_SERVERS may have %s', (urls) => {
    const servers = [{ ...turn, urls }];
    expect(optionsFromEnvironment({ ICE_SERVERS: JSON.stringify(servers) }).iceServers).toEqual(
      servers,
    );
  });

  test.each([
    [{}, null],
    [{ HOST: '0.0.0.0' }, here],
    [{ HOST: '0.0.0.0', STUN_PORT: 'off' }, null],
    [
      { HOST: '0.0.0.0', STUN_PORT: '3478' },
      { ...here, port: 3_478 },
    ],
    [
      { HOST: '0.0.0.0', STUN_PUBLIC_PORT: '3478' },
      { ...here, publicPort: 3_478 },
    ],
    // The proxy does not forward UDP.
    [{ TRUST_PROXY: '1' }, { ...here, host: '::' }],
    [{ STUN_PORT: '3478' }, { host: '::', port: 3_478, publicPort: null }],
  ])('with %o STUN listens at %o', (environment, stun) => {
    expect(optionsFromEnvironment(environment).stun).toEqual(stun);
  });

  test('adds a TCP URL for a TURN server that names no transport', () => {
    const environment = {
      TURN_SERVERS: 'turn:a.example, turns:b.example:443?transport=tcp',
      TURN_SECRET: 'north',
    };
    expect(optionsFromEnvironment(environment).turn).toEqual({
      urls: ['turn:a.example', 'turn:a.example?transport=tcp', 'turns:b.example:443?transport=tcp'],
      secret: 'north',
    });
    expect(optionsFromEnvironment({}).turn).toBeNull();
  });

  test.each([
    [{ STUN_PORT: 'on' }, 'STUN_PORT must be an integer from 1 to 65535, or "off", not "on".'],
    [
      { STUN_PUBLIC_PORT: '70000' },
      'STUN_PUBLIC_PORT must be an integer from 1 to 65535, not "70000".',
    ],
    [{ TURN_SERVERS: 'turn:a.example' }, 'needs both TURN_SERVERS'],
    [{ TURN_SECRET: 'north' }, 'needs both TURN_SERVERS'],
    [
      { TURN_SERVERS: 'a.example', TURN_SECRET: 'north' },
      'TURN_SERVERS: browsers reject a.example',
    ],
  ])('%o aborts startup with a one-line message', (environment, message) => {
    expect(() => optionsFromEnvironment(environment)).toThrow(message);
  });
});
