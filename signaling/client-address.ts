// Derives a key for per-address limits from a client's IP address.
import type { IncomingMessage } from 'node:http';
import { isIPv6 } from 'node:net';

/**
 * IPv4 addresses stay as they are. IPv6 addresses are reduced to their /64, because one household
 * (or one attacker) has a whole /64.
 */
export function addressKey(address: string | undefined): string {
  if (address === undefined) return 'unknown';
  const plain = unmapIpv4(address);
  if (!isIPv6(plain)) return plain;
  return `${groupsOf(plain)
    .slice(0, 4)
    .map((group) => group.replace(/^0+(?=.)/, ''))
    .join(':')}::/64`;
}

/** Four bytes for IPv4, sixteen for IPv6. */
export function addressBytes(address: string): readonly number[] {
  const plain = unmapIpv4(address);
  if (!isIPv6(plain)) return plain.split('.').map(Number);
  return groupsOf(plain).flatMap((group) => [
    Number.parseInt(group, 16) >>> 8,
    Number.parseInt(group, 16) & 0xff,
  ]);
}

/** A dual-stack socket reports an IPv4 address as `::ffff:1.2.3.4`. */
const unmapIpv4 = (address: string): string =>
  address.startsWith('::ffff:') && address.includes('.') ? address.slice(7) : address;

/** The eight groups of an IPv6 address. */
function groupsOf(address: string): string[] {
  const [head = '', tail] = (address.split('%')[0] ?? address).split('::');
  const left = head === '' ? [] : head.split(':');
  const right = tail === undefined || tail === '' ? [] : tail.split(':');
  return tail === undefined
    ? left
    : [...left, ...Array.from({ length: 8 - left.length - right.length }, () => '0'), ...right];
}

/** The entries of X-Forwarded-For, the nearest first. */
export const forwardedFor = ({ headers }: IncomingMessage): string[] =>
  headers['x-forwarded-for']?.toString().split(',').toReversed() ?? [];

/**
 * Each proxy appends the address of its client to X-Forwarded-For. Entries beyond those of the
 * site's own `proxyHops` proxies may be forged.
 */
export function requestAddress(request: IncomingMessage, proxyHops: number): string {
  const farthest = forwardedFor(request).slice(0, proxyHops).at(-1)?.trim().slice(0, 64);
  return addressKey(farthest || request.socket.remoteAddress);
}

/** Counts per key. A key is deleted when its count reaches zero. */
export class KeyedCounter {
  readonly #counts = new Map<string, number>();

  get(key: string): number {
    return this.#counts.get(key) ?? 0;
  }

  increment(key: string): void {
    this.#counts.set(key, this.get(key) + 1);
  }

  decrement(key: string): void {
    const left = this.get(key) - 1;
    if (left > 0) this.#counts.set(key, left);
    else this.#counts.delete(key);
  }
}
