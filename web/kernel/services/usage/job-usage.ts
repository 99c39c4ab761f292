// Collects one job's usage: events from the ledger, and measurements from the result objects.
import { convictedBy } from '../../lib/evidence.ts';
import type { IdentityId, JobId } from '../../lib/ids.ts';
import { unwrap } from '../../lib/outcome.ts';
import type { Platform } from '../../platform.ts';
import { ledgerContract, partsPerAnswerMax, type ComputedPart, type DecidedSpan } from '../../protocol/contracts/ledger.ts';
import { measures, type Contributions, type Finding, type Statement } from '../../protocol/contracts/usage.ts';
import type { JobManifest } from '../../protocol/job-manifest.ts';
import type { Bus } from '../../service.ts';
import { Detector } from './faults/detector.ts';
import { Overdue, type ObservedRun } from './faults/overdue.ts';
import type { HistoryStore } from './history-store.ts';
import { mergeFiles, mergeLines, Meters, type Files } from './meters.ts';
import { ShardUsage } from './shard-usage.ts';
import { creditsOf, type Credit } from './statement.ts';
import { mergeTallies } from './tally.ts';

/** A tab that begins to watch a long job looks back this many parts. */
const lookBackParts = 4_096;
/** How many parts are analysed before yielding to the event loop. */
const partsPerTurn = 64;

/** Detectors for some measures, and how many of the job's parts they have seen. */
interface Watch {
  readonly detector: Detector;
  readonly overdue: Overdue;
  seen: number;
  done: Promise<void>;
}
const watchOf = (detector: Detector): Watch => ({ detector, overdue: new Overdue(), seen: 0, done: Promise.resolve() });

export class JobUsage {
  readonly #parts: ComputedPart[] = [];
  #next = 0;
  readonly #meters: Meters;
  readonly shards: ShardUsage;
  // A steward analyses only the times in this group's events, so that it need not wait for measurements or bundles.
  readonly #local = watchOf(new Detector(['time']));
  #all: Promise<Watch> | undefined;

  constructor(
    private readonly bus: Bus,
    private readonly platform: Platform,
    private readonly job: JobId,
    private readonly histories: HistoryStore,
  ) {
    this.#meters = new Meters(bus, platform, job);
    this.shards = new ShardUsage(bus, platform, job);
  }

  async statement(manifest: JobManifest, party: IdentityId | undefined, until: number, readsBundles: boolean): Promise<Statement> {
    const giver = party === manifest.submitter ? undefined : party;
    const [direct, { value, unread }] = await Promise.all([
      this.#meters.lines(manifest, await this.#credits(), giver, until),
      this.shards.lines(manifest, giver, readsBundles ? until : 0),
    ]);
    return { id: this.job, name: manifest.name, ...mergeLines([direct.value, value]), ...(unread > 0 && { unread }) };
  }

  async files(until: number): Promise<Files> {
    const [direct, { value, unread }] = await Promise.all([this.#meters.files(await this.#credits(), until), this.shards.files(until)]);
    return mergeFiles([direct.value, value, { files: [], pending: unread }]);
  }

  async contributions(until: number): Promise<Contributions & { unread: number }> {
    const { bus, job } = this;
    const { value, unread } = await this.shards.tally(until);
    const { contributors } = unwrap(await bus.ask(ledgerContract, 'decisions', 'get', { job })).body;
    const { people, evidence, findings } = unwrap(await bus.ask(ledgerContract, 'people', 'query', { job })).body;
    const caught = people.filter((person) => person.caught).map(({ identity, again }) => ({ identity, again }));
    for (const identity of convictedBy([...evidence, ...value.evidence])) caught.push({ identity, again: 0 });
    const direct = { contributors, caught, evidence, checks: findings, authors: [], gifts: [] };
    const { gifts: _gifts, evidence: _evidence, ...all } = mergeTallies([direct, value]);
    return { ...all, unread };
  }

  async findings(until: number, runs: readonly ObservedRun[]): Promise<Finding[]> {
    const { detector, overdue } = await this.sample(until);
    return [...detector.findings(), ...overdue.observe(runs, this.platform.clock.now())];
  }

  /** Brings the series up to date, and saves their histories. */
  async sample(until: number): Promise<Watch> {
    const watch = await (this.#all ??= this.histories.load(this.job).then((kept) => watchOf(new Detector(measures, kept))));
    // Half of the time is left for the measurements.
    const delivered = await this.shards.takeDeliveredParts((this.platform.clock.now() + until) / 2);
    await this.histories.save(this.job, (await this.#judge(watch, delivered, until)).histories());
    return watch;
  }

  async slow(): Promise<IdentityId[]> {
    return (await this.#judge(this.#local, await this.shards.takeLocalParts())).slow();
  }

  /** Feeds new parts to the detector. With `fetchUntil`, fetches their measurements first. */
  async #judge(watch: Watch, ofShards: readonly ComputedPart[], fetchUntil?: number): Promise<Detector> {
    const { readings } = this.#meters;
    await this.#readParts();
    const fresh = [...this.#parts.slice(watch.seen), ...ofShards].toSorted((a, b) => a.at - b.at).slice(-lookBackParts);
    watch.seen = this.#parts.length;
    await (watch.done = watch.done.then(async () => {
      if (fetchUntil !== undefined)
        await readings.fetch(
          fresh.map(({ result }) => result),
          fetchUntil,
        );
      for (const [i, part] of fresh.entries()) {
        watch.detector.add(part, readings.known.get(part.result)?.used);
        watch.overdue.add(part);
        if ((i + 1) % partsPerTurn === 0) await this.#pause();
      }
      for (const { result } of ofShards) readings.known.delete(result);
    }));
    return watch.detector;
  }

  async #credits(): Promise<Credit[]> {
    const spans: DecidedSpan[] = [];
    for (;;) {
      const request = { job: this.job, from: spans.at(-1)?.range[1] ?? 0, max: partsPerAnswerMax, view: 'root' as const };
      const page = unwrap(await this.bus.ask(ledgerContract, 'decisions', 'query', request)).body.spans;
      spans.push(...page);
      if (page.length < partsPerAnswerMax) break;
      await this.#pause();
    }
    // After the decisions, so that all their events are among the parts. Deliveries are not, so they earn nothing here.
    await this.#readParts();
    return creditsOf(spans, this.#parts);
  }

  async #readParts(): Promise<void> {
    for (;;) {
      const from = this.#next;
      const { parts, next } = unwrap(await this.bus.ask(ledgerContract, 'events', 'query', { job: this.job, from })).body;
      // Another call has read this page meanwhile.
      if (from !== this.#next) continue;
      this.#parts.push(...parts);
      this.#next = next;
      if (parts.length < partsPerAnswerMax) return;
      await this.#pause();
    }
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => void this.platform.clock.after(0, resolve));
  }
}
