// An item with checkpoints resumes on another donor, whatever happens to the first. Uses full
// kernels.
import { describe, expect, it, vi } from 'vitest';
import { objectId, type JobId } from '../../lib/ids.ts';
import { failure, unwrap } from '../../lib/outcome.ts';
import { decodeValue } from '../../data/values/decode-value.ts';
import { blocksContract } from '../../protocol/contracts/blocks.ts';
import { executorContract } from '../../protocol/contracts/executor.ts';
import { queueContract } from '../../protocol/contracts/queue.ts';
import { resourcesContract } from '../../protocol/contracts/resources.ts';
import { schedulerContract, type HandoverProgress } from '../../protocol/contracts/scheduler.ts';
import { chainResultOf, scriptedSandbox } from '../testing/scripted-sandbox.ts';
import { serviceCatalogue } from '../service-catalogue.ts';
import { queueService } from '../services/queue/service.ts';
import { TestGroup, type TestPeer } from '../testing/test-group.ts';

const steps = 60;
const itemMs = 600_000;
const saving = { v: 2, checkpoints: true, itemMs } as const;
/** A stoppable program: its state is saved on request, and later checkpoints are incremental. */
const program = {
  role: 'stoppable',
  path: 'program.wasm',
  object: objectId('7'.repeat(64)),
  bytes: 1,
} as const;
const stoppable = { v: 2 as const, shared: [program], itemMs };

/** One item of a minute, a watching submitter, and donors that join one after the other. */
async function longItem(seed: string, manifest: typeof saving | typeof stoppable, length = steps) {
  let computed = 0;
  const chain = { steps: length, stepMs: 1_000, seed: 7, onStep: () => void computed++ };
  const group = new TestGroup({ seed, script: () => chain });
  const submitter = await group.start('submitter');
  const sandbox = scriptedSandbox(group.clock, () => chain);
  const donor = await group.start('donor', { sandbox });
  await group.donate(donor);
  await group.joined([submitter, donor], 1);
  const job = await group.submit(submitter, 1, [[0, 1]], true, manifest);
  return { group, submitter, donor, sandbox, job, computed: () => computed };
}

async function value(group: TestGroup, peer: TestPeer, job: JobId) {
  await group.ended(peer, job, 200_000);
  const [result] = await group.results(peer, job);
  return typeof result === 'string' ? result : decodeValue(result!);
}

const itemsAt = async (group: TestGroup, { kernel }: TestPeer, job: JobId) =>
  unwrap(await group.clock.finish(kernel.bus.ask(schedulerContract.listRunningItems, { job }))).body
    .items;

/** The remaining checkpoints: in the queue's index, and as objects. */
async function leftOf(group: TestGroup, peers: readonly TestPeer[]) {
  const left: string[] = [];
  for (const { name, kernel, storage } of peers) {
    for (const key of unwrap(await group.clock.finish(storage.keys('meta', 'checkpoint/'))))
      left.push(`${name}: ${key}`);
    const { objects } = unwrap(
      await group.clock.finish(
        kernel.bus.ask(blocksContract.listObjects, { of: 'all', max: 1_000 }),
      ),
    ).body;
    for (const { type } of objects) if (type.includes('checkpoint')) left.push(`${name}: ${type}`);
  }
  return left;
}

describe.each([
  ['saves its state', saving],
  ['can be stopped', stoppable],
])('an item that %s', (_, manifest) => {
  it('loses some seconds when its donor is killed, twice', async () => {
    const { group, submitter, donor, job, computed } = await longItem('killed', manifest);
    await group.clock.advance(25_000);
    const second = await group.start('second');
    await group.donate(second);
    await group.joined([submitter, donor, second], 2);
    await group.crash(donor);
    await group.clock.advance(30_000);
    const third = await group.start('third');
    await group.donate(third);
    await group.clock.advance(2_000);
    await group.crash(second);
    // The item's log records this permanently.
    const told: string[] = [];
    third.kernel.bus.watch(executorContract, 'logs', ({ text }) => void told.push(text));
    expect(await value(group, submitter, job)).toBe(chainResultOf({ steps, seed: 7 }));
    // Each kill loses the work since the last checkpoint, which is announced every ten seconds.
    expect(computed()).toBeLessThanOrEqual(steps + 2 * 12);
    expect(computed()).toBeGreaterThanOrEqual(steps);
    expect(told.join()).toMatch(/after [\d.]+ seconds with \S+, [\d.]+ seconds with \S+\.$/);
    await group.clock.advance(10_000);
    expect(await leftOf(group, [submitter, third])).toEqual([]);
    for (const peer of [submitter, third]) expect(peer.bugs).toEqual([]);
  });

  it('loses nothing when the user returns to the donating machine', async () => {
    const { group, submitter, donor, job, computed } = await longItem('polite', manifest);
    const second = await group.start('second');
    const told: HandoverProgress['state'][] = [];
    donor.kernel.bus.watch(schedulerContract, 'handOver', ({ state }) => void told.push(state));
    await group.clock.advance(25_400);
    unwrap(
      await group.clock.finish(
        donor.kernel.bus.ask(resourcesContract.setConsent, { donating: false }),
      ),
    );
    await group.donate(second);
    expect(await value(group, submitter, job)).toBe(chainResultOf({ steps, seed: 7 }));
    expect(computed()).toBe(steps);
    expect(told).toEqual(['sending', 'done']);
  });

  it.each(['stays', 'dies'])('is moved without loss, to a donor that %s', async (fate) => {
    const { group, submitter, donor, job, computed } = await longItem('moved', manifest);
    await group.clock.advance(5_000);
    const successor = await group.start('heir');
    await group.donate(successor);
    await group.joined([submitter, donor, successor], 2);
    const move = (by: TestPeer) =>
      group.clock.finish(
        by.kernel.bus.ask(
          schedulerContract.moveItem,
          { job, item: 0 },
          { peer: donor.kernel.bus.self.peer },
        ),
      );
    expect(await move(successor)).toMatchObject({ fault: { code: 'refused' } });
    expect(unwrap(await move(submitter)).body.left).toBe(true);
    if (fate === 'dies') await group.crash(successor);
    await group.clock.advance(20_000);
    expect(await itemsAt(group, fate === 'dies' ? donor : successor, job)).toMatchObject([
      { item: 0, moving: false },
    ]);
    expect(await value(group, submitter, job)).toBe(chainResultOf({ steps, seed: 7 }));
    expect(computed()).toBe(steps);
  });

  it('is released at its next checkpoint by a donor that finishes work before it stops', async () => {
    const { group, submitter, donor, job, computed } = await longItem('finishes', manifest);
    await group.clock.advance(5_500);
    unwrap(
      await group.clock.finish(
        donor.kernel.bus.ask(resourcesContract.setConsent, {
          donating: false,
          finish: true,
        }),
      ),
    );
    await group.clock.advance(20_000);
    expect(computed()).toBeLessThanOrEqual(7);
    await group.donate(donor);
    expect(await value(group, submitter, job)).toBe(chainResultOf({ steps, seed: 7 }));
    expect(computed()).toBe(steps);
  });
});

it('the next donor loads a paused program while its first state is uploaded', async () => {
  const chain = { steps: 10, stepMs: 1_000, seed: 7 };
  const group = new TestGroup({ seed: 'loaded', script: () => chain });
  const [submitter, donor] = [await group.start('submitter'), await group.start('donor')];
  await group.donate(donor);
  await group.joined([submitter, donor], 1);
  const file = { name: '', type: '', expires: group.clock.wall() + itemMs, segments: [0] };
  const put = submitter.kernel.bus.ask(blocksContract.putObject, file, {
    buffers: [Uint8Array.of(0)],
  });
  const shared = [{ ...program, object: unwrap(await group.clock.finish(put)).body.id }];
  const manifest = { ...stoppable, runtime: 'wasi' as const, shared };
  const job = await group.submit(submitter, 1, [[0, 1]], true, manifest);
  await group.clock.advance(2_000);
  const sandbox = scriptedSandbox(group.clock, () => chain, { loadMs: 500 });
  const second = await group.start('second', { sandbox });
  await group.donate(second);
  await group.clock.advance(3_000);
  const limits = { idleAfterSeconds: 600, whenBusy: 'yield' } as const;
  await group.clock.finish(donor.kernel.bus.ask(resourcesContract.setLimits, limits));
  // The submitter holds a copy, so the upload lasts until its disk responds.
  const [stall, write] = [
    group.clock.sleep(1_000),
    submitter.storage.write.bind(submitter.storage),
  ];
  vi.spyOn(submitter.storage, 'write').mockImplementation((...ops) =>
    stall.then(() => write(...ops)),
  );
  donor.input();
  await group.clock.advance(900);
  expect([sandbox.opened.length, sandbox.spans.length]).toEqual([1, 0]);
  await group.clock.advance(400);
  expect(sandbox.spans).toMatchObject([{ restored: [expect.anything()] }]);
  expect(await value(group, submitter, job)).toBe(chainResultOf(chain));
});

it('the next donor builds on the restored state, and does not store it again', async () => {
  const { group, submitter, donor, job } = await longItem('inherited', stoppable);
  const second = await group.start('second');
  await group.clock.advance(5_000);
  unwrap(
    await group.clock.finish(
      donor.kernel.bus.ask(resourcesContract.setConsent, { donating: false }),
    ),
  );
  await group.donate(second);
  await group.clock.advance(15_000);
  const found = await group.clock.finish(
    submitter.kernel.bus.ask(queueContract.findCheckpoints, { job, range: [0, 1] }),
  );
  const [latest, first] = unwrap(found).body.checkpoints;
  expect(latest!.before).toEqual([first!.object]);
  expect((await itemsAt(group, second, job))[0]!.unsavedMsMax / 1_000).toBeCloseTo(10, 0);
});

describe('when the only other store stalls', () => {
  function stall({ clock, network }: TestGroup, { kernel }: TestPeer, ms: number): void {
    network.freeze(kernel.bus.self.peer);
    clock.after(ms, () => network.thaw(kernel.bus.self.peer));
  }

  /** The donor stops, and is killed as soon as its handover has the outcome that this returns. */
  async function leave(group: TestGroup, donor: TestPeer) {
    const { bus } = donor.kernel;
    let outcome: HandoverProgress['state'] = 'sending';
    bus.watch(schedulerContract, 'handOver', ({ state }) => void (outcome = state));
    unwrap(await group.clock.finish(bus.ask(resourcesContract.setConsent, { donating: false })));
    await group.clock.until(async () => outcome !== 'sending', 60_000, 'the end of the handover');
    await group.crash(donor);
    return outcome;
  }

  it.each([0, 3_000])('a handover that begins %i ms later loses nothing', async (delayMs) => {
    const { group, submitter, donor, job, computed } = await longItem('stalled', stoppable);
    await group.clock.advance(16_400);
    stall(group, submitter, 6_000);
    await group.clock.advance(delayMs);
    expect(await leave(group, donor)).toBe('done');
    await group.donate(await group.start('second'));
    expect(await value(group, submitter, job)).toBe(chainResultOf({ steps, seed: 7 }));
    expect(computed()).toBe(steps);
  });

  it('a handover fails if that store does not return', async () => {
    const { group, submitter, donor } = await longItem('stalled for good', stoppable);
    await group.clock.advance(4_400);
    stall(group, submitter, 600_000);
    expect(await leave(group, donor)).toBe('failed');
  });

  it('a new donor waits for its checkpoints', async () => {
    const { group, submitter, donor, job, computed } = await longItem('slow lookup', stoppable);
    await group.clock.advance(4_400);
    await leave(group, donor);
    // The new donor's own catching up has to fail too.
    let isLookingUp = false;
    const services = new Map(serviceCatalogue).set('queue', (context) => {
      const ask: typeof context.ask = async (operation, ...rest) =>
        !isLookingUp && operation === queueContract.listCheckpoints
          ? failure('too-late', 'No response.')
          : context.ask(operation, ...rest);
      const queue = queueService({ ...context, ask } as never);
      const findCheckpoints: typeof queue.handlers.findCheckpoints = (request, call) => {
        if (!isLookingUp) stall(group, submitter, 3_000);
        isLookingUp = true;
        return queue.handlers.findCheckpoints(request, call);
      };
      return { ...queue, handlers: { ...queue.handlers, findCheckpoints } } as never;
    });
    await group.donate(await group.start('second', { services }));
    expect(await value(group, submitter, job)).toBe(chainResultOf({ steps, seed: 7 }));
    expect(computed()).toBe(steps);
  });
});

describe('merging increments', () => {
  it('keeps the chain short, and frees what it replaces', async () => {
    const manifest = { ...stoppable, itemMs: 2 * itemMs };
    const { group, submitter, donor, job, computed } = await longItem('merged', manifest, 640);
    await group.clock.advance(5_000);
    for (let saves = 0; saves <= 60; saves++) {
      await group.clock.advance(10_000);
      expect((await leftOf(group, [submitter])).length).toBeLessThan(8);
    }
    expect((await itemsAt(group, donor, job))[0]!.merges).toBeGreaterThan(10);
    await group.crash(donor);
    await group.donate(submitter);
    expect(await value(group, submitter, job)).toBe(chainResultOf({ steps: 640, seed: 7 }));
    expect(computed()).toBeLessThanOrEqual(640 + 11);
  });

  it.each(['is killed', 'stops'])('loses nothing if the donor %s at any point', async (fate) => {
    for (let delayMs = 0, isMerged = false; !isMerged; delayMs += 2) {
      const { group, submitter, donor, sandbox, job, computed } = await longItem('torn', stoppable);
      const merging = vi.spyOn(sandbox, 'mergeChunks');
      while (merging.mock.calls.length === 0 && computed() < steps) await group.clock.advance(1);
      await group.clock.advance(delayMs);
      isMerged = (await itemsAt(group, donor, job))[0]!.merges > 0;
      expect(isMerged && delayMs === 0).toBe(false);
      if (fate === 'is killed') await group.crash(donor);
      else void donor.kernel.bus.ask(resourcesContract.setConsent, { donating: false });
      await group.donate(submitter);
      expect(await value(group, submitter, job)).toBe(chainResultOf({ steps, seed: 7 }));
      // The step that was in progress at the checkpoint may have ended since.
      expect(computed(), `after ${delayMs} ms`).toBeLessThanOrEqual(steps + 1);
    }
  });
});

it('a paused program continues on a free donor at once, and leaves its first donor', async () => {
  const { group, submitter, donor, job, computed } = await longItem('paused', stoppable);
  await group.clock.advance(5_000);
  await group.donate(submitter);
  await group.clock.advance(20_000);
  await group.clock.finish(
    donor.kernel.bus.ask(resourcesContract.setLimits, {
      idleAfterSeconds: 15,
      whenBusy: 'yield',
    }),
  );
  donor.input();
  await group.clock.advance(500);
  expect(await itemsAt(group, submitter, job)).toMatchObject([{ item: 0 }]);
  expect(await value(group, submitter, job)).toBe(chainResultOf({ steps, seed: 7 }));
  expect(computed()).toBe(steps);
});

it.each([
  ['moves to a much faster donor, not to one that is merely idle, and stays there', 5_000, 'quick'],
  ['stays if no donor is much faster', 45_000, 'slow'],
] as const)('a straggler %s', async (_, otherItemMs, where) => {
  const group = new TestGroup({
    seed: 'straggler',
    script: (index) =>
      index === 0 ? { steps: 200, stepMs: 1_000, seed: 7 } : { ms: otherItemMs, value: 0 },
  });
  const [idle, slow, quick] = [
    await group.start('idle'),
    await group.start('slow'),
    await group.start('quick'),
  ];
  await group.donate(slow);
  await group.joined([idle, slow, quick], 1);
  const job = await group.submit(idle, 2, [[0, 2]], true, stoppable);
  await group.clock.advance(2_000);
  await group.donate(quick);
  await group.clock.advance(20_000);
  await group.donate(idle);
  for (const ms of [15_000, 45_000]) {
    await group.clock.advance(ms);
    expect(await itemsAt(group, { slow, quick }[where], job)).toMatchObject([{ item: 0 }]);
  }
});
