// What simulated users do: upload objects, submit jobs, collect results and change settings.
// Everything goes over the bus, as in the SDK. Failed requests are retried while the tab lives.
import { hexOf } from '../../../web/lib/bytes/bytes.ts';
import type { EventId, JobId, ObjectId } from '../../../web/lib/ids.ts';
import { decodeResultBlob } from '../../../web/protocol/formats/result-blob-codec.ts';
import { encodeValue } from '../../../web/lib/encoding/value-codec.ts';
import { decodeValue } from '../../../web/data/values/decode-value.ts';
import { blocksContract } from '../../../web/protocol/contracts/blocks.ts';
import { ledgerContract, type DecidedSpan } from '../../../web/protocol/contracts/ledger.ts';
import { schedulerContract } from '../../../web/protocol/contracts/scheduler.ts';
import { acceptedSpansMax } from '../../../web/protocol/jobs/ledger-event.ts';
import type { Bus } from '../../../web/platform/service.ts';
import { testDigest } from '../../../web/kernel/testing/test-crypto.ts';
import { seededRandom } from '../../../web/kernel/testing/seeded-random.ts';
import {
  initialItemsOf,
  jobOffsetOf,
  expectedValueOf,
  sourceBytes,
} from '../scenario/item-scripts.ts';
import { stoppableItemMs, type JobPlan, type PutPlan } from '../scenario/plan.ts';
import { abbreviateId } from '../monitors/queue-checker.ts';
import type { SimProcess, SimTab, SimWorld } from '../world/world.ts';
import type { CheckedTab, CheckedWorld, TabProcess } from '../world/checked-world.ts';
import type { SimJob, SimObject } from '../scenario/sim-job.ts';

const lifeMs = 3_600_000;
const retryMs = 700;
const collectEveryMs = 1_500;
const appendEveryMs = 600;
/**
 * A hanging item is killed after this long, twice by each of three donors. No normal item takes
 * that long.
 */
const itemMs = 2_000;
const spansMax = 10_000;
const readTimeoutMs = 10_000;

export const simJobsOf = (seed: string, plans: readonly JobPlan[]): SimJob[] =>
  plans.map((plan, number) => {
    const source = plan.source === null ? undefined : sourceBytes(seed, number, plan);
    return { number, plan, source, id: undefined, cancelAsked: false, shown: new Map() };
  });

const sleep = (process: TabProcess, ms: number) =>
  new Promise<void>((resolve) => process.clock.after(ms, resolve));

/** `source` is the job's input object, if any. */
export async function submitSimJob(
  world: CheckedWorld,
  tab: CheckedTab,
  job: SimJob,
  source?: SimObject,
): Promise<void> {
  const { process } = tab;
  if (process === undefined) return;
  const { bus, self } = process.kernel;
  const draw = seededRandom(`${world.seed} nonce ${job.number}`);
  const code = encodeValue(`code of job ${job.number}`);
  const wall = world.clock.wall();
  for (;;) {
    const put = await bus.ask(
      blocksContract.putObject,
      { name: 'code', type: '', expires: wall + lifeMs, segments: [0] },
      { buffers: [code], timeoutMs: readTimeoutMs },
    );
    if (put.ok && (await copiesOf(bus, put.value.body.id)) > 0) {
      const manifest = {
        ...(!job.plan.saves
          ? { v: 1 as const }
          : job.plan.stoppable
            ? {
                v: 2 as const,
                shared: [
                  {
                    role: 'stoppable' as const,
                    path: 'program.wasm',
                    object: put.value.body.id,
                    bytes: code.length,
                  },
                ],
              }
            : { v: 2 as const, checkpoints: true as const }),
        network: self.network,
        submitter: self.identity,
        home: self.group(),
        nonce: hexOf(draw.bytes(16)),
        name: `job ${job.number}`,
        createdAt: wall,
        expires: wall + lifeMs,
        code: put.value.body.id,
        codeHash: hexOf(await testDigest.sha256(code)),
        reduce: null,
        args: encodeValue(undefined),
        input:
          source === undefined || job.plan.source === null
            ? rangeOf(job, initialItemsOf(job.plan))
            : {
                kind: 'chunks' as const,
                object: source.id,
                items: initialItemsOf(job.plan),
                bytes: job.plan.source.itemBytes,
              },
        ...(job.plan.appends.length > 0 ? { open: true as const } : {}),
        ...(job.plan.transient && { transient: true as const }),
        runtime: 'js' as const,
        redundancy: 1 as const,
        priority: job.plan.priority,
        failuresMax: job.plan.items,
        itemMs: job.plan.saves ? 2 * stoppableItemMs : itemMs,
      };
      const { shardable } = job.plan;
      const created = await bus.ask(ledgerContract.createJob, {
        manifest:
          shardable === undefined
            ? manifest
            : {
                ...manifest,
                ...shardable,
                ...(shardable.v === 4 && { votes: 2 as const }),
                itemMs: 2 * stoppableItemMs,
              },
      });
      if (created.ok && created.value.body.acknowledged > 0) {
        const id = created.value.body.job;
        const submitted = await bus.ask(
          schedulerContract.queueFirstParts,
          { job: id },
          { timeoutMs: 30_000 },
        );
        if (submitted.ok) {
          job.id = id;
          job.origin = { tab: tab.number, identity: self.identity, home: manifest.home };
          world.note(`job ${job.number} is ${id}`);
          return;
        }
      }
    }
    await sleep(process, retryMs);
  }
}

const rangeOf = (job: SimJob, items: number) => ({
  kind: 'range' as const,
  items,
  offset: jobOffsetOf(job.number),
});

/**
 * Makes the remaining appends of an open job in order, then closes it. Runs again after each
 * restart of the tab.
 */
export async function appendRest(
  process: SimProcess,
  job: SimJob,
  everyMs = appendEveryMs,
): Promise<void> {
  const { bus } = process.kernel;
  const { appends } = job.plan;
  while (!job.cancelAsked) {
    await sleep(process, everyMs);
    if (job.id === undefined) continue;
    const detail = await bus.ask(ledgerContract.getFold, { job: job.id });
    if (!detail.ok) continue;
    const { items: first, open, tail } = detail.value.body;
    if (!open) return;
    let end = initialItemsOf(job.plan);
    let at = 0;
    while (end < first && at < appends.length) end += appends[at++]!;
    const more = appends[at];
    const change =
      more === undefined
        ? { close: { after: tail } }
        : { append: { after: tail, first, input: rangeOf(job, more) } };
    await bus.ask(ledgerContract.createEvent, {
      job: job.id,
      body: { kind: 'setting', version: 1, ...change },
    });
  }
}

async function copiesOf(bus: Bus, id: ObjectId): Promise<number> {
  const found = await bus.ask(blocksContract.getHealth, { id });
  return found.ok ? found.value.body.copies : 0;
}

export async function putObject(
  world: SimWorld,
  tab: SimTab,
  plan: PutPlan,
  done: (object: SimObject) => void,
): Promise<void> {
  const bytes = seededRandom(`${world.seed} object ${plan.atMs} ${plan.tab}`).bytes(plan.bytes);
  const object = tab.process === undefined ? undefined : await putOnce(world, tab.process, [bytes]);
  if (object !== undefined) done(object);
}

async function putOnce(
  world: SimWorld,
  process: SimProcess,
  segments: readonly Uint8Array[],
): Promise<SimObject | undefined> {
  const put = await process.kernel.bus.ask(
    blocksContract.putObject,
    {
      name: 'object',
      type: '',
      expires: world.clock.wall() + lifeMs,
      segments: segments.map((_, i) => i),
    },
    { buffers: segments, timeoutMs: readTimeoutMs },
  );
  if (!put.ok) return undefined;
  const { id, copies } = put.value.body;
  world.note(`object ${id} has ${copies} copies`);
  return { segments, id, copies, durable: process.memory === undefined };
}

/**
 * Uploads a job's input until a store that will survive has it, even if only the uploader's,
 * because a job whose input is lost stalls. Returns undefined if the tab is closed.
 */
export async function putSource(
  world: SimWorld,
  { plan, source: bytes }: SimJob,
): Promise<SimObject | undefined> {
  const { source } = plan;
  const process = source === null ? undefined : world.tabs[source.tab]!.process;
  if (source === null || bytes === undefined || process === undefined) return undefined;
  const segmentBytes = Math.ceil(bytes.length / source.segments);
  const segments = Array.from({ length: source.segments }, (_, i) =>
    bytes.slice(i * segmentBytes, (i + 1) * segmentBytes),
  );
  const willBeLost = world.plan.faults.some(
    ([, fault]) => fault.kind === 'lost' && fault.tab === source.tab,
  );
  for (;;) {
    const object = await putOnce(world, process, segments);
    if (object !== undefined && (object.copies > 0 || (object.durable && !willBeLost)))
      return object;
    await sleep(process, retryMs);
  }
}

export async function updateJobSettings(
  tab: SimTab,
  job: SimJob,
  setting: { paused?: boolean; cancelled?: true },
): Promise<void> {
  if (job.id === undefined || tab.process === undefined) return;
  if (setting.cancelled) job.cancelAsked = true;
  await tab.process.kernel.bus.ask(ledgerContract.createEvent, {
    job: job.id,
    body: { kind: 'setting', version: 1, ...setting },
  });
}

export async function fetchDecidedSpans(
  bus: Bus,
  job: JobId,
): Promise<readonly DecidedSpan[] | undefined> {
  const reply = await bus.ask(ledgerContract.listDecided, {
    job,
    from: 0,
    max: spansMax,
  });
  return reply.ok ? reply.value.body.spans : undefined;
}

/** Accepts newly decided results, as the job's page does, while the process lives. */
export async function collectResults(
  world: SimWorld,
  process: SimProcess,
  job: SimJob,
): Promise<void> {
  const { bus } = process.kernel;
  for (;;) {
    await sleep(process, collectEveryMs);
    if (job.id === undefined) continue;
    const spans = await fetchDecidedSpans(bus, job.id);
    const taken: { range: [number, number]; event: EventId }[] = [];
    for (const span of spans ?? []) {
      checkResultUnchanged(world, job, span);
      if (span.accepted || taken.length >= acceptedSpansMax) continue;
      if (await checkValues(world, bus, job, span))
        taken.push({ range: [span.range[0], span.range[1]], event: span.event });
    }
    if (taken.length === 0) continue;
    const accepted = await bus.ask(ledgerContract.createEvent, {
      job: job.id,
      body: { kind: 'accepted', spans: taken },
    });
    if (!accepted.ok) continue;
    for (const { range, event } of taken)
      for (let index = range[0]; index < range[1]; index++)
        job.shown.set(index, job.shown.get(index) ?? event);
  }
}

/** Checks that a result that the submitter has seen does not change. */
export function checkResultUnchanged(world: CheckedWorld, job: SimJob, span: DecidedSpan): void {
  for (let index = span.range[0]; index < span.range[1]; index++) {
    const before = job.shown.get(index);
    if (before !== undefined && before !== span.event)
      world.violations.add(
        'S3',
        `item ${index} of job ${job.number} was shown from ${abbreviateId(before)} and is now from ${abbreviateId(span.event)}`,
      );
  }
}

/**
 * Reads a span's result and compares each item with its script. Returns false if it is currently
 * unreadable.
 */
export async function checkValues(
  world: CheckedWorld,
  bus: Bus,
  job: SimJob,
  span: DecidedSpan,
): Promise<boolean> {
  const reply = await bus.ask(
    blocksContract.readSegment,
    { object: span.result, segment: 0 },
    { timeoutMs: readTimeoutMs },
  );
  if (!reply.ok) return false;
  const blob = decodeResultBlob(reply.value.buffers[reply.value.body.data] ?? new Uint8Array(0));
  const wrong = (index: number, what: string) =>
    world.violations.add('S1', `item ${index} of job ${job.number} ${what}`);
  for (let index = span.range[0]; index < span.range[1]; index++) {
    const at = blob === undefined ? -1 : index - blob.first;
    if (blob === undefined || at < 0 || at >= blob.values.ends.length) {
      wrong(index, 'is not in the result that was decided for it');
      continue;
    }
    const shouldFail = job.plan.throws.has(index) || job.plan.hangs.has(index);
    const error = blob.errors.find((one) => one.index === index);
    if (shouldFail !== (span.outcome === 'failed') || shouldFail !== (error !== undefined))
      wrong(index, `ended as ${span.outcome} (${error?.message ?? 'a value'})`);
    else if (!shouldFail) {
      const value = decodeValue(
        blob.values.bytes.subarray(at === 0 ? 0 : blob.values.ends[at - 1], blob.values.ends[at]),
      );
      if (value !== expectedValueOf(job, index))
        wrong(index, `is ${String(value)} and should be ${expectedValueOf(job, index)}`);
    }
  }
  return true;
}
