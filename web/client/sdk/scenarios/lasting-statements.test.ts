// Tests statements of jobs that are gone, read by peers that never had those jobs.
import { expect, test } from 'vitest';
import { sized } from '../../../../e2e/harness/soak-size.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { encodeWire } from '../../../lib/encoding/wire-codec.ts';
import { jobId } from '../../../lib/ids.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { usageContract, type Statement } from '../../../protocol/contracts/usage.ts';
import { ratesSchema, type Billing } from '../../../protocol/operator/price-schema.ts';
import { testSigner } from '../../../kernel/testing/test-crypto.ts';
import * as v from 'valibot';
import { usageCsv, usageNotesOf } from '../../api/statement-format.ts';
import { usageOf } from '../status/usage.ts';
import { TestNetwork, tripleIn, type Tab } from '../testing/test-network.ts';

const dayMs = 86_400_000;

async function openSite({ groups = 1, size = 3, hasStore = false } = {}) {
  const script = tripleIn(groups > 1 ? 5_000 : 1_000);
  const net = await TestNetwork.open('lasting', { groups: 0, size: groups > 1 ? size : 8, script });
  const user = await net.join('user', false, { signer: testSigner('user') });
  while (net.tabs.length < groups * size) await net.join(`donor ${net.tabs.length}`, true);
  const donors = net.tabs.slice(1);
  const startStore = () => net.join('store', false, { profileRole: 'store' });
  const stores = hasStore ? [(await startStore()).kernel.self.identity] : [];
  const billing: Billing = { rateHistory: [], stores };
  await net.clock.advance(10_000);
  return {
    net,
    user,
    donors,
    billing,
    startStore,
    usage: ({ kernel }: Tab, by: 'donor' | 'job' = 'donor') =>
      net.settle(usageOf(kernel.bus, billing, { by, submitter: user.kernel.self.identity })),
    /** Joins as the user again. Under another name, the tab has an empty disk. */
    async rejoin(name: string) {
      const tab = await net.join(name, false, { signer: testSigner('user') });
      await net.clock.advance(5_000);
      return tab;
    },
    async expire(job: string) {
      const holds = async ({ kernel }: Tab) =>
        unwrap(await kernel.bus.ask(ledgerContract.listJobs, { job: jobId(job) })).body.jobs
          .length > 0;
      for (let day = 0; (await Promise.all(net.tabs.map(holds))).includes(true); day += 0.9) {
        expect(day).toBeLessThan(10);
        net.clock.skip(0.9 * dayMs);
        await net.clock.advance(61_000);
      }
    },
  };
}

test.each([
  { kind: 'finished', groups: 1, items: 20 },
  { kind: 'sharded', groups: 2, items: 150 },
  { kind: 'running', groups: 1, items: 60 },
])('all peers agree on a $kind job that was deleted unseen', async ({ kind, groups, items }) => {
  const { net, user, donors, usage, rejoin } = await openSite({ groups });
  const job = await net.map(items);
  const calls = kind === 'running' ? 10 : items;
  await net.eventually(() => job.progress.committed >= calls);
  await net.settle(job.delete());
  await net.kill([user]);
  const debits = await usage(await rejoin('laptop'));
  expect(debits).toMatchObject({
    complete: true,
    total: { calls: job.progress.committed, unmetered: 0 },
  });
  expect(debits.rows).toHaveLength(donors.length);
  for (const donor of donors) expect(await usage(donor)).toEqual(debits);
});

test.each(sized({ ci: [1], soak: [1, 2] }))(
  "the site's store accounts for a job of %i groups that expired unseen",
  async (groups) => {
    const { net, user, donors, usage, rejoin, expire, startStore } = await openSite({
      groups,
      hasStore: true,
    });
    const { id } = await net.map(100, { expiresAt: new Date(net.clock.wall() + dayMs) });
    await net.kill([user]);
    await net.ended(net.tabs.at(-1)!, jobId(id), 600_000);
    await net.clock.advance(10_000);
    await net.kill(donors);
    await expire(id);
    await net.kill(net.tabs);
    await startStore();
    const debits = await usage(await rejoin('laptop'));
    expect(debits).toMatchObject({ complete: true, total: { calls: 100, unmetered: 0 } });
    expect(debits.unconfirmed).toBeUndefined();
  },
);

test.each(sized({ ci: [1], soak: [1, 2] }))(
  "without a store, donors' figures of such a job of %i groups are unconfirmed",
  async (groups) => {
    const { net, user, donors, usage, rejoin, expire, billing } = await openSite({ groups });
    const { id } = await net.map(100, { expiresAt: new Date(net.clock.wall() + dayMs) });
    await net.kill([user]);
    await net.ended(donors[0]!, jobId(id), 600_000);
    await expire(id);
    const credits = await usage(donors[0]!);
    expect(credits.total).toMatchObject({ calls: 100, unmetered: 0 });
    expect((await usage(donors.at(-1)!)).rows).toEqual(credits.rows);
    // Nothing shows a new machine that the job ever existed.
    expect((await usage(await rejoin('laptop'))).rows).toEqual([]);

    const back = await rejoin('user');
    await expire(id);
    billing.stores.push(testSigner('absent store').identity);
    expect(await usage(back)).toMatchObject({ rows: [], outdated: [id] });
    billing.stores.pop();
    expect(await usage(back)).toEqual({ ...credits, unconfirmed: [id] });
  },
);

test.each(sized({ ci: [100], soak: [60, 100] }))(
  'a sharded pool that is killed after releasing %i results is counted in full',
  async (released) => {
    const { net, user, donors, usage, rejoin } = await openSite({ groups: 2 });
    const job = await net.map(100, { open: true, transient: true });
    const receive = async () => {
      let count = 0;
      for await (const { index } of job) {
        await job.release([[index, index + 1]]);
        if (++count === released) return;
      }
    };
    await net.settle(receive());
    const summary = async () =>
      unwrap(await donors[1]!.kernel.bus.ask(ledgerContract.listJobs, { job: jobId(job.id) })).body
        .jobs[0]!;
    expect((await summary()).release?.received?.length).toBeGreaterThan(0);
    await net.kill([user]);
    await net.clock.advance(120_000);
    await net.kill([donors[0]!]);
    const debits = await usage(await rejoin('laptop'));
    expect(debits).toMatchObject({ complete: true, total: { calls: 100, unmetered: 0 } });
    expect(debits.rows).toHaveLength(donors.length);
    expect(await usage(donors.at(-1)!)).toEqual(debits);
  },
);

test('a store catches up on what was deleted while it was down', async () => {
  const { net, user, donors, usage, rejoin, startStore } = await openSite();
  const job = await net.map(6);
  await net.settle(job.done.then(() => job.delete()));
  await startStore();
  await net.clock.advance(10_000);
  await net.kill([user, ...donors]);
  expect((await usage(await rejoin('laptop'))).total.calls).toBe(6);
});

test('a stranger can neither forge, replace nor pre-empt a statement', async () => {
  const { net, user, donors, usage } = await openSite();
  const job = await net.map(6);
  await net.settle(job.done.then(() => job.delete()));
  const genuine = await usage(user);
  const newcomer = await net.join('newcomer', false);
  await net.clock.advance(5_000);
  const [stranger, submitter] = [testSigner('stranger'), testSigner('user')];
  const { bus, self } = donors[0]!.kernel;
  const send = async (
    { kernel }: Tab,
    changes: Partial<Statement>,
    signer = stranger,
    network = self.network,
  ) => {
    const empty = { id: job.id, name: 'x', lines: [], pending: 0, events: 1e6, final: true };
    const bytes = encodeWire({
      ...empty,
      createdAt: net.clock.wall(),
      submitter: signer.identity,
      ...changes,
    });
    const signature = await signer.sign(encodeWire(['lull statement v2', network, bytes]));
    const records = encodeWire([{ bytes, signature }]);
    const reply = await net.settle(
      bus.ask(usageContract.pushGossip, { records }, { peer: kernel.self.peer }),
    );
    return reply.ok ? 'stored' : reply.fault.code;
  };
  const debit = {
    month: '2026-01',
    giver: stranger.identity,
    taker: submitter.identity,
    used: { calls: 9 },
  };
  for (const tab of [user, donors[1]!, newcomer]) {
    expect(await send(tab, { submitter: submitter.identity })).toBe('refused');
    expect(await send(tab, { lines: [debit] })).toBe('malformed');
    expect(await send(tab, {}, submitter, 'another network')).toBe('refused');
    expect(await send(tab, {})).toBe(tab === newcomer ? 'stored' : 'refused');
    expect(await usage(tab)).toEqual(genuine);
  }
  // Nor can the submitter take a finished job's items back.
  await send(donors[1]!, {}, submitter);
  expect(await usage(donors[1]!)).toEqual(genuine);
});

test('each job keeps the rates of its time, and different units are not added', async () => {
  const { net, user, usage, billing } = await openSite();
  for (const [unit, thousandCalls] of [
    ['USD', 500],
    ['EUR', 1_000],
    ['EUR', 2_000],
  ] as const) {
    billing.rateHistory.push({
      since: net.clock.wall(),
      rates: v.parse(ratesSchema, { unit, thousandCalls }),
    });
    await net.settle((await net.map(2)).done);
  }
  billing.rateHistory.push({ since: net.clock.wall(), rates: null });
  const byJob = await usage(user, 'job');
  expect(byJob.total).toMatchObject({ cost: 6, otherCosts: { USD: 1 } });
  expect(
    usageCsv(byJob)
      .match(/\d+,[A-Z]+/g)!
      .toSorted(),
  ).toEqual(['1,USD', '2,EUR', '4,EUR']);
  expect(usageNotesOf(byJob).at(-1)).toMatch(/^Until .+ UTC, in USD: 500 per thousand/);
});
