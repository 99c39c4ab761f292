import { expect, test } from 'vitest';
import { sharedFilesMax } from '../../../protocol/limits.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { decodeWire } from '../../../lib/encoding/wire-codec.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import type { JobManifest, SharedFile } from '../../../protocol/jobs/job-manifest.ts';
import type { JobId } from '../../../lib/ids.ts';
import { TestNetwork } from '../testing/test-network.ts';
import type { JobSpec } from '../../api/types.ts';

const folderOf = (files: number, bytes = 200): Record<string, string> =>
  Object.fromEntries(Array.from({ length: files }, (_, n) => [`d/${n}`, `${n}`.padEnd(bytes)]));

/** Submits a job, and returns the objects that its manifest lists. */
async function sharedBy(net: TestNetwork, options: Partial<JobSpec>): Promise<SharedFile[]> {
  const job = await net.map(1, options);
  const reply = net.tabs[0]!.kernel.bus.ask(ledgerContract.fetchJob, {
    job: job.id as JobId,
  });
  return (decodeWire(unwrap(await net.settle(reply)).body.bytes) as JobManifest).shared!;
}

test('a large folder is stored as a listing and a pack', async () => {
  const net = await TestNetwork.open('packed', { groups: 1 });
  const shared = folderOf(1_000);
  const objects = await sharedBy(net, { shared });
  expect(objects.map(({ role }) => role)).toEqual(['listing', 'pack']);
  const pack = await net.settle(net.tabs[1]!.lull.get(objects[1]!.object));
  expect(await pack.text()).toBe(Object.values(shared).join(''));
});

test.each([
  ['pack', folderOf(1_000)],
  ['single file', folderOf(1, 100_000)],
])(
  'a later job does not send the same %s again, and has it when the first is gone',
  async (seed, shared) => {
    const net = await TestNetwork.open(seed, { groups: 1 });
    const traffic = net.countTraffic();
    const isSent = async (files: typeof shared) => {
      traffic.bytes = 0;
      const { object, bytes } = (await sharedBy(net, { shared: files })).at(-1)!;
      return [traffic.bytes > bytes, object] as const;
    };
    expect((await isSent(shared))[0]).toBe(true);
    const [first] = net.tabs[0]!.lull.jobs();
    const [isSentAgain, object] = await isSent(shared);
    expect(isSentAgain).toBe(false);

    const [path, text] = Object.entries(shared).at(-1)!;
    expect((await isSent({ ...shared, [path]: `${text.slice(0, -1)}!` }))[0]).toBe(true);

    await net.settle(first!.cancel());
    await net.kill(net.tabs.slice(0, 1));
    expect(await (await net.settle(net.tabs[0]!.lull.get(object))).text()).toBe(
      Object.values(shared).join(''),
    );
  },
);

test('storage counts a file that several jobs share once', async () => {
  const net = await TestNetwork.open('counted once', { groups: 1 });
  const totalAfterJob = async () => {
    await net.map(1, { shared: folderOf(1, 100_000) });
    await net.clock.advance(30_000);
    return (await net.settle(net.tabs[0]!.lull.storage())).bytes;
  };
  const first = await totalAfterJob();
  expect(first).toBeGreaterThan(100_000);
  expect(await totalAfterJob()).toBeLessThan(1.1 * first);
});

test('too many files and conflicting paths are refused', async () => {
  const net = await TestNetwork.open('refused', { groups: 1 });
  await expect(net.map(1, { shared: folderOf(sharedFilesMax + 1, 0) })).rejects.toThrow(
    'at most 100000 files; this one has 100001',
  );
  await expect(net.map(1, { shared: { ...folderOf(600), d: '' } })).rejects.toThrow(
    'The path "d" conflicts',
  );
});
