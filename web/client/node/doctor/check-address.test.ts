import { expect, test } from 'vitest';
import { checkAddress } from './check-address.ts';

test.each([
  ['a visitor', '192.0.2.1', '203.0.113.1', '192.0.2.1', 'ok'],
  ['a visitor over IPv6', '2001:db8:0:0::/64', '2001:db8:1::1', '192.0.2.1', 'ok'],
  ['a visitor on the local network', '192.168.1.7', '192.168.1.20', '192.0.2.1', 'ok'],
  ['a proxy that passes only TCP', '127.0.0.1', '203.0.113.1', undefined, 'warning'],
  [
    'an outer proxy, whose header is replaced',
    '198.51.100.1',
    '198.51.100.1',
    '192.0.2.1',
    'warning',
  ],
])('the address of %s', (_, address, serverAddress, mappedAddress, status) => {
  const client = { address, forwardedHops: 1, trustedHops: 1 };
  const udp = [{ url: 'stun:lull.test', responds: true, mappedAddress }];
  expect(checkAddress({ health: { client }, serverAddress, udp }).status).toBe(status);
});
