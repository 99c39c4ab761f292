// Measures how often each tab sends a shared file that all donors read. Needs about twice the
// file's size in memory for each donor.
//   node web/dev/runners/run.mjs --plain e2e/sim/shared-file.ts --donors 300 --mib 12
import { parseArgs } from 'node:util';
import { groupPeersMax, segmentBytes } from '../../web/protocol/limits.ts';
import { MultiGroupNetwork, groupOf } from '../../web/kernel/testing/multi-group-network.ts';
import { seededRandom } from '../../web/kernel/testing/seeded-random.ts';

const option = (value: number) => ({ type: 'string', default: String(value) }) as const;
const { values } = parseArgs({
  options: { donors: option(60), mib: option(12), group: option(groupPeersMax) },
});
const segments = Array.from({ length: Number(values.mib) }, (_, i) =>
  seededRandom(`segment ${i}`).bytes(segmentBytes),
);

const network = new MultiGroupNetwork(Number(values.group));
const submitter = (await network.open(1, { donates: false }))[0]!;
// The other groups open after the upload, which takes long to simulate.
const near = await network.open(Math.min(Number(values.donors), Number(values.group) - 1));
const id = await network.upload(submitter, segments);
await network.open(Number(values.donors) - near.length);
const donors = network.tabs.slice(1);
const startedAt = network.clock.now();
await network.distribute(id, donors);

const copies = (bytes: number) => Number((bytes / (segments.length * segmentBytes)).toFixed(2));
const sent = donors.map(({ uplink }) => uplink.sentBytes);
console.log({
  donors: donors.length,
  groups: new Set(donors.map(groupOf)).size,
  seconds: Math.round((network.clock.now() - startedAt) / 1_000),
  copiesSent: {
    submitter: copies(submitter.uplink.sentBytes),
    busiestDonor: copies(Math.max(...sent)),
    averageDonor: copies(sent.reduce((sum, bytes) => sum + bytes) / sent.length),
  },
});
