import { once } from 'node:events';
import { expect, test } from 'vitest';
import { RTCPeerConnection } from './webrtc.ts';

test('closing a connection closes a channel that never opened, which would keep the process alive', async () => {
  const connection = new RTCPeerConnection();
  const channel = connection.createDataChannel('control');
  connection.close();
  await once(channel, 'close');
  expect(channel.readyState).toBe('closed');
});
