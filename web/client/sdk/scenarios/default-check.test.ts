import { expect, test } from 'vitest';
import { concatBytes } from '../../../lib/bytes/bytes.ts';
import type { Signer } from '../../../platform/ports.ts';
import { seededRandom } from '../../../kernel/testing/seeded-random.ts';
import { testSigner } from '../../../kernel/testing/test-crypto.ts';
import { isWaitingFor } from '../../../protocol/jobs/activity.ts';
import { TestGroup, type GroupOptions, type TestPeer } from '../../../kernel/testing/test-group.ts';
import { lullOf } from '../testing/lull-of.ts';
import { TestNetwork } from '../testing/test-network.ts';

const code = 'export default (n) => 2 * n';
const doubles = (count: number) => Array.from({ length: count }, (_, n) => 2 * n);
const honest = (index: number) => ({ ms: 200, value: 2 * index });

/** A public network in which the donor named 'liar' adds one to each result. */
async function network(names: readonly string[], script: GroupOptions['script'] = honest) {
  const group = new TestGroup({ seed: `default check ${names.join()}`, script });
  const submitter = await group.start('submitter');
  const local = await group.start('local');
  const peers: Record<string, TestPeer> = { submitter, local };
  for (const name of names)
    peers[name] ??= await group.start(
      name,
      name === 'liar' ? { script: (index) => ({ ms: 200, value: 2 * index + 1 }) } : {},
    );
  for (const name of names) await group.donate(peers[name]!);
  await group.joined(Object.values(peers), names.length);
  const warnings: string[] = [];
  const lull = lullOf(group, submitter, undefined, {
    hasStrangers: true,
    localDonor: local.kernel.bus.self.identity,
    warn: (message) => warnings.push(message),
  });
  return {
    group,
    lull,
    peers,
    warnings,
    finish: <T>(p: Promise<T>) => group.clock.finish(p, 600_000),
  };
}

test('among strangers, one liar of three donors changes no result of a job or of a call', async () => {
  const { lull, finish, warnings } = await network(['a', 'b', 'liar']);
  expect(await finish(lull.map(code, { range: [0, 40] }).values())).toEqual(doubles(40));
  const double = lull.wrap((n: number) => 2 * n);
  for (let n = 0; n < 12; n++) expect(await finish(double(n))).toBe(2 * n);
  expect(warnings).toEqual([]);
});

test('one liar of two donors causes an error, and no value', async () => {
  const { lull, finish } = await network(['a', 'liar']);
  const job = lull.map(code, { range: [0, 5] });
  await expect(finish(job.values())).rejects.toThrow(/differ|disagree/);
  expect(job.progress.committed).toBe(0);
});

test.each(['submitter', 'local'])('the machine of the %s finishes alone', async (own) => {
  const { group, lull, finish, warnings } = await network([own], (index) =>
    index === 40 ? { ms: 200, error: 'forty' } : { ms: 3_000, value: 2 * index },
  );
  const job = lull.map(code, { range: [0, 41] });
  // Its results are final at once, so a loop need not wait for the job's end.
  const first = await finish(job[Symbol.asyncIterator]().next());
  expect([first.value, job.state]).toMatchObject([{ value: 0, checked: 'trusted' }, 'running']);
  await group.clock.until(() => job.state === 'done', 600_000, 'the end');
  expect(job.progress).toMatchObject({ committed: 40, failed: 1 });
  expect(await finish(lull.wrap((n: number) => 2 * n)(0))).toBe(0);
  expect(warnings).toEqual([]);
});

test.each([false, true])(
  'a job with one donor says at once what it lacks, and the own machine then decides (donor left: %s)',
  async (leaves) => {
    const { group, lull, peers, finish, warnings } = await network(['liar']);
    const job = lull.map(code, { range: [0, 50] });
    await finish(job.ready);
    await group.clock.until(() => isWaitingFor(job, 'too-few-donors'), 3_000, 'the reason');
    expect(warnings).toEqual([expect.stringContaining('redundancy: 1')]);
    if (leaves) await group.crash(peers['liar']!);
    await group.donate(peers['submitter']!);
    expect(await finish(job.values())).toEqual(doubles(50));
  },
);

test('the own machine finishes a long item that a stranger has left', async () => {
  const chain = { steps: 20, stepMs: 3_000, seed: 1 };
  const { group, lull, peers, finish } = await network(['a'], () => chain);
  const job = lull.map(code, [0], { checkpoints: true, limits: { itemMs: 600_000 } });
  await group.clock.advance(45_000);
  await group.crash(peers['a']!);
  await group.donate(peers['local']!);
  expect(await finish(job.results())).toMatchObject([{ checked: 'trusted' }]);
});

test('a liar in another group changes no result of a sharded job', async () => {
  const script = (index: number, tab: string) => ({
    ms: 5_000,
    value: 2 * index + Number(tab === 'tab 4'),
  });
  const net = await TestNetwork.open('default shards', { groups: 2, size: 3, script });
  const lull = lullOf(net, net.tabs[0]!, undefined, { hasStrangers: true });
  expect(await net.settle(lull.map(code, { range: [0, 40] }).values())).toEqual(doubles(40));
  expect(net.tabs[4]!.started).not.toEqual([]);
});

test('one donor suffices with redundancy 1, and where there are no strangers', async () => {
  const { group, lull, peers, finish } = await network(['a']);
  const inputs = { range: [0, 3] } as const;
  expect(await finish(lull.map(code, inputs, { redundancy: 1 }).values())).toEqual(doubles(3));
  const trusting = lullOf(group, peers['local']!);
  expect(await finish(trusting.map(code, inputs).values())).toEqual(doubles(3));
  await expect(
    finish(trusting.map(code, inputs, { compare: { close: 1e-9 } }).values()),
  ).rejects.toThrow('add the redundancy');
});

test('a job whose only donor is known from earlier jobs says that its checks lack a donor', async () => {
  const { group, lull, peers, finish } = await network(['a', 'b', 'c'], (index) => ({
    ms: 1_500,
    value: 2 * index,
  }));
  await finish(lull.map(code, { range: [0, 36] }).values());
  for (const name of ['b', 'c']) await group.crash(peers[name]!);
  const job = lull.map(code, { range: [0, 3] });
  await group.clock.until(() => job.progress.committed === 3, 60_000, 'the results');
  await group.clock.until(() => isWaitingFor(job, 'too-few-donors'), 10_000, 'the reason');
  expect(job.reason).toContain('redundancy: 1');
});

test('a donor whose signatures are random, as in Safari, seals a part the same after a reload', async () => {
  const group = new TestGroup({ seed: 'random signatures', script: honest });
  const random = seededRandom('signatures');
  const start = (name: string) => {
    const plain = testSigner(name);
    const signer: Signer = {
      ...plain,
      sign: async (bytes) => concatBytes([random.bytes(32), (await plain.sign(bytes)).slice(32)]),
      verify: (by, bytes, signature) =>
        plain.verify(by, bytes, concatBytes([signature.slice(32), signature.slice(32)])),
    };
    return group.start(name, { signer });
  };
  const [submitter, before] = [await start('submitter'), await start('a')];
  await group.donate(before);
  await group.joined([submitter, before], 1);
  const job = lullOf(group, submitter).map(code, [0], { redundancy: 2 });
  await group.clock.advance(5_000);
  await group.crash(before);
  await group.donate(await start('a'));
  await group.clock.advance(30_000);
  await group.donate(await start('b'));
  expect(await group.clock.finish(job.values(), 120_000)).toEqual([0]);
});
