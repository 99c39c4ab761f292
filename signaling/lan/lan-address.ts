// Ranks this machine's addresses by how likely the local network can reach them. It may have
// several interfaces, some of them virtual.
import type { networkInterfaces } from 'node:os';

export interface LanAddress {
  /** The name of the network interface. */
  readonly card: string;
  /** IPv4, because people can type it and every local network has it. */
  readonly address: string;
}

/** Interface names of containers, virtual machines and VPNs on Linux, macOS and Windows. */
const virtual =
  /^(?:br-|bridge|cni|docker|dummy|flannel|lxc|lxd|podman|tap|tun|utun|veth|virbr|vboxnet|vmnet|wg|zt)|bluetooth|hyper-v|tailscale|vethernet|virtual|vmware|vpn|wireguard|zerotier/i;
const privateRange = /^(?:10|192\.168|172\.(?:1[6-9]|2\d|3[01]))\./;
/** Self-assigned when there is no DHCP. */
const linkLocal = /^169\.254\./;

const penalty = ({ card, address }: LanAddress): number =>
  (virtual.test(card) ? 4 : 0) +
  (linkLocal.test(address) ? 2 : 0) +
  (privateRange.test(address) ? 0 : 1);

/** The addresses of this machine, the most likely one first. */
export function lanAddresses(
  interfaces: ReturnType<typeof networkInterfaces>,
): readonly LanAddress[] {
  return Object.entries(interfaces)
    .flatMap(([card, infos = []]) =>
      infos
        .filter(({ internal, family }) => !internal && family === 'IPv4')
        .map(({ address }): LanAddress => ({ card, address })),
    )
    .toSorted((a, b) => penalty(a) - penalty(b));
}
