// Reads back what a run has stored: checkpoints, objects, and the results of unsharded jobs.
import { equalBytes } from '../../../web/lib/bytes/bytes.ts';
import { decodeWire } from '../../../web/lib/encoding/wire-codec.ts';
import { loadHistory } from '../../../web/platform/requests/load-history.ts';
import { blocksContract } from '../../../web/protocol/contracts/blocks.ts';
import type { ObjectId } from '../../../web/lib/ids.ts';
import type { ObjectManifest } from '../../../web/protocol/objects/object-manifest.ts';
import { SeededRng } from '../seeded-rng.ts';
import { abbreviateId } from '../monitors/queue-checker.ts';
import { checkResultUnchanged, checkValues, fetchDecidedSpans } from '../drivers/workload.ts';
import type { SimWorld } from '../world/world.ts';
import type { HistoryChecker } from './history-checker.ts';
import { fingerprintOf } from './liveness.ts';
import { fetchJobSummary, homeMembersOf, submitterOf } from './job-queries.ts';
import type { CheckedWorld, TabProcess } from '../world/checked-world.ts';
import type { SimJob, SimObject } from '../scenario/sim-job.ts';

const readTriesMax = 3;
const readRetryMs = 3_000;
const readMsMax = 300_000;
const concurrentReadsPerGroup = 16;

/** No acknowledged checkpoint is lost, unless a store was lost permanently. */
export async function checkCheckpointsSurvive(
  world: SimWorld,
  jobs: readonly SimJob[],
): Promise<void> {
  const buses = [...world.processes.values()].map(({ kernel }) => kernel.bus);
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

/** S1: tabs that hold the same events fold them to the same state. */
export async function checkFolds(
  world: CheckedWorld,
  history: HistoryChecker,
  jobs: readonly SimJob[],
): Promise<void> {
  const sample = await history.sample();
  for (const { id, number } of jobs) {
    // The submitter may just have accepted more results, so the clocks can differ again.
    const byClock = new Map<string, { readonly tab: number; readonly fold: string }>();
    for (const replica of sample.get(id!) ?? []) {
      const { by, summary } = replica;
      const spans = (await fetchDecidedSpans(by.kernel.bus, id!)) ?? [];
      const fold = [
        `${summary.state} ${summary.committed}+${summary.failed}`,
        ...spans.map(
          (span) => `${span.range.join('-')} ${span.outcome} ${span.event} ${span.accepted}`,
        ),
      ].join('\n');
      const same = byClock.get(fingerprintOf(replica));
      if (same === undefined) byClock.set(fingerprintOf(replica), { tab: by.number, fold });
      else if (same.fold !== fold)
        world.violations.add(
          'S1',
          `tabs ${same.tab} and ${by.number} hold the same events of job ${number} but fold them differently: ${firstDifference(same.fold, fold)}`,
        );
    }
  }
}

/**
 * Each item has one correct result, for the submitter and a random member of the job's home.
 * Delivered results are unchanged, and objects are readable.
 */
export async function checkReads(
  world: CheckedWorld,
  jobs: readonly SimJob[],
  objects: readonly SimObject[] = [],
): Promise<void> {
  const draw = new SeededRng(`${world.seed} end`);
  const reads: (() => Promise<void>)[] = [];
  for (const job of jobs) {
    const members = homeMembersOf(world, job);
    if (members.length === 0) world.violations.add('L', `job ${job.number} has no home`);
    for (const process of [submitterOf(world, job), world.processes.get(draw.pick(members))])
      if (process !== undefined)
        reads.push(...(await world.clock.finish(checkJob(world, process, job))));
  }
  for (const object of objects)
    reads.push(() => checkObject(world, draw.pick(world.live).process!, object));
  // Read concurrently, as a page does. Sequential reads would take most of the run.
  let left = reads.length;
  const readAll = async () => {
    for (; reads.length > 0; left--) await reads.pop()!();
  };
  for (let n = 0; n < concurrentReadsPerGroup * world.directory.groups; n++) void readAll();
  await world.expectEventually(readMsMax, 'all results are read', async () =>
    left === 0 ? undefined : `${left} reads are left`,
  );
}

async function checkObject(
  world: CheckedWorld,
  { kernel, number }: TabProcess,
  object: SimObject,
): Promise<void> {
  let fault = '';
  const readsBack = (segment: number) =>
    retryRead(world, async () => {
      const answer = await kernel.bus.ask(
        blocksContract.readSegment,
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
      `tab ${number} cannot read object ${abbreviateId(object.id)} of ${object.copies} copies: ${fault} (${await describeLocation(world, object.id)})`,
    );
}

/** The first line that differs. */
function firstDifference(one: string, other: string): string {
  const [a, b] = [one.split('\n'), other.split('\n')];
  const at = a.findIndex((line, i) => line !== b[i]);
  return at === -1 ? 'more spans' : `${a[at]} / ${b[at] ?? 'nothing'}`;
}

/** A read that started before its holders were back may fail cleanly; a later one must succeed. */
async function retryRead(world: CheckedWorld, read: () => Promise<boolean>): Promise<boolean> {
  for (let tries = 1; tries < readTriesMax; tries++) {
    if (await read()) return true;
    await world.clock.sleep(readRetryMs);
  }
  return read();
}

/** Describes which stores have the object's manifest, and which have all its slices. */
async function describeLocation(world: CheckedWorld, object: ObjectId): Promise<string> {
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
  world: CheckedWorld,
  process: TabProcess,
  job: SimJob,
): Promise<(() => Promise<void>)[]> {
  const { bus } = process.kernel;
  await loadHistory(bus, { job: job.id! });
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
    world.violations.add(
      'S1',
      `job ${job.number} ended as ${summary.state}: ${JSON.stringify(summary.activity)}`,
    );
  return reads;
}
