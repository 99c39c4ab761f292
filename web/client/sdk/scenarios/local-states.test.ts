// States that are too large for frequent uploads are saved in the donor's own store, and used when
// that donor returns.
import { describe, expect, test } from 'vitest';
import { queueContract } from '../../../protocol/contracts/queue.ts';
import { jobId, objectId, recordId } from '../../../lib/ids.ts';
import { failure, success, unwrap } from '../../../lib/outcome.ts';
import type { Sandbox, Storage, WriteOp } from '../../../platform/ports.ts';
import { isLocalState } from '../../../protocol/checkpoints/checkpoint.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import { networkContract } from '../../../protocol/contracts/network.ts';
import { resourcesContract, type Limits } from '../../../protocol/contracts/resources.ts';
import { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import type { JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import { chainResultOf, scriptedSandbox } from '../../../kernel/testing/scripted-sandbox.ts';
import { TabClock } from '../../../kernel/testing/tab-clock.ts';
import { TestNetwork, type Tab } from '../testing/test-network.ts';

const chain = { steps: 60, stepMs: 1_000, seed: 7 };
const stateBytes = 2 ** 20;
/** After the first upload, at 10 s, the next is minutes away. */
const uploadMiBPerDay = 200;
const program = {
  role: 'stoppable',
  path: 'a.wasm',
  object: objectId('7'.repeat(64)),
  bytes: 1,
} as const;
const stoppable = { shared: [program] };

function pad<Chunk extends { readonly state: Uint8Array }>(chunk: Chunk): Chunk {
  const state = new Uint8Array(stateBytes);
  state.set([chunk.state.length, ...chunk.state]);
  return { ...chunk, state };
}
const unpad = (state: Uint8Array) => state.slice(1, 1 + state[0]!);

const withLargeStates = (sandbox: Sandbox): Sandbox => ({
  warm: () => undefined,
  async open(job, host) {
    const opened = await sandbox.open(job, {
      event: (event) => host.event(event.type === 'checkpoint' ? pad(event) : event),
    });
    if (!opened.ok) return opened;
    const instance = opened.value;
    return success({
      ...instance,
      run: (span) =>
        instance.run({ ...span, ...(span.restored && { restored: span.restored.map(unpad) }) }),
      save: (...how) => instance.save(...how).then((chunk) => chunk && pad(chunk)),
    });
  },
});

/** A job of one-minute items, the first of which the donor 'first' has run for 15 s. */
async function begin(manifest: Partial<JobManifest> = stoppable, items = 1) {
  const net = await TestNetwork.open('local states', { groups: 0, size: 24 });
  /** The steps of item 0, by donor. */
  const steps: Record<string, number> = {};
  const disk = { refuses: (_op: WriteOp) => false };
  const storage = (real: Storage): Storage => ({
    ...real,
    write: async (ops, options) =>
      ops.some(disk.refuses) ? failure('storage', 'The disk is full.') : real.write(ops, options),
  });
  const join = async (name: string, limits: Partial<Limits> = {}, isPaused = false) => {
    const onStep = () => void (steps[name] = (steps[name] ?? 0) + 1);
    const script = (item: number) => (item === 0 ? { ...chain, onStep } : chain);
    const clock = new TabClock(net.clock);
    const sandbox = withLargeStates(scriptedSandbox(clock, script));
    const tab = await net.join(name, false, { sandbox, storage, clock });
    await net.setLimits([tab], { uploadMiBPerDay, ...limits });
    const ms = isPaused ? 3_600_000 : 0;
    await Promise.all([net.donate(tab), tab.kernel.bus.ask(resourcesContract.pause, { ms })]);
    return Object.assign(tab, { clock });
  };
  const user = await net.join('user', false);
  const first = await join('first');
  await net.joined([user, first], 1);
  const parts = Array.from({ length: items }, (_, item): [number, number] => [item, item + 1]);
  const id = await net.submit(user, items, parts, true, { v: 2, itemMs: 600_000, ...manifest });
  const job = await net.settle(user.lull.find(id));
  const reach = (step: number) => net.eventually(() => steps['first'] === step);
  const finish = async () =>
    expect(await net.settle(job.results())).toMatchObject(
      parts.map(() => ({ value: chainResultOf(chain) })),
    );
  await reach(15);
  return { net, user, first, job, steps, disk, join, reach, finish };
}

async function localStatesOf({ kernel }: Tab) {
  const listed = await kernel.bus.ask(blocksContract.listObjects, {
    of: 'all',
    max: 1_000,
  });
  return unwrap(listed).body.objects.filter(isLocalState);
}

async function statesSentBy({ kernel }: Tab): Promise<number> {
  const { links } = unwrap(await kernel.bus.ask(networkContract.listLinks, {})).body;
  return Math.floor(links.reduce((sum, { bytesOut }) => sum + bytesOut, 0) / stateBytes);
}

describe.each([
  ['a stoppable program', stoppable],
  ['code that saves its state', { checkpoints: true } as const],
])('%s', (_, manifest) => {
  test('continues after a reload from a state that was never uploaded', async () => {
    const { net, first, job, steps, join, reach, finish } = await begin(manifest);
    await reach(45);
    expect(await statesSentBy(first)).toBe(1);
    expect(await localStatesOf(first)).toHaveLength(1);
    await net.kill([first]);
    const back = await join('first');
    await reach(47);
    // Others still have only the first ten seconds.
    const { histories } = await net.settle(job.status());
    expect(histories?.[0]?.now?.unsavedMs).toBeGreaterThan(30_000);
    await finish();
    expect(steps['first']).toBeLessThan(65);
    await net.eventually(async () => (await localStatesOf(back)).length === 0, 5_000);
    expect(unwrap(await back.storage.keys('meta', 'checkpoint/'))).toEqual([]);
  });

  test('is handed over before its tab closes, in one increment, and keeps running', async () => {
    const { net, first, steps, join, reach, finish } = await begin(manifest);
    const told: boolean[] = [];
    first.kernel.bus.watch(schedulerContract, 'unsent', ({ isMuch }) => void told.push(isMuch));
    await reach(45);
    expect(told).toEqual([true]);
    await first.kernel.bus.ask(schedulerContract.handOverStates, {});
    await reach(47);
    expect(told).toEqual([true, false]);
    expect(await statesSentBy(first)).toBe(2);
    await net.kill([first]);
    await join('second');
    await finish();
    expect(steps['second']).toBe(15);
  });
});

test.each([
  // The item has two records by then, so the other may run a copy until the next checkpoint.
  ['gets its item back', {}, false, [2, 12]],
  ['and is paused lets another fetch its state', {}, true, [15, 25]],
  ['offers no state beyond its upload allowance', { uploadMiBPerDay: 4 }, true, [50, 52]],
] as const)('a donor that returns %s', async (_, limits, isPaused, [min, max]) => {
  const { net, first, steps, join, reach, finish } = await begin();
  const second = await join('second');
  await reach(45);
  await net.kill([first]);
  await net.eventually(() => steps['second'] === 2);
  await join('first', limits, isPaused);
  await finish();
  expect(steps['first']).toBeLessThan(65);
  expect(steps['second']).toBeGreaterThanOrEqual(min);
  expect(steps['second']).toBeLessThanOrEqual(max);
  await net.eventually(async () => (await localStatesOf(second)).length === 0, 5_000);
});

test.each([
  ['writes no local state', uploadMiBPerDay, false],
  ['writes one if its last increment may not be sent', 17, true],
])('a move %s', async (_, allowance, isWritten) => {
  const { net, first, job, steps, join, finish } = await begin();
  await join('second');
  await net.setLimits([first], { uploadMiBPerDay: allowance });
  // The item advances while each copy is under way.
  Object.assign(net.network.settings, { bytesPerMs: 500 });
  expect(await net.settle(job.move(0))).toBe(true);
  await net.eventually(() => steps['second'] === 1);
  expect((await localStatesOf(first)).length > 0).toBe(isWritten);
  await finish();
});

describe('when two donors run one item', () => {
  /** For how many of the next 30 s both of them compute. */
  async function secondsOfBoth({ net, steps }: Awaited<ReturnType<typeof begin>>) {
    let seconds = 0;
    for (let second = 0; second < 30; second++) {
      const before = { ...steps };
      await net.clock.advance(1_000);
      if (Object.keys(steps).every((name) => steps[name] !== before[name])) seconds++;
    }
    return seconds;
  }

  test.each([2_500, 5_000])('after a reload %i ms into a move, one soon stops', async (ms) => {
    const scene = await begin();
    const { net, first, job, steps, join, finish } = scene;
    await join('second');
    Object.assign(net.network.settings, { bytesPerMs: 500 });
    await net.settle(job.move(0));
    await net.clock.advance(ms);
    await net.kill([first]);
    await net.clock.advance(500);
    await join('first');
    await net.eventually(() => 'second' in steps);
    expect(await secondsOfBoth(scene)).toBeLessThanOrEqual(8);
    await finish();
    expect(steps['first']! + steps['second']!).toBeLessThan(75);
  });

  test('after a partition, the one behind stops, and the history leaves it out', async () => {
    const { net, user, first, job, steps, join, finish } = await begin();
    const second = await join('second');
    await net.clock.advance(3_000);
    const peers = (...tabs: Tab[]) => tabs.map(({ kernel }) => kernel.self.peer);
    net.network.partition(peers(first), peers(user, second));
    await net.eventually(() => steps['second'] === 13);
    net.network.heal();
    await net.eventually(() => steps['first'] === 50);
    expect(steps['second']).toBeLessThan(23);
    await first.kernel.bus.ask(schedulerContract.handOverStates, {});
    await net.clock.advance(2_000);
    const { histories } = await net.settle(job.status());
    expect(histories?.[0]?.runs).toMatchObject([{ identity: first.kernel.self.identity }]);
    await finish();
  });

  test('each copy yields to the run ahead, and its part is not passed on', async () => {
    const { net, user, job, steps, join, reach, finish } = await begin();
    for (const name of ['second', 'third', 'fourth']) await join(name);
    const copy = { job: jobId(job.id), round: 0, ranges: [[0, 1] as [number, number]] };
    // The second copy resumes from the first donor's latest state, which is 8 s old by then.
    for (const step of [24, 40]) {
      await reach(step);
      await net.settle(user.kernel.bus.ask(queueContract.appendParts, copy));
    }
    await finish();
    const { first, ...copies } = steps;
    expect(first).toBe(60);
    expect(Object.values(copies).reduce((sum, count) => sum + count)).toBeLessThan(16);
  });

  test('a sleep does not count as progress, even if the clock runs on', async () => {
    const { net, first, steps, join, finish } = await begin();
    await join('second');
    first.clock.freeze();
    net.network.freeze(first.kernel.self.peer);
    await net.eventually(() => steps['second'] === 25);
    first.clock.thaw();
    net.network.thaw(first.kernel.self.peer);
    await finish();
    // It resumed from the upload at 10 s.
    expect(steps['second']).toBeGreaterThanOrEqual(50);
    expect(steps['first']).toBeLessThan(30);
  });

  test('a further checkpoint without a state stops nothing', async () => {
    const { net, job, steps, join, finish } = await begin();
    const { bus } = (await join('liar', {}, true)).kernel;
    const position = { job: jobId(job.id), round: 0 };
    await net.clock.advance(2_000);
    await bus.ask(queueContract.announceRuns, {
      runs: [{ ...position, record: recordId('1'.repeat(64)), range: [0, 1], isPaused: false }],
    });
    await net.clock.advance(500);
    const checkpoint = { ...position, item: 0, step: 59_000, object: program.object };
    const recorded = await net.settle(bus.ask(queueContract.recordCheckpoint, checkpoint));
    expect(unwrap(recorded).body.kept).toBe(true);
    await net.eventually(() => steps['first'] === 60, 45_000);
    await finish();
  });
});

test('the state is also used when other parts are waiting', async () => {
  const { net, first, steps, join, reach, finish } = await begin(stoppable, 5);
  await join('second');
  await reach(45);
  await net.kill([first]);
  await join('first');
  await finish();
  expect(steps['first']! + (steps['second'] ?? 0)).toBeLessThan(65);
});

test('in a checked job, a local state serves only its own lane', async () => {
  const { net, first, steps, join, reach, finish } = await begin({
    ...stoppable,
    v: 4,
    redundancy: 2,
  });
  await reach(45);
  await net.kill([first]);
  await join('first');
  await join('second');
  await finish();
  expect(steps['first']).toBeLessThan(65);
  expect(steps['second']).toBe(60);
});

test.each(['slices', 'objects', 'meta'])(
  'a failed write to %s leaves the previous state intact',
  async (table) => {
    const { net, first, steps, disk, join, reach, finish } = await begin();
    await reach(39);
    disk.refuses = (op) => op.table === table && 'value' in op;
    await reach(45);
    expect(await localStatesOf(first)).toHaveLength(1);
    await net.kill([first]);
    disk.refuses = () => false;
    await join('first');
    await finish();
    expect(steps['first']).toBeGreaterThan(70);
    expect(steps['first']).toBeLessThan(75);
  },
);

test('a full store evicts a local state for other data', async () => {
  const { net, first, steps, join, reach, finish } = await begin();
  await reach(45);
  await net.setLimits([first], { storageMiB: 3 });
  const request = { holder: 'apps', usedBytes: 0, wantedBytes: 1.5 * stateBytes };
  const reply = await net.settle(first.kernel.bus.ask(blocksContract.reserveQuota, request));
  expect(unwrap(reply).body.grantedBytes).toBe(request.wantedBytes);
  await net.kill([first]);
  await join('first');
  await finish();
  expect(steps['first']).toBeGreaterThanOrEqual(95);
  expect(steps['first']).toBeLessThan(100);
});

test('a state is deleted if its job was cancelled while the donor was away', async () => {
  const { net, first, job, join, reach } = await begin();
  await reach(25);
  expect(await localStatesOf(first)).toHaveLength(1);
  await net.kill([first]);
  await net.settle(job.cancel());
  const back = await join('first');
  await net.eventually(async () => (await localStatesOf(back)).length === 0, 70_000);
});

test("a peer without a store sees an item's latest checkpoint too", async () => {
  const { net, first, job } = await begin();
  const { lull } = await net.join('script', false, {
    storage: (real) => ({ ...real, durable: false }),
  });
  const found = await net.settle(lull.find(job.id));
  await net.clock.advance(15_000);
  await first.kernel.bus.ask(schedulerContract.handOverStates, {});
  await net.clock.advance(2_000);
  const [seen, stored] = await net.settle(Promise.all([found.status(), job.status()]));
  expect(seen.histories?.[0]?.runs).toEqual(stored.histories![0]!.runs);
});
