// Measures what the Network page costs its viewer: the traffic in a simulated network, and the
// longest task of a real page while scripted donors report over real sockets.
import { measureViewer, openCrowdedNetwork } from '../../web/client/sdk/testing/crowded-network.ts';
import { trackerFrameSchema } from '../../web/protocol/signaling/tracker.ts';
import { crowdReport, crowdStats } from '../../web/kernel/testing/roster-crowd.ts';
import { join, testPeer, type TestSocket } from '../../signaling/testing/client.ts';
import { createAccessibilityChecker } from '../harness/accessibility.ts';
import { Profile } from '../harness/profile.ts';
import { startServer } from '../harness/server.ts';
import * as v from 'valibot';

/** The donors fill thirteen groups, so that the viewer gets a group of its own. */
const donors = 312;
const seconds = 30;

export async function roster(): Promise<void> {
  for (const size of [300, 10_000]) {
    const crowd = await openCrowdedNetwork(size);
    const { groups } = await crowd.net.settle(crowd.viewer.lull.roster());
    const traffic = await measureViewer(crowd, seconds, groups.at(-1)!.group);
    console.log(
      `        viewer's traffic with ${size.toLocaleString('en')} busy donors, simulated: ${traffic.toFixed(1)} kB/s, target at most 50`,
    );
  }
  await longestTask();
}

async function scriptedDonor(wsUrl: string, n: number): Promise<TestSocket> {
  const { client, peer } = await join(wsUrl, testPeer(), { tracker: true });
  const announce = (change: object) => client.send({ type: 'announce', change });
  announce(crowdStats);
  client.socket.on('message', (data: Buffer, isBinary) => {
    // The viewer tries to reach its neighbours through the relay.
    if (isBinary) return;
    const frame = v.safeParse(trackerFrameSchema, JSON.parse(data.toString()));
    if (frame.success && frame.output.type === 'watched')
      announce(crowdReport(peer.peer, n, performance.now(), 'public'));
  });
  return client;
}

async function longestTask(): Promise<void> {
  const server = await startServer({ SOCKETS_PER_ADDRESS_MAX: `${4 * donors}` });
  const profile = await Profile.open();
  const sockets: TestSocket[] = [];
  try {
    for (let n = 0; n < donors; n++)
      sockets.push(await scriptedDonor(`ws://127.0.0.1:${server.port}`, n));
    const page = await profile.tab(`${server.url}/network`);
    await page.getByRole('button', { name: /^Slow \([1-9]/ }).waitFor();
    // Browsers report only tasks of over 50 ms, so shorter ones are measured as delays of a timer.
    const delays = await page.evaluate(async (ms) => {
      const found: number[] = [];
      for (const end = performance.now() + ms; performance.now() < end;) {
        const before = performance.now();
        await new Promise((resolve) => setTimeout(resolve, 4));
        found.push(performance.now() - before - 4);
      }
      return found.toSorted((a, b) => b - a).slice(0, 10);
    }, seconds * 1_000);
    const { look, wrong } = await createAccessibilityChecker(page);
    await look('a crowd');
    console.log(
      `        longest task of the page with ${donors} donors, in ${seconds} s: ${delays[0]!.toFixed(0)} ms (tenth longest ${delays.at(-1)!.toFixed(0)}), target at most 50; accessibility faults: ${wrong.join('; ') || 'none'}`,
    );
  } finally {
    for (const socket of sockets) socket.close();
    await Promise.all([profile.close(), server.stop()]);
  }
}
