// The checks after the last fault: first liveness within a time bound, then safety of the final
// state.
import { equalBytes } from '../../kernel/lib/bytes/bytes.ts';
import { decodeWire } from '../../kernel/lib/encoding/wire-codec.ts';
import { blocksContract } from '../../kernel/protocol/contracts/blocks.ts';
import { ledgerContract, type JobSummary } from '../../kernel/protocol/contracts/ledger.ts';
import { membershipContract } from '../../kernel/protocol/contracts/membership.ts';
import type { JobId, ObjectId } from '../../kernel/lib/ids.ts';
import type { ObjectManifest } from '../../kernel/protocol/objects/object-manifest.ts';
import type { Storage } from '../../kernel/platform.ts';
import type { SeededRng } from '../seeded-rng.ts';
import { abbreviateId } from './queue-checker.ts';
import type { Invariant } from './violations.ts';
import {
  checkResultUnchanged,
  checkValues,
  fetchDecidedSpans,
  type SimJob,
  type SimObject,
} from '../scenario/workload.ts';
import type { SimProcess, SimTab, SimWorld } from '../world/world.ts';

/** Virtual time since the faults ended. */
export const gatherMsMax = 60_000;
export const finishMsMax = 180_000;
/** Virtual time since the last job ended. */
export const settleMsMax = 60_000;
const pollEveryMs = 250;
const readTriesMax = 3;
const readRetryMs = 3_000;
const concurrentReads = 16;

const processes = (world: SimWorld): (readonly [SimTab, SimProcess])[] =>
  world.tabs.flatMap((tab) => (tab.process === undefined ? [] : [[tab, tab.process] as const]));
const hasEnded = ({ state }: JobSummary) =>
  state === 'done' || state === 'failed' || state === 'cancelled';

/**
 * Advances the clock until `missing` returns undefined. After `withinMs`, records its last result
 * as a violation.
 */
export async function expectEventually(
  world: SimWorld,
  withinMs: number,
  what: string,
  missing: () => Promise<string | undefined>,
  invariant: Invariant = 'L',
): Promise<boolean> {
  const began = world.clock.now();
  for (;;) {
    const left = await world.clock.finish(missing());
    if (left === undefined) return true;
    if (world.clock.now() - began >= withinMs) {
      world.violations.add(invariant, `${what} within ${withinMs / 1_000} s: ${left}`);
      return false;
    }
    await world.clock.advance(pollEveryMs);
  }
}

export function awaitFullMembership(world: SimWorld): Promise<boolean> {
  const expected = world.tabs.filter(({ lost }) => !lost).length;
  return expectEventually(world, gatherMsMax, 'all tabs see each other', async () => {
    for (const [tab, { kernel }] of processes(world)) {
      const view = await kernel.bus.ask(membershipContract, 'members', 'query', {});
      const seen = view.ok
        ? view.value.body.members.filter(({ status }) => status === 'alive').length
        : 0;
      if (seen !== expected) return `tab ${tab.number} sees ${seen} of ${expected}`;
    }
    return world.live.length === expected
      ? undefined
      : `${world.live.length} of ${expected} tabs are open`;
  });
}

export async function fetchJobSummary(
  { kernel }: SimProcess,
  job: JobId,
): Promise<JobSummary | undefined> {
  const reply = await kernel.bus.ask(ledgerContract, 'jobs', 'query', {});
  return reply.ok ? reply.value.body.jobs.find(({ id }) => id === job) : undefined;
}

/** No acknowledged checkpoint is lost, unless a store was lost permanently. */
export async function checkCheckpointsSurvive(
  world: SimWorld,
  jobs: readonly SimJob[],
): Promise<void> {
  const buses = processes(world).map(([, { kernel }]) => kernel.bus);
  const [first] = buses;
  const ids = new Set(jobs.flatMap(({ id, plan }) => (id !== undefined && plan.saves ? [id] : [])));
  if (
    first === undefined ||
    ids.size === 0 ||
    world.plan.faults.some(([, { kind }]) => kind === 'lost')
  )
    return;
  let missing: string[] = [];
  // A checkpoint that is replaced during one attempt is found by the next.
  for (let tries = 0; tries < readTriesMax; tries++) {
    missing = await world.clock.finish(world.checkpointChecker.missing(first, ids, buses));
    if (missing.length === 0) return;
    await world.clock.advance(readRetryMs);
  }
  for (const what of missing) world.violations.add('S13', what);
}

/** Waits until every submitted job has ended, as seen by its submitter. */
export function awaitJobsEnded(
  world: SimWorld,
  jobs: readonly SimJob[],
  withinMs = finishMsMax,
): Promise<boolean> {
  return expectEventually(world, withinMs, 'every job ends', async () => {
    for (const job of jobs) {
      const { process } = world.tabs[job.plan.submitter]!;
      if (job.id === undefined || process === undefined) continue;
      const summary = await fetchJobSummary(process, job.id);
      if (summary === undefined || !hasEnded(summary))
        return `job ${job.number} (${abbreviateId(job.id)}) is ${summary?.state ?? 'unknown'} with ${(summary?.committed ?? 0) + (summary?.failed ?? 0)} of ${job.plan.items} items`;
    }
    return undefined;
  });
}

interface LedgerView {
  readonly state: string;
  readonly clock: string;
  readonly spans: string;
}

async function ledgerViewOf({ kernel }: SimProcess, job: JobId): Promise<LedgerView | undefined> {
  const [spans, detail] = await Promise.all([
    fetchDecidedSpans(kernel.bus, job),
    kernel.bus.ask(ledgerContract, 'decisions', 'get', { job }),
  ]);
  const reply = await kernel.bus.ask(ledgerContract, 'jobs', 'query', {});
  const summary = reply.ok ? reply.value.body.jobs.find(({ id }) => id === job) : undefined;
  if (spans === undefined || !detail.ok || summary === undefined) return undefined;
  // Only the tombstone of a cancelled job remains: every tab has deleted the rest by now.
  if (summary.state === 'cancelled') return { state: 'cancelled', clock: '', spans: '' };
  return {
    state: `${summary.state} ${summary.committed}+${summary.failed}`,
    clock: JSON.stringify(
      Object.entries(detail.value.body.clock).toSorted(([a], [b]) => (a < b ? -1 : 1)),
    ),
    spans: spans
      .map(
        ({ range, outcome, event, accepted }) =>
          `${range[0]}-${range[1]} ${outcome} ${event} ${accepted}`,
      )
      .join('\n'),
  };
}

/**
 * Waits until all ledgers hold the same events, and then until no store has a record or lock of an
 * ended job.
 */
export async function awaitQuiescence(world: SimWorld, jobs: readonly SimJob[]): Promise<boolean> {
  const submitted = jobs.filter((job) => job.id !== undefined);
  const converged = await expectEventually(
    world,
    settleMsMax,
    'all ledgers are equal',
    async () => {
      for (const job of submitted) {
        let first: LedgerView | undefined;
        for (const [tab, process] of processes(world)) {
          const ledgerView = await ledgerViewOf(process, job.id!);
          if (ledgerView === undefined) return `tab ${tab.number} does not know job ${job.number}`;
          first ??= ledgerView;
          if (ledgerView.clock !== first.clock)
            return `tab ${tab.number} and the first differ in the clock of job ${job.number}`;
        }
      }
      return undefined;
    },
  );
  const ended = new Set(submitted.map(({ id }) => id!));
  const freed = await expectEventually(
    world,
    settleMsMax,
    'records and locks are dropped',
    async () => {
      for (const tab of world.tabs) {
        if (tab.lost) continue;
        const left = await findLeftovers(tab.store, ended);
        if (left !== undefined) return `tab ${tab.number} keeps ${left}`;
      }
      return undefined;
    },
  );
  return converged && freed;
}

export async function findLeftovers(
  store: Storage,
  ended: ReadonlySet<JobId>,
): Promise<string | undefined> {
  const records = await store.entries('records', '');
  const locks = await store.keys('locks', '');
  if (!records.ok || !locks.ok) return 'an unreadable store';
  const text = new TextDecoder('latin1');
  const mine = records.value.filter(([, bytes]) => {
    const content = text.decode(bytes as Uint8Array);
    return [...ended].some((job) => content.includes(job));
  });
  if (mine.length > 0) return `${mine.length} records of ended jobs`;
  const kept = new Set(records.value.map(([key]) => key));
  const orphans = locks.value.filter((key) => !kept.has(key));
  return orphans.length > 0 ? `${orphans.length} orphaned locks` : undefined;
}

/**
 * Equal ledgers fold to equal states, each item has one correct result, delivered results are
 * unchanged, and stored objects are readable.
 */
export async function checkFinalState(
  world: SimWorld,
  jobs: readonly SimJob[],
  objects: readonly SimObject[],
  draw: SeededRng,
): Promise<void> {
  const live = processes(world);
  const reads: (() => Promise<void>)[] = [];
  for (const job of jobs) {
    if (job.id === undefined) continue;
    // The submitter may just have accepted more results, so compare only tabs that hold the same
    // events.
    const byClock = new Map<string, { readonly number: number; readonly account: LedgerView }>();
    for (const [{ number }, process] of live) {
      const ledgerView = await ledgerViewOf(process, job.id);
      if (ledgerView === undefined) continue;
      const same = byClock.get(ledgerView.clock);
      if (same === undefined) byClock.set(ledgerView.clock, { number, account: ledgerView });
      else if (same.account.spans !== ledgerView.spans || same.account.state !== ledgerView.state) {
        world.violations.add(
          'S1',
          `tabs ${same.number} and ${number} hold the same events of job ${job.number} but fold them differently: ${same.account.state} and ${ledgerView.state}; ${firstDifference(same.account.spans, ledgerView.spans)}`,
        );
      }
    }
    const submitter = world.tabs[job.plan.submitter]!.process;
    for (const process of [submitter, draw.pick(live)[1]])
      if (process !== undefined) reads.push(...(await checkJob(world, process, job)));
  }
  for (const object of objects) {
    const [tab, process] = draw.pick(live);
    reads.push(() => checkObject(world, tab, process, object));
  }
  // Read concurrently, as a page does. Sequential reads would take most of the run.
  await Promise.all(
    Array.from({ length: concurrentReads }, async () => {
      for (let read = reads.pop(); read !== undefined; read = reads.pop()) await read();
    }),
  );
}

async function checkObject(
  world: SimWorld,
  tab: SimTab,
  { kernel }: SimProcess,
  object: SimObject,
): Promise<void> {
  let fault = '';
  const readsBack = (segment: number) =>
    retryRead(world, async () => {
      const answer = await kernel.bus.ask(
        blocksContract,
        'segments',
        'get',
        { object: object.id, segment },
        { timeoutMs: 20_000 },
      );
      const bytes = answer.ok ? answer.value.buffers[answer.value.body.data] : undefined;
      if (bytes !== undefined && !equalBytes(bytes, object.segments[segment]!))
        world.violations.add(
          'S6',
          `segment ${segment} of object ${abbreviateId(object.id)} reads back with different bytes`,
        );
      if (!answer.ok) fault = answer.fault.message;
      return bytes !== undefined;
    });
  let read = true;
  for (const segment of object.segments.keys()) read &&= await readsBack(segment);
  // An object may be gone if its only copy was in a lost store or in a tab without a database.
  const mayBeGone = object.copies === 0 && (!object.durable || world.tabs.some(({ lost }) => lost));
  if (!read && !mayBeGone)
    world.violations.add(
      'S6',
      `tab ${tab.number} cannot read object ${abbreviateId(object.id)} of ${object.copies} copies: ${fault} (${await describeLocation(world, object.id)})`,
    );
}

/** The first line that differs. */
function firstDifference(one: string, other: string): string {
  const [a, b] = [one.split('\n'), other.split('\n')];
  const at = a.findIndex((line, i) => line !== b[i]);
  return at === -1 ? 'more spans' : `${a[at]} / ${b[at] ?? 'nothing'}`;
}

/** A read that started before its holders were back may fail cleanly; a later one must succeed. */
async function retryRead(world: SimWorld, read: () => Promise<boolean>): Promise<boolean> {
  for (let tries = 1; tries < readTriesMax; tries++) {
    if (await read()) return true;
    await new Promise<void>((resolve) => world.later(readRetryMs, resolve));
  }
  return read();
}

/** Describes which stores have the object's manifest, and which have all its slices. */
async function describeLocation(world: SimWorld, object: ObjectId): Promise<string> {
  const manifests: number[] = [];
  const complete: number[] = [];
  for (const { number, store, lost } of world.tabs) {
    const found = await store.get('objects', object);
    const bytes = found.ok && found.value instanceof Uint8Array ? found.value : undefined;
    if (bytes === undefined || lost) continue;
    manifests.push(number);
    const { segments } = decodeWire(bytes) as ObjectManifest;
    const kept = await Promise.all(segments.map(({ hash }) => store.keys('slices', hash)));
    if (kept.every((keys) => keys.ok && keys.value.length > 0)) complete.push(number);
  }
  return `its manifest is at tabs ${manifests.join(' ') || '-'}, all of it at ${complete.join(' ') || '-'}`;
}

/** Checks the job's spans, and returns the reads that remain to be done. */
async function checkJob(
  world: SimWorld,
  process: SimProcess,
  job: SimJob,
): Promise<(() => Promise<void>)[]> {
  const { bus } = process.kernel;
  const summary = await fetchJobSummary(process, job.id!);
  const spans = (await fetchDecidedSpans(bus, job.id!)) ?? [];
  const reads: (() => Promise<void>)[] = [];
  let at = 0;
  for (const span of spans) {
    if (span.range[0] < at)
      world.violations.add('S1', `item ${span.range[0]} of job ${job.number} has two results`);
    if (span.range[0] > at && summary?.state === 'done')
      world.violations.add('S1', `item ${at} of job ${job.number}, which is done, has no result`);
    at = span.range[1];
    // For a cancelled job a tab has only the events that arrived before the cancel, which may lack
    // delivered results.
    if (summary?.state === 'cancelled') continue;
    checkResultUnchanged(world, job, span);
    reads.push(async () => {
      if (await retryRead(world, () => checkValues(world, bus, job, span))) return;
      const where = await describeLocation(world, span.result);
      world.violations.add(
        'S6',
        `tab ${process.number} cannot read the result of items ${span.range[0]} to ${span.range[1]} of job ${job.number} (${abbreviateId(span.result)}; ${where})`,
      );
    });
  }
  if (summary?.state === 'done' && at !== job.plan.items)
    world.violations.add('S1', `job ${job.number} is done with ${at} of ${job.plan.items} items`);
  if (summary?.state === 'failed' || (summary?.state === 'cancelled' && !job.cancelAsked))
    world.violations.add('S1', `job ${job.number} ended as ${summary.state}: ${summary.reason}`);
  return reads;
}
