// Two home networks, each behind its own router, joined by a public segment with the Lull server
// and a TURN server. All are network namespaces on this machine (Linux, as root), so no packet
// leaves it.
//
//   home a --- router a ---+
//                          +--- public: Lull, coturn, nginx
//   home b --- router b ---+
import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { installOnDebian } from '../../web/client/node/chromium/browser.mjs';

const entry = fileURLToPath(new URL('../../dist/server/main.js', import.meta.url));
const publicAddress = '198.51.100.1';
const port = 8787;
const turnSecret = 'north';

/**
 * 'open' keeps a tab's port for all destinations, so STUN works. 'strict' is a symmetric NAT.
 * 'no-udp' blocks outgoing UDP. All of them drop unsolicited incoming traffic.
 */
export type NatKind = 'open' | 'strict' | 'no-udp';

/**
 * 'stun': the server answers STUN, and its relay is off. 'turn': the same, with a TURN server.
 * 'http-only': default settings, behind a proxy that passes only HTTP.
 */
export type Hosting = 'stun' | 'turn' | 'http-only';

export type Home = 'a' | 'b';

export interface HomeNetworks {
  readonly url: string;
  /** The command prefix that runs a program in that home. */
  readonly into: (home: Home) => string;
  /**
   * The kernel reports a new link's carrier with a delay, which a browser would see as a network
   * change.
   */
  readonly linksAreUp: () => boolean;
  /** By default, both homes get the same kind. */
  readonly routers: (a: NatKind, b?: NatKind) => void;
  /** Replaces the running servers. */
  readonly serve: (hosting: Hosting) => Promise<void>;
  readonly close: () => Promise<void>;
}

const rules = (kind: NatKind) => `
table ip lull
delete table ip lull
table ip lull {
  chain nat { type nat hook postrouting priority srcnat; oifname "out" masquerade ${kind === 'strict' ? 'fully-random' : ''}; }
  chain to { type filter hook input priority filter; policy drop; ct state established,related accept; iifname "home" accept; }
  chain through { type filter hook forward priority filter; policy drop; ${kind === 'no-udp' ? 'meta l4proto udp drop;' : ''} ct state established,related accept; iifname "home" accept; }
}`;

const proxyConfig = (folder: string) => `
daemon off; master_process off; pid ${folder}/pid; error_log stderr notice;
events {}
http {
  access_log off;
  server {
    listen ${publicAddress}:${port};
    location / {
      proxy_pass http://127.0.0.1:${port};
      proxy_http_version 1.1;
      proxy_set_header Host $http_host;
      proxy_set_header Upgrade $http_upgrade;
      proxy_set_header Connection $http_connection;
      proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
    }
  }
}`;

/** Programs by the Debian package that has them. */
const tools = {
  iproute2: ['ip', '-V'],
  nftables: ['nft', '-v'],
  coturn: ['turnserver', '-h'],
  nginx: ['nginx', '-v'],
} as const;

function ensureTools(): void {
  const isHere = ([program, question]: readonly [string, string]) =>
    spawnSync(program, [question]).error === undefined;
  const missing = Object.entries(tools).filter(
    ([name, tool]) => !isHere(tool) && !(installOnDebian(name) && isHere(tool)),
  );
  if (missing.length > 0 || process.getuid?.() !== 0)
    throw new Error(
      `This test makes networks of its own: it needs Linux, root, and the packages ${Object.keys(tools).join(', ')}.`,
    );
}

const namespaces = ['public', 'router-a', 'router-b', 'home-a', 'home-b'] as const;
type Namespace = (typeof namespaces)[number];
const name = (place: Namespace) => `lull-${process.pid}-${place}`;
const ip = (...args: string[]) =>
  execFileSync('ip', args, { stdio: ['ignore', 'ignore', 'inherit'] });
const at = (place: Namespace, ...args: string[]) => ip('-n', name(place), ...args);
/** Assigns an address to one end of a veth pair in `place`, and brings it up. */
const plug = (place: Namespace, end: string, address: string) => {
  at(place, 'address', 'add', address, 'dev', end);
  at(place, 'link', 'set', end, 'up');
};
const cable = (from: Namespace, end: string, to: Namespace, otherEnd: string) =>
  at(from, 'link', 'add', end, 'type', 'veth', 'peer', 'name', otherEnd, 'netns', name(to));

function createNamespaces(): void {
  for (const place of namespaces) {
    ip('netns', 'add', name(place));
    // A link-local address appears a second or two late, and Chromium then aborts its requests with
    // ERR_NETWORK_CHANGED.
    ip('netns', 'exec', name(place), 'sysctl', '-qew', 'net.ipv6.conf.default.disable_ipv6=1');
    at(place, 'link', 'set', 'lo', 'up');
  }
  at('public', 'link', 'add', 'street', 'type', 'bridge');
  plug('public', 'street', `${publicAddress}/24`);
  for (const [home, router, number] of [
    ['home-a', 'router-a', 10],
    ['home-b', 'router-b', 11],
  ] as const) {
    cable('public', router, router, 'out');
    at('public', 'link', 'set', router, 'master', 'street', 'up');
    cable(home, 'line', router, 'home');
    plug(router, 'out', `198.51.100.${number}/24`);
    plug(router, 'home', `192.168.${number}.1/24`);
    plug(home, 'line', `192.168.${number}.2/24`);
    at(home, 'route', 'add', 'default', 'via', `192.168.${number}.1`);
    execFileSync('ip', ['netns', 'exec', name(router), 'sysctl', '-qw', 'net.ipv4.ip_forward=1']);
  }
}

/** Deletes the namespaces, ignoring those that an aborted test never created. */
const deleteNamespaces = () => {
  for (const place of namespaces)
    spawnSync('ip', ['netns', 'delete', name(place)], { stdio: 'ignore' });
};

export function createHomeNetworks(): HomeNetworks {
  ensureTools();
  try {
    createNamespaces();
  } catch (error) {
    deleteNamespaces();
    throw error;
  }
  const running: ChildProcess[] = [];
  const folder = mkdtempSync(join(tmpdir(), 'lull-homes-'));
  /** Starts a program in the public segment, and resolves once it has printed `up`. */
  const start = async (
    up: string,
    program: string,
    args: readonly string[],
    env: Readonly<Record<string, string>> = {},
  ) => {
    const child = spawn('ip', ['netns', 'exec', name('public'), program, ...args], {
      env: { ...process.env, ...env },
      stdio: 'pipe',
    });
    running.push(child);
    let output = '';
    await new Promise<void>((resolve, reject) => {
      for (const stream of [child.stdout, child.stderr])
        stream.on('data', (chunk) => {
          output += String(chunk);
          if (output.includes(up)) resolve();
        });
      child.once('exit', () => reject(new Error(`${program} ended: ${output}`)));
    });
  };
  const end = async () => {
    await Promise.all(
      running.splice(0).map(async (child) => {
        if (child.exitCode !== null || child.signalCode !== null) return;
        const exited = once(child, 'exit');
        child.kill('SIGKILL');
        await exited;
      }),
    );
  };
  return {
    url: `http://${publicAddress}:${port}`,
    into: (home) => `ip netns exec ${name(`home-${home}`)}`,
    linksAreUp: () =>
      (['home-a', 'home-b'] as const).every((home) =>
        execFileSync('ip', ['-n', name(home), 'link', 'show', 'line']).includes('state UP'),
      ),
    routers: (a, b = a) => {
      for (const [router, kind] of [
        ['router-a', a],
        ['router-b', b],
      ] as const)
        execFileSync('ip', ['netns', 'exec', name(router), 'nft', '-f', '-'], {
          input: rules(kind),
        });
    },
    serve: async (hosting) => {
      await end();
      if (hosting === 'http-only') {
        const env = { PORT: String(port), TRUST_PROXY: '1', STUN_PORT: 'off' };
        await start('Lull is at', process.execPath, [entry], env);
        writeFileSync(join(folder, 'nginx.conf'), proxyConfig(folder));
        return start('RLIMIT_NOFILE', 'nginx', ['-e', 'stderr', '-c', join(folder, 'nginx.conf')]);
      }
      const turn = hosting === 'turn';
      if (turn) {
        const addresses = [`--listening-ip=${publicAddress}`, `--relay-ip=${publicAddress}`];
        const secret = [
          '--use-auth-secret',
          `--static-auth-secret=${turnSecret}`,
          '--realm=lull.test',
        ];
        const plain = [
          '-n',
          '--no-cli',
          '--no-tls',
          '--no-dtls',
          '--log-file=stdout',
          '--pidfile=/dev/null',
        ];
        await start('Total General servers', 'turnserver', [...plain, ...addresses, ...secret]);
      }
      const env = turn ? { TURN_SERVERS: `turn:${publicAddress}`, TURN_SECRET: turnSecret } : {};
      await start('Lull is at', process.execPath, [entry], {
        HOST: publicAddress,
        PORT: String(port),
        RELAY_GIB_PER_DAY: '0',
        ...env,
      });
    },
    close: async () => {
      await end();
      deleteNamespaces();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
