// Collects one job's usage: events from the ledger, and measurements from the result objects.
import { convictedBy } from '../../../protocol/verification/liar-evidence.ts';
import type { IdentityId, JobId } from '../../../lib/ids.ts';
import { unwrap } from '../../../lib/outcome.ts';
import type { Platform } from '../../../platform/ports.ts';
import {
  ledgerContract,
  partsPerReplyMax,
  type ComputedPart,
  type DecidedSpan,
} from '../../../protocol/contracts/ledger.ts';
import {
  measures,
  type Contributions,
  type Finding,
  type ShardSum,
  type Statement,
} from '../../../protocol/contracts/usage.ts';
import type { JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import type { ScopedBus } from '../../../platform/service.ts';
import { AnomalyDetector } from './anomalies/anomaly-detector.ts';
import { OverdueRunDetector, type ObservedRun } from './anomalies/overdue-runs.ts';
import type { AnomalyHistoryStore } from './history-store.ts';
import {
  mergeFiles,
  mergeLines,
  MeasurementReader,
  type FileUsageResult,
} from './measurement-reader.ts';
import { ShardUsage } from './shard-usage.ts';
import { creditsOf, type Credit } from './compute-statement.ts';
import { mergeTallies } from './contribution-tally.ts';

/** A tab that begins to watch a long job looks back this many parts. */
const lookBackParts = 4_096;
/** How many parts are analysed before yielding to the event loop. */
const partsPerYield = 64;

/** The job's detectors, and how many of its parts they have seen. */
interface Monitor {
  readonly detector: AnomalyDetector;
  readonly overdue: OverdueRunDetector;
  seen: number;
  done: Promise<void>;
}
const monitorOf = (detector: AnomalyDetector): Monitor => ({
  detector,
  overdue: new OverdueRunDetector(),
  seen: 0,
  done: Promise.resolve(),
});

export class JobUsage {
  readonly #parts: ComputedPart[] = [];
  #next = 0;
  readonly #meters: MeasurementReader;
  readonly shards: ShardUsage;
  #all: Promise<Monitor> | undefined;

  constructor(
    private readonly bus: ScopedBus,
    private readonly platform: Platform,
    private readonly job: JobId,
    private readonly histories: AnomalyHistoryStore,
  ) {
    this.#meters = new MeasurementReader(bus, platform, job);
    this.shards = new ShardUsage(bus, platform, job);
  }

  async statement(
    manifest: JobManifest,
    party: IdentityId | undefined,
    until: number,
    readsBundles: boolean,
    signed?: ShardSum,
  ): Promise<Statement> {
    const donor = party === manifest.submitter ? undefined : party;
    const [direct, { sum, unread }] = await Promise.all([
      this.#meters.lines(manifest, await this.#credits(), donor, until),
      this.shards.lines(manifest, donor, readsBundles ? until : 0, signed),
    ]);
    return {
      id: this.job,
      name: manifest.name,
      ...mergeLines([direct.value, sum]),
      ...(manifest.open && sum.ranges.length > 0 && { shards: sum }),
      ...(unread > 0 && { unread }),
    };
  }

  async files(until: number): Promise<FileUsageResult> {
    const [direct, { value, unread }] = await Promise.all([
      this.#meters.files(await this.#credits(), until),
      this.shards.files(until),
    ]);
    return mergeFiles([direct.value, value, { files: [], pending: unread }]);
  }

  async contributions(until: number): Promise<Contributions & { unread: number }> {
    const { bus, job } = this;
    const { value, unread } = await this.shards.tally(until);
    const { contributors } = unwrap(await bus.ask(ledgerContract.getFold, { job })).body;
    const { donors, evidence, findings } = unwrap(
      await bus.ask(ledgerContract.listReputations, { job }),
    ).body;
    const convicted = donors
      .filter((person) => person.convicted)
      .map(({ identity, again }) => ({ identity, again }));
    for (const identity of convictedBy([...evidence, ...value.evidence]))
      convicted.push({ identity, again: 0 });
    const direct = {
      contributors,
      convicted,
      evidence,
      checks: findings,
      authors: [],
      teamContributions: [],
    };
    const {
      teamContributions: _teams,
      evidence: _evidence,
      ...all
    } = mergeTallies([direct, value]);
    return { ...all, unread };
  }

  async findings(until: number, runs: readonly ObservedRun[]): Promise<Finding[]> {
    const { detector, overdue } = await this.sample(until);
    // Among the few donors of one group, an ordinary one looks slow beside a fast one.
    const knowsOthers = await this.shards.hasSampledMostGroups();
    const findings = detector.findings().filter(({ than }) => knowsOthers || than !== 'elsewhere');
    return [...findings, ...overdue.observe(runs, this.platform.clock.now())];
  }

  /** Brings the series up to date, and saves their histories. */
  async sample(until: number): Promise<Monitor> {
    const monitor = await (this.#all ??= this.histories
      .load(this.job)
      .then((stored) => monitorOf(new AnomalyDetector(measures, stored))));
    // Half of the time is left for the measurements.
    const delivered = await this.shards.takeDeliveredParts((this.platform.clock.now() + until) / 2);
    await this.histories.save(this.job, (await this.#feed(monitor, delivered, until)).histories());
    return monitor;
  }

  /** Fetches the measurements of new parts, and feeds them to the detector. */
  async #feed(
    monitor: Monitor,
    ofShards: readonly ComputedPart[],
    fetchUntil: number,
  ): Promise<AnomalyDetector> {
    const { measurements: readings } = this.#meters;
    await this.#readParts();
    const fresh = [...this.#parts.slice(monitor.seen), ...ofShards]
      .toSorted((a, b) => a.at - b.at)
      .slice(-lookBackParts);
    monitor.seen = this.#parts.length;
    await (monitor.done = monitor.done.then(async () => {
      await readings.fetch(
        fresh.map(({ result }) => result),
        fetchUntil,
      );
      for (const [i, part] of fresh.entries()) {
        monitor.detector.add(part, readings.values.get(part.result)?.used);
        monitor.overdue.add(part);
        if ((i + 1) % partsPerYield === 0) await this.#yieldToEventLoop();
      }
      for (const { result } of ofShards) readings.values.delete(result);
    }));
    return monitor.detector;
  }

  async #credits(): Promise<Credit[]> {
    const spans: DecidedSpan[] = [];
    for (;;) {
      const request = {
        job: this.job,
        from: spans.at(-1)?.range[1] ?? 0,
        max: partsPerReplyMax,
        view: 'root' as const,
      };
      const page = unwrap(await this.bus.ask(ledgerContract.listDecided, request)).body.spans;
      spans.push(...page);
      if (page.length < partsPerReplyMax) break;
      await this.#yieldToEventLoop();
    }
    // After the decisions, so that all their events are among the parts. Deliveries are not, so
    // they earn nothing here.
    await this.#readParts();
    return creditsOf(spans, this.#parts);
  }

  async #readParts(): Promise<void> {
    for (;;) {
      const from = this.#next;
      const { parts, next } = unwrap(
        await this.bus.ask(ledgerContract.listComputedParts, { job: this.job, from }),
      ).body;
      // Another call has read this page meanwhile.
      if (from !== this.#next) continue;
      this.#parts.push(...parts);
      this.#next = next;
      if (parts.length < partsPerReplyMax) return;
      await this.#yieldToEventLoop();
    }
  }

  async #yieldToEventLoop(): Promise<void> {
    await this.bus.scope.sleep(0);
  }
}
