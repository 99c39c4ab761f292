// Erasure-coded data and work survive the loss of tabs, in separate browsers.
import { createHash } from 'node:crypto';
import type { StoredObject } from '../../../web/client/sdk/storage/put-get-objects.ts';
import {
  finishRange,
  waitForCommitted,
  expect,
  submitOpenRange,
  test,
  waitingCode,
  type Peer,
} from '../../harness/cluster.ts';
import { digestOf, noise, putNoise } from '../../harness/objects.ts';
import { donate, waitForMembers } from '../../harness/profile.ts';
import {
  readStoreContents,
  heldPerSegment,
  recodedManifestIn,
  sliceHashesOf,
} from '../../harness/stored-slices.ts';

const MiB = 1024 * 1024;

async function holdersAmong(peers: readonly Peer[], object: string) {
  const contents = await Promise.all(
    peers.map(async (peer) => ({ peer, contents: await readStoreContents(peer.page) })),
  );
  const manifest = contents
    .map((one) => recodedManifestIn(one.contents, object, 2))
    .find((found) => found !== undefined);
  if (manifest === undefined) throw new Error('no store has the slices for k = 2');
  const hashes = sliceHashesOf(manifest);
  const held = heldPerSegment(
    hashes,
    contents.map((one) => one.contents),
  );
  const without = contents
    .filter(
      (one) =>
        !hashes.some((slices, i) =>
          [...slices, manifest.segments[i]!.hash].some((hash) => one.contents.slices.has(hash)),
        ),
    )
    .map(({ peer }) => peer);
  return { manifest, held, without };
}

/** Waits until `count` of the peers hold distinct slices of every segment. */
const waitForHolders = (peers: readonly Peer[], object: string, count: number) =>
  expect
    .poll(async () => Math.min(...(await holdersAmong(peers, object)).held), {
      timeout: 60_000,
      intervals: [500],
    })
    .toBe(count);

test(
  'a file survives the loss of four of nine tabs and then two more, and is repaired automatically',
  { tag: '@soak-only' },
  async ({ cluster }) => {
    const peers = await Promise.all(
      Array.from({ length: 9 }, () => cluster.join('/', { headless: true })),
    );
    // The reader donates only after the put, so that it gets none of the object.
    const reader = peers[8]!;
    await Promise.all(peers.slice(0, 8).map(({ page }) => donate(page)));
    await Promise.all(peers.map(({ page }) => waitForMembers(page, 9, 40_000)));
    const size = 20 * MiB;
    const expected = { size, sha256: createHash('sha256').update(noise(size)).digest('hex') };

    const putAt = performance.now();
    const { object, copies } = (await putNoise(peers[0]!.page, size)) as StoredObject;
    console.log(
      `put of ${size / MiB} MiB among nine tabs: ${((performance.now() - putAt) / 1000).toFixed(1)} s`,
    );
    const { manifest, held } = await holdersAmong(peers, object);
    expect(manifest.n).toBe(6);
    // The uploader holds a slot too.
    expect(copies).toBeGreaterThan(0);
    expect(Math.min(...held)).toBeGreaterThanOrEqual(2 * copies + 1);
    // A put gives up on holders that stall, and repair then fills their slots.
    await waitForHolders(peers, object, 6);
    const before = await holdersAmong(peers, object);
    expect(before.without).toContain(reader);
    await donate(reader.page);

    // Kills the uploader and three slice holders.
    const holding = peers.filter((peer) => !before.without.includes(peer));
    const killed = holding.slice(0, 4);
    await Promise.all(killed.map(({ profile }) => profile.kill()));
    const killedAt = performance.now();
    expect(await digestOf(reader.page, object)).toEqual(expected);
    console.log(
      `read ${((performance.now() - killedAt) / 1000).toFixed(1)} s after four were killed`,
    );

    const living = peers.filter((peer) => !killed.includes(peer));
    await waitForHolders(living, object, living.length);
    const repairedSeconds = (performance.now() - killedAt) / 1000;
    console.log(
      `every segment on each of the five living ${repairedSeconds.toFixed(1)} s after the kill`,
    );

    const gone = living.filter((peer) => peer !== reader).slice(0, 2);
    await Promise.all(gone.map(({ profile }) => profile.kill()));
    expect(await digestOf(reader.page, object)).toEqual(expected);
    const last = living.find((peer) => peer !== reader && !gone.includes(peer))!;
    expect(await digestOf(last.page, object)).toEqual(expected);
  },
);

// In CI, adapters.spec.ts kills a browser that writes, stored-formats.spec.ts continues a stored
// job, and integration/job-lifecycle.test.ts reopens every tab.
test(
  'an unfinished job completes after all browsers are killed and reopen in another order',
  { tag: '@soak-only' },
  async ({ cluster }) => {
    const { submitter, donors } = await cluster.donorsAndSubmitter(2, { browser: 'own' });
    const job = await submitOpenRange(submitter.page, 'Overnight', waitingCode(60), 100);
    await waitForCommitted(submitter.page, job, 10);
    await Promise.all([submitter, ...donors].map(({ profile }) => profile.kill()));
    // The data now exists only on the browsers' disks.
    for (const peer of [donors[1]!, submitter, donors[0]!]) {
      await peer.profile.reopen();
      peer.page = await peer.profile.tab(cluster.server.url);
    }
    await finishRange(submitter.page, job);
  },
);
