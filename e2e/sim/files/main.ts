// `npm run bench -- files`: measures a job whose items are files, on equal donors in virtual time.
import { deepStrictEqual } from 'node:assert';
import { parseArgs } from 'node:util';
import { groupPeersMax } from '../../../web/protocol/limits.ts';
import type { Clock } from '../../../web/platform/ports.ts';
import { scriptedSandbox } from '../../../web/kernel/testing/scripted-sandbox.ts';
import { checksumIn, checksumsOf, fileItems } from '../../../web/client/sdk/testing/file-items.ts';
import { lullOf } from '../../../web/client/sdk/testing/lull-of.ts';
import { Cluster } from '../scaling/cluster.ts';
import { uplinkBytesPerMs } from '../scaling/scenario.ts';

const option = (fallback: number) => ({ type: 'string', default: String(fallback) }) as const;
const { values } = parseArgs({
  options: {
    donors: option(50),
    group: option(groupPeersMax),
    files: option(600),
    bytes: option(100_000),
    item: option(5),
    seed: option(1),
    lossy: { type: 'boolean', default: false },
  },
});
const [donors, itemMs] = [Number(values.donors), 1_000 * Number(values.item)];
const files = fileItems(Number(values.files), Number(values.bytes));
const inputBytes = files.length * Number(values.bytes);
const idealMs = Math.max((files.length * itemMs) / donors, inputBytes / uplinkBytesPerMs);

const cluster = new Cluster({
  seed: values.seed,
  groupSize: Number(values.group),
  isLossy: values.lossy,
});
const { clock } = cluster;
const sandbox = (own: Clock) => scriptedSandbox(own, checksumIn(itemMs));
const open = (donating: boolean) => cluster.open({ donating, limits: { cores: 1 }, sandbox });
const submitter = await clock.finish(open(false));
for (let n = 0; n < donors; n++)
  clock.after(Math.round((5_000 * n) / donors), () => void open(true));
await clock.advance(25_000);

const [submittedAt, sentBefore] = [clock.now(), cluster.bytesSent];
const seconds = () => Math.round((clock.now() - submittedAt) / 1_000);
const job = lullOf(cluster, submitter).map('export default checksum', files);
const [uploadSeconds, results] = await clock.finish(
  Promise.all([job.ready.then(seconds), job.values()]),
  10 * idealMs + 60_000,
);
deepStrictEqual([results, cluster.bugs], [checksumsOf(files), []]);

const copies = cluster.bytesSent.map((bytes, tab) => (bytes - sentBefore[tab]!) / inputBytes);
console.log({
  idealSeconds: idealMs / 1_000,
  seconds: seconds(),
  uploadSeconds,
  copiesSent: {
    submitter: Number(copies[0]!.toFixed(2)),
    all: Number(copies.reduce((sum, each) => sum + each).toFixed(1)),
  },
});
