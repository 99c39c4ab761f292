import { once } from 'node:events';
import { expect, test } from 'vitest';
import { allowIceServer, RTCPeerConnection } from './webrtc.ts';

test('closing a connection closes a channel that never opened, which would keep the process alive', async () => {
  const connection = new RTCPeerConnection();
  const channel = connection.createDataChannel('control');
  connection.close();
  await once(channel, 'close');
  expect(channel.readyState).toBe('closed');
});

test.each(['stun:[::1]:3478', 'turn:[::1]:3478'])('%s does not prevent connections', (urls) => {
  const server = { urls, username: 'u', credential: 'c' };
  expect(() => allowIceServer(server)).toThrow('IPv6');
  expect(() => new RTCPeerConnection({ iceServers: [server] }).close()).not.toThrow();
});
