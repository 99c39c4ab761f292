// Home networks, each behind its own router, joined by a public segment with the Lull server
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
const wire = fileURLToPath(new URL('wire.py', import.meta.url));
const publicAddress = '198.51.100.1';
const port = 8787;
const turnSecret = 'north';

/**
 * 'open' keeps a tab's port for all destinations, so STUN works. 'strict' is a symmetric NAT.
 * 'no-udp' blocks outgoing UDP. All of them drop unsolicited incoming traffic.
 */
export type NatKind = 'open' | 'strict' | 'no-udp';

/**
 * 'default': STUN and the relay. 'stun': the relay is off. 'turn': the same, with a TURN server.
 * 'http-only': behind a proxy that passes only HTTP.
 */
export type Hosting = 'default' | 'stun' | 'turn' | 'http-only';

/** Between a home and its router, in each direction. */
export interface HomeLine {
  readonly delayMs: number;
  readonly mbitPerSecond: number;
}

type Settings = Readonly<Record<string, string>>;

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

const coturn = `turnserver -n --no-cli --no-tls --no-dtls --log-file=stdout --pidfile=/dev/null
  --listening-ip=${publicAddress} --relay-ip=${publicAddress}
  --use-auth-secret --static-auth-secret=${turnSecret} --realm=lull.test`.split(/\s+/);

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

const namespaceOf = (place: string) => `lull-${process.pid}-${place}`;
const into = (place: string) => ['ip', 'netns', 'exec', namespaceOf(place)];
/** Runs commands in `place`. */
const configure = (place: string, script: string) =>
  execFileSync('ip', [...into(place).slice(1), 'sh', '-ec', script], { encoding: 'utf8' });

/** Programs that run until they are killed together. */
class Daemons {
  readonly #running: ChildProcess[] = [];

  /** Resolves once the program has printed `up`. */
  start(place: string, up: string, command: readonly string[], env: Settings = {}): Promise<void> {
    const child = spawn('ip', [...into(place).slice(1), ...command], {
      env: { ...process.env, ...env },
    });
    this.#running.push(child);
    let output = '';
    return new Promise((resolve, reject) => {
      for (const stream of [child.stdout, child.stderr])
        stream.on('data', (chunk) => {
          output += String(chunk);
          if (output.includes(up)) resolve();
        });
      child.once('exit', () => reject(new Error(`${command[0]} ended: ${output}`)));
    });
  }

  async kill(): Promise<void> {
    await Promise.all(
      this.#running.splice(0).map(async (child) => {
        if (child.exitCode !== null || child.signalCode !== null) return;
        const exited = once(child, 'exit');
        child.kill('SIGKILL');
        await exited;
      }),
    );
  }
}

export class HomeNetworks {
  readonly url = `http://${publicAddress}:${port}`;
  /** Lull needs APIs of secure contexts, so Chromium must treat the site as https. */
  readonly chromiumArgs = [`--unsafely-treat-insecure-origin-as-secure=${this.url}`];
  readonly #folder = mkdtempSync(join(tmpdir(), 'lull-homes-'));
  readonly #places: string[] = [];
  readonly #servers = new Daemons();
  readonly #wires = new Daemons();

  private constructor() {}

  /** Without `line`, a home's connection is as fast as this machine. */
  static async create(homes: readonly string[], line?: HomeLine): Promise<HomeNetworks> {
    ensureTools();
    const networks = new HomeNetworks();
    try {
      networks.#addPlace('public');
      configure(
        'public',
        `ip link add street up type bridge; ip address add ${publicAddress}/24 dev street`,
      );
      for (const [index, home] of homes.entries()) await networks.#addHome(home, 10 + index, line);
    } catch (error) {
      await networks.close();
      throw error;
    }
    return networks;
  }

  /** The command prefix that runs a program in that home. */
  into(home: string): string[] {
    return into(`home-${home}`);
  }

  /**
   * The kernel reports a new link's carrier with a delay, which a browser would see as a network
   * change.
   */
  isUp(home: string): boolean {
    return configure(`home-${home}`, 'ip link show line').includes('state UP');
  }

  setRouter(home: string, kind: NatKind): void {
    configure(`router-${home}`, `echo '${rules(kind)}' | nft -f -`);
  }

  /** Replaces the running servers. */
  async serve(hosting: Hosting, settings: Settings = {}): Promise<void> {
    await this.killServers();
    const startSite = (env: Settings) =>
      this.#servers.start('public', 'Lull is at', [process.execPath, entry], {
        PORT: String(port),
        ...env,
        ...settings,
      });
    if (hosting === 'default') return startSite({ HOST: publicAddress });
    if (hosting === 'http-only') {
      await startSite({ TRUST_PROXY: '1', STUN_PORT: 'off' });
      const config = join(this.#folder, 'nginx.conf');
      writeFileSync(config, proxyConfig(this.#folder));
      return this.#servers.start('public', 'RLIMIT_NOFILE', [
        'nginx',
        '-e',
        'stderr',
        '-c',
        config,
      ]);
    }
    if (hosting === 'turn') await this.#servers.start('public', 'Total General servers', coturn);
    return startSite({
      HOST: publicAddress,
      RELAY_GIB_PER_DAY: '0',
      ...(hosting === 'turn' && { TURN_SERVERS: `turn:${publicAddress}`, TURN_SECRET: turnSecret }),
    });
  }

  killServers(): Promise<void> {
    return this.#servers.kill();
  }

  async close(): Promise<void> {
    await Promise.all([this.#servers.kill(), this.#wires.kill()]);
    for (const place of this.#places) execFileSync('ip', ['netns', 'delete', namespaceOf(place)]);
    rmSync(this.#folder, { recursive: true, force: true });
  }

  #addPlace(place: string): void {
    execFileSync('ip', ['netns', 'add', namespaceOf(place)]);
    this.#places.push(place);
    // A link-local address appears a second or two late, and Chromium then aborts its requests with
    // ERR_NETWORK_CHANGED.
    configure(place, 'sysctl -qew net.ipv6.conf.default.disable_ipv6=1; ip link set lo up');
  }

  async #addHome(name: string, number: number, line: HomeLine | undefined): Promise<void> {
    const [home, router] = [`home-${name}`, `router-${name}`];
    for (const place of [home, router]) this.#addPlace(place);
    configure(
      'public',
      `ip link add ${router} up master street type veth peer name out netns ${namespaceOf(router)}`,
    );
    if (line === undefined) configure(router, 'ip link add home type veth peer name line');
    else
      await this.#wires.start(router, 'ready', [
        'python3',
        wire,
        'home',
        'line',
        `${line.delayMs}`,
        '0',
      ]);
    const plug = (end: string, address: string) =>
      `ip address add ${address}/24 dev ${end}; ip link set ${end} up`;
    const limit = (end: string) =>
      line === undefined
        ? ''
        : `tc qdisc add dev ${end} root tbf rate ${line.mbitPerSecond}mbit burst 32k latency 100ms`;
    configure(
      router,
      `ip link set line netns ${namespaceOf(home)}
      sysctl -qw net.ipv4.ip_forward=1
      ${plug('out', `198.51.100.${number}`)}
      ${plug('home', `192.168.${number}.1`)}
      ${limit('home')}`,
    );
    configure(
      home,
      `${plug('line', `192.168.${number}.2`)}
      ip route add default via 192.168.${number}.1
      ${limit('line')}`,
    );
  }
}
