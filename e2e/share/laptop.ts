// Simulates a laptop without Node, in a network namespace with an uplink of 10 Mbit/s.
import { execSync } from 'node:child_process';
import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { Shell, type RunningProgram } from '../harness/user-shell.ts';
import { serviceAddress, sshPort } from './tunnel-service.ts';

const namespace = 'laptop';
const run = (script: string) => execSync(`set -e; ${script}`, { encoding: 'utf8' });

/** Gives this namespace the service's address, on one end of the laptop's line. */
export const createNetwork = (): void =>
  void run(`
    mount -t tmpfs none /run
    ip link set lo up; ip netns add ${namespace}
    ip link add line type veth peer name wifi netns ${namespace}
    ip address add ${serviceAddress}/24 dev line; ip link set line up; ip route add default dev line
    ip -n ${namespace} address add 198.18.0.2/24 dev wifi
    for link in lo wifi; do ip -n ${namespace} link set $link up; done
    tc -n ${namespace} qdisc add dev wifi root tbf rate 10mbit burst 32k latency 100ms`);

export class Laptop {
  readonly shell: Shell;
  readonly #environment: readonly string[];

  /** `folder` has the virtual environment. */
  constructor(folder: string) {
    const home = join(folder, 'home');
    mkdirSync(home);
    symlinkSync('/usr/bin/ssh', join(folder, 'venv/bin/ssh'));
    this.shell = new Shell(home);
    // The last two settings keep the site from naming outside services, which no test may contact.
    this.#environment = [
      `PATH=${folder}/venv/bin`,
      `HOME=${home}`,
      'PYTHONUNBUFFERED=1',
      'ICE_SERVERS=[]',
      'PYTHON_MIRROR=off',
      'REGISTRY_NPM=off',
      'REGISTRY_PYPI=off',
    ];
  }

  start(...command: string[]): RunningProgram {
    const inside = ['nsenter', `--net=/run/netns/${namespace}`, 'env', '-i', ...this.#environment];
    return this.shell.start([...inside, ...command]);
  }

  get sentMegabytes(): number {
    const [{ stats64 }] = JSON.parse(run('ip -json -stats link show line')) as [
      { stats64: { rx: { bytes: number } } },
    ];
    return stats64.rx.bytes / 1e6;
  }

  dropTunnel(): void {
    run(`ip netns exec ${namespace} ss --tcp --kill dport = ${sshPort}`);
  }

  /** Blocks UDP, so that there is no direct route to donors, and all traffic takes the tunnel. */
  blockUdp(): void {
    run(`ip -n ${namespace} rule add to ${serviceAddress} ipproto udp blackhole`);
  }

  sleep(): void {
    run(`ip -n ${namespace} link set wifi down`);
    this.#signal('SIGSTOP');
  }

  wake(): void {
    this.#signal('SIGCONT');
    run(`ip -n ${namespace} link set wifi up`);
  }

  /**
   * Kills the laptop's processes. All are stopped first, so that none can react to another's end.
   */
  losePower(): void {
    this.#signal('SIGSTOP');
    this.#signal('SIGKILL');
  }

  #signal(signal: NodeJS.Signals): void {
    for (const id of run(`ip netns pids ${namespace}`).match(/\d+/g) ?? [])
      try {
        process.kill(Number(id), signal);
      } catch {
        // The process has ended since the listing.
      }
  }
}
