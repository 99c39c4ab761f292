// A large-scale run: thousands of full kernels in hundreds of groups work under churn, message loss
// and partitions. Then the faults stop, and all work must finish.
import type { PeerId } from '../../../web/lib/ids.ts';
import { SeededRng } from '../seeded-rng.ts';
import type { Violation } from '../monitors/violations.ts';
import { submitScaleJob } from './workload.ts';
import { scalePlanOf, type PlannedPartition, type Departure, type ScaleOptions } from './plan.ts';
import { ScaleWorld } from './world.ts';
import { oneThread, type SimThreads } from '../world/thread-partition.ts';
import { TrafficMeter } from './network/traffic-meter.ts';
import { runFinalChecks } from '../checkers/final-checks.ts';
import { fetchDecidedSpans, simJobsOf } from '../drivers/workload.ts';
import type { SimJob } from '../scenario/sim-job.ts';
import { itemScriptOf } from '../scenario/item-scripts.ts';
import { HistoryChecker } from '../checkers/history-checker.ts';
import { compareViews } from '../checkers/liveness.ts';
import { encodeWire } from '../../../web/lib/encoding/wire-codec.ts';
import { clockExchangeEveryMs } from '../../../web/protocol/limits.ts';

export interface ScaleResult {
  readonly violations: readonly Violation[];
  readonly peers: number;
  readonly groups: number;
  readonly jobs: number;
  readonly parts: number;
  readonly items: number;
  readonly surplusItems: number;
  readonly virtualMs: number;
  readonly gatherMs: number;
  readonly finishMs: number;
  readonly convergeMs: number;
  readonly rounds: number;
  readonly replicas: number;
  readonly clockBytes: number;
  readonly clockBytesMax: number;
  readonly messages: number;
  readonly bytes: number;
  /** Bytes sent until the faults end, which is the same time at any size. */
  readonly bytesByCalm: number;
  readonly lost: number;
  readonly strangersMax: number;
  readonly kinds: readonly {
    readonly name: string;
    readonly messages: number;
    readonly bytes: number;
  }[];
  readonly wallMs: number;
  readonly heapBytes: number;
  readonly rssBytes: number;
  readonly hash: string;
}

const progressEveryMs = 2_000;
const watchEveryMs = 4_000;
const sidesMax = 3;

/** Runs the simulation, or one thread of it. The result covers all threads. */
export async function runAtScale(
  options: ScaleOptions,
  threads: SimThreads = oneThread,
): Promise<ScaleResult> {
  const beganAt = performance.now();
  const plan = scalePlanOf(options);
  const jobs = simJobsOf(options.seed, plan.jobs);
  const world = new ScaleWorld(options, plan, itemScriptOf(jobs), threads);
  const history = new HistoryChecker(world);
  const { clock, traffic } = world;
  const beganMs = clock.now();
  let heapBytes = 0;
  let rssBytes = 0;
  let strangersMax = 0;
  const reportProgress = (what = '') => {
    world.log.note(`${clock.now()} ${traffic.messages} ${traffic.bytes} ${world.network.peers}`);
    const all = world.gather('news', {
      heap: process.memoryUsage().heapUsed,
      tabs: world.network.peers,
      jobs: jobs.map(({ id }) => (id === undefined ? 0 : 1)),
      messages: traffic.messages,
    });
    const sum = (of: (stats: (typeof all)[number]) => number) =>
      all.reduce((total, stats) => total + of(stats), 0);
    const rss = process.memoryUsage.rss();
    heapBytes = Math.max(
      heapBytes,
      sum(({ heap }) => heap),
    );
    rssBytes = Math.max(rssBytes, rss);
    const submittedCount = jobs.filter((_, at) => all.some((stats) => stats.jobs[at] === 1)).length;
    const seconds = (ms: number) => (ms / 1_000).toFixed(0).padStart(4);
    options.progress?.(
      `${seconds(clock.now() - beganMs)} s (${seconds(performance.now() - beganAt)} s of work): ${sum(({ tabs }) => tabs)} tabs in ${world.directory.groups} groups, ` +
        `${submittedCount} jobs, ${(sum(({ messages }) => messages) / 1e6).toFixed(2)} M messages, ${Math.round(rss / 2 ** 20)} MiB${what === '' ? '' : `; ${what}`}`,
    );
  };
  const progressLoop = () => {
    reportProgress();
    clock.after(progressEveryMs, progressLoop);
  };
  const checkLoop = () => {
    clock.after(watchEveryMs, checkLoop);
    void history.sample();
    void compareViews(world).then(
      ({ strangers }) => (strangersMax = Math.max(strangersMax, strangers)),
    );
  };

  for (const tab of world.tabs) clock.after(plan.startMs[tab.number]!, () => void world.start(tab));
  for (const departure of plan.departures)
    if (world.tabAt(departure.peer) !== undefined)
      clock.after(departure.atMs, () => void leave(world, departure));
  for (const job of jobs) clock.after(job.plan.atMs, () => void submitScaleJob(world, job));
  const activePartitions = new Set<(peer: PeerId) => number>();
  const applyPartitions = () => {
    const active = [...activePartitions];
    world.network.partition(
      active.length === 0
        ? undefined
        : (peer) => active.reduce((side, sideOf) => side * sidesMax + sideOf(peer), 0),
    );
  };
  for (const cut of plan.cuts) {
    clock.after(cut.atMs, () => {
      const sideOf = sidesOf(world, cut);
      activePartitions.add(sideOf);
      applyPartitions();
      clock.after(cut.ms, () => {
        activePartitions.delete(sideOf);
        applyPartitions();
      });
    });
  }
  progressLoop();
  checkLoop();
  await clock.advance(plan.calmMs);

  reportProgress('the faults are over');
  const sentByCalm = traffic.snapshot();
  let sent = sentByCalm;
  const bounds = { finishMs: 120_000, cleanUpMs: 30_000 };
  const run = { world, history, jobs, bounds, replacesUsers: true };
  const endedMs = await runFinalChecks(run, (name) => {
    // Later traffic is the checkers' own.
    if (name === 'ledgers') sent = traffic.snapshot();
    reportProgress(`checked ${name}`);
  });
  const convergeMs = endedMs.ledgers - endedMs.ends;
  const ledgers = await measureLedgers(world, history, jobs);
  const all = world.gather('results', {
    violations: world.violations.list,
    sent,
    sentByCalm,
    lost: world.network.lost,
    strangersMax,
    hash: world.log.hash,
  });
  const sum = (of: (part: (typeof all)[number]) => number) =>
    all.reduce((total, part) => total + of(part), 0);
  const totalTraffic = TrafficMeter.merge(
    all.map((part) => part.sent),
    traffic.sampleEvery,
  );
  const byCalm = TrafficMeter.merge(
    all.map((part) => part.sentByCalm),
    traffic.sampleEvery,
  );
  return {
    violations: all.flatMap(({ violations }) => violations).toSorted((a, b) => a.atMs - b.atMs),
    peers: options.peers,
    groups: world.directory.groups,
    jobs: jobs.length,
    ...ledgers,
    virtualMs: plan.calmMs + endedMs.ledgers,
    gatherMs: endedMs.groups,
    finishMs: endedMs.ends - endedMs.groups,
    convergeMs,
    rounds: Math.ceil(convergeMs / clockExchangeEveryMs),
    messages: totalTraffic.messages,
    bytes: totalTraffic.bytes,
    bytesByCalm: byCalm.bytes,
    lost: sum((part) => part.lost),
    strangersMax: sum((part) => part.strangersMax),
    kinds: totalTraffic.kinds(),
    wallMs: performance.now() - beganAt,
    heapBytes,
    rssBytes,
    hash: all.map(({ hash }) => hash).join(' '),
  };
}

async function measureLedgers(world: ScaleWorld, history: HistoryChecker, jobs: readonly SimJob[]) {
  const sample = await history.sample();
  const own = [];
  for (const { id, number } of jobs) {
    const all = sample.get(id!);
    if (all === undefined) continue;
    const { by, summary, clock, surplusItems } = all[0]!;
    const spans = (await fetchDecidedSpans(by.kernel.bus, summary.id)) ?? [];
    const parts = new Set(spans.map(({ event }) => event)).size;
    const bytes = encodeWire(clock).length;
    own.push({ number, parts, items: summary.committed, surplusItems, bytes, count: all.length });
  }
  const reports = world.gather('ledgers', own).flat();
  const perJob = [...new Map(reports.map((report) => [report.number, report])).values()];
  const total = (key: keyof (typeof reports)[number], of = perJob) =>
    of.reduce((sum, report) => sum + report[key], 0);
  return {
    parts: total('parts'),
    items: total('items'),
    surplusItems: total('surplusItems'),
    replicas: total('count', reports) / Math.max(1, perJob.length),
    clockBytes: Math.round(total('bytes') / Math.max(1, perJob.length)),
    clockBytesMax: Math.max(0, ...perJob.map(({ bytes }) => bytes)),
  };
}

async function leave(
  world: ScaleWorld,
  { peer, polite, backMs, replaced }: Departure,
): Promise<void> {
  const tab = world.tabAt(peer)!;
  if (polite) await world.leave(tab);
  else world.crash(tab);
  if (replaced) world.replace(tab);
  world.clock.after(backMs, () => void world.start(tab));
}

/**
 * Assigns each tab a side of the partition, which it keeps if it changes groups. Later tabs are on
 * side 0.
 */
function sidesOf(world: ScaleWorld, { kind, atMs }: PlannedPartition): (peer: PeerId) => number {
  const draw = new SeededRng(`${world.options.seed} cut ${atMs}`);
  const sideOfGroup = new Map<string, number>();
  const sides = new Map<PeerId, number>();
  for (const { peer, group } of world.directory.placed()) {
    const known = sideOfGroup.get(group);
    const side =
      known ??
      (kind === 'inside' ? (draw.chance(0.1) ? 1 : 0) : draw.int(0, kind === 'thirds' ? 2 : 1));
    sideOfGroup.set(group, side);
    // In a group that is split, half of the members go to the other side.
    sides.set(peer, kind === 'inside' && side === 1 && draw.chance(0.5) ? 0 : side);
  }
  return (peer) => sides.get(peer) ?? 0;
}
