// The checks after the last fault: every tab is in its group, every job ends, all replicas of a job
// agree, each item has one correct result, and nothing is left behind.
import { encodeWire } from '../../kernel/lib/encoding/wire-codec.ts';
import { hash53 } from '../../kernel/lib/distributed/rendezvous-hashing.ts';
import { clockExchangeEveryMs } from '../../kernel/limits.ts';
import { ledgerContract } from '../../kernel/protocol/contracts/ledger.ts';
import { SeededRng } from '../seeded-rng.ts';
import { fetchScaleSpans, wrongResults, type ScaleSubmission } from './workload.ts';
import { hasEnded, type JobReplica, type ScaleChecker } from './ledger-checker.ts';
import { networkName, type ScaleWorld } from './world.ts';

const pollEveryMs = 500;
const gatherMsMax = 60_000;
const finishMsMax = 120_000;
const convergeMsMax = 60_000;
const freeMsMax = 30_000;
const readMsMax = 600_000;
/** Per shard. */
const concurrentReads = 500;

/**
 * Advances the clock until `missing` returns undefined on every shard, and returns how long that
 * took. After `withinMs`, records a liveness violation.
 */
async function expectEventually(
  world: ScaleWorld,
  withinMs: number,
  what: string,
  missing: () => Promise<string | undefined>,
): Promise<number> {
  const began = world.clock.now();
  for (;;) {
    const left = world.gather(what, (await missing()) ?? null).find((name) => name !== null);
    const tookMs = world.clock.now() - began;
    if (left === undefined) return tookMs;
    if (tookMs >= withinMs) {
      if (world.shards.index === 0)
        world.violations.add('L', `${what} within ${withinMs / 1_000} s: ${left}`);
      return tookMs;
    }
    await world.clock.advance(pollEveryMs);
  }
}

export function awaitGroupsFormed(world: ScaleWorld, watch: ScaleChecker): Promise<number> {
  return expectEventually(world, gatherMsMax, 'every tab sees its group', async () => {
    const away = world.tabs.filter(({ process }) => process === undefined).length;
    const { incomplete, strangers } = await watch.groups();
    const all = away + incomplete + strangers;
    return all === 0
      ? undefined
      : `${away} tabs are closed, ${incomplete} miss a member, ${strangers} members of other groups are listed`;
  });
}

/**
 * Waits until each job has ended, according to its submitter or another member of its home group.
 */
export function awaitScaleJobsEnded(
  world: ScaleWorld,
  jobs: readonly ScaleSubmission[],
): Promise<number> {
  const open = new Set(jobs);
  return expectEventually(world, finishMsMax, 'every job ends', async () => {
    const statuses = await Promise.all([...open].map((job) => statusOf(world, job)));
    const all = world.gather('standings', statuses);
    const states = [...open].map((job, at) => ({
      job,
      said: all.flatMap((reports) => reports[at] ?? []),
    }));
    for (const { job, said: reports } of states) if (reports.includes('ended')) open.delete(job);
    const left = states.find(({ job }) => open.has(job));
    return left && `${open.size} jobs; job ${left.job.plan.number} is ${left.said.join(' and ')}`;
  });
}

/** The job's status according to a witness on this shard; null if there is none. */
async function statusOf(world: ScaleWorld, job: ScaleSubmission): Promise<string | null> {
  if (job.id === undefined) return 'not submitted';
  const process = witnessOf(world, job);
  if (process === undefined) return null;
  const known = await process.kernel.bus.ask(ledgerContract, 'jobs', 'query', {});
  const summary = known.ok ? known.value.body.jobs.find(({ id }) => id === job.id) : undefined;
  if (summary !== undefined && hasEnded(summary)) return 'ended';
  return `${summary?.state ?? 'unknown'} with ${summary?.committed ?? 0} of ${job.plan.items}`;
}

/** A live tab on this shard that knows the job: its submitter, or a member of its home group. */
function witnessOf(world: ScaleWorld, job: ScaleSubmission) {
  const submitter = job.by === undefined ? undefined : world.processAt(job.by);
  if (submitter !== undefined) return submitter;
  return world.directory
    .membersOf(networkName, job.home!)
    .map((peer) => world.processAt(peer))
    .find((process) => process !== undefined);
}

/** Tells every shard about the jobs submitted on the others. */
export function shareJobs(world: ScaleWorld, jobs: readonly ScaleSubmission[]): void {
  const own = jobs.map(({ id, by, home, submittedMs }) =>
    id === undefined ? null : { id, by: by!, home: home!, submittedMs },
  );
  for (const reports of world.gather('jobs', own))
    jobs.forEach((job, at) => Object.assign(job, reports[at]));
}

export interface ConvergenceStats {
  readonly tookMs: number;
  /** Periods of the clock exchange. */
  readonly rounds: number;
  readonly clockBytes: number;
  readonly clockBytesMax: number;
  readonly replicas: number;
}

const fingerprintOf = ({ summary, clock }: JobReplica) =>
  `${summary.state} ${summary.committed} ${JSON.stringify(Object.entries(clock).toSorted(([a], [b]) => (a < b ? -1 : 1)))}`;

/**
 * Waits until all replicas of a job have the same events, and every member of its home group is a
 * replica.
 */
export async function awaitConvergence(
  world: ScaleWorld,
  watch: ScaleChecker,
  jobs: readonly ScaleSubmission[],
): Promise<ConvergenceStats> {
  let replicasByJob: ReadonlyMap<string, readonly JobReplica[]> = new Map();
  const tookMs = await expectEventually(world, convergeMsMax, 'all ledgers are equal', async () => {
    replicasByJob = await watch.sample();
    const fingerprints: (number | null)[] = [];
    let wrong: string | undefined;
    for (const { id, home, plan } of jobs) {
      const all = replicasByJob.get(id!) ?? [];
      const [first] = all;
      const fingerprint = first && fingerprintOf(first);
      fingerprints.push(fingerprint === undefined ? null : hash53(fingerprint));
      const other = all.find((replica) => fingerprintOf(replica) !== fingerprint);
      if (first !== undefined && other !== undefined)
        wrong ??= `tabs ${first.by.tab.number} and ${other.by.tab.number} differ in job ${plan.number}: ${fingerprint} and ${fingerprintOf(other)}`;
      const having = new Set(all.map(({ by }) => by.kernel.self.peer));
      const lacking = world.directory
        .membersOf(networkName, home!)
        .filter((peer) => world.processAt(peer) !== undefined && !having.has(peer)).length;
      if (lacking > 0) wrong ??= `${lacking} members of its group lack job ${plan.number}`;
    }
    const everywhere = world.gather('gists', fingerprints);
    for (const [at, { plan }] of jobs.entries()) {
      const known = new Set(everywhere.flatMap((reports) => reports[at] ?? []));
      if (known.size === 0) wrong ??= `no tab has job ${plan.number}`;
      if (known.size > 1) wrong ??= `tabs of two shards differ in job ${plan.number}`;
    }
    return wrong;
  });
  const own = [...replicasByJob].map(
    ([job, all]): [string, { bytes: number; replicas: number }] => [
      job,
      { bytes: encodeWire(all[0]!.clock).length, replicas: all.length },
    ],
  );
  const sizes = new Map<string, { bytes: number; replicas: number }>();
  for (const [job, { bytes, replicas }] of world.gather('sizes', own).flat())
    sizes.set(job, { bytes, replicas: replicas + (sizes.get(job)?.replicas ?? 0) });
  const clocks = [...sizes.values()].map(({ bytes }) => bytes);
  const mean = (amounts: readonly number[]) =>
    amounts.reduce((sum, amount) => sum + amount, 0) / Math.max(1, amounts.length);
  return {
    tookMs,
    rounds: Math.ceil(tookMs / clockExchangeEveryMs),
    clockBytes: Math.round(mean(clocks)),
    clockBytesMax: Math.max(0, ...clocks),
    replicas: mean([...sizes.values()].map(({ replicas }) => replicas)),
  };
}

export interface ResultTotals {
  readonly parts: number;
  readonly items: number;
  readonly surplusItems: number;
}

/**
 * Checks that each item has exactly one correct result, as read by a random member of the job's
 * group. Covers the jobs whose reader is on this shard.
 */
export async function checkScaleResults(
  world: ScaleWorld,
  jobs: readonly ScaleSubmission[],
): Promise<ResultTotals> {
  const draw = new SeededRng(`${world.options.seed} readers`);
  const sum = { parts: 0, items: 0, surplusItems: 0 };
  const drawn = jobs.map((job) => {
    const members = job.home === undefined ? [] : world.directory.membersOf(networkName, job.home);
    const peer = members.length === 0 ? job.by : draw.pick(members);
    return { job, reader: peer === undefined ? undefined : world.processAt(peer) };
  });
  const read = world.gather(
    'readers',
    drawn.map(({ reader }) => reader !== undefined),
  );
  const unread = jobs.filter((_, at) => !read.some((reports) => reports[at]));
  if (world.shards.index === 0)
    for (const { plan } of unread) world.violations.add('L', `no tab can read job ${plan.number}`);
  const left = drawn.filter(({ reader }) => reader !== undefined);
  const readOne = async ({ job: { plan, id }, reader }: (typeof left)[number]) => {
    if (id === undefined || reader === undefined) return;
    const { bus } = reader.kernel;
    const spans = await fetchScaleSpans(bus, id);
    const wrong: string[] = [];
    let at = 0;
    for (const { range, outcome } of spans) {
      if (range[0] !== at)
        wrong.push(`items ${at} to ${range[0]} have ${range[0] > at ? 'no result' : 'two'}`);
      if (outcome !== 'ok') wrong.push(`item ${range[0]} failed`);
      at = range[1];
    }
    if (at !== plan.items) wrong.push(`${at} of ${plan.items} items have a result`);
    wrong.push(...(await wrongResults(bus, plan, spans)));
    for (const what of wrong)
      world.violations.add('S1', `job ${plan.number}, read by tab ${reader.tab.number}: ${what}`);
    const detail = await bus.ask(ledgerContract, 'decisions', 'get', { job: id });
    sum.parts += new Set(spans.map(({ event }) => event)).size;
    sum.items += at;
    sum.surplusItems += detail.ok ? detail.value.body.surplusItems : 0;
  };
  const reading = Promise.all(
    Array.from({ length: concurrentReads }, async () => {
      for (let one = left.pop(); one !== undefined; one = left.pop()) await readOne(one);
    }),
  );
  let over = false;
  void reading.then(() => (over = true));
  await expectEventually(world, readMsMax, 'all results are read', () =>
    Promise.resolve(over ? undefined : `${left.length} jobs are left`),
  );
  return sum;
}

/** No record or lock of an ended job remains in a store (S11). */
export async function awaitRecordsDeleted(world: ScaleWorld): Promise<number> {
  return expectEventually(world, freeMsMax, 'records and locks are dropped', async () => {
    for (const { number, store, process } of world.tabs) {
      if (process === undefined) continue;
      for (const table of ['records', 'locks'] as const) {
        const kept = await store.keys(table, '');
        if (kept.ok && kept.value.length > 0)
          return `tab ${number} keeps ${kept.value.length} ${table}`;
      }
    }
    return undefined;
  });
}
