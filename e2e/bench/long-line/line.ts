// Two network namespaces, joined by a line of limited rate with delay and loss. Needs Linux, root
// and Python. No packet leaves the machine.
import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { fileURLToPath } from 'node:url';

export const addresses = { far: '198.51.100.1', near: '198.51.100.2' } as const;
export type End = keyof typeof addresses;
const ends = ['far', 'near'] as const;

export interface LineSettings {
  readonly mbitPerSecond: number;
  readonly roundTripMs: number;
  /** In each direction. */
  readonly lossShare: number;
}

export const scriptPath = (name: string): string => fileURLToPath(new URL(name, import.meta.url));
const namespaceOf = (end: End) => `lull-${process.pid}-${end}`;
/** The command prefix that runs a program at that end. */
export const into = (end: End): string[] => ['ip', 'netns', 'exec', namespaceOf(end)];
const run = (...[program, ...args]: string[]) => execFileSync(program!, args);

export class Line {
  readonly #children: ChildProcess[] = [];

  async open({ mbitPerSecond, roundTripMs, lossShare }: LineSettings): Promise<void> {
    const wire = [
      'python3',
      scriptPath('../../harness/wire.py'),
      ...ends,
      roundTripMs / 2,
      lossShare,
    ];
    for (const end of ends) {
      run('ip', 'netns', 'add', namespaceOf(end));
      // A link-local address appears late, which Chromium takes for a change of network.
      run(...into(end), 'sysctl', '-qew', 'net.ipv6.conf.default.disable_ipv6=1');
    }
    await this.start([...into('far'), ...wire.map(String)], 'ready');
    run(...into('far'), 'ip', 'link', 'set', 'near', 'netns', namespaceOf('near'));
    for (const end of ends) {
      const script = `ip link set lo up
        ip address add ${addresses[end]}/24 dev ${end}
        ip link set ${end} up
        ip route add default dev ${end}
        tc qdisc add dev ${end} root tbf rate ${mbitPerSecond}mbit burst 32k latency 100ms`;
      run(...into(end), 'sh', '-ec', script);
    }
  }

  /** Starts a program that ends with the line, and resolves once it has printed `ready`. */
  start([program, ...args]: string[], ready: string, env: NodeJS.ProcessEnv = {}): Promise<void> {
    const child = spawn(program!, args, {
      env: { ...process.env, ...env },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    this.#children.push(child);
    return new Promise((resolve, reject) => {
      child.stdout.on('data', (text) => String(text).includes(ready) && resolve());
      child.once('exit', () => reject(new Error(`This ended early: ${args.join(' ')}`)));
    });
  }

  close(): void {
    for (const child of this.#children.splice(0)) child.kill('SIGKILL');
    for (const end of ends) spawnSync('ip', ['netns', 'delete', namespaceOf(end)]);
  }
}
