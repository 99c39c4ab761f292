// Simulates one real kernel among scripted donors, in virtual time, and counts what the server
// sends it.
import { hexOf } from '../../../lib/bytes/bytes.ts';
import { identityId, makePeerId, storeId } from '../../../lib/ids.ts';
import { groupPeersMax } from '../../../protocol/limits.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import { deafListener } from '../../../kernel/services/membership/deaf-listener.ts';
import { crowdReport, crowdStats } from '../../../kernel/testing/roster-crowd.ts';
import { seededRandom } from '../../../kernel/testing/seeded-random.ts';
import { TestNetwork, type Tab } from './test-network.ts';

export interface CrowdedNetwork {
  readonly net: TestNetwork;
  readonly viewer: Tab;
  /**
   * How many reports the donors have sent, and how many bytes of the tracker's frames the viewer
   * got.
   */
  readonly counts: { reports: number; viewerBytes: number };
}

/** Opens a network whose donors fill whole groups, so that the viewer has one of its own. */
export async function openCrowdedNetwork(donorsMin: number): Promise<CrowdedNetwork> {
  const net = await TestNetwork.open('crowd', { groups: 0, size: groupPeersMax });
  const random = seededRandom('crowd');
  const counts = { reports: 0, viewerBytes: 0 };
  for (let n = 0; n < donorsMin || n % groupPeersMax !== 0; n++) {
    const identity = identityId(hexOf(random.bytes(32)));
    const peer = makePeerId(identity, random.bytes(8));
    const directory = net.directory.directory();
    const tracker = directory.tracker!;
    const report = () => {
      counts.reports++;
      tracker.send({ type: 'announce', change: crowdReport(peer, n, net.clock.now()) });
    };
    const update = new Timer(net.clock, report);
    tracker.listen({
      state: () => undefined,
      frame(frame) {
        if (frame.type === 'elected') tracker.send({ type: 'announce', change: crowdStats });
        if (frame.type !== 'watched') return;
        report();
        update.restart(frame.everyMs);
      },
    });
    const store = storeId(hexOf(random.bytes(16)));
    const join = { peer, identity, store, network: 'test', lastGroup: null };
    directory.start({ ...join, prove: async () => new Uint8Array(64) }, deafListener);
  }
  await net.clock.advance(1_000);
  const viewer = await net.join('viewer', false);
  await net.clock.advance(1_000);
  net.directory.onTrackerFrame = (peer, frame) => {
    if (peer === viewer.kernel.self.peer) counts.viewerBytes += JSON.stringify(frame).length;
  };
  return { net, viewer, counts };
}

/** Polls as the Network page does, for `seconds`, and returns the kB/s that the viewer received. */
export async function measureViewer(
  { net, viewer, counts }: CrowdedNetwork,
  seconds: number,
  opened?: string,
): Promise<number> {
  const [bytesBefore, startedAt] = [counts.viewerBytes, net.clock.now()];
  while (net.clock.now() - startedAt < seconds * 1_000) {
    const roster = viewer.lull.roster(opened);
    await net.clock.advance(2_000);
    await roster;
  }
  return (counts.viewerBytes - bytesBefore) / (net.clock.now() - startedAt);
}
