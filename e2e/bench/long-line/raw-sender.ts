// The near end of a raw data channel, as a program. It prints an offer, reads the answer, and
// prints the seconds that argv[2] bytes take in each direction.
import { once } from 'node:events';
import { RTCPeerConnection } from 'node-datachannel/polyfill';

const chunk = new Uint8Array(16 * 1024);
const bytes = Number(process.argv[2]);
const connection = new RTCPeerConnection();
const channel = connection.createDataChannel('raw', { negotiated: true, id: 0 });
const opened = once(channel, 'open');
await connection.setLocalDescription(await connection.createOffer());
while (connection.iceGatheringState !== 'complete')
  await once(connection, 'icegatheringstatechange');
console.log(JSON.stringify(connection.localDescription!.sdp));
const [answer] = await once(process.stdin, 'data');
await connection.setRemoteDescription({ type: 'answer', sdp: JSON.parse(String(answer)) });
await opened;

/** Sends `sent` bytes, and then requests `wanted` bytes. */
async function exchange(sent: number, wanted: number): Promise<number> {
  const began = performance.now();
  for (let at = 0; at < sent; at += chunk.length) channel.send(chunk);
  channel.send(String(wanted));
  await new Promise<void>((resolve) => {
    channel.onmessage = ({ data }) => typeof data === 'string' && resolve();
  });
  return (performance.now() - began) / 1_000;
}

console.log(JSON.stringify({ up: await exchange(bytes, 0), down: await exchange(0, bytes) }));
process.exit();
