import { describe, expect, it } from 'vitest';
import { failure, success } from '../../../lib/outcome.ts';
import { encodeValue } from '../../../lib/encoding/value-codec.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import { failedRangesMax } from '../../../protocol/jobs/ledger-event.ts';
import { someJob } from '../../../kernel/testing/fake-jobs.ts';
import type { Bus } from '../../../platform/service.ts';
import { JobHandle } from './job-handle.ts';
import { ResultBlobCache } from '../results/result-blob-cache.ts';
import { FakeResults } from '../testing/fake-results.ts';
import { durabilityContract } from '../../../protocol/contracts/durability.ts';
import { executorContract } from '../../../protocol/contracts/executor.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { queueContract } from '../../../protocol/contracts/queue.ts';
import type { Operation } from '../../../protocol/contract.ts';
import type { JobState, Result } from '../../api/types.ts';

/** A handle on a fake ledger that the test controls. */
class World extends FakeResults {
  readonly handle: JobHandle;
  readonly settings: unknown[] = [];
  readonly unloadable: string[] = [];
  unloadableReports = 0;
  /** Whether the ledger refuses events. */
  refuses = false;
  /** The outcome of loading the code in this tab. */
  loadError: string | undefined;
  level = 'local';
  /** How often the queue was polled for claims. */
  looks = 0;
  #waiting: (() => void)[] = [];

  constructor(items: number, changes: Partial<JobSummary['manifest']> = {}, runsCode = true) {
    super(items);
    const bus: Bus = {
      ...this.bus,
      ask: (async (operation: Operation, request: { body?: { kind: string } }, options: never) => {
        switch (operation) {
          case queueContract.listRecords:
            this.looks++;
            return success({
              body: { records: [{ state: 'claimed', range: [0, 3] }] },
              buffers: [],
            });
          case durabilityContract.ensureCopies:
            return success({ body: { level: this.level }, buffers: [] });
          case ledgerContract.getFold:
            return success({
              body: {
                settingVersion: 0,
                round: 0,
                unloadable: this.unloadableReports,
                loadError: 'Theirs: no',
              },
              buffers: [],
            });
          case executorContract.evaluate:
            return success({
              body: { ok: false, message: 'It failed.', loadError: this.loadError, data: null },
              buffers: [],
            });
          case ledgerContract.createEvent:
            if (this.refuses) return failure('too-late', 'Nobody took it.');
            if (request.body?.kind === 'unloadable') {
              this.unloadable.push((request.body as unknown as { message: string }).message);
              return success({ body: {}, buffers: [] });
            }
            if (request.body?.kind === 'setting') {
              this.settings.push(request.body);
              return success({ body: {}, buffers: [] });
            }
        }
        return (this.bus.ask as (...all: unknown[]) => unknown)(operation, request, options);
      }) as Bus['ask'],
    };
    const host = {
      bus: () => bus,
      now: () => 0,
      wall: () => 0,
      earliestWall: () => 0,
      runsCode,
      resultBlobs: new ResultBlobCache(),
      after: () => () => undefined,
      nextChange: () => new Promise<void>((resolve) => void this.#waiting.push(resolve)),
      find: () => Promise.reject(new Error('This job is the only one.')),
      changed: () => undefined,
      identityOf: () => '' as const,
      upload: async () => ({ input: this.manifest.input, copies: 1 }),
    };
    Object.assign(this.manifest, changes);
    this.handle = new JobHandle(host, someJob, 'a job', 0);
    this.state('running');
    this.handle.lifecycle.markSubmitted();
  }

  state(state: Exclude<JobState, 'uploading'>): void {
    const { manifest } = this;
    this.handle.update({
      id: someJob,
      manifest,
      state,
      activity: { kind: 'running' },
      items: manifest.input.items,
      open: false,
      batches: 1,
      tail: null,
      committed: this.spans.reduce((sum, { range: [first, end] }) => sum + end - first, 0),
      failed: 0,
      priority: 0,
      home: manifest.home,
      ratePerSecond: 0,
      endedAt: null,
      events: 0,
    });
    for (const wake of this.#waiting.splice(0)) wake();
  }
}

/** Waits one turn of the event loop, so that pending promises settle. */
const settled = () => new Promise<void>((resolve) => setImmediate(resolve));
const valuesOf = (results: readonly Result[]) =>
  results.map((result) => ('value' in result ? result.value : 'failed'));

async function collected(results: AsyncIterable<Result>, into: Result[]): Promise<Result[]> {
  for await (const result of results) into.push(result);
  return into;
}

describe('JobHandle', () => {
  it('polls running items while progress is being read, and rarely otherwise', async () => {
    const world = new World(5);
    await world.handle.poller.refreshClaimed();
    await world.handle.poller.refreshClaimed();
    expect(world.looks).toBe(1);
    expect(world.handle.progress.running).toBe(3);
    await world.handle.poller.refreshClaimed();
    await world.handle.poller.refreshClaimed();
    expect(world.looks).toBe(2);
  });

  it('yields all results in order, including those decided during the last read', async () => {
    const world = new World(2);
    world.decide([0, 1], 1, world.blob(0, ['a']));
    let once = true;
    world.beforeBlob = () => {
      if (!once) return;
      once = false;
      world.decide([1, 2], 2, world.blob(1, ['b']));
      world.state('done');
    };
    const all = world.handle.results();
    await settled();
    world.state('done');
    expect(valuesOf(await all)).toEqual(['a', 'b']);
  });

  it('yields each item once in completion order, however spans are split and merged', async () => {
    const world = new World(4);
    const blob = world.blob(0, ['a', 'b', 'c', 'd']);
    world.decide([0, 2], 1, blob);
    const seen: Result[] = [];
    const all = collected(world.handle.asCompleted(), seen);
    await settled();
    expect(valuesOf(seen)).toEqual(['a', 'b']);
    // The same event now covers three items, and then appears again in different spans, accepted by
    // another reader.
    world.spans = [];
    world.decide([0, 3], 1, blob);
    world.state('running');
    await settled();
    world.spans = [];
    world.decide([0, 1], 1, blob);
    world.decide([1, 4], 1, blob);
    world.state('done');
    expect((await all).map(({ index }) => index)).toEqual([0, 1, 2, 3]);
  });

  it('yields the available results of a cancelled job, skipping gaps and unreachable ones', async () => {
    const world = new World(5_000);
    const gone = world.blob(1, ['b']);
    world.away.add(gone);
    world.decide([1, 2], 1, gone);
    world.decide([2, 3], 2, world.blob(2, ['c']));
    world.decide([4_999, 5_000], 3, world.blob(4_999, ['z']));
    world.state('cancelled');
    expect(valuesOf(await world.handle.results({ partial: true }))).toEqual(['c', 'z']);
    const rest = collected(world.handle.asCompleted({ partial: true }), []);
    await settled();
    world.state('cancelled');
    expect(valuesOf(await rest)).toEqual(['c', 'z']);
  });

  it('waits for unreachable results of a finished job', async () => {
    const world = new World(1);
    const gone = world.blob(0, ['a']);
    world.away.add(gone);
    world.decide([0, 1], 1, gone);
    world.state('done');
    const all = world.handle.results();
    await settled();
    world.away.delete(gone);
    world.state('done');
    expect(valuesOf(await all)).toEqual(['a']);
  });

  it('retries all failed items, in as many events as needed', async () => {
    const world = new World(2_000);
    const blob = world.blob(0, []);
    for (let index = 0; index < 2_000; index += 2)
      world.decide([index, index + 1], index + 1, blob, 'failed');
    await world.handle.retry();
    const rounds = world.settings as { round: { round: number; ranges: [number, number][] } }[];
    expect(
      rounds.every(({ round }) => round.round === 1 && round.ranges.length <= failedRangesMax),
    ).toBe(true);
    expect(rounds.flatMap(({ round }) => round.ranges).length).toBe(1_000);
  });

  it('is closable only while another member stores the job', async () => {
    const world = new World(1);
    await world.handle.poller.checkClosable();
    expect(world.handle.closable).toBe(false);
    world.level = 'replicated';
    world.handle.poller.membersChanged();
    await settled();
    expect(world.handle.closable).toBe(true);
    world.level = 'local';
    world.handle.poller.membersChanged();
    await settled();
    expect(world.handle.closable).toBe(false);
  });

  it('reports unloadable code only if a donor reported it and it fails to load here too', async () => {
    for (const [reports, loadError, message] of [
      [0, 'SyntaxError: no', undefined],
      [2, undefined, undefined],
      [2, 'SyntaxError: no', 'SyntaxError: no'],
    ] as const) {
      const world = new World(1);
      Object.assign(world.manifest, { code: world.object(new Uint8Array(1)) });
      world.state('queued');
      world.unloadableReports = reports;
      world.loadError = loadError;
      await world.handle.poller.confirmUnloadable();
      await world.handle.poller.confirmUnloadable();
      expect(world.unloadable).toEqual(message === undefined ? [] : [message]);
    }
  });

  it('accepts repeated reports of unloadable code if this page cannot run code', async () => {
    for (const [reports, message] of [
      [2, undefined],
      [3, 'Theirs: no'],
    ] as const) {
      const world = new World(1, {}, false);
      world.state('queued');
      world.unloadableReports = reports;
      await world.handle.poller.confirmUnloadable();
      await world.handle.poller.confirmUnloadable();
      expect(world.unloadable).toEqual(message === undefined ? [] : [message]);
    }
  });

  it('repeats a refused report of unloadable code, with or without a sandbox', async () => {
    for (const runsCode of [true, false]) {
      const world = new World(1, {}, runsCode);
      Object.assign(world.manifest, { code: world.object(new Uint8Array(1)) });
      world.state('queued');
      world.unloadableReports = 3;
      world.loadError = 'SyntaxError: no';
      world.refuses = true;
      await world.handle.poller.confirmUnloadable();
      world.refuses = false;
      await world.handle.poller.confirmUnloadable();
      expect(world.unloadable).toHaveLength(1);
    }
  });

  it('throws the reason of a job that failed without results, even to a partial reader', async () => {
    const world = new World(3);
    world.state('failed');
    const read = async (results: AsyncIterable<Result>) => {
      for await (const result of results) throw new Error(`came: ${result.index}`);
    };
    for (const results of [world.handle, world.handle.asCompleted({ partial: true })])
      await expect(read(results)).rejects.toMatchObject({ name: 'LullError', code: 'job-ended' });
  });

  it('decodes the arguments, and returns undefined for invalid ones', () => {
    expect(new World(1, { args: encodeValue({ a: 1 }) }).handle.args).toEqual({ a: 1 });
    expect(new World(1, { args: Uint8Array.of(0xc1) }).handle.args).toBeUndefined();
  });
});
