// What a donor claims, runs, commits and reports, as its contracts and its sandbox show it.
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { ledgerContract } from '../../protocol/contracts/ledger.ts';
import { queueContract } from '../../protocol/contracts/queue.ts';
import type { JobId } from '../../lib/ids.ts';
import { FaultError, unwrap, type Outcome } from '../../lib/outcome.ts';
import { interruptionsMax, itemAttemptsMax, partTargetMs } from '../../protocol/limits.ts';
import type { Contract } from '../../protocol/contract.ts';
import { resourcesContract, type Limits } from '../../protocol/contracts/resources.ts';
import { schedulerContract } from '../../protocol/contracts/scheduler.ts';
import type { JobManifest } from '../../protocol/jobs/job-manifest.ts';
import { serviceCatalogue } from '../service-catalogue.ts';
import type { Service, ServiceContext, ServiceFactory } from '../../platform/service.ts';
import { blocksService } from '../services/blocks/service.ts';
import { queueService } from '../services/queue/service.ts';
import { warmUpMs } from '../services/scheduler/load/load-tracker.ts';
import {
  scriptedSandbox,
  type Scripted,
  type ScriptedOptions,
} from '../testing/scripted-sandbox.ts';
import { TestGroup } from '../testing/test-group.ts';

type Script = (index: number) => Scripted;
const taking =
  (ms: number): Script =>
  (value) => ({ ms, value });
const newGroup = () => new TestGroup({ seed: 'scheduling', script: taking(0) });
/** Stops at a key press, and resumes two seconds later. */
const yielding = { whenBusy: 'yield', idleAfterSeconds: 2 } as const;

/** The real service, with access to its handlers and its context once it has been created. */
function observed<C extends Contract>(real: ServiceFactory<C>) {
  let context: ServiceContext<C>;
  let service: Service<C>;
  const factory: ServiceFactory<C> = (given) => (service = real((context = given)));
  return {
    factory,
    context: () => context,
    handlers: () => service.handlers,
  };
}

/** A tab that donates `cores`, or only submits if that is 0. */
async function join(
  group: TestGroup,
  name: string,
  cores: number,
  script: Script = taking(0),
  options?: ScriptedOptions,
) {
  const { clock } = group;
  const started: number[] = [];
  const sandbox = scriptedSandbox(clock, (index) => (started.push(index), script(index)), options);
  const [queue, blocks] = [observed(queueService), observed(blocksService)];
  const services = new Map(serviceCatalogue)
    .set('queue', queue.factory)
    .set('blocks', blocks.factory);
  const peer = await group.start(name, { cores: 4, sandbox, services });
  onTestFinished(() => expect(peer.bugs).toEqual([]));
  if (cores > 0) await group.donate(peer, cores);
  await clock.advance(3_000);
  const { bus, self } = peer.kernel;
  const onAppend = vi.spyOn(queue.handlers(), 'appendParts');
  const reply = async <Body>(request: Promise<Outcome<{ body: Body }>>) =>
    unwrap(await clock.finish(request)).body;
  return {
    ...peer,
    bus,
    identity: self.identity,
    started,
    sandbox,
    queue,
    blocks,
    appendedSizes: () =>
      onAppend.mock.calls.flatMap(([{ ranges }]) => ranges.map(([first, end]) => end - first)),
    reply,
    submit: (items: number, changes?: Partial<JobManifest>) =>
      group.submit(peer, items, undefined, cores === 0, changes),
    setLimits: (limits: Partial<Limits>) => reply(bus.ask(resourcesContract.setLimits, limits)),
    state: () => reply(bus.ask(schedulerContract.getState, {})),
    claims: async () => (await reply(bus.ask(queueContract.listClaims, {}))).claims,
    receipts: async () => (await reply(bus.ask(schedulerContract.listReceipts, {}))).receipts,
    committed: async (job: JobId) => (await group.summary(peer, job))!.committed,
    loadErrors: async (job: JobId) =>
      (await reply(bus.ask(ledgerContract.getFold, { job }))).unloadable,
    /** Expects the job to end with a result for every item. */
    finish: async (job: JobId, withinMs = 60_000) => {
      const { state, committed, items } = await group.ended(peer, job, withinMs);
      expect({ state, committed }).toEqual({ state: 'done', committed: items });
    },
  };
}

async function loneDonor(cores: number, script: Script, options?: ScriptedOptions) {
  const group = newGroup();
  return { group, clock: group.clock, ann: await join(group, 'ann', cores, script, options) };
}

describe('a donor', () => {
  test('keeps its cores busy, runs each item once, and accounts for the work', async () => {
    const { group, clock, ann } = await loneDonor(2, taking(10));
    const job = await ann.submit(3_000);
    await ann.finish(job, 15_000 / 0.93);
    await clock.advance(4_000);
    expect(ann.started).toHaveLength(3_000);
    expect((await ann.reply(ann.bus.ask(queueContract.listRecords, { job }))).records).toEqual([]);
    const { cpuMs, partsDone: parts, ...state } = await ann.state();
    expect(state).toEqual({
      itemsDone: 3_000,
      itemsFailed: 0,
      claimed: 0,
      running: 0,
      waitingFor: 'No job is waiting.',
    });
    expect(cpuMs / 30_000).toBeCloseTo(1, 1);
    const { submitter, codeHash } = (await group.summary(ann, job))!.manifest;
    const receipts = await ann.receipts();
    expect(receipts).toMatchObject([
      { job, submitter, codeHash, items: 3_000, failed: 0, parts, verdicts: { finished: parts } },
    ]);
    expect(receipts[0]!.bytes).toBeGreaterThan(0);
  });

  test('rarely wakes without a job, and publishes no duplicates', async () => {
    const { clock, ann } = await loneDonor(2, taking(10));
    await clock.advance(5_000);
    const published = vi.fn<() => void>();
    ann.bus.watch(schedulerContract, 'given', published);
    const timers = vi.spyOn(clock, 'after');
    await clock.advance(60_000);
    // Of the whole kernel, which sets about five a second.
    expect(timers.mock.calls.length / 60).toBeLessThan(8);
    // The last publication, as a new subscriber receives it.
    expect(published).toHaveBeenCalledTimes(1);
  });

  test('releases surplus claims when its worker limit drops, and unstarted ones when it closes', async () => {
    const { group, clock, ann } = await loneDonor(3, taking(1_000));
    const bob = await join(group, 'bob', 0);
    const job = await bob.submit(40);
    const claimed = async () =>
      (await bob.reply(bob.bus.ask(queueContract.listRecords, { job }))).records.filter(
        ({ state }) => state === 'claimed',
      ).length;
    await clock.advance(2_500);
    expect(await ann.claims()).toHaveLength(6);
    await ann.setLimits({ cores: 1 });
    await clock.advance(100);
    expect(await ann.claims()).toHaveLength(2);
    expect(await claimed()).toBe(2);
    await clock.finish(ann.kernel.stop());
    await clock.advance(100);
    expect(await claimed()).toBeLessThan(2);
  });

  test('requests no part of an open job that waits for input, and says so', async () => {
    const { clock, ann } = await loneDonor(2, taking(10));
    const job = await ann.submit(20, { v: 2, open: true });
    await clock.advance(5_000);
    expect(await ann.committed(job)).toBe(20);
    const onClaim = vi.spyOn(ann.queue.handlers(), 'claim');
    await clock.advance(10_000);
    expect(onClaim).not.toHaveBeenCalled();
    expect((await ann.state()).waitingFor).toBe('The open jobs are waiting for more input.');
  });

  test('stops a job that its user excludes, and says so', async () => {
    const { group, clock, ann } = await loneDonor(1, taking(100));
    const bob = await join(group, 'bob', 0);
    const job = await bob.submit(100);
    await clock.advance(3_000);
    await ann.setLimits({ never: [bob.identity] });
    await clock.advance(100);
    const started = ann.started.length;
    await clock.advance(5_000);
    expect([ann.started.length, await ann.claims()]).toEqual([started, []]);
    expect((await ann.state()).waitingFor).toBe('Your settings exclude all waiting jobs.');
    await ann.setLimits({ never: [] });
    await ann.finish(job);
  });

  test('runs only the forced job while the machine is in use, and all jobs afterwards', async () => {
    const { clock, ann } = await loneDonor(2, taking(100));
    await ann.setLimits({ ...yielding, idleAfterSeconds: 30 });
    const [other, forced] = [await ann.submit(200), await ann.submit(100)];
    await clock.until(async () => (await ann.committed(other)) > 0, 60_000);
    await ann.reply(ann.bus.ask(resourcesContract.forceJob, { job: forced }));
    ann.input();
    await clock.advance(500);
    const before = await ann.committed(other);
    expect((await ann.claims()).map(({ job }) => job)).not.toContain(other);
    await ann.finish(forced, 20_000);
    expect(await ann.committed(other)).toBe(before);
    await ann.finish(other);
  });

  test('commits finished items when its user returns, releases the rest, and counts all its time', async () => {
    const { clock, ann } = await loneDonor(2, taking(100));
    await ann.setLimits(yielding);
    const job = await ann.submit(200);
    await clock.advance(6_500);
    const before = await ann.committed(job);
    ann.input();
    await clock.advance(400);
    expect(await ann.committed(job)).toBeGreaterThan(before);
    expect([await ann.claims(), ann.sandbox.busy()]).toEqual([[], []]);
    const stopped = await ann.state();
    expect(stopped.waitingFor).toBe('');
    // The next runs are stopped before they have a result.
    const started = ann.started.length;
    await clock.until(() => ann.started.length > started, 10_000);
    await clock.advance(50);
    ann.input();
    await clock.advance(400);
    const again = await ann.state();
    expect(again.itemsDone).toBe(stopped.itemsDone);
    expect(again.cpuMs).toBeGreaterThanOrEqual(stopped.cpuMs + 50);
    await ann.finish(job);
    await clock.advance(4_000);
    const { partsDone, itemsDone, cpuMs } = await ann.state();
    const [receipt] = await ann.receipts();
    expect(receipt).toMatchObject({ parts: partsDone, items: itemsDone, cpuMs });
    expect(receipt!.verdicts.stopped).toBeGreaterThan(0);
  });

  test('gives up an unstarted part whose claim was lost, but keeps running a started one', async () => {
    const { clock, ann } = await loneDonor(1, taking(3_000));
    await ann.submit(20);
    await clock.advance(500);
    const records = (await ann.claims()).map(({ record }) => record);
    const onRelease = vi.spyOn(ann.queue.handlers(), 'endClaim');
    ann.queue.context().publish('lost', { records });
    await clock.advance(100);
    expect(onRelease.mock.calls[0]?.[0]).toMatchObject({ record: records[1], how: 'release' });
    expect([ann.started.length, ann.sandbox.busy().length]).toEqual([1, 1]);
  });

  test.each(['cancelled', 'paused'] as const)(
    'stops the parts of a job that is %s',
    async (state) => {
      const { clock, ann } = await loneDonor(2, taking(3_000));
      const job = await ann.submit(20);
      await clock.advance(500);
      const body = { kind: 'setting', version: 1, [state]: true } as const;
      await ann.reply(ann.bus.ask(ledgerContract.createEvent, { job, body }));
      await clock.advance(1_000);
      expect([await ann.claims(), ann.sandbox.busy()]).toEqual([[], []]);
      expect([ann.started.length, await ann.committed(job)]).toEqual([2, 0]);
    },
  );
});

describe('a donor that cannot run a job', () => {
  const error = { index: 0, name: 'SyntaxError', message: 'Unexpected token.', stack: '' };
  const unloadable = { load: () => error };

  test('reports unloadable code once, backs off, and says why it waits', async () => {
    const { group, clock, ann } = await loneDonor(1, taking(0), unloadable);
    const bob = await join(group, 'bob', 1, taking(2_000));
    const job = await bob.submit(50);
    await clock.advance(20_000);
    expect([await bob.loadErrors(job), await ann.claims()]).toEqual([1, []]);
    expect((await ann.state()).waitingFor).toBe(
      'The code of the waiting job cannot be loaded here.',
    );
  });

  test('repeats its report if it is the only donor, so that the job can end', async () => {
    const { clock, ann } = await loneDonor(1, taking(0), unloadable);
    const job = await ann.submit(50);
    await clock.advance(20_000);
    expect(await ann.loadErrors(job)).toBe(itemAttemptsMax);
  });

  test('leaves a job without an engine to others, and reports no failure', async () => {
    const { group, ann } = await loneDonor(1, taking(0), { noEngine: true });
    const open = vi.spyOn(ann.sandbox, 'open');
    const bob = await join(group, 'bob', 1, taking(100));
    const job = await bob.submit(50);
    await bob.finish(job);
    expect(open).toHaveBeenCalled();
    expect([await bob.loadErrors(job), await ann.receipts()]).toEqual([0, []]);
  });

  test('backs off if the input is unavailable, and says why it waits', async () => {
    const { clock, ann } = await loneDonor(2, () => 'no-data');
    await ann.submit(50);
    await clock.advance(60_000);
    expect(ann.started.length).toBeLessThan(30);
    expect((await ann.state()).waitingFor).toBe('No peer has the file.');
  });
});

test('a repeatedly interrupted item is left to a donor that stays idle for longer', async () => {
  const script: Script = (value) => ({ ms: value === 0 ? 40_000 : 10, value });
  const { group, clock, ann } = await loneDonor(1, script, { isPausable: () => false });
  const attempts = () => ann.started.filter((item) => item === 0).length;
  await ann.setLimits(yielding);
  // Short idle periods, so that the item runs for longer than the machine usually stays idle.
  for (let visit = 0; visit < 8; visit++) {
    await clock.advance(4_000);
    ann.input();
  }
  const job = await ann.submit(10);
  for (let visit = 1; visit <= interruptionsMax; visit++) {
    await clock.until(() => attempts() === visit, 30_000);
    await clock.advance(30_000);
    ann.input();
  }
  await clock.advance(15_000);
  expect([attempts(), await ann.committed(job)]).toEqual([interruptionsMax, 9]);
  const bob = await join(group, 'bob', 1, script);
  await bob.finish(job);
  expect(bob.started).toEqual([0]);
});

describe('an item that throws', () => {
  const throwingAt =
    (item: number): Script =>
    (value) =>
      value === item ? { ms: 5, error: 'unlucky' } : { ms: 5, value };

  test('is left to a busy donor that has not tried it, and no other item runs again', async () => {
    const { group, ann } = await loneDonor(2, throwingAt(0));
    const bob = await join(group, 'bob', 1, taking(30_000));
    await ann.finish(await ann.submit(20), 300_000);
    expect(ann.started.filter((item) => item === 0)).toHaveLength(1);
    expect(new Set(ann.started).size).toBe(ann.started.length);
    expect(bob.started.indexOf(0)).toBeGreaterThan(0);
  });

  test('is tried three times by a single donor, and then fails alone', async () => {
    const { group, ann } = await loneDonor(2, throwingAt(3));
    const summary = await group.ended(ann, await ann.submit(20), 60_000);
    expect(summary).toMatchObject({ state: 'done', committed: 19, failed: 1 });
    expect(ann.started.filter((item) => item === 3)).toHaveLength(itemAttemptsMax);
    expect(ann.started).toHaveLength(19 + itemAttemptsMax);
  });
});

test('a part whose result cannot be stored is released, and runs again', async () => {
  const { group, ann } = await loneDonor(1, taking(50));
  const job = await ann.submit(1);
  const onInsert = vi.spyOn(ann.blocks.handlers(), 'putObject');
  onInsert.mockRejectedValue(new FaultError('unreachable', 'No store answers.'));
  await group.clock.until(() => ann.started.length === 2, 20_000);
  onInsert.mockRestore();
  await ann.finish(job);
});

describe('stewards', () => {
  test('feed a job at once in a group that has only just formed, and queue no item twice', async () => {
    const started: number[] = [];
    const script: Script = (value) => (started.push(value), { ms: 10, value });
    const group = new TestGroup({ seed: 'scheduling', script });
    const formedAt = group.clock.now();
    const ann = await group.start('ann');
    await group.clock.advance(100);
    await group.donate(await group.start('bob'));
    await group.ended(ann, await group.submit(ann, 40, undefined, false), 10_000);
    expect(group.clock.now() - formedAt).toBeLessThan(warmUpMs);
    expect(started).toHaveLength(40);
  });

  test('append each item once while all is well', async () => {
    const { group, ann } = await loneDonor(2, taking(40));
    const tabs = [
      ann,
      await join(group, 'bob', 2, taking(40)),
      await join(group, 'cyd', 2, taking(40)),
    ];
    await ann.finish(await ann.submit(750));
    const sizes = tabs.flatMap((tab) => tab.appendedSizes());
    expect(sizes.reduce((sum, size) => sum + size)).toBe(750);
    expect(tabs.filter(({ started }) => started.length === 0)).toEqual([]);
  });

  test.each([
    { itemMs: 1, items: 20_000, sizeMin: 500 },
    { itemMs: 0, items: 250_000, sizeMin: 30_000 },
  ])(
    'soon put $sizeMin cheap items in a part, but no more than a second of work',
    async ({ itemMs, items, sizeMin }) => {
      const { clock, ann } = await loneDonor(1, taking(itemMs));
      await ann.submit(items);
      const largest = () => Math.max(...ann.appendedSizes());
      await clock.until(() => largest() >= sizeMin, 5_000, 'a large part', 100);
      if (itemMs > 0) await clock.advance(3_000);
      expect(largest() * itemMs).toBeLessThanOrEqual(partTargetMs);
    },
  );
});

test('submitters share a donor fairly, however much work one of them has', async () => {
  const { group, clock } = await loneDonor(2, taking(50));
  const [greedy, modest] = [await join(group, 'greedy', 0), await join(group, 'modest', 0)];
  const large = await greedy.submit(4_000);
  await clock.advance(2_000);
  // Alone it would take 2.5 s on two workers, and with half of them about 5.
  await modest.finish(await modest.submit(100), 9_000);
  expect((await group.summary(greedy, large))!.state).toBe('running');
});
