import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import { allowIceServer, probeStunServers, RTCPeerConnection as IfLoaded } from './webrtc.ts';

const RTCPeerConnection = IfLoaded!;

test('a candidate waits for the local description', async () => {
  const connection = new RTCPeerConnection();
  onTestFinished(() => connection.close());
  const order: string[] = [];
  const candidate = once(connection, 'icecandidate').then(() => order.push('candidate'));
  connection.createDataChannel('control');
  connection.dispatchEvent(new Event('icecandidate'));
  await connection.setLocalDescription(await connection.createOffer());
  order.push('description');
  await candidate;
  expect(order).toEqual(['description', 'candidate']);
});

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

test('only STUN servers that respond are used, because the library picks one at random', async () => {
  const sockets = [createSocket('udp4'), createSocket('udp4')] as const;
  for (const socket of sockets) {
    await once(socket.bind(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void socket.close());
  }
  const iceServers = sockets.map((socket) => ({ urls: `stun:127.0.0.1:${socket.address().port}` }));
  iceServers.forEach(allowIceServer);
  const usedUrls = () => {
    const connection = new RTCPeerConnection({ iceServers });
    connection.close();
    return connection.getConfiguration().iceServers!.flatMap(({ urls }) => urls);
  };
  const respondOnlyFrom = (socket: (typeof sockets)[number]) => {
    for (const each of sockets) each.removeAllListeners('message');
    socket.on('message', (request, { port, address }) => socket.send(request, port, address));
  };

  respondOnlyFrom(sockets[1]);
  await probeStunServers(iceServers);
  respondOnlyFrom(sockets[0]);
  expect(usedUrls()).toEqual([iceServers[1]!.urls]);
  await expect.poll(usedUrls).toEqual([iceServers[0]!.urls]);
});
