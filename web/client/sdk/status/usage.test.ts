// Statements and findings, on full kernels.
import { expect, test } from 'vitest';
import { bytesOfHex } from '../../../lib/bytes/bytes.ts';
import type { JobId } from '../../../lib/ids.ts';
import { nameOf } from '../../../lib/identity/generated-names.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { teamFragment, teamMarkOf } from '../../../lib/identity/team-link-and-mark.ts';
import { encodeValue } from '../../../lib/encoding/value-codec.ts';
import { encodeWire } from '../../../lib/encoding/wire-codec.ts';
import { leaseMs } from '../../../protocol/limits.ts';
import { executorContract } from '../../../protocol/contracts/executor.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { resourcesContract } from '../../../protocol/contracts/resources.ts';
import { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import { flatBilling } from '../../../protocol/operator/price-schema.ts';
import { TestGroup, type StartOptions, type TestPeer } from '../../../kernel/testing/test-group.ts';
import { jobFindings } from './anomaly-findings.ts';
import type { UsageOptions } from '../../api/usage-types.ts';
import { usageOf } from './usage.ts';
import { listSandbox } from '../../../kernel/testing/list-app-sandbox.ts';
import { hostTestApp } from '../testing/hosted-app.ts';
import { lullOf } from '../testing/lull-of.ts';
import { decodeEvent } from '../../../protocol/formats/signed-event.ts';
import { clockJumpWaitMs } from '../../../protocol/limits.ts';

const rates = {
  unit: 'credits',
  cpuHour: 3_600,
  memoryGiBHour: 1,
  transferGiB: 0,
  fileGiB: 0,
  thousandCalls: 100,
};

async function groupOf(seed: string, ofBob: StartOptions = {}, ofAll: StartOptions = {}) {
  const group = new TestGroup({ seed, script: () => ({ ms: 1_000, value: 'result' }) });
  const [submitter, ann, bob] = [
    await group.start('taker', ofAll),
    await group.start('ann', ofAll),
    await group.start('bob', { ...ofAll, ...ofBob }),
  ];
  for (const donor of [ann, bob]) await group.donate(donor);
  await group.joined([submitter, ann, bob], 2);
  const usage = (peer: TestPeer, options: UsageOptions = {}) =>
    group.clock.finish(usageOf(peer.kernel.bus, flatBilling(rates), options));
  const run = async (items: number, changes: Parameters<TestGroup['submit']>[4] = {}) => {
    const job = await group.submit(submitter, items, undefined, true, changes);
    for (const peer of [submitter, ann, bob]) await group.ended(peer, job, 120_000);
    return job;
  };
  return { group, submitter, ann, bob, usage, run };
}

test('donors, the submitter and a newcomer read the same statement, however it is grouped', async () => {
  const { group, submitter, ann, usage, run } = await groupOf('sums');
  const team = { key: 'ab'.repeat(32), name: 'Lab', network: 'public' };
  await ann.kernel.bus.ask(schedulerContract.setTeam, {
    mark: teamMarkOf(bytesOfHex(team.key), ann.kernel.self.identity),
  });
  await run(10);
  const { total } = await usage(submitter);
  expect(total).toMatchObject({
    calls: 10,
    cpuMs: 10_000,
    outputBytes: 10 * encodeValue('result').length,
    memoryMiBMs: null,
    unmetered: 0,
    cost: 11,
  });
  for (const by of ['donor', 'submitter', 'month'] as const)
    expect(await usage(ann, { by })).toEqual(await usage(submitter, { by }));
  const contributed = await usage(ann, { donor: ann.kernel.self.identity });
  const { rows } = await usage(submitter, {
    by: 'team',
    teams: [`https://site/usage${teamFragment(team)}`],
  });
  expect(rows).toContainEqual({ id: '0', name: 'Lab', ...contributed.total });
  expect(rows).toContainEqual(
    expect.objectContaining({ id: '', calls: 10 - contributed.total.calls! }),
  );
  expect((await usage(submitter, { month: '1999-01' })).rows).toEqual([]);

  for (const [name, party, other] of [
    ['donor', ann, submitter],
    ['submitter', submitter, ann],
  ] as const) {
    const { identity } = party.kernel.self;
    const own = await usage(ann, { by: name, [name]: identity });
    expect(own.rows).toMatchObject([{ id: identity }]);
    const others = { [name]: other.kernel.self.identity };
    expect((await usage(ann, others)).rows).toEqual([]);
  }
  const newcomer = await group.start('newcomer');
  await group.joined([newcomer, submitter], 1);
  expect((await usage(newcomer)).total).toEqual(total);
  await expect(usage(submitter, { month: 'March' })).rejects.toThrow('2026-03');
  await expect(usage(submitter, { of: '0'.repeat(64) })).rejects.toMatchObject({
    code: 'not-found',
  });
});

test('every donor in a quorum is credited', async () => {
  const { submitter, usage, run } = await groupOf('checked');
  const of = await run(4, { v: 2, redundancy: 2 });
  expect((await usage(submitter, { of })).rows).toMatchObject([
    { calls: 4, unmetered: 0 },
    { calls: 4, unmetered: 0 },
  ]);
});

test('a receipt that is forged or replayed earns nothing', async () => {
  const { group, submitter, bob, usage, run } = await groupOf('forged');
  const [job, other] = [await run(6), await run(1)];
  const before = await usage(submitter, { by: 'donor' });
  const { bus, self } = bob.kernel;
  const [signed] = unwrap(
    await bus.ask(ledgerContract.fetchForkedEvents, {
      job,
      actor: self.peer,
      from: 1,
      digests: new Uint8Array(32),
    }),
  ).body.events;
  const event = decodeEvent(signed!)!;
  const send = async (to: typeof job, changes: object) => {
    const events = [{ ...signed!, bytes: encodeWire({ ...event, ...changes }) }];
    const reply = await group.clock.finish(
      bus.ask(
        ledgerContract.storeEvents,
        { job: to, events },
        { peer: submitter.kernel.self.peer },
      ),
    );
    return unwrap(reply).body.refused[0]?.why;
  };
  expect(await send(job, {})).toBeUndefined();
  expect(await send(other, {})).toMatch('another job');
  expect(await send(job, { body: { ...event.body, tookMs: 9_000 } })).toMatch('sign');
  unwrap(await group.clock.finish(bus.ask(ledgerContract.createEvent, { job, body: event.body })));
  expect(await usage(submitter, { by: 'donor' })).toEqual(before);
});

test('statements outlive their jobs, including cancelled ones, without having been requested', async () => {
  const { group, submitter, usage, run } = await groupOf('kept');
  await run(3);
  await group.clock.advance(61_000);
  const job = await run(4);
  await group.clock.finish(
    submitter.kernel.bus.ask(ledgerContract.createEvent, {
      job,
      body: { kind: 'setting', version: 1, cancelled: true },
    }),
  );
  await group.clock.advance(1_000);
  await group.crash(submitter);
  const again = await group.start('taker');
  expect((await usage(again, { of: job })).total).toMatchObject({ calls: 4, unmetered: 0 });
  const later = new TestGroup({ seed: 'kept', script: () => 'hang' });
  await later.clock.advance(30 * 86_400_000);
  const back = await later.start('taker', { storage: () => submitter.storage });
  for (let waitedMs = 0; waitedMs < clockJumpWaitMs; waitedMs += 86_400_000) {
    await later.clock.advance(61_000);
    later.clock.skip(86_400_000);
  }
  await later.clock.until(
    async () => (await later.summary(back, job)) === undefined,
    120_000,
    'the expiry',
  );
  expect((await later.clock.finish(usageOf(back.kernel.bus, null, {}))).total).toMatchObject({
    calls: 7,
    unmetered: 0,
  });
});

test('each donor of an item that moved is credited, also by a newcomer who saw only its last checkpoint', async () => {
  const group = new TestGroup({
    seed: 'moved',
    script: () => ({ steps: 30, stepMs: 1_000, seed: 7 }),
  });
  const submitter = await group.start('taker');
  const donors: TestPeer[] = [];
  let job: JobId | undefined;
  for (const [name, ms] of [
    ['ann', 5_500],
    ['bob', 7_500],
    ['cat', 9_500],
    ['dan', 20_000],
  ] as const) {
    const donor = await group.start(name);
    await group.joined([submitter, ...donors, donor], 0);
    await group.donate(donor);
    job ??= await group.submit(submitter, 1, [[0, 1]], true, {
      v: 2,
      checkpoints: true,
      itemMs: 600_000,
    });
    const isRunning = async () =>
      unwrap(await donor.kernel.bus.ask(executorContract.listRuns, {})).body.running.length > 0;
    await group.clock.until(isRunning, 30_000, `${name} at work`);
    await group.clock.advance(ms);
    await group.clock.finish(
      donor.kernel.bus.ask(resourcesContract.setConsent, { donating: false }),
    );
    await group.clock.advance(1_000);
    donors.push(donor);
  }
  await group.ended(submitter, job!, 10_000);
  const usage = (peer: TestPeer, options: UsageOptions) =>
    group.clock.finish(usageOf(peer.kernel.bus, null, { of: job!, ...options }));
  const { rows, total } = await usage(submitter, {});
  const taken = donors.map(({ kernel }) => rows.find(({ id }) => id === kernel.self.identity)!);
  expect(taken.map(({ cpuMs, calls }) => [Math.round(cpuMs! / 1_000), calls])).toEqual([
    [5, 0],
    [7, 0],
    [9, 0],
    [9, 1],
  ]);
  expect(total.calls).toBe(1);
  for (const [i, donor] of donors.entries())
    expect((await usage(donor, { donor: donor.kernel.self.identity })).rows).toEqual([taken[i]]);
});

test("after a cancel all peers have the submitter's statement", async () => {
  const { group, submitter, ann, bob, usage, run } = await groupOf('cancel');
  const other = await run(1);
  const of = await group.submit(submitter, 200);
  await group.clock.advance(10_000);
  const cancel = (job: JobId) =>
    group.clock.finish(
      submitter.kernel.bus.ask(ledgerContract.createEvent, {
        job,
        body: { kind: 'setting', version: 1, cancelled: true },
      }),
    );
  // Bob leaves with an early statement, and Ann continues.
  const early = await usage(bob, { of });
  await group.crash(bob);
  await group.clock.advance(20_000);
  for (const job of [of, other]) await cancel(job);
  await group.clock.advance(2_000);
  const taken = await usage(submitter, { of });
  expect(taken.total.calls).toBeGreaterThan(early.total.calls!);
  await group.crash(submitter);
  const back = await group.start('bob');
  await group.joined([back, ann], 1);
  await group.ended(back, of, 30_000);
  await group.clock.advance(11_000);
  for (const donor of [ann, back]) expect(await usage(donor, { of })).toEqual(taken);
});

test('a slow donor is named, and the job does not wait for its last part', async () => {
  let begun = 0;
  const { group, submitter, bob, run } = await groupOf('slow', {
    script: () => ({ ms: ++begun <= 4 ? 9_000 : 25_000, value: 'result' }),
  });
  const began = group.clock.now();
  const job = await run(44);
  expect(group.clock.now() - began).toBeLessThan(36_000 + leaseMs);
  // Its fifth item would have ended after 61 s.
  expect(begun).toBeGreaterThan(4);
  const findings = await group.clock.finish(jobFindings(submitter.kernel.bus, job, true));
  expect(findings.map(({ sentence }) => sentence.replace(/^[34] /, ''))).toEqual([
    `items with ${nameOf(bob.kernel.self.identity)} took nine times as long as elsewhere.`,
  ]);
});

test('an app has a line for each caller, and its owner keeps the statement when it ends', async () => {
  const group = new TestGroup({ seed: 'app', script: () => 'hang' });
  const { clock } = group;
  const [owner, keeper] = [
    await group.start('owner'),
    await group.start('keeper', { sandbox: listSandbox(clock) }),
  ];
  await group.donate(keeper);
  await group.joined([owner, keeper], 1);
  const app = await clock.finish(lullOf(group, owner).host('first', { access: 'anybody' }));
  for (const each of [app, app, lullOf(group, keeper).app(app.id)])
    await clock.finish(each.call(1));
  const usage = (peer: TestPeer) =>
    clock.finish(usageOf(peer.kernel.bus, flatBilling(rates), { of: app.id, by: 'submitter' }));
  const contributed = await usage(keeper);
  expect(contributed).toMatchObject({ total: { calls: 3, users: 2 }, complete: true });
  expect(contributed.rows).toContainEqual(
    expect.objectContaining({ id: owner.kernel.self.identity, calls: 2 }),
  );
  expect((await clock.finish(usageOf(keeper.kernel.bus, null, {}))).rows).toMatchObject([
    { id: app.id, kind: 'app', createdAt: expect.any(Number) },
  ]);
  await clock.finish(app.end());
  expect(await usage(owner)).toEqual(contributed);
});

test('an item that hangs is named while it runs', async () => {
  const script = (item: number) => ({ ms: item === 50 ? 50_000 : 1_000, value: 'result' });
  const { group, submitter } = await groupOf('overdue', {}, { script });
  const job = await group.submit(submitter, 60, undefined, true, { itemMs: 60_000 });
  const running = async () =>
    (await jobFindings(submitter.kernel.bus, job, false)).filter((finding) => finding.running);
  let found: Awaited<ReturnType<typeof running>> = [];
  for (let looks = 0; looks < 30 && found.length === 0; looks++) {
    await group.clock.advance(2_000);
    found = await group.clock.finish(running());
  }
  expect(found.map(({ range }) => range[0])).toEqual([50]);
  expect(found[0]!.sentence).toMatch(
    /^An item with \S+ is still running, after 1\d times as long as others took\.$/,
  );
  await group.ended(submitter, job, 120_000);
  expect(await group.clock.finish(running())).toEqual([]);
});

test("an app's calls are monitored automatically", async () => {
  const group = new TestGroup({ seed: 'watched', script: () => 'hang' });
  const { clock } = group;
  const keeper = await group.start('keeper', { sandbox: listSandbox(clock) });
  await group.donate(keeper);
  const app = await clock.finish(lullOf(group, keeper).host('first'));
  const callEachMinute = async (minutes: number, value: unknown) => {
    for (let minute = 0; minute < minutes; minute++) {
      await clock.finish(app.call(value));
      await clock.advance(60_000);
    }
  };
  await callEachMinute(20, 'x'.repeat(100));
  expect(await clock.finish(app.findings())).toEqual([]);
  await callEachMinute(4, 'all');
  expect(await clock.finish(app.findings())).toMatchObject([
    { measure: 'output', sentence: expect.stringMatching(/^4 calls with /) },
  ]);
});

test("an app's calls are charged to their callers, alike in every tab", async () => {
  const { app, done, owner, donors } = await hostTestApp(2);
  await done(app.call('x'.repeat(1_000)));
  for (const { lull } of [owner, ...donors]) await done(lull.app(app.id).call('all'));
  const perCall = { ...rates, cpuHour: 0, memoryGiBHour: 0, transferGiB: 0, thousandCalls: 500 };
  const usage = ({ kernel }: TestPeer) =>
    done(usageOf(kernel.bus, flatBilling(perCall), { of: app.id, by: 'submitter' }));
  const taken = await usage(owner);
  expect(taken.rows.map(({ calls }) => calls!).toSorted((a, b) => a - b)).toEqual([1, 1, 2]);
  expect(taken.total).toMatchObject({ users: 3, cost: 2 });
  expect(taken.total.outputBytes).toBeGreaterThanOrEqual(3_000);
  for (const donor of donors) expect(await usage(donor)).toEqual(taken);
});
