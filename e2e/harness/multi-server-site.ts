// A multi-server site as in docs/operating/deploying.md: Redis between the servers, and nginx in
// front with the documented configuration.
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:net';
import { installOnDebian } from '../../web/client/node/chromium/browser.mjs';
import { ownAddress } from './own-address.ts';
import { startServer, type Server } from './server.ts';

const manual = new URL('../../docs/operating/deploying.md', import.meta.url);
const redisPort = 16_379;
const proxyPort = 18_080;

/** Programs by the Debian package that has them. */
const tools = {
  'redis-server': ['redis-server', '--version'],
  nginx: ['/usr/sbin/nginx', '-v'],
} as const;

function ensureTools(): void {
  const isHere = ([program, question]: readonly [string, string]) =>
    spawnSync(program, [question]).error === undefined;
  const missing = Object.entries(tools).filter(
    ([name, tool]) => !isHere(tool) && !(installOnDebian(name) && isHere(tool)),
  );
  if (missing.length > 0)
    throw new Error(`This test needs ${missing.map(([name]) => name).join(' and ')}.`);
}

export interface Program {
  stop(): Promise<void>;
  restart(): Promise<void>;
}

export interface MultiServerSite {
  /** The proxy's URL. */
  readonly url: string;
  readonly servers: readonly Server[];
  readonly redis: Program;
  close(): Promise<void>;
}

export async function openMultiServerSite(
  count: number,
  env: Record<string, string> = {},
): Promise<MultiServerSite> {
  ensureTools();
  const started: (() => Promise<unknown>)[] = [];
  try {
    return await startSite(count, env, started);
  } catch (error) {
    await Promise.all(started.map((stop) => stop()));
    throw error;
  }
}

/** Adds a stop function to `started` for everything it starts, even if it fails later. */
async function startSite(
  count: number,
  env: Record<string, string>,
  started: (() => Promise<unknown>)[],
): Promise<MultiServerSite> {
  const folder = await mkdtemp(join(tmpdir(), 'lull-site-'));
  const redis = await start(redisPort, 'redis-server', [
    '--port',
    `${redisPort}`,
    '--bind',
    ownAddress,
    '--save',
    '',
  ]);
  started.push(redis.stop);
  const servers: Server[] = [];
  for (let i = 0; i < count; i++) {
    const server = await startServer({
      REDIS_URL: `redis://${ownAddress}:${redisPort}`,
      TRUST_PROXY: '1',
      STUN_PORT: 'off',
      ...env,
    });
    servers.push(server);
    started.push(server.stop);
  }
  await writeFile(join(folder, 'nginx.conf'), await nginxConfigOf(servers, folder));
  const nginx = await start(proxyPort, '/usr/sbin/nginx', [
    '-p',
    folder,
    '-c',
    join(folder, 'nginx.conf'),
  ]);
  return {
    url: `http://${ownAddress}:${proxyPort}`,
    servers,
    redis,
    async close() {
      await Promise.all([nginx.stop(), ...servers.map((server) => server.stop())]);
      await redis.stop();
      await rm(folder, { recursive: true, force: true });
    },
  };
}

/**
 * The manual's configuration, with test ports and without TLS. All test tabs share one address, so
 * it uses round robin: even one tab's two sockets reach different servers.
 */
async function nginxConfigOf(servers: readonly Server[], folder: string): Promise<string> {
  const block = /```nginx\n([\s\S]+?)```/.exec(await readFile(manual, 'utf8'))![1]!;
  const server = /^ *server 127\.0\.0\.1:8787(.*)$/m;
  const site = block
    .replace(server, (_, options: string) =>
      servers.map((one) => `server 127.0.0.1:${one.port}${options}`).join('\n'),
    )
    .replace(/^.*(?:hash |ssl_).*$/gm, '')
    .replace(/server \{\s+listen 80;[^}]+\}/, '')
    .replace('listen 443 ssl http2;', `listen ${ownAddress}:${proxyPort};`);
  return `daemon off; user root; pid ${folder}/nginx.pid; error_log stderr crit; events {} http { access_log off; ${site} }`;
}

/** Resolves once the program listens. */
async function start(port: number, program: string, args: readonly string[]): Promise<Program> {
  let child: ChildProcess;
  const launch = async () => {
    child = spawn(program, args, { stdio: ['ignore', 'ignore', 'inherit'] });
    while (!(await listens(port)))
      if (child.exitCode !== null) throw new Error(`${program} ended with ${child.exitCode}`);
  };
  await launch();
  return {
    restart: launch,
    async stop() {
      if (child.exitCode !== null || child.signalCode !== null) return;
      const ended = once(child, 'exit');
      child.kill('SIGTERM');
      await ended;
    },
  };
}

const listens = (port: number) =>
  new Promise<boolean>((resolve) => {
    const socket = connect(port, ownAddress);
    socket
      .once('connect', () => resolve(true))
      .once('error', () => setTimeout(() => resolve(false), 50));
    socket.once('connect', () => socket.destroy());
  });
