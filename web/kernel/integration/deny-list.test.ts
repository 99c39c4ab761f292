// The operator's deny list and donors' abuse reports, with full kernels.
import { expect, test } from 'vitest';
import type { JobId } from '../../lib/ids.ts';
import { success, unwrap } from '../../lib/outcome.ts';
import { denyListFetchEveryMs } from '../../protocol/limits.ts';
import { contactCharsMax } from '../../protocol/operator/access-list.ts';
import { abuseContract, type DeniedState } from '../../protocol/contracts/abuse.ts';
import { blocksContract } from '../../protocol/contracts/blocks.ts';
import { executorContract } from '../../protocol/contracts/executor.ts';
import { ledgerContract } from '../../protocol/contracts/ledger.ts';
import { membershipContract } from '../../protocol/contracts/membership.ts';
import { queueContract } from '../../protocol/contracts/queue.ts';
import { resourcesContract } from '../../protocol/contracts/resources.ts';
import type { DenyEntry } from '../../protocol/operator/deny-list.ts';
import { FakeOperatorClient, signedAccess, signedList } from '../testing/fake-operator.ts';
import { testSigner } from '../testing/test-crypto.ts';
import { TestGroup, type TestPeer } from '../testing/test-group.ts';
import { describeActivity } from '../../data/text/describe-activity.ts';

const reason = 'It sends spam.';
const soonMs = 4_000;
const minute = 60_000;

/** Three tabs that donate, a submitter, and a job that has begun. */
async function working(seed: string) {
  const group = new TestGroup({ seed, script: () => ({ ms: 400, value: 1 }) });
  const desk = new FakeOperatorClient();
  const peers: TestPeer[] = [];
  for (const name of ['submitter', 'ann', 'bob', 'cyd'])
    peers.push(await group.start(name, { operator: desk }));
  const [submitter, ...donors] = peers as [TestPeer, TestPeer, TestPeer, TestPeer];
  for (const peer of donors) await group.donate(peer);
  await group.joined(peers, 3);
  const job = await group.submit(submitter, 2_000);
  await group.clock.until(
    async () => ((await group.summary(submitter, job))?.committed ?? 0) > 4,
    minute,
    'first results',
  );
  /** Starts a tab that has just fetched this list, and waits until it has spread. */
  const deny = async (version: number, entries: DenyEntry[]) => {
    // A denied tab may be disconnected before it gets the list.
    const versions = peers
      .filter(({ kernel }) => entries.every(({ id }) => id !== kernel.self.identity))
      .map(deniedAt);
    const informed = new FakeOperatorClient();
    informed.list = await signedList(version, entries);
    desk.list = informed.list;
    await group.start(`messenger ${version}`, { operator: informed });
    await group.clock.until(
      () => versions.every((at) => at()?.version === version),
      minute,
      'the list everywhere',
    );
    await group.clock.advance(soonMs);
  };
  return { group, desk, submitter, donors, peers, job, deny };
}

function deniedAt(peer: TestPeer): () => DeniedState | undefined {
  let last: DeniedState | undefined;
  peer.kernel.bus.watch(abuseContract, 'denied', (state) => (last = state));
  return () => last;
}

const runsOf = async ({ kernel: { bus } }: TestPeer, job: JobId) =>
  unwrap(await bus.ask(executorContract.listRuns, {})).body.running.filter((run) => run.job === job)
    .length;
const recordsOf = async ({ kernel: { bus } }: TestPeer, job: JobId) =>
  unwrap(await bus.ask(queueContract.listRecords, { job })).body.records.length;
const noBugs = (peers: readonly TestPeer[]) =>
  expect(peers.flatMap(({ bugs }) => bugs)).toEqual([]);

test('a denied job stops everywhere and is neither stored nor claimed; its submitter sees why; it resumes once allowed', async () => {
  const { group, submitter, donors, peers, job, deny } = await working('deny a job');
  const { code } = (await group.summary(submitter, job))!.manifest;
  const holdsCode = async ({ kernel: { bus } }: TestPeer) =>
    unwrap(await bus.ask(blocksContract.listObjects, { of: 'all', max: 100 })).body.objects.some(
      ({ id }) => id === code,
    );
  expect(await Promise.all(donors.map(holdsCode))).toContain(true);

  await deny(1, [{ what: 'job', id: job, reason }]);
  for (const donor of donors) {
    expect(await group.summary(donor, job)).toBeUndefined();
    expect([await runsOf(donor, job), await recordsOf(donor, job), await holdsCode(donor)]).toEqual(
      [0, 0, false],
    );
  }
  const cause = `The operator of this site has denied this job: ${reason}`;
  const denied = (await group.summary(submitter, job))!;
  expect([denied.state, describeActivity(denied.activity)]).toEqual(['failed', cause]);
  const signed = unwrap(await submitter.kernel.bus.ask(ledgerContract.fetchJob, { job })).body;
  const insisted = await group.clock.finish(
    submitter.kernel.bus.ask(ledgerContract.storeJob, signed, {
      peer: donors[0]!.kernel.self.peer,
    }),
  );
  expect(insisted).toMatchObject({ ok: false, fault: { code: 'refused', message: cause } });

  await deny(2, []);
  expect((await group.summary(submitter, job))!.state).toBe('running');
  expect(await group.summary(donors[0]!, job)).toBeDefined();
  noBugs(peers);
});

test('denied code is refused under any job, with the reason, before anything is stored for others', async () => {
  const { group, submitter, donors, job, deny } = await working('deny code');
  const { codeHash } = (await group.summary(submitter, job))!.manifest;
  await deny(1, [{ what: 'code', id: codeHash, reason }]);
  expect(await group.summary(donors[0]!, job)).toBeUndefined();
  await expect(group.submit(submitter, 77, undefined, false)).rejects.toThrow(
    `The operator of this site has denied the code of this job: ${reason}`,
  );
});

test('a denied identity loses its links and its stored data, and cannot connect', async () => {
  const { group, desk, submitter, donors, job, deny } = await working('deny an identity');
  const { identity, peer } = submitter.kernel.self;
  await deny(1, [{ what: 'identity', id: identity, reason }]);
  for (const donor of donors) {
    const { members } = unwrap(await donor.kernel.bus.ask(membershipContract.getView, {})).body;
    expect(members.some((member) => member.peer === peer && member.status === 'alive')).toBe(false);
    expect(await group.summary(donor, job)).toBeUndefined();
    const { objects } = unwrap(
      await donor.kernel.bus.ask(blocksContract.listObjects, { of: 'all', max: 100 }),
    ).body;
    expect(objects.filter(({ by }) => by === identity)).toEqual([]);
  }
  await group.crash(submitter);
  const again = await group.start('submitter', { operator: desk });
  const cause = async () => {
    const summary = await group.summary(again, job);
    return summary && describeActivity(summary.activity);
  };
  await group.clock.until(
    async () => (await cause())?.includes('denied all work from this submitter') === true,
    soonMs,
    'the reason',
  );
});

test('a tab that was open before the site got an operator obeys the list', async () => {
  const group = new TestGroup({ seed: 'late operator', script: () => ({ ms: 1, value: 1 }) });
  const operator = new FakeOperatorClient();
  operator.key = null;
  const denied = deniedAt(await group.start('early', { operator }));
  await group.clock.advance(minute);
  expect(denied()?.operator).toBeNull();
  const entries: DenyEntry[] = [{ what: 'job', id: 'a'.repeat(64), reason }];
  operator.list = await signedList(1, entries);
  await group.clock.advance(1.25 * denyListFetchEveryMs);
  expect(denied()).toMatchObject({ operator: operator.key, entries });
});

test('a list spreads between tabs without the server, also to tabs that join later', async () => {
  const group = new TestGroup({ seed: 'gossip', script: () => ({ ms: 1, value: 1 }) });
  const cut = new FakeOperatorClient();
  cut.away = true;
  const informed = new FakeOperatorClient();
  informed.list = await signedList(7, [{ what: 'job', id: 'a'.repeat(64), reason }]);
  const others = [
    await group.start('ann', { operator: cut }),
    await group.start('bob', { operator: cut }),
  ];
  const first = await group.start('cyd', { operator: informed });
  await group.joined([...others, first], 0);
  const versions = [...others, first].map((peer) => deniedAt(peer));
  await group.clock.until(
    () => versions.every((at) => at()?.version === 7),
    soonMs,
    'the list everywhere',
  );
  const late = deniedAt(await group.start('dot', { operator: cut }));
  await group.clock.until(() => late()?.version === 7, minute, 'the list at the newcomer');

  informed.list = await signedList(8, []);
  await group.clock.until(
    () => versions[0]!()?.version === 8 && late()?.version === 8,
    2 * denyListFetchEveryMs,
    'the newer list',
  );
});

test('a list crosses bridges to all other groups', async () => {
  const script = () => ({ ms: 1, value: 1 });
  const group = new TestGroup({ seed: 'bridges', script, directory: { groupPeersMax: 3 } });
  const informed = new FakeOperatorClient();
  informed.list = await signedList(7, []);
  const peers: TestPeer[] = [];
  for (let i = 0; i < 9; i++)
    peers.push(
      await group.start(`tab ${i}`, { operator: i === 8 ? informed : new FakeOperatorClient() }),
    );
  const versions = peers.map(deniedAt);
  await group.clock.until(() => versions.every((at) => at()?.version === 7), minute, 'the list');
  expect(new Set(peers.map(({ kernel }) => kernel.self.group())).size).toBe(3);
  noBugs(peers);
});

test('a forged or older list is refused and reported, and stored lists survive a restart', async () => {
  const group = new TestGroup({ seed: 'refuse', script: () => ({ ms: 1, value: 1 }) });
  const desk = new FakeOperatorClient();
  const entries: DenyEntry[] = [{ what: 'job', id: 'b'.repeat(64), reason }];
  desk.list = await signedList(5, entries);
  const peer = await group.start('ann', { operator: desk });
  const state = deniedAt(peer);
  await group.clock.until(() => state()?.version === 5, minute, 'the list');

  desk.list = await signedList(4, []);
  await group.clock.until(
    () => state()!.refused.length === 1,
    2 * denyListFetchEveryMs,
    'the older list refused',
  );
  expect(state()!.refused[0]).toMatchObject({
    by: null,
    why: 'Version 4 is older than the current version 5.',
  });
  desk.list = await signedList(6, [], testSigner('somebody else'));
  await group.clock.until(
    () => state()!.refused.length === 2,
    2 * denyListFetchEveryMs,
    'the forged list refused',
  );
  expect(state()!.refused[1]!.why).toBe("The list is not signed by this site's operator.");
  expect(state()!.entries).toEqual(entries);

  await group.crash(peer);
  desk.away = true;
  const again = deniedAt(await group.start('ann', { operator: desk }));
  await group.clock.until(() => again()?.version === 5, soonMs, 'the kept list');
});

test('a member with a forged list is queried only once', async () => {
  const group = new TestGroup({ seed: 'liar', script: () => ({ ms: 1, value: 1 }) });
  const another = testSigner('another operator');
  const forged = success(await signedList(9, [], another));
  const never = () => Promise.reject(new Error('nobody reports here'));
  const liarDesk = {
    refreshKey: () => Promise.resolve(),
    key: another.identity,
    fetchList: () => Promise.resolve(forged),
    sendReport: never,
  };
  const honest = new FakeOperatorClient();
  const peers = [
    await group.start('ann', { operator: honest }),
    await group.start('liar', { operator: liarDesk }),
  ];
  await group.joined(peers, 0);
  const state = deniedAt(peers[0]!);
  await group.clock.advance(5 * minute);
  expect(state()).toMatchObject({
    version: 0,
    refused: [{ by: peers[1]!.kernel.self.peer, why: expect.stringMatching('not signed') }],
  });
  expect(state()!.refused).toHaveLength(1);
});

const manifestOf = async ({ kernel }: TestPeer, job: string) =>
  unwrap(await kernel.bus.ask(ledgerContract.listJobs, {})).body.jobs.find(({ id }) => id === job)!
    .manifest;

test('a donor never runs a job that it has reported, and the report reaches the operator once the server is up', async () => {
  const { group, desk, submitter, donors, job } = await working('report');
  const donor = donors[0]!;
  const { bus, self } = donor.kernel;
  desk.away = true;
  const report = {
    job,
    manifest: await manifestOf(donor, job),
    reason: 'mines' as const,
    words: 'It looks for coins.',
    submitter: true,
  };
  const first = unwrap(await group.clock.finish(bus.ask(abuseContract.reportJob, report))).body;
  expect(first).toEqual({ sent: false, reason: 'The server is away.' });
  const { limits } = unwrap(await bus.ask(resourcesContract.getState, {})).body;
  expect(limits.never).toEqual([job, submitter.kernel.self.identity]);
  await group.clock.until(
    async () => (await runsOf(donor, job)) === 0,
    soonMs,
    'nothing of it running',
  );
  expect(desk.reports).toEqual([]);

  await group.crash(donor);
  desk.away = false;
  await group.start('ann', { operator: desk });
  await group.clock.until(() => desk.reports.length > 0, minute, 'the report handed in');
  const { manifest } = (await group.summary(submitter, job))!;
  expect(desk.reports).toMatchObject([
    {
      job,
      reason: 'mines',
      words: 'It looks for coins.',
      reporter: self.identity,
      submitter: manifest.submitter,
      codeHash: manifest.codeHash,
    },
  ]);
});

test('a site without an operator accepts no reports or lists, but a reported job is still never run', async () => {
  const group = new TestGroup({ seed: 'nobody', script: () => ({ ms: 50, value: 1 }) });
  const peers = [await group.start('ann'), await group.start('bob')];
  await group.donate(peers[1]!);
  await group.joined(peers, 1);
  const job = await group.submit(peers[0]!, 50);
  const { bus } = peers[1]!.kernel;
  const state = deniedAt(peers[1]!);
  const reply = await group.clock.finish(
    bus.ask(abuseContract.reportJob, {
      job,
      manifest: await manifestOf(peers[0]!, job),
      reason: 'other',
      words: '',
      submitter: false,
    }),
  );
  expect(reply).toMatchObject({ ok: false, fault: { code: 'refused' } });
  expect(unwrap(await bus.ask(resourcesContract.getState, {})).body.limits.never).toEqual([job]);
  expect(state()).toMatchObject({ operator: null, version: 0 });
});

test('if submitting needs a credential, tabs accept jobs of its holders until it is revoked', async () => {
  const { group, desk, submitter, donors, peers, job } = await working('credentials');
  const { identity } = submitter.kernel.self;
  /** One tab fetches the list, and the others get it from that tab. */
  const publish = async (...list: Parameters<typeof signedAccess>) => {
    desk.access = await signedAccess(...list);
    unwrap(await group.clock.finish(donors[0]!.kernel.bus.ask(abuseContract.refreshLists, {})));
    await group.clock.advance(soonMs);
  };
  await publish({
    version: 1,
    restricted: ['submit'],
    credentials: [{ identity, may: ['submit'] }],
  });
  await publish({ version: 2, restricted: ['submit'] }, testSigner('somebody else'));
  expect((await group.summary(donors[1]!, job))!.state).toBe('running');
  await expect(group.submit(donors[1]!, 1)).rejects.toThrow('you need a credential');

  const contact = 'Ask at the front desk.'.padEnd(contactCharsMax, '!');
  await publish({
    version: 2,
    restricted: ['submit'],
    contact,
    credentials: [{ identity, may: ['host'] }],
  });
  for (const donor of donors)
    expect([(await group.summary(donor, job))?.state, await runsOf(donor, job)]).toEqual([
      'paused',
      0,
    ]);
  expect(describeActivity((await group.summary(submitter, job))!.activity)).toContain(
    `to submit jobs. The owner's public key is ${identity}. ${contact}`,
  );
  noBugs(peers);
});
