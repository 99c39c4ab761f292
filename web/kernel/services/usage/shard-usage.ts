// Gathers the parts of a job that were computed in shards, from the bundles of deliveries.
import { waitAtMost } from '../../../lib/async/wait-at-most.ts';
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import { subtract, union } from '../../../lib/collections/range-list.ts';
import type { EventId, GroupId, IdentityId, JobId } from '../../../lib/ids.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { Semaphore } from '../../../platform/runtime/semaphore.ts';
import { slowTransferMsMax } from '../../../protocol/limits.ts';
import type { Platform } from '../../../platform/ports.ts';
import {
  ledgerContract,
  type ComputedPart,
  type CountedDelivery,
} from '../../../protocol/contracts/ledger.ts';
import type { ShardSum } from '../../../protocol/contracts/usage.ts';
import type { JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import type { Bus } from '../../../platform/service.ts';
import { DeliveryFold, type DeliverySum, type DeliveryTerm } from './delivery-fold.ts';
import {
  mergeFiles,
  mergeLines,
  MeasurementReader,
  type FileUsageResult,
  type UsageLinesResult,
} from './measurement-reader.ts';
import { creditsOf } from './compute-statement.ts';
import {
  mergeTallies,
  tallyOf,
  type BundleContents,
  type ContributionTally,
} from './contribution-tally.ts';

const measurementsMsMax = 60_000;
const donorsMax = 3;
/** Duplicates and withdrawals change recent deliveries, when a pool has released the others. */
const changingDeliveriesMax = 512;
const lookBackDeliveries = 32;
const emptySum: ShardSum = { ranges: [], lines: [], pending: 0 };

export class ShardUsage {
  readonly #lines = new Map<IdentityId | undefined, DeliveryFold<UsageLinesResult>>();
  readonly #files: DeliveryFold<FileUsageResult>;
  readonly #tally: DeliveryFold<ContributionTally>;
  readonly #requested = new Set<EventId>();
  readonly #arrived: ComputedPart[][] = [];
  readonly #sampledGroups = new Set<GroupId>();
  readonly #sampling = new Semaphore(4);

  constructor(
    private readonly bus: Bus,
    private readonly platform: Platform,
    private readonly job: JobId,
  ) {
    this.#files = this.#fold(
      (contents) =>
        this.#readerOf(contents).files(
          creditsOf(contents.spans, contents.parts),
          platform.clock.now() + measurementsMsMax,
        ),
      mergeFiles,
    );
    this.#tally = this.#fold((contents) => ({ value: tallyOf(contents) }), mergeTallies);
  }

  /** `signed` stands for the bundles that it covers, unless some of its items no longer count. */
  async lines(
    manifest: JobManifest,
    donor: IdentityId | undefined,
    until: number,
    signed?: ShardSum,
  ): Promise<{ sum: ShardSum; unread: number }> {
    const { platform } = this;
    const read = (contents: BundleContents) =>
      this.#readerOf(contents).lines(
        manifest,
        creditsOf(contents.spans, contents.parts),
        donor,
        platform.clock.now() + measurementsMsMax,
      );
    const fold = this.#lines.get(donor) ?? this.#fold(read, mergeLines, changingDeliveriesMax);
    this.#lines.delete(donor);
    this.#lines.set(donor, fold);
    evictOldest(this.#lines, donorsMax);
    const deliveries = await this.#deliveries();
    const delivered = union(deliveries.flatMap(({ ranges }) => ranges));
    const base = signed && subtract(signed.ranges, delivered).length === 0 ? signed : emptySum;
    const others = deliveries
      .map((delivery) => ({ ...delivery, ranges: subtract(delivery.ranges, base.ranges) }))
      .filter(({ ranges }) => ranges.length > 0);
    const { value, ranges, unread } = await this.#sum(fold, until, others);
    return {
      sum: { ...mergeLines([base, value]), ranges: union([...base.ranges, ...ranges]) },
      unread,
    };
  }

  files(until: number) {
    return this.#sum(this.#files, until);
  }

  tally(until: number) {
    return this.#sum(this.#tally, until);
  }

  /** The parts of the last deliveries that no earlier call has returned. */
  async takeDeliveredParts(until: number): Promise<ComputedPart[]> {
    const read = async (delivery: CountedDelivery) => {
      if (this.platform.clock.now() >= until || this.#requested.has(delivery.event)) return;
      this.#requested.add(delivery.event);
      const contents = await this.#open(delivery);
      if (contents === undefined) return void this.#requested.delete(delivery.event);
      this.#arrived.push(contents.parts);
      this.#sampledGroups.add(delivery.group);
    };
    const reads = (await this.#deliveries())
      .slice(-lookBackDeliveries)
      .map((delivery) => this.#sampling.run(() => read(delivery)));
    await waitAtMost(
      this.platform.clock,
      Math.max(0, until - this.platform.clock.now()),
      Promise.all(reads).then(() => undefined),
    );
    return this.#arrived.splice(0).flat();
  }

  /** Whether `takeDeliveredParts` has seen most of the groups behind the last deliveries, if any. */
  async hasSampledMostGroups(): Promise<boolean> {
    const latest = (await this.#deliveries()).slice(-lookBackDeliveries);
    const groups = [...new Set(latest.map(({ group }) => group))];
    const sampled = groups.filter((group) => this.#sampledGroups.has(group));
    return groups.length === 0 || sampled.length > groups.length / 2;
  }

  #readerOf({ parts, missing }: BundleContents): MeasurementReader {
    const unmetered = parts.filter(({ result }) => missing.includes(result));
    return new MeasurementReader(this.bus, this.platform, this.job, unmetered);
  }

  #fold<T>(
    termOf: (contents: BundleContents) => DeliveryTerm<T> | Promise<DeliveryTerm<T>>,
    merge: (values: readonly T[]) => T,
    separateMax?: number,
  ): DeliveryFold<T> {
    return new DeliveryFold(
      this.platform.clock,
      (delivery) => this.#open(delivery).then((contents) => contents && termOf(contents)),
      merge,
      separateMax,
    );
  }

  /** This group's bundles come first: they are near, and most likely hold this donor's work. */
  async #sum<T>(
    fold: DeliveryFold<T>,
    until: number,
    deliveries?: readonly CountedDelivery[],
  ): Promise<DeliverySum<T>> {
    const distance = ({ group }: CountedDelivery) => Number(group !== this.bus.self.group());
    return fold.sum(
      (deliveries ?? (await this.#deliveries())).toSorted((a, b) => distance(a) - distance(b)),
      until,
    );
  }

  async #deliveries(): Promise<CountedDelivery[]> {
    return unwrap(await this.bus.ask(ledgerContract.listDeliveries, { job: this.job })).body
      .deliveries;
  }

  async #open({ event, ranges }: CountedDelivery): Promise<BundleContents | undefined> {
    const reply = await this.bus.ask(
      ledgerContract.readDelivery,
      { job: this.job, event, ranges },
      { timeoutMs: slowTransferMsMax },
    );
    return reply.ok ? reply.value.body : undefined;
  }
}
