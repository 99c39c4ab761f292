// A child process of sockets.ts that opens the sockets of many tabs to one server. Each joins its
// group and becomes reachable, like a real tab. Prints how long each took, and keeps the sockets
// open until stdin ends.
import { join, connectToPeerServer, testPeer } from '../../signaling/testing/client.ts';

const [url = '', count = '0', atOnce = '50'] = process.argv.slice(2);
const tookMs: number[] = [];

async function come(): Promise<void> {
  while (tookMs.length + coming < Number(count)) {
    coming++;
    const beganAt = performance.now();
    const peer = testPeer();
    await join(url, peer);
    const socket = await connectToPeerServer(url, peer);
    await socket.nextWhere(({ type }) => type === 'OPEN', 'the welcome');
    coming--;
    tookMs.push(performance.now() - beganAt);
  }
}

let coming = 0;
await Promise.all(Array.from({ length: Number(atOnce) }, come));
console.log(JSON.stringify(tookMs));
process.stdin.resume().on('end', () => process.exit(0));
