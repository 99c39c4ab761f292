// Jobs whose results are checked against each other, with full kernels and donors that lie or
// crash.
import { describe, expect, it } from 'vitest';
import { objectId, type JobId } from '../../lib/ids.ts';
import { unwrap } from '../../lib/outcome.ts';
import { decodeValue } from '../../data/values/decode-value.ts';
import { ledgerContract } from '../../protocol/contracts/ledger.ts';
import { chainResultOf, type Chain, type Scripted } from '../testing/scripted-sandbox.ts';
import { TestGroup, type TestPeer } from '../testing/test-group.ts';
import { resourcesContract } from '../../protocol/contracts/resources.ts';

const right = (index: number) => ({ ms: 200, value: index * index });
const wrong = (index: number) => ({ ms: 200, value: -index });

async function groupOf(
  seed: string,
  donors: Readonly<Record<string, (index: number) => Scripted>>,
) {
  const group = new TestGroup({ seed, script: right });
  const submitter = await group.start('submitter');
  const peers: TestPeer[] = [submitter];
  for (const [name, script] of Object.entries(donors)) {
    const peer = await group.start(name, { script });
    await group.donate(peer);
    peers.push(peer);
  }
  await group.joined(peers, peers.length - 1);
  return { group, submitter, donors: peers.slice(1), peers };
}

const donorRecordsOf = async (group: TestGroup, peer: TestPeer, job: JobId) =>
  unwrap(await group.clock.finish(peer.kernel.bus.ask(ledgerContract.listReputations, { job })))
    .body.donors;

async function values(group: TestGroup, peer: TestPeer, job: JobId) {
  return (await group.results(peer, job)).map((result) =>
    typeof result === 'string' ? result : decodeValue(result),
  );
}

describe('a job with redundancy', () => {
  it('has each item computed by two donors, and gets correct results although one of three lies', async () => {
    const { group, submitter, donors, peers } = await groupOf('liar', {
      a: right,
      b: right,
      liar: wrong,
    });
    const job = await group.submit(submitter, 60, undefined, true, {
      v: 2,
      votes: 2,
      redundancy: 2,
    });
    await group.ended(submitter, job, 120_000);
    expect(await values(group, submitter, job)).toEqual(
      Array.from({ length: 60 }, (_, i) => i * i),
    );
    const { spans } = unwrap(
      await submitter.kernel.bus.ask(ledgerContract.listDecided, {
        job,
        from: 0,
        max: 100,
      }),
    ).body;
    for (const { checked } of spans) expect(checked!.others.length).toBeGreaterThanOrEqual(1);
    const convicted = (await donorRecordsOf(group, submitter, job)).filter(
      (person) => person.convicted,
    );
    expect(convicted.map(({ identity }) => identity)).toEqual([donors[2]!.kernel.self.identity]);
    for (const peer of peers) expect(peer.bugs).toEqual([]);
  });

  it('continues when a donor crashes between sealing and revealing its result', async () => {
    const { group, submitter, donors } = await groupOf('vanishes', { a: right, b: right });
    const job = await group.submit(submitter, 30, undefined, true, {
      v: 2,
      votes: 2,
      redundancy: 2,
    });
    await group.clock.advance(700);
    await group.crash(donors[0]!);
    const third = await group.start('third');
    await group.donate(third);
    await group.ended(submitter, job, 240_000);
    expect(await values(group, submitter, job)).toEqual(
      Array.from({ length: 30 }, (_, i) => i * i),
    );
  });
});

it('an adaptive job catches a donor that lies after a hundred correct results, and recomputes its unconfirmed ones', async () => {
  let answers = 0;
  const turns = (index: number) =>
    ++answers > 100 && index % 2 === 0 ? wrong(index) : right(index);
  let computed = 0;
  const counted = (script: typeof right) => (index: number) => {
    computed++;
    return script(index);
  };
  const { group, submitter, donors, peers } = await groupOf('turns', {
    a: counted(right),
    b: counted(right),
    c: counted(right),
    d: counted(turns),
  });
  const items = 1_000;
  const job = await group.submit(submitter, items, undefined, true, {
    v: 2,
    votes: 2,
    redundancy: 'adaptive',
  });
  await group.ended(submitter, job, 600_000);
  const records = await donorRecordsOf(group, submitter, job);
  expect(await values(group, submitter, job)).toEqual(
    Array.from({ length: items }, (_, i) => i * i),
  );
  const convicted = records.filter((person) => person.convicted);
  expect(convicted.map(({ identity }) => identity)).toEqual([donors[3]!.kernel.self.identity]);
  expect(computed / items).toBeLessThan(2);
  for (const peer of peers) expect(peer.bugs).toEqual([]);
});

describe('a long item of a stoppable program', () => {
  const work = { steps: 120, stepMs: 500, seed: 7 };
  const program = {
    role: 'stoppable',
    path: 'program.wasm',
    object: objectId('7'.repeat(64)),
    bytes: 1,
  } as const;

  /** The first donor claims the item before any other joins. */
  async function begun(redundancy: 2 | 'intervals', first: Partial<Chain> = {}, v: 2 | 4 = 2) {
    let steps = 0;
    const chain = { ...work, onStep: () => void steps++ };
    const { group, submitter, donors } = await groupOf('long', {
      first: () => ({ ...chain, ...first }),
    });
    const job = await group.submit(submitter, 1, [[0, 1]], true, {
      v,
      votes: 2,
      redundancy,
      shared: [program],
      itemMs: 600_000,
    });
    await group.clock.advance(30_000);
    const others: TestPeer[] = [];
    for (const name of ['second', 'third']) {
      others.push(await group.start(name, { script: () => chain }));
      await group.donate(others.at(-1)!);
      await group.clock.advance(1_000);
    }
    const end = async () => {
      await group.ended(submitter, job, 300_000);
      expect(await values(group, submitter, job)).toEqual([chainResultOf(work)]);
      const { donors: records, findings } = unwrap(
        await submitter.kernel.bus.ask(ledgerContract.listReputations, { job }),
      ).body;
      return {
        ...findings!,
        computed: steps / work.steps,
        convicted: records.filter(({ convicted }) => convicted).map(({ identity }) => identity),
      };
    };
    const state = async () =>
      unwrap(await submitter.kernel.bus.ask(ledgerContract.listJobs, {})).body.jobs[0]!.state;
    return {
      group,
      others,
      chain,
      state,
      steps: () => steps,
      donor: donors[0]!,
      identity: donors[0]!.kernel.self.identity,
      end,
    };
  }

  it('is not resumed from the false checkpoint of another donor', async () => {
    const { identity, end } = await begun(2, { flips: (step) => step === 5 });
    expect(await end()).toMatchObject({ convicted: [identity], computed: 3 });
  });

  it('costs only one extra interval plus the tail when it is checked by intervals', async () => {
    const { intervals, faults, computed, price } = await (await begun('intervals')).end();
    expect([intervals, faults]).toEqual([1, []]);
    expect(computed).toBeLessThan(1.15);
    expect(price).toBeCloseTo(computed, 2);
  });

  it('loses only the running check when the checking donor stops', async () => {
    const { group, others, steps, end } = await begun('intervals');
    await group.clock.until(() => steps() > work.steps, 90_000, 'the check');
    const before = steps();
    for (const { kernel } of others)
      await group.clock.finish(kernel.bus.ask(resourcesContract.setConsent, { donating: false }));
    await group.clock.advance(5_000);
    expect(steps()).toBe(before);
    await group.donate(others[0]!);
    expect((await end()).computed).toBeLessThan(1.2);
  });

  it('continues when its donor dies, with a sample of each donor checked', async () => {
    const { group, donor, end } = await begun('intervals');
    await group.crash(donor);
    const { intervals, faults, computed } = await end();
    expect([intervals, faults]).toEqual([2, []]);
    expect(computed).toBeLessThan(1.3);
  });

  it.each([2, 4] as const)(
    'is recomputed in full by others when an interval does not match, in version %i',
    async (v) => {
      const { identity, end } = await begun('intervals', { flips: (step) => step % 7 === 0 }, v);
      expect(await end()).toMatchObject({
        convicted: [identity],
        faults: [{ item: 0, by: identity }],
      });
    },
  );

  it('continues after a mismatched interval, although no donor stays for long', async () => {
    const { group, donor, others, chain, state, end } = await begun(
      'intervals',
      { flips: (step) => step % 7 === 0 },
      4,
    );
    for (const peer of [donor, ...others]) await group.crash(peer);
    for (let visit = 0; visit < 10 && (await state()) !== 'done'; visit++) {
      const visitor = await group.start(`visitor ${visit}`, { script: () => chain });
      await group.donate(visitor);
      await group.clock.advance(30_000);
      await group.clock.finish(
        visitor.kernel.bus.ask(resourcesContract.setConsent, { donating: false }),
      );
      await group.clock.advance(2_000);
    }
    expect(await state()).toBe('done');
    expect((await end()).faults).toHaveLength(1);
  });
});
