// Tests the server as a process: startup, startup errors and shutdown.
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { get } from 'node:https';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join as joinPath, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { startServer } from './server.ts';
import {
  TestSocket,
  join,
  connectToPeerServer,
  testPeer,
  until,
  within,
} from './testing/client.ts';
import { makeSite } from './testing/server-under-test.ts';

const main = fileURLToPath(new URL('./main.ts', import.meta.url));
let site: Awaited<ReturnType<typeof makeSite>>;
beforeAll(async () => {
  site = await makeSite();
});
afterAll(() => site.remove());

const children: ChildProcess[] = [];
afterEach(() => {
  for (const child of children.splice(0)) child.kill('SIGKILL');
});

function launch(env: Record<string, string>) {
  const child = spawn(process.execPath, ['--import', 'tsx', main], {
    env: { ...process.env, SITE_DIRECTORY: site.directory, PORT: '0', ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  children.push(child);
  const output = { out: '', err: '' };
  child.stdout.on('data', (chunk) => (output.out += chunk));
  child.stderr.on('data', (chunk) => (output.err += chunk));
  const ended = once(child, 'close').then(() => child.exitCode);
  const up = new Promise<string>((resolve) => {
    child.stdout.on('data', () => {
      if (output.out.endsWith('\n')) resolve(output.out);
    });
  });
  return { child, output, ended, up: () => within(up, 20_000, 'the first line') };
}

describe('the process', () => {
  test.each(['SIGTERM', 'SIGINT'] as const)(
    'says where it is, and ends on %s with status 0, sockets and all',
    async (signal) => {
      const { child, output, ended, up } = launch({});
      const line = await up();
      expect(line).toMatch(/^Lull is at http:\/\/localhost:\d+\n$/);
      const port = Number(/:(\d+)\n/.exec(line)?.[1]);
      const member = await join(`ws://127.0.0.1:${port}`, testPeer());
      const peer = await connectToPeerServer(`ws://127.0.0.1:${port}`, testPeer());
      child.kill(signal);
      expect(await ended).toBe(0);
      expect(await member.client.closed).toBe(1001);
      expect(await peer.closed).toBe(1001);
      expect(output.err).toBe('');
    },
  );

  test('serves a SITE_DIRECTORY that is a relative path', async () => {
    const [url] = /http\S+/.exec(
      await launch({ SITE_DIRECTORY: relative('.', site.directory) }).up(),
    )!;
    expect(await (await fetch(`${url}/sdk.d.ts`)).text()).toContain('connect');
  });

  test('starts with the settings of the systemd unit in docs/operating/deploying.md', async () => {
    const manual = await readFile(
      new URL('../docs/operating/deploying.md', import.meta.url),
      'utf8',
    );
    const settings = /^Environment=(.*)$/m.exec(manual)![1]!.replace('%i', '0').split(' ');
    const env = Object.fromEntries(
      settings.map((setting) => setting.split('=') as [string, string]),
    );
    expect(await launch({ ...env, STUN_PORT: 'off' }).up()).toContain('Lull is at');
  });

  test('prints a one-line error when it cannot start', async () => {
    const blocker = createServer().listen(0, '127.0.0.1');
    await once(blocker, 'listening');
    const { port } = blocker.address() as { port: number };
    const cases: [Record<string, string>, string][] = [
      [
        { PORT: String(port) },
        `Port ${port} is in use. Stop the other program, or choose another port: --port ${port + 1}\n`,
      ],
      [
        { ICE_SERVERS: 'nonsense' },
        'ICE_SERVERS is not valid JSON. Example: ICE_SERVERS=\'[{"urls":"stun:stun.example.org:3478"}]\'\n',
      ],
      [{ HOST: '192.0.2.1' }, 'HOST=192.0.2.1 is not an address of this machine.\n'],
      [{ TLS_CERT: main, TLS_KEY: main }, 'TLS_CERT and TLS_KEY cannot be used'],
    ];
    for (const [env, message] of cases) {
      const { output, ended } = launch(env);
      expect(await within(ended, 20_000, 'the end')).toBe(1);
      expect(output.err).toContain(message);
      expect(output.err.trimEnd().split('\n')).toHaveLength(1);
      expect(output.out).toBe('');
    }
    blocker.close();
  });
});

describe('a stopped server', () => {
  test('leaves nothing open: no timer, no socket, no listener', async () => {
    const kinds = () =>
      process
        .getActiveResourcesInfo()
        .filter((kind) => /Timeout|TCP|TLS/.test(kind))
        .sort();
    const before = kinds();
    const server = await startServer({
      port: 0,
      host: '127.0.0.1',
      tls: null,
      siteDirectory: site.directory,
      iceServers: [],
      proxyHops: 0,
      origins: [],
      report: () => undefined,
    });
    const url = `ws://127.0.0.1:${server.port}`;
    const clients: TestSocket[] = [
      (await join(url, testPeer())).client,
      await connectToPeerServer(url, testPeer()),
      await TestSocket.open(`${url}/directory`),
    ];
    await Promise.all([server.close(), server.close(), ...clients.map(({ closed }) => closed)]);
    await expect(TestSocket.open(`${url}/directory`)).rejects.toThrow('ECONNREFUSED');
    // Our own clients' sockets take a moment to close; PeerServer's timers would otherwise run for
    // ever.
    await until(() => kinds().length <= before.length, 'nothing is open');
  });
});

describe('over https', () => {
  test('serves the page and both sockets, and prints an https address', async () => {
    const folder = await mkdtemp(joinPath(tmpdir(), 'lull-tls-'));
    const [key, cert] = [joinPath(folder, 'key.pem'), joinPath(folder, 'cert.pem')];
    execFileSync(
      'openssl',
      [
        'req',
        '-x509',
        '-newkey',
        'ec',
        '-pkeyopt',
        'ec_paramgen_curve:prime256v1',
        '-nodes',
        '-days',
        '2',
        '-subj',
        '/CN=localhost',
        '-keyout',
        key,
        '-out',
        cert,
      ],
      { stdio: 'ignore' },
    );
    const { up } = launch({ TLS_CERT: cert, TLS_KEY: key });
    const line = await up();
    expect(line).toMatch(/^Lull is at https:\/\/localhost:\d+\n$/);
    const port = Number(/:(\d+)\n/.exec(line)?.[1]);
    const page = await new Promise<number | undefined>((resolve, reject) => {
      get({ host: '127.0.0.1', port, path: '/', rejectUnauthorized: false }, (response) => {
        response.resume();
        resolve(response.statusCode);
      }).on('error', reject);
    });
    expect(page).toBe(200);
    const socket = new WebSocket(`wss://127.0.0.1:${port}/directory`, {
      rejectUnauthorized: false,
    });
    const [challenge] = await within(once(socket, 'message'), 5_000, 'the challenge');
    expect(JSON.parse(String(challenge))).toMatchObject({ type: 'challenge' });
    socket.terminate();
    await rm(folder, { recursive: true, force: true });
  });
});
