import { expect, test, vi } from 'vitest';
import { sharedFilesMax } from '../../kernel/limits.ts';
import { unwrap } from '../../kernel/lib/outcome.ts';
import { decodeWire } from '../../kernel/lib/encoding/wire-codec.ts';
import { ledgerContract } from '../../kernel/protocol/contracts/ledger.ts';
import type { JobManifest, SharedFile } from '../../kernel/protocol/jobs/job-manifest.ts';
import type { JobId } from '../../kernel/lib/ids.ts';
import { TestNetwork } from '../testing/test-network.ts';
import type { JobSpec } from '../types.ts';

vi.setConfig({ testTimeout: 60_000 });

const folderOf = (files: number, bytes = 200): Record<string, string> =>
  Object.fromEntries(Array.from({ length: files }, (_, n) => [`d/${n}`, `${n}`.padEnd(bytes)]));

/** Submits a job, and returns the objects that its manifest lists. */
async function sharedBy(net: TestNetwork, options: Partial<JobSpec>): Promise<SharedFile[]> {
  const job = await net.map(1, options);
  const reply = net.tabs[0]!.kernel.bus.ask(ledgerContract, 'jobs', 'get', {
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
  'a later job reuses a %s, unless it changed, expires too soon or is lost',
  async (seed, shared) => {
    const net = await TestNetwork.open(seed, { groups: 1 });
    const objectOf = async (options: Partial<JobSpec> = {}) =>
      (await sharedBy(net, { shared, ...options })).at(-1)!.object;
    const first = await objectOf();
    expect(await objectOf()).toBe(first);

    const [path, text] = Object.entries(shared).at(-1)!;
    expect(await objectOf({ shared: { ...shared, [path]: `${text.slice(0, -1)}!` } })).not.toBe(
      first,
    );
    const later = await objectOf({ expiresAt: new Date(net.clock.wall() + 25 * 86_400_000) });
    expect(later).not.toBe(first);

    await net.kill(net.tabs.slice(1));
    await net.clock.advance(30_000);
    expect([first, later]).not.toContain(await objectOf());
  },
);

test('too many files and conflicting paths are refused', async () => {
  const net = await TestNetwork.open('refused', { groups: 1 });
  await expect(net.map(1, { shared: folderOf(sharedFilesMax + 1, 0) })).rejects.toThrow(
    'at most 100000 files; this one has 100001',
  );
  await expect(net.map(1, { shared: { ...folderOf(600), d: '' } })).rejects.toThrow(
    'The path "d" conflicts',
  );
});
