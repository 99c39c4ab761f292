import { describe, expect, test } from 'vitest';
import {
  spentByUncaught,
  spentInterpreter,
  stackOverflow,
} from '../../../protocol/jobs/interpreter-crash.ts';
import { concatBytes, hexOf } from '../../../lib/bytes/bytes.ts';
import { eventId, jobId, makePeerId, objectId, recordId, groupId } from '../../../lib/ids.ts';
import { FaultError, unwrap, type Outcome } from '../../../lib/outcome.ts';
import { pack } from '../../../lib/bytes/packed-list.ts';
import { decodeResultBlob } from '../../../protocol/formats/result-blob-codec.ts';
import { encodeValue } from '../../../lib/encoding/value-codec.ts';
import { decodeValue } from '../../../data/values/decode-value.ts';
import { encodeWire } from '../../../lib/encoding/wire-codec.ts';
import { Dispatcher } from '../../dispatcher.ts';
import { pausedItemMsMin, pausedRunMsMax } from '../../../protocol/limits.ts';
import { memoryStorage } from '../../../platform/memory-storage.ts';
import type { Platform } from '../../../platform/ports.ts';
import type { Contract } from '../../../protocol/contract.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import {
  executorContract,
  type RunOutcome,
  type Running,
} from '../../../protocol/contracts/executor.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { resourcesContract, type WorkerCounts } from '../../../protocol/contracts/resources.ts';
import type { InputBatch, JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import type { Answer } from '../../../protocol/transport/message.ts';
import { SecurityManager } from '../../security-manager.ts';
import { WithBuffers, type Service } from '../../../platform/service.ts';
import { fakeResourceState, type ResourceChanges } from '../../testing/fake-resources.ts';
import {
  rewindMs,
  scriptedSandbox,
  type Scripted,
  type ScriptedOptions,
} from '../../testing/scripted-sandbox.ts';
import { pauseDelayMs } from '../../testing/scripted-thread.ts';
import { seededRandom } from '../../testing/seeded-random.ts';
import { testCoder } from '../../testing/test-coder.ts';
import { testDigest, testSigner } from '../../testing/test-crypto.ts';
import { stoppableService } from '../../testing/stoppable-service.ts';
import { VirtualClock } from '../../testing/virtual-clock.ts';
import { crashesPerRunMax, runResultBytesMax } from './run.ts';
import { idleSandboxMs, rewindableIdleMs } from './sandbox-pool.ts';
import { executorService } from './service.ts';

const id = (digit: string) => digit.repeat(64);
const codeObject = objectId(id('c'));
const inputObject = objectId(id('d'));
const jobs = { one: jobId(id('1')), two: jobId(id('2')) };
const record = (digit: string) => recordId(id(digit));

const signer = testSigner('ada');
const manifest = (input: JobManifest['input'], itemMs = 1_000): JobManifest => ({
  v: 1,
  network: 'public',
  submitter: signer.identity,
  home: groupId('0'.repeat(32)),
  nonce: '0'.repeat(32),
  name: 'a job',
  createdAt: 1_000,
  expires: 2_000,
  code: codeObject,
  codeHash: id('e'),
  reduce: null,
  args: encodeValue('args'),
  input,
  runtime: 'js',
  redundancy: 1,
  priority: 0,
  failuresMax: 0,
  itemMs,
});

interface World extends ScriptedOptions {
  readonly script?: (index: number) => Scripted;
  readonly input?: JobManifest['input'];
  readonly itemMs?: number;
  readonly runtime?: JobManifest['runtime'];
  readonly isStoppable?: boolean;
  /** Fields that replace those of a job's manifest. */
  readonly manifestOf?: (job: string) => object;
  readonly shareOfTime?: number;
  memoryMiB?: number;
  readonly segments?: Record<string, Uint8Array[]>;
  /** The code's hash, if it differs from the manifest's. */
  readonly codeIs?: string;
  /** Appended batches, which make the job an open one. */
  readonly appended?: readonly InputBatch[];
}

/** The executor with fake ledger, blocks, resources and sandbox. */
async function setUp(world: World = {}) {
  const clock = new VirtualClock();
  const random = seededRandom('executor');
  const sandbox = scriptedSandbox(
    clock,
    world.script ?? ((index) => ({ ms: 10, value: index * 2 })),
    world,
  );
  const unused = () => {
    throw new Error('the executor reaches for the network');
  };
  const bugs: string[] = [];
  const platform: Platform = {
    clock,
    random,
    digest: testDigest,
    coder: testCoder,
    signer,
    storage: memoryStorage(random),
    transport: {
      start: unused,
      dial: unused,
      introduces: () => false,
      dialThrough: unused,
      answer: unused,
      stop: unused,
    },
    directory: { start: unused, stop: unused },
    sandbox,
    machine: { cores: 2, memoryMiB: null, watch: () => unused, visible: () => true },
    report: (level, message, detail) => bugs.push(`${level}: ${message} ${String(detail)}`),
  };
  const self = {
    peer: makePeerId(signer.identity, random.bytes(8)),
    identity: signer.identity,
    network: 'public',
    group: () => groupId(hexOf(random.bytes(16))),
  };
  const dispatcher = new Dispatcher(platform, new SecurityManager(signer.identity), self);
  const fetched: string[] = [];
  const segments: Record<string, Uint8Array[]> = {
    [codeObject]: [Uint8Array.of(1, 2), Uint8Array.of(3)],
    ...world.segments,
  };
  const input = world.input ?? { kind: 'range', items: 1_000, offset: 0 };
  const signed = ({ job }: { job: string }) => ({
    bytes: encodeWire({
      ...manifest(input, world.itemMs),
      ...(world.appended && { open: true }),
      ...(world.runtime && { v: 2, runtime: world.runtime }),
      ...(world.isStoppable && {
        v: 2,
        shared: [{ role: 'stoppable', path: 'a.wasm', object: codeObject, bytes: 3 }],
      }),
      ...world.manifestOf?.(job),
    }),
    signature: new Uint8Array(64),
  });
  const batches: InputBatch[] = [{ batch: null, first: 0, input }, ...(world.appended ?? [])];
  register(dispatcher, ledgerContract, {
    fetchJob: signed,
    listBatches: () => ({
      batches,
      items: batches.reduce((sum, { input }) => sum + input.items, 0),
    }),
  });
  register(dispatcher, blocksContract, {
    getManifest: ({ id: object }: { id: string }) => {
      const parts = segments[object];
      if (parts === undefined) throw new FaultError('not-found', 'Nobody here has that object.');
      const size = parts.reduce((sum, part) => sum + part.length, 0);
      return {
        manifest: {
          v: 1,
          size,
          name: '',
          type: '',
          expires: 0,
          k: 1,
          n: 1,
          segments: parts.map((part) => ({
            size: part.length,
            hash: object === codeObject ? (world.codeIs ?? id('e')) : id(String(part[0]! % 10)),
          })),
          holders: [],
        },
      };
    },
    readSegment: ({ object, segment }: { object: string; segment: number }) => {
      fetched.push(`${object[0]}/${segment}`);
      const bytes = segments[object]?.[segment];
      if (bytes === undefined) throw new FaultError('not-found', 'Nobody here has that segment.');
      return new WithBuffers({ data: 0 }, [bytes]);
    },
  });
  const counts: WorkerCounts[] = [];
  register(dispatcher, resourcesContract, {
    reportActivity: ({ workers }: { workers: WorkerCounts }) => {
      counts.push(workers);
      return {};
    },
  });
  const resources = dispatcher.context(resourcesContract);
  const allow = (workersAllowed: number, message = '', changes: ResourceChanges = {}) =>
    resources.publish(
      'state',
      fakeResourceState({
        state: workersAllowed > 0 ? 'idle' : 'in use',
        reason: { code: '', sentence: message },
        workersAllowed,
        ...changes,
        limits: {
          whenBusy: 'ignore',
          shareOfTime: world.shareOfTime ?? 100,
          memoryMiB: world.memoryMiB ?? 2_048,
        },
      }),
    );
  const service = stoppableService(executorService, dispatcher.context(executorContract));
  dispatcher.register(service as Service);
  await service.start();
  const bus = dispatcher.bus('test');
  const published: Running[][] = [];
  bus.watch(executorContract, 'running', ({ running }) => void published.push([...running]));
  allow(2);
  await clock.advance(0);
  const submit = (ranges: [number, number][], job = jobs.one, recordDigit = '1') =>
    bus.ask(
      executorContract.run,
      { job, record: record(recordDigit), ranges },
      { timeoutMs: 3 * pausedRunMsMax },
    );
  const run = async (ranges: [number, number][]) =>
    answerOf(await clock.finish(submit(ranges), 600_000));
  return { clock, sandbox, bus, allow, submit, run, fetched, bugs, published, counts, service };
}

/** Registers a fake service for a few operations of a contract. */
function register(dispatcher: Dispatcher, contract: Contract, handlers: object): void {
  dispatcher.register({
    contract,
    handlers,
    start: () => undefined,
  } as never);
}

function answerOf(outcome: Outcome<Answer<RunOutcome>>) {
  if (!outcome.ok) throw new Error(outcome.fault.message);
  const { body, buffers } = outcome.value;
  const values = new Map<number, unknown>();
  const errors = new Map<number, string>();
  for (const { data } of body.blobs) {
    const blob = decodeResultBlob(buffers[data]!)!;
    blob.values.ends.forEach((end, i) => {
      const failed = blob.errors.find((error) => error.index === blob.first + i);
      if (failed !== undefined) errors.set(failed.index, failed.message);
      else
        values.set(
          blob.first + i,
          decodeValue(blob.values.bytes.subarray(i === 0 ? 0 : blob.values.ends[i - 1]!, end)),
        );
    });
  }
  return { ...body, values, errors };
}

test('returns one blob per range, with the value of every item', async () => {
  const { run, sandbox } = await setUp();
  const { ended, blobs, values } = await run([
    [3, 5],
    [8, 9],
  ]);
  expect(ended).toBe('finished');
  expect(blobs.map(({ range, failed }) => ({ range, failed }))).toEqual([
    { range: [3, 5], failed: [] },
    { range: [8, 9], failed: [] },
  ]);
  expect([...values]).toEqual([
    [3, 6],
    [4, 8],
    [8, 16],
  ]);
  expect(sandbox.opened).toMatchObject([
    { code: Uint8Array.of(1, 2, 3), seed: jobs.one, itemMs: 1_000 },
  ]);
});

test('once the size of results is known, a run that they fill keeps its sandbox', async () => {
  const value = new Uint8Array(runResultBytesMax / 4);
  const { run, sandbox } = await setUp({
    script: (index) => ({ ms: 500, value: index < 5 ? value : 0 }),
  });
  await run([[0, 1]]);
  const { ended, values } = await run([[1, 9]]);
  expect([ended, [...values.keys()]]).toEqual(['stopped', [1, 2, 3, 4]]);
  expect((await run([[5, 9]])).ended).toBe('finished');
  expect(sandbox.opened).toHaveLength(1);
});

test('fails an item that throws, and continues with the others', async () => {
  const { run } = await setUp({
    script: (index) => (index === 4 ? { ms: 1, error: 'no luck' } : { ms: 1, value: index }),
  });
  const { ended, blobs, errors } = await run([[3, 6]]);
  expect(ended).toBe('finished');
  expect(blobs[0]).toMatchObject({ range: [3, 6], failed: [[4, 5]] });
  expect([...errors]).toEqual([[4, 'no luck']]);
});

test('reads appended items from their batch, and names the batch in their results', async () => {
  const batch = eventId(id('7'));
  const { run, sandbox } = await setUp({
    input: { kind: 'range', items: 4, offset: 0 },
    appended: [
      { batch, first: 4, input: { kind: 'items', object: inputObject, items: 2, perSegment: [2] } },
    ],
    segments: { [inputObject]: [pack([encodeValue('x'), encodeValue('y')])] },
  });
  const { ended, blobs } = await run([[2, 6]]);
  expect([ended, blobs.map(({ range, batch: of }) => [range, of])]).toEqual([
    'finished',
    [
      [[2, 4], null],
      [[4, 6], batch],
    ],
  ]);
  expect(sandbox.spans.map(({ first, end, inputs }) => [first, end, inputs.kind])).toEqual([
    [2, 4, 'range'],
    [4, 6, 'packed'],
  ]);
  expect(await run([[5, 7]])).toMatchObject({
    ended: 'no-data',
    message: "Some of the job's input has not reached this tab yet.",
  });
});

test('the input is fetched before a worker is free', async () => {
  const pages = [[1, 2], [3]].map((page) => pack(page.map((value) => encodeValue(value))));
  const { clock, submit, fetched, sandbox } = await setUp({
    script: () => ({ ms: 60_000, value: 0 }),
    itemMs: 600_000,
    input: { kind: 'items', object: inputObject, items: 3, perSegment: [2, 1] },
    segments: { [inputObject]: pages },
  });
  for (const digit of ['1', '2']) void submit([[0, 1]], jobs.one, digit);
  const third = submit([[2, 3]], jobs.one, '3');
  await clock.advance(1_000);
  expect(sandbox.spans.length).toBe(2);
  expect(fetched.toSorted()).toEqual(['c/0', 'c/1', 'd/0', 'd/1']);
  const { values } = answerOf(await clock.finish(third, 600_000));
  expect([...values.keys()]).toEqual([2]);
});

test('respects the worker limit, and reuses a sandbox for the same job', async () => {
  const { clock, submit, sandbox } = await setUp({ script: () => ({ ms: 100, value: 0 }) });
  let most = 0;
  const runs = ['1', '2', '3', '4', '5'].map((digit) => submit([[0, 3]], jobs.one, digit));
  for (let i = 0; i < 40; i++) {
    await clock.advance(50);
    most = Math.max(most, sandbox.alive());
  }
  await clock.finish(Promise.all(runs));
  expect(most).toBe(2);
  expect(sandbox.opened.length).toBe(2);
});

test('two JavaScript jobs never share a sandbox', async () => {
  const { clock, submit, sandbox } = await setUp();
  await clock.finish(submit([[0, 1]], jobs.one));
  await clock.finish(submit([[0, 1]], jobs.two));
  expect(sandbox.opened.map((job) => job.seed)).toEqual([jobs.one, jobs.two]);
  expect(sandbox.alive()).toBe(1);
});

/** Runs a part of each Python job on one core. A job is named by a digit. */
async function inTurn(digits: string, world: World = {}) {
  const executor = await setUp(Object.assign(world, { runtime: 'python' }));
  executor.allow(1);
  for (const digit of digits.split(''))
    await executor.clock.finish(executor.submit([[0, 1]], jobId(id(digit))));
  return { ...executor, started: executor.sandbox.opened.map(({ seed }) => seed[0]).join('') };
}

test.each<[string, string, World, string]>([
  ['keep their interpreters', '121212', {}, '12'],
  ['keep the three most recently used', '1231412', {}, '12342'],
  ["keep none beyond the donor's memory", '1212', { memoryMiB: 200 }, '1212'],
  ['count the memory that has grown', '1212', { heapBytes: () => 2 ** 30 }, '1212'],
])('Python jobs that take turns %s', async (_, turns, world, started) => {
  expect((await inTurn(turns, world)).started).toBe(started);
});

test.each([
  ['its own job first', '1231', '12'],
  ["a new job rather than one that can wait for another core's", '1223', '123'],
])('a core whose Python run has ended takes %s', async (_, arrivals, started) => {
  const script = (index: number) => ({ ms: index === 1 ? 5_000 : 100, value: index });
  const { clock, submit, allow, sandbox } = await setUp({
    script,
    runtime: 'python',
    itemMs: 9_000,
  });
  allow(2);
  for (const [n, digit] of arrivals.split('').entries())
    void submit([[n, n + 1]], jobId(id(digit)));
  await clock.advance(200);
  expect(sandbox.opened.map(({ seed }) => seed[0]).join('')).toBe(started);
});

test.each([
  ['returns', 0, 2_048],
  ['lowers the memory limit', 1, 100],
])('idle interpreters die when the donor %s', async (_, workers, memoryMiB) => {
  const world: World = {};
  const { clock, sandbox, allow } = await inTurn('123', world);
  expect(sandbox.alive()).toBe(3);
  world.memoryMiB = memoryMiB;
  allow(workers);
  await clock.advance(0);
  expect(sandbox.alive()).toBe(0);
});

test('closes an idle sandbox after a while', async () => {
  const { clock, run, sandbox } = await setUp();
  await run([[0, 1]]);
  expect(sandbox.alive()).toBe(1);
  await clock.advance(idleSandboxMs);
  expect(sandbox.alive()).toBe(0);
});

const currentRules = { v: 3, integers: 3 };

/** Runs a part of each job on one core, and counts the interpreters that were started. */
async function startsIn(turns: string, changes: Record<string, object> = {}, world: World = {}) {
  const manifestOf = (job: string) => ({ ...currentRules, ...changes[job[0]!] });
  return (await inTurn(turns, { ...world, manifestOf })).sandbox.opened.length;
}
const wheel = (object: string) => ({
  shared: [{ role: 'package', path: 'a.whl', object, bytes: 3 }],
});

test("a submitter's Python jobs follow each other in one sandbox", async () => {
  const { sandbox, clock } = await inTurn('123', { manifestOf: () => currentRules });
  expect(sandbox.opened).toMatchObject([{ seed: id('1'), isRewindable: true }]);
  expect(sandbox.reloaded.map(({ seed }) => seed)).toEqual([id('2'), id('3')]);
  await clock.advance(idleSandboxMs);
  expect(sandbox.alive()).toBe(1);
  await clock.advance(rewindableIdleMs);
  expect(sandbox.alive()).toBe(0);
});

test.each<[string, object]>([
  ['another submitter', { submitter: testSigner('eve').identity }],
  ['another memory limit', { memoryMiB: 256 }],
  ['a package', wheel(codeObject)],
  ['a seed', { seed: '1' }],
  ['checking', { redundancy: 2 }],
  ['an audit', { redundancy: 'audited' }],
  ['version 2', { v: 2 }],
])('a job with %s shares no sandbox with a plain one', async (_, change) => {
  expect(await startsIn('12', { 1: change })).toBe(2);
  expect(await startsIn('12', { 2: change })).toBe(2);
});

test.each<[string, object, object]>([
  ['seeded jobs', { seed: '1' }, { seed: '1' }],
  ['checked jobs', { redundancy: 2 }, { redundancy: 2 }],
  ['jobs with different wheels of one name', wheel(codeObject), wheel(inputObject)],
])('two %s share no sandbox', async (_, first, second) => {
  const segments = { [inputObject]: [Uint8Array.of(3, 2, 1)] };
  expect(await startsIn('12', { 1: first, 2: second }, { segments })).toBe(2);
});

test('jobs with former rules for default integers are marked, each in its own sandbox', async () => {
  const { sandbox } = await inTurn('12', { manifestOf: () => ({ v: 4 }) });
  expect(sandbox.opened.map((job) => job.formerIntegers)).toEqual([true, true]);
});

test('two uploads of one wheel share a sandbox', async () => {
  const [first, second] = [id('a'), id('b')];
  const segments = { [first]: [Uint8Array.of(3, 2, 1)], [second]: [Uint8Array.of(3, 2, 1)] };
  expect(await startsIn('12', { 1: wheel(first), 2: wheel(second) }, { segments })).toBe(1);
});

test('a sandbox that cannot be rewound is replaced', async () => {
  expect(await startsIn('123', {}, { isClean: ({ seed }) => seed !== id('1') })).toBe(2);
});

test("a submitter's jobs that take turns end up with a sandbox each", async () => {
  const { sandbox } = await inTurn('12121212', { manifestOf: () => currentRules });
  expect([sandbox.opened.length, sandbox.reloaded.length]).toEqual([2, 2]);
});

test('a large sandbox does not wait for the next job', async () => {
  const world = { manifestOf: () => currentRules, heapBytes: () => 2 ** 30 };
  const { sandbox, clock } = await inTurn('1', world);
  await clock.advance(idleSandboxMs);
  expect(sandbox.alive()).toBe(0);
});

test('a sandbox dies during its rewind if the donor returns', async () => {
  const { sandbox, clock, submit, allow } = await inTurn('1', { manifestOf: () => currentRules });
  const run = submit([[0, 1]], jobs.two);
  await clock.advance(rewindMs - 1);
  allow(0);
  expect(answerOf(await clock.finish(run, 1)).ended).toBe('stopped');
  expect(sandbox.alive()).toBe(0);
  await clock.advance(1_000);
  expect([sandbox.alive(), sandbox.opened.length, sandbox.reloaded.length]).toEqual([0, 1, 0]);
});

test('kills every sandbox immediately when the donor returns, and retains finished items', async () => {
  const { clock, submit, sandbox, allow } = await setUp({
    script: (index) => ({ ms: 100, value: index }),
  });
  const run = submit([[0, 50]]);
  const waiting = [submit([[50, 60]], jobs.one, '2'), submit([[60, 70]], jobs.one, '3')];
  await clock.advance(450);
  expect(sandbox.alive()).toBe(2);
  allow(0, 'Somebody is using this machine, so Lull waits.');
  await clock.advance(0);
  expect(sandbox.alive()).toBe(0);
  expect(sandbox.isWarm()).toBe(false);
  const { ended, message, values } = answerOf(await clock.finish(run, 1));
  expect({ ended, message }).toEqual({
    ended: 'stopped',
    message: 'Somebody is using this machine, so Lull waits.',
  });
  expect([...values.keys()]).toEqual([0, 1, 2, 3]);
  const others = await clock.finish(Promise.all(waiting), 1);
  expect(others.map((other) => answerOf(other).ended)).toEqual(['stopped', 'stopped']);
  expect(answerOf(await clock.finish(submit([[0, 1]]), 1)).ended).toBe('stopped');
});

test('stops only the youngest run when the worker limit drops', async () => {
  const { clock, submit, sandbox, allow } = await setUp({
    script: (index) => ({ ms: 100, value: index }),
  });
  const first = submit([[0, 10]], jobs.one, '1');
  await clock.advance(1);
  const second = submit([[10, 20]], jobs.one, '2');
  await clock.advance(300);
  allow(1);
  await clock.advance(0);
  expect(sandbox.alive()).toBe(1);
  expect(answerOf(await clock.finish(second, 1)).ended).toBe('stopped');
  expect(answerOf(await clock.finish(first)).ended).toBe('finished');
});

test('lets running parts end while finishing, and starts no others', async () => {
  const { clock, sandbox, allow, submit } = await setUp();
  allow(1);
  await clock.advance(0);
  const [first, second] = [submit([[0, 20]]), submit([[20, 40]], jobs.one, '2')];
  await clock.advance(100);
  allow(1, 'Finishing.', { finishing: true });
  const third = submit([[40, 60]], jobs.one, '3');
  expect(answerOf(await clock.finish(second, 1_000))).toMatchObject({
    ended: 'stopped',
    message: 'Finishing.',
    blobs: [],
  });
  expect(answerOf(await clock.finish(third, 1_000))).toMatchObject({ ended: 'stopped', blobs: [] });
  expect(answerOf(await clock.finish(first, 10_000))).toMatchObject({ ended: 'finished' });
  expect(sandbox.opened.length).toBe(1);
});

test('passes the pace that the donor chose to each span', async () => {
  const { sandbox, run } = await setUp();
  await run([[0, 3]]);
  expect(sandbox.spans.map(({ pace }) => pace)).toEqual([{ shareOfTime: 100, probe: false }]);
});

test('returns finished results of a running part, each only once', async () => {
  const { clock, submit, bus } = await setUp({ script: (index) => ({ ms: 100, value: index }) });
  const run = submit([[0, 6]]);
  const taken = async () => bus.ask(executorContract.takeFinishedResults, { record: record('1') });
  expect(unwrap(await taken()).body.blobs).toEqual([]);
  await clock.advance(250);
  const early = unwrap(await taken());
  expect(early.body.blobs.map(({ range }) => range)).toEqual([[0, 2]]);
  expect(decodeResultBlob(early.buffers[0]!)!.first).toBe(0);
  expect(unwrap(await taken()).body.blobs).toEqual([]);
  const { ended, blobs, values } = answerOf(await clock.finish(run, 10_000));
  expect({ ended, ranges: blobs.map(({ range }) => range), items: [...values.keys()] }).toEqual({
    ended: 'finished',
    ranges: [[2, 6]],
    items: [2, 3, 4, 5],
  });
  expect(await taken()).toMatchObject({ ok: false, fault: { code: 'not-found' } });
});

test('returns the finished results of a cancelled run', async () => {
  const { clock, submit, bus, sandbox } = await setUp({
    script: (index) => ({ ms: 100, value: index }),
  });
  const kept = submit([[0, 4]], jobs.one, '1');
  const off = submit([[10, 20]], jobs.one, '2');
  await clock.advance(250);
  await clock.finish(bus.ask(executorContract.stopRuns, { records: [record('2')] }), 1);
  expect(sandbox.alive()).toBe(1);
  expect(answerOf(await clock.finish(off, 1))).toMatchObject({
    ended: 'stopped',
    blobs: [{ range: [10, 12] }],
  });
  expect(answerOf(await clock.finish(kept)).ended).toBe('finished');
});

test('ends a shortened run at the requested item or after the current one, and reports which', async () => {
  const { clock, submit, bus, sandbox, published } = await setUp({
    script: (index) => ({ ms: 100, value: index }),
  });
  const shorten = async (digit: string, end: number) => {
    const reply = await clock.finish(
      bus.ask(executorContract.truncateRun, { record: record(digit), end }),
      1,
    );
    return reply.ok ? reply.value.body.end : reply.fault.code;
  };
  const long = submit([[0, 20]], jobs.one, '1');
  await clock.advance(1);
  const other = submit(
    [
      [20, 24],
      [30, 60],
    ],
    jobs.one,
    '2',
  );
  await clock.advance(1);
  const third = submit([[60, 90]], jobs.one, '3');
  await clock.advance(450);
  expect(await shorten('1', 10)).toBe(10);
  expect(await shorten('2', 5)).toBe(31);
  expect(await shorten('3', 60)).toBe(61);
  expect(await shorten('3', 80)).toBe(61); // never extended again
  expect(await shorten('9', 5)).toBe('not-found');
  expect(published.at(-1)!.map(({ items }) => items)).toEqual([10, 5, 1]);
  const began = clock.now();
  const { ended, values, workerMs } = answerOf(await clock.finish(long));
  expect(ended).toBe('finished');
  expect([...values.keys()]).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
  expect(clock.now() - began).toBeLessThan(700);
  expect(workerMs).toBeGreaterThanOrEqual(1_000);
  expect(workerMs).toBeLessThan(1_100);
  expect([...answerOf(await clock.finish(other)).values.keys()]).toEqual([20, 21, 22, 23, 30]);
  expect([...answerOf(await clock.finish(third)).values.keys()]).toEqual([60]);
  expect(sandbox.alive()).toBeLessThanOrEqual(2);
  expect(await shorten('1', 5)).toBe('not-found');
});

test('shortens a run over packed values in mid-buffer', async () => {
  const { clock, submit, bus, sandbox } = await setUp({
    input: { kind: 'items', object: inputObject, items: 8, perSegment: [8] },
    segments: {
      [inputObject]: [
        pack(['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'].map((text) => encodeValue(text))),
      ],
    },
    script: (index) => ({ ms: 10, value: index }),
  });
  const run = submit([[0, 8]]);
  await clock.finish(bus.ask(executorContract.truncateRun, { record: record('1'), end: 3 }), 1);
  expect([...answerOf(await clock.finish(run)).values.keys()]).toEqual([0, 1, 2]);
  const [span] = sandbox.spans;
  expect([span!.first, span!.end]).toEqual([0, 3]);
  expect(span!.inputs.kind === 'packed' && [...span!.inputs.ends]).toEqual([2, 4, 6]);
});

test('times out an endless item, and continues in a fresh sandbox', async () => {
  const { run, sandbox } = await setUp({
    script: (index) => (index === 2 ? 'hang' : { ms: 1, value: index }),
    itemMs: 3_000,
  });
  const { ended, values, errors } = await run([[0, 5]]);
  expect(ended).toBe('finished');
  expect([...values.keys()]).toEqual([0, 1, 3, 4]);
  expect([...errors]).toEqual([[2, 'The item took longer than 3 s.']]);
  // One to notice, one to confirm the culprit, one for the rest.
  expect(sandbox.spans.map(({ first, careful }) => ({ first, careful }))).toEqual([
    { first: 0, careful: false },
    { first: 0, careful: true },
    { first: 3, careful: true },
  ]);
});

test('after an item has crashed its interpreter, the next gets a fresh sandbox', async () => {
  const { run, sandbox } = await setUp({
    script: (index) =>
      index === 1 ? { ms: 500, error: '', name: stackOverflow.name } : { ms: 500, value: index },
  });
  const { ended, values, errors } = await run([[0, 4]]);
  expect([ended, [...values.keys()], [...errors.keys()]]).toEqual(['finished', [0, 2, 3], [1]]);
  expect(sandbox.spans.map(({ first }) => first)).toEqual([0, 2]);
  expect(sandbox.opened).toHaveLength(2);
});

const outgrowsDonor: Scripted = {
  ms: 1,
  grows: { bytes: 2 ** 30, bytesMax: 2 ** 30, hasTemporaries: false },
  next: 'hang',
};

test.each([
  ['is spent', 1, { ms: 1, error: '', name: spentInterpreter.name }],
  ['outgrows the donor', 500, outgrowsDonor],
  ['outgrows the donor before it has reported a result', 1, outgrowsDonor],
])('an item runs again in a new sandbox if its interpreter %s', async (_, ms, full) => {
  const ages: number[] = [];
  const script = (index: number): Scripted => {
    const at = sandbox.opened.length;
    return (ages[at] = (ages[at] ?? 0) + 1) > 2 ? full : { ms, value: index };
  };
  const { run, sandbox } = await setUp({ script, runtime: 'python', memoryMiB: 512 });
  const { ended, values } = await run([[0, 7]]);
  expect([ended, [...values.values()]]).toEqual(['finished', [0, 1, 2, 3, 4, 5, 6]]);
});

test.each([
  ['finished', { ms: 1, error: '', name: spentInterpreter.name }],
  ['stopped', outgrowsDonor],
])('the first item of a sandbox gets no other, and its run has %s', async (ended, full) => {
  const { run, sandbox } = await setUp({ script: () => full, runtime: 'python', memoryMiB: 512 });
  expect(await run([[0, 1]])).toMatchObject({ ended });
  expect(sandbox.opened).toHaveLength(1);
});

test("an earlier item's uncaught error is logged with the item that it restarts", async () => {
  const script = (index: number): Scripted =>
    index === 1 && sandbox.opened.length === 1
      ? { ms: 1, error: 'Error: late', name: spentByUncaught }
      : { ms: 1, value: index };
  const { clock, submit, sandbox } = await setUp({ script });
  const outcome = await clock.finish(submit([[0, 2]]), 600_000);
  expect(outcome.ok && decodeResultBlob(outcome.value.buffers[0]!)).toMatchObject({
    errors: [],
    logs: [{ index: 1, text: expect.stringContaining('Error: late') }],
  });
});

test('blames an item that floods under supervision', async () => {
  const { run } = await setUp({
    script: (index) => (index === 1 ? 'flood' : { ms: 1, value: index }),
  });
  const { ended, errors, values } = await run([[0, 3]]);
  expect(ended).toBe('finished');
  expect([...errors.keys()]).toEqual([1]);
  expect([...values.keys()]).toEqual([0, 2]);
});

test('blames an item that crashes the process, but not its neighbours', async () => {
  const { clock, submit } = await setUp({
    script: (index) => (index === 1 ? 'die' : { ms: 1_000, value: index }),
    itemMs: 60_000,
  });
  const bomb = submit([[0, 3]], jobs.one, '1');
  const innocent = submit([[10, 20]], jobs.one, '2');
  const [guilty, other] = await clock.finish(Promise.all([bomb, innocent]), 600_000);
  expect([...answerOf(guilty).errors.keys()]).toEqual([1]);
  expect(answerOf(other).errors.size).toBe(0);
  expect(answerOf(other).values.size).toBe(10);
});

test('reports which item a stop interrupted, and how long it had run', async () => {
  const { clock, bus, submit } = await setUp({
    script: (index) => ({ ms: index === 2 ? 60_000 : 100, value: index }),
    itemMs: 120_000,
  });
  const running = submit([[0, 5]], jobs.one, '1');
  await clock.advance(10_000);
  await clock.finish(bus.ask(executorContract.stopRuns, { records: null }));
  const reply = await clock.finish(running);
  expect(reply).toMatchObject({
    ok: true,
    value: { body: { ended: 'stopped', interrupted: { item: 2 } } },
  });
  const { ranMs } = (reply as unknown as { value: { body: { interrupted: { ranMs: number } } } })
    .value.body.interrupted;
  expect(ranMs).toBeGreaterThan(9_000);
  expect(ranMs).toBeLessThan(10_000);
});

test('gives up on code that crashes repeatedly, and returns the finished results', async () => {
  const { run } = await setUp({
    script: (index) => (index % 2 === 1 ? 'die' : { ms: 10, value: index }),
    itemMs: 60_000,
  });
  const { ended, message, values, errors } = await run([[0, 40]]);
  expect(ended).toBe('unloadable');
  expect(message).toBe('The code crashed its sandbox 3 times on this donor.');
  expect([...errors.keys()]).toEqual([1, 3, 5]);
  expect([...values.keys()]).toEqual([0, 2, 4]);
  // The crashes are remembered, so the next part ends at its first one.
  expect([...(await run([[40, 60]])).errors.keys()]).toEqual([41]);
});

test('ends a run early with its results so far if all items hang', async () => {
  const { run } = await setUp({ script: () => 'hang', itemMs: 1_000 });
  const { ended, errors } = await run([[0, 100]]);
  expect(ended).toBe('stopped');
  expect(errors.size).toBe(crashesPerRunMax - 1);
});

test('ends the run with the load error if the code cannot be loaded', async () => {
  const { run } = await setUp({
    load: () => ({ index: 0, name: 'SyntaxError', message: 'Unexpected token', stack: '' }),
  });
  expect(await run([[0, 3]])).toMatchObject({
    ended: 'unloadable',
    message: 'SyntaxError: Unexpected token',
    blobs: [],
  });
});

test('reports code that crashes its sandbox while loading as unloadable', async () => {
  const { run } = await setUp({ load: () => 'die' });
  expect((await run([[0, 3]])).ended).toBe('unloadable');
});

test('reports a sandbox that cannot be opened', async () => {
  const { run } = await setUp({ openFault: 'This tab already runs 64 sandboxes.' });
  expect(await run([[0, 3]])).toMatchObject({
    ended: 'died',
    message: 'This tab already runs 64 sandboxes.',
  });
});

test('reports a missing engine without failing any item', async () => {
  const { run } = await setUp({ noEngine: true });
  expect(await run([[0, 3]])).toMatchObject({
    ended: 'no-engine',
    message: 'Reload the page.',
    blobs: [],
  });
});

test('refuses code that does not match the hash in the manifest', async () => {
  const { run, sandbox } = await setUp({ codeIs: id('f') });
  expect(await run([[0, 2]])).toMatchObject({
    ended: 'no-data',
    message: 'The code does not match the hash in the job manifest, so it was not run.',
    blobs: [],
  });
  expect(sandbox.spans).toEqual([]);
});

test('reports unavailable input, and returns the finished results', async () => {
  const page = pack([encodeValue(1), encodeValue(2)]);
  const { run } = await setUp({
    input: { kind: 'items', object: inputObject, items: 4, perSegment: [2, 2] },
    segments: { [inputObject]: [page] },
  });
  expect(await run([[2, 4]])).toMatchObject({
    ended: 'no-data',
    message: 'Nobody here has that segment.',
  });
  const both = await run([
    [0, 2],
    [2, 4],
  ]);
  expect(both.ended).toBe('no-data');
  expect([...both.values.keys()]).toEqual([0, 1]);
});

test('an unavailable shared file ends the run, and fails no item', async () => {
  const { run } = await setUp({ script: () => 'no-data' });
  expect(await run([[0, 1]])).toMatchObject({ ended: 'no-data', blobs: [] });
});

test('publishes progress at most five times a second, and immediately when a run starts or ends', async () => {
  const { clock, submit, published } = await setUp({
    script: (index) => ({ ms: 5, value: index }),
  });
  published.length = 0;
  await clock.finish(submit([[0, 400]]));
  expect(published.length).toBeGreaterThan(8);
  expect(published.length).toBeLessThan(18);
  expect(
    published.some(
      (running) =>
        running[0]?.phase === 'running' && running[0].finished > 0 && running[0].items === 400,
    ),
  ).toBe(true);
  expect(published.at(-1)).toEqual([]);
});

test('an evaluation calls the code once with all values, without consent to donate', async () => {
  const { clock, bus, allow, sandbox } = await setUp({ script: () => ({ ms: 5, value: 'sum' }) });
  allow(0);
  const buffers = [pack([encodeValue(1), encodeValue('two')]), pack([]), pack([encodeValue([3])])];
  const outcome = await clock.finish(
    bus.ask(
      executorContract.evaluate,
      { code: 'code', values: [0, 1, 2], itemMs: 1_000 },
      { buffers },
    ),
  );
  expect(outcome).toMatchObject({ ok: true, value: { body: { ok: true, data: 0 } } });
  const [span] = sandbox.spans;
  expect(span!.inputs.kind === 'packed' && decodeValue(concatBytes([span!.inputs.bytes]))).toEqual([
    1,
    'two',
    [3],
  ]);
  expect(sandbox.alive()).toBe(0);
});

test.each<[string, World, string]>([
  ['throws', { script: () => ({ ms: 1, error: 'no luck' }) }, 'Error: no luck'],
  ['hangs', { script: () => 'hang' }, 'The code took longer than 1 s.'],
  [
    'cannot be loaded',
    { load: () => ({ index: 0, name: 'SyntaxError', message: 'oh', stack: '' }) },
    'The code cannot be loaded. SyntaxError: oh',
  ],
])('an evaluation reports code that %s', async (_, world, message) => {
  const { clock, bus, sandbox } = await setUp(world);
  const outcome = await clock.finish(
    bus.ask(executorContract.evaluate, { code: '', values: [], itemMs: 1_000 }),
  );
  expect(outcome).toMatchObject({ ok: true, value: { body: { ok: false, message, data: null } } });
  expect(outcome.ok && outcome.value.body.loadError).toBe(world.load && 'SyntaxError: oh');
  expect(sandbox.alive()).toBe(0);
});

const tryOf = (
  bus: Awaited<ReturnType<typeof setUp>>['bus'],
  values: readonly unknown[],
  indices: readonly number[],
) =>
  bus.ask(
    executorContract.runTrial,
    { code: 'code', args: encodeValue({ n: 1 }), values: 0, indices: [...indices], itemMs: 1_000 },
    { buffers: [pack(values.map(encodeValue))] },
  );

test('a trial runs a few items by index without consent to donate, and reports each outcome', async () => {
  const { clock, bus, allow, sandbox } = await setUp({
    script: (index) =>
      index === 7 ? { ms: 5, error: 'no luck' } : { ms: 20 + index, value: `of ${index}` },
  });
  allow(0);
  const outcome = await clock.finish(tryOf(bus, ['a', 'b', 'c'], [0, 7, 9]));
  expect(outcome).toMatchObject({
    ok: true,
    value: {
      body: {
        loaded: true,
        message: '',
        loadMs: 20,
        items: [
          { index: 0, tookMs: 20, error: null, data: 0 },
          { index: 7, tookMs: 5, error: { message: 'no luck' }, data: null },
          { index: 9, tookMs: 29, error: null, data: 1 },
        ],
      },
    },
  });
  expect(outcome.ok && outcome.value.buffers.map((bytes) => decodeValue(bytes))).toEqual([
    'of 0',
    'of 9',
  ]);
  expect(
    sandbox.spans.map(({ first, inputs }) => [
      first,
      inputs.kind === 'packed' && decodeValue(inputs.bytes),
    ]),
  ).toEqual([
    [0, 'a'],
    [7, 'b'],
    [9, 'c'],
  ]);
  expect(decodeValue(sandbox.opened[0]!.args)).toEqual({ n: 1 });
  expect(sandbox.alive()).toBe(0);
});

test.each<[string, World, object]>([
  [
    'cannot be loaded',
    { load: () => ({ index: 0, name: 'SyntaxError', message: 'oh', stack: '' }) },
    { loaded: false, message: 'SyntaxError: oh', items: [] },
  ],
  ['dies while it loads', { load: () => 'die' }, { loaded: false, items: [] }],
  [
    'hangs at the second item',
    { script: (index) => (index === 1 ? 'hang' : { ms: 1, value: index }) },
    {
      loaded: true,
      message: 'The remaining items were not run.',
      items: [
        { index: 0, error: null },
        { index: 1, error: { name: 'TimeoutError', message: 'The item took longer than 1 s.' } },
      ],
    },
  ],
])('a trial reports code that %s', async (_, world, body) => {
  const { clock, bus, sandbox } = await setUp(world);
  expect(await clock.finish(tryOf(bus, [0, 1, 2], [0, 1, 2]))).toMatchObject({
    ok: true,
    value: { body },
  });
  expect(sandbox.alive()).toBe(0);
});

test('declines a moving item at once if its owner returns while the program loads', async () => {
  const { clock, bus, allow, sandbox } = await setUp({
    runtime: 'wasi',
    isStoppable: true,
    loadMs: 5_000,
  });
  const request = { job: jobs.one, objects: [codeObject] };
  const prepared = bus.ask(executorContract.prefetchState, request);
  await clock.advance(1_000);
  expect(sandbox.alive()).toBe(1);
  allow(0);
  expect(await clock.finish(prepared, 100)).toMatchObject({ fault: { code: 'refused' } });
});

test('refuses a trial whose values and indices do not match', async () => {
  const { clock, bus } = await setUp();
  expect(await clock.finish(tryOf(bus, [1], [0, 1]))).toMatchObject({
    ok: false,
    fault: { code: 'malformed' },
  });
});

test('leaves no sandbox and reports no bug when the service stops', async () => {
  const { clock, submit, service, sandbox, bugs } = await setUp();
  const run = submit([[0, 900]]);
  await clock.advance(500);
  await service.stop();
  expect(sandbox.alive()).toBe(0);
  expect(answerOf(await clock.finish(run, 1)).ended).toBe('stopped');
  expect(bugs).toEqual([]);
});

describe('pausing', () => {
  const MiB = 2 ** 20;

  /** A run of two items of a minute, 10 s into the first. */
  async function begun(changes: World = {}) {
    const world: World = {
      script: (index) => ({ ms: 60_000, value: index }),
      isPausable: () => true,
      loadMs: 0,
      ...changes,
    };
    const tab = await setUp(world);
    const reply = tab.submit([[0, 2]]);
    await tab.clock.advance(10_000);
    return {
      ...tab,
      world,
      phases: () => tab.published.at(-1)!.map(({ phase }) => phase),
      outcome: async () => answerOf(await tab.clock.finish(reply, 600_000)),
      async limit(workers: number, forMs = 1_000) {
        tab.allow(workers);
        await tab.clock.advance(forMs);
      },
    };
  }
  const dropped = {
    ended: 'stopped',
    blobs: [],
    interrupted: { item: 0, ranMs: 10_000 + pauseDelayMs },
  };

  test('an item continues where it was, and its pauses count as no work', async () => {
    const { limit, published, counts, outcome, sandbox } = await begun({
      heapBytes: () => 300 * MiB,
    });
    await limit(0, pausedRunMsMax - 1_000);
    expect(published.at(-1)).toMatchObject([
      { phase: 'paused', paused: { memoryMiB: 364, dropsInMs: pausedRunMsMax } },
    ]);
    expect(counts.at(-1)).toEqual({
      claimed: 0,
      running: 0,
      stopping: 0,
      starting: 0,
      suspended: 0,
    });
    await limit(1, 100);
    await limit(0, pausedRunMsMax - 1_000);
    await limit(1);
    expect(await outcome()).toMatchObject({ ended: 'finished', workerMs: 120_000 });
    expect(sandbox.spans).toHaveLength(1);
  });

  test('paused runs resume oldest first, and before a run that was waiting', async () => {
    const { limit, submit, phases } = await begun();
    void submit([[2, 3]], jobs.one, '2');
    void submit([[3, 4]], jobs.one, '3');
    await limit(2, 5_000);
    await limit(1);
    expect(phases()).toEqual(['running', 'paused', 'waiting']);
    await limit(2);
    expect(phases()).toEqual(['running', 'running', 'waiting']);
    await limit(1);
    await limit(0);
    await limit(1);
    expect(phases()).toEqual(['running', 'paused']);
  });

  test('the last of several quick changes of the limit holds', async () => {
    const { allow, limit, phases } = await begun();
    allow(0);
    await limit(1);
    expect(phases()).toEqual(['running']);
    await limit(0);
    allow(1);
    await limit(0, 600_000);
    expect(phases()).toEqual(['paused']);
  });

  test('code that cannot be paused is stopped', async () => {
    const { allow, outcome } = await begun({ isPausable: () => false });
    allow(0, 'In use.');
    expect(await outcome()).toMatchObject({ message: 'In use.', interrupted: { ranMs: 10_000 } });
  });

  test('JavaScript keeps its polls unless its items prove short, and regains them', async () => {
    const { clock, submit, sandbox, allow } = await setUp({
      script: (index) => ({ ms: index === 200 ? 60_000 : 10, value: index }),
    });
    const pollsAfter = async (first: number, end: number) => {
      const reply = await clock.finish(submit([[first, end]]), 600_000);
      expect(answerOf(reply)).toMatchObject({ ended: 'finished' });
      return sandbox.opened.map(({ withPolls }) => withPolls === true);
    };
    expect(await pollsAfter(0, 50)).toEqual([true]);
    expect(await pollsAfter(50, 100)).toEqual([true]);
    expect(await pollsAfter(100, 200)).toEqual([true, false]);
    const interrupted = submit([[200, 201]]);
    await clock.advance(2 * pausedItemMsMin);
    allow(0);
    expect(answerOf(await clock.finish(interrupted))).toMatchObject({ ended: 'stopped' });
    allow(1);
    await clock.advance(0);
    expect(await pollsAfter(200, 201)).toEqual([true, false, true]);
  });

  test('an item that has just begun is killed at once, and so is a check', async () => {
    const { allow, bus, clock, sandbox } = await begun();
    void bus.ask(executorContract.run, {
      job: jobs.one,
      record: record('2'),
      ranges: [[5, 6]],
      check: { kind: 'interval', from: [], to: [] },
    });
    await clock.advance(50_000 + pausedItemMsMin - 1);
    expect(sandbox.alive()).toBe(2);
    allow(0);
    await clock.advance(0);
    expect(sandbox.alive()).toBe(0);
  });

  test('a span that ends while it is pausing keeps its results', async () => {
    const { limit, outcome, sandbox } = await begun();
    await limit(1, 110_000 - pauseDelayMs / 2);
    await limit(0);
    expect(await outcome()).toMatchObject({ blobs: [{ range: [0, 2] }], interrupted: null });
    expect(sandbox.alive()).toBe(0);
  });

  test('a paused run gives up its finished items, and can be deleted', async () => {
    const { limit, bus, clock, outcome } = await begun();
    await limit(1, 60_000);
    await limit(0);
    const taken = await clock.finish(
      bus.ask(executorContract.takeFinishedResults, { record: record('1') }),
    );
    expect(unwrap(taken).body.blobs).toMatchObject([{ range: [0, 1] }]);
    void bus.ask(executorContract.stopRuns, { records: null });
    expect(await outcome()).toMatchObject({ ...dropped, interrupted: { item: 1 } });
  });

  test.each<[string, ResourceChanges]>([
    ['the donor stops', { donating: false }],
    ['the donor only finishes what is running', { finishing: true }],
    ['work will not resume in time', { resumesInMs: pausedRunMsMax }],
    ['the browser is low on memory', { reasons: [{ code: 'memory-low', sentence: '' }] }],
    ['the donor pauses Lull', { reasons: [{ code: 'paused', sentence: '' }] }],
    ['the page is frozen', { reasons: [{ code: 'frozen', sentence: '' }] }],
  ])('a paused run is dropped at once if %s', async (_, changes) => {
    const { allow, clock, limit, outcome, sandbox } = await begun();
    await limit(0);
    allow(0, '', changes);
    await clock.advance(0);
    expect(sandbox.alive()).toBe(0);
    expect(await outcome()).toMatchObject(dropped);
  });

  test('a run is dropped when it has been paused for too long', async () => {
    const { limit, outcome, sandbox } = await begun();
    await limit(0, pausedRunMsMax + pauseDelayMs);
    expect(sandbox.alive()).toBe(0);
    expect(await outcome()).toMatchObject(dropped);
  });

  test.each([
    [0, 'paused'],
    [1, 'running'],
  ])(
    'with %i workers, a lower memory limit drops the paused run with the least work',
    async (workers, phase) => {
      const { world, limit, submit, phases, published } = await begun({
        heapBytes: () => 300 * MiB,
      });
      void submit([[2, 3]], jobs.one, '2');
      await limit(2, 5_000);
      await limit(0);
      await limit(workers);
      expect(phases()).toEqual([phase, 'paused']);
      world.memoryMiB = 512;
      await limit(workers);
      expect(published.at(-1)).toMatchObject([{ record: record('1'), phase }]);
    },
  );

  test('a run that is larger than the memory limit does not stay paused', async () => {
    const { world, limit, outcome } = await begun({ heapBytes: () => 600 * MiB });
    await limit(0);
    world.memoryMiB = 512;
    await limit(0);
    expect(await outcome()).toMatchObject(dropped);
  });

  test('a sandbox that dies while paused fails no item', async () => {
    const { limit, submit, clock } = await begun({
      script: (index) => (index === 1 ? 'die' : { ms: 60_000, value: 0 }),
    });
    const reply = submit([[2, 3]], jobs.one, '2');
    await limit(2, 10_000);
    await limit(1);
    expect(answerOf(await clock.finish(reply, 600_000))).toMatchObject({
      ...dropped,
      interrupted: { item: 2 },
    });
  });

  test.each([
    ['paused', 60_000],
    ['pausing', 0],
  ])('a stoppable program that is dropped while %s gives its state', async (_, forMs) => {
    const { allow, limit, outcome } = await begun({
      isStoppable: true,
      script: () => ({ steps: 60, stepMs: 1_000, seed: 1 }),
    });
    await limit(0, forMs);
    allow(0, '', { donating: false });
    expect(await outcome()).toMatchObject({
      saved: { item: 0, step: 10_000 + pauseDelayMs },
      interrupted: { ranMs: 0 },
    });
  });
});
