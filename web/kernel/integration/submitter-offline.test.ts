// The submitter leaves, and returns later on another machine. Uses full kernels.
import { expect, it } from 'vitest';
import type { JobId } from '../../lib/ids.ts';
import { unwrap } from '../../lib/outcome.ts';
import { decodeValue } from '../../data/values/decode-value.ts';
import { expiryGraceMs } from '../../protocol/limits.ts';
import { blocksContract } from '../../protocol/contracts/blocks.ts';
import { ledgerContract, type DecidedSpan } from '../../protocol/contracts/ledger.ts';
import { TestGroup, type TestPeer } from '../testing/test-group.ts';

const minute = 60_000;
const quick = (index: number) => ({ ms: 20, value: index * 2 });

async function spansAt({ kernel }: TestPeer, job: JobId): Promise<readonly DecidedSpan[]> {
  return unwrap(await kernel.bus.ask(ledgerContract.listDecided, { job, from: 0, max: 10_000 }))
    .body.spans;
}
const byItem = (spans: readonly DecidedSpan[]) =>
  new Map(
    spans.flatMap(({ range, event }) =>
      Array.from({ length: range[1] - range[0] }, (_, i) => [range[0] + i, event] as const),
    ),
  );
const jobsAt = async ({ kernel }: TestPeer) =>
  unwrap(await kernel.bus.ask(ledgerContract.listJobs, {})).body.jobs;

async function left(seed: string, items: number) {
  const group = new TestGroup({ seed, script: quick });
  const submitter = await group.start('submitter');
  const donors = [
    await group.start('donor 0'),
    await group.start('donor 1'),
    await group.start('donor 2'),
  ];
  for (const donor of donors) await group.donate(donor);
  await group.joined([submitter, ...donors], 3);
  const job = await group.submit(submitter, items);
  return { group, submitter, donors, job };
}

it('results read on another machine during the job are the same at its end, there and on the submitting machine', async () => {
  const { group, submitter, donors, job } = await left('taken', 800);
  await group.clock.until(
    async () => ((await group.summary(donors[0]!, job))?.committed ?? 0) > 100,
    30_000,
  );
  await group.crash(submitter);
  const elsewhere = await group.start('elsewhere', { identityOf: 'submitter' });
  await group.clock.until(
    async () => ((await group.summary(elsewhere, job))?.committed ?? 0) > 100,
    30_000,
    'its job found there',
  );
  expect((await group.summary(elsewhere, job))!.state).toBe('running');

  const taken = (await spansAt(elsewhere, job)).map(({ range, event }) => ({ range, event }));
  unwrap(
    await group.clock.finish(
      elsewhere.kernel.bus.ask(
        ledgerContract.createEvent,
        { job, body: { kind: 'accepted', spans: taken } },
        { timeoutMs: 20_000 },
      ),
    ),
  );
  expect((await group.ended(elsewhere, job, 5 * minute)).state).toBe('done');

  const back = await group.start('submitter');
  await group.ended(back, job, minute);
  for (const peer of [elsewhere, back, donors[0]!]) {
    const spans = await spansAt(peer, job);
    const decided = byItem(spans);
    const accepted = byItem(spans.filter((span) => span.accepted));
    for (const [item, event] of byItem(taken as DecidedSpan[])) {
      expect(decided.get(item)).toBe(event);
      expect(accepted.get(item)).toBe(event);
    }
  }
  expect((await group.results(back, job)).map((bytes) => decodeValue(bytes as Uint8Array))).toEqual(
    Array.from({ length: 800 }, (_, index) => index * 2),
  );
});

it('results stay available until the job expires, whoever is offline, and are deleted a day later', async () => {
  const { group, submitter, donors, job } = await left('expires', 200);
  await group.ended(submitter, job, 5 * minute);
  const results = [...new Set((await spansAt(submitter, job)).map(({ result }) => result))];
  await group.crash(submitter);

  // Expiry depends only on wall clocks, so an hour passes on them while the tabs run for only a
  // minute.
  const wall = group.clock.wall.bind(group.clock);
  group.clock.wall = () => wall() + 55 * minute;
  await group.clock.advance(1.1 * minute);
  const elsewhere = await group.start('elsewhere', { identityOf: 'submitter' });
  await group.ended(elsewhere, job, minute);
  expect(await group.results(elsewhere, job)).toHaveLength(200);
  for (const id of results) {
    const { k, online } = unwrap(
      await group.clock.finish(
        elsewhere.kernel.bus.ask(blocksContract.getHealth, { id }, { timeoutMs: 20_000 }),
      ),
    ).body;
    // One more than needed, so that another donor may leave.
    expect(online).toBeGreaterThan(k);
  }

  for (const days of [0.7, 1.4, 2]) {
    group.clock.wall = () => wall() + 60 * minute + days * expiryGraceMs;
    await group.clock.advance(1.1 * minute);
  }
  for (const peer of [elsewhere, ...donors]) {
    expect(await jobsAt(peer)).toEqual([]);
    const { objects } = unwrap(
      await peer.kernel.bus.ask(blocksContract.listObjects, { of: 'all', max: 1_000 }),
    ).body;
    expect(objects).toEqual([]);
    expect(unwrap(await peer.storage.keys('slices', ''))).toEqual([]);
    expect(unwrap(await peer.storage.keys('events', ''))).toEqual([]);
  }
});

it('a donor that imports the identity of the submitter keeps its store, keeps computing, and collects the results', async () => {
  const { group, submitter, donors, job } = await left('becomes', 600);
  await group.clock.until(
    async () => ((await group.summary(donors[0]!, job))?.committed ?? 0) > 50,
    30_000,
  );
  const kept = unwrap(await donors[0]!.storage.keys('slices', '')).length;
  expect(kept).toBeGreaterThan(0);
  for (const peer of [submitter, donors[0]!]) await group.crash(peer);

  const became = await group.start('donor 0', { identityOf: 'submitter' });
  expect(became.kernel.self.identity).toBe(submitter.kernel.self.identity);
  expect(became.storage.store).toBe(donors[0]!.storage.store);
  expect((await group.ended(became, job, 5 * minute)).state).toBe('done');
  expect(
    (await group.results(became, job)).map((bytes) => decodeValue(bytes as Uint8Array)),
  ).toEqual(Array.from({ length: 600 }, (_, index) => index * 2));
  // Others see its new identity, and that it still donates.
  await group.joined([became, donors[1]!, donors[2]!], 3);
  const done = unwrap(await donors[1]!.kernel.bus.ask(ledgerContract.getFold, { job })).body
    .contributors;
  expect(done.map(({ identity }) => identity)).toEqual(
    expect.arrayContaining([became.kernel.self.identity, donors[0]!.kernel.self.identity]),
  );
  expect(unwrap(await became.storage.keys('slices', '')).length).toBeGreaterThanOrEqual(kept);
  expect([became, ...donors.slice(1)].flatMap(({ bugs }) => bugs)).toEqual([]);
});
