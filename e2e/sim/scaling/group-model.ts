// A model of groups, for networks that are too large to simulate. A group is a pool of workers that
// talks to the coordinator as services/shards/job-session.ts does. There are no faults, and neither
// links nor the coordinator's processor are limited.
import type { EventId } from '../../../web/lib/ids.ts';
import {
  countItems,
  intersect,
  subtract,
  takeFirst,
  union,
  type RangeList,
} from '../../../web/lib/collections/range-list.ts';
import { observeMs } from '../../../web/kernel/services/shards/job-demand.ts';
import { needsShard } from '../../../web/kernel/services/shards/planner.ts';
import { busyTickMs } from '../../../web/kernel/services/shards/service.ts';
import {
  censusEveryMs,
  flushAfterMs,
  heartbeatMsMin,
  heartbeatMsPerGroup,
  stallMs,
} from '../../../web/kernel/services/shards/job-session.ts';
import { SeededRng } from '../seeded-rng.ts';
import { WheelClock } from '../large-network/wheel-clock.ts';
import { ModelCoordinator, type GroupState } from './model-coordinator.ts';
import {
  deadlineMsOf,
  itemsOf,
  rampUpSecondsOf,
  roundTripMs,
  type ScalingMeasurement,
  type ScalingScenario,
} from './scenario.ts';

// Estimated from runs with full kernels.
const discoveryMs = [1_500, 3_500] as const;
const enqueueMs = 12 * roundTripMs;
const commitMs = 4 * roundTripMs;
const deliveryMs = 20 * roundTripMs;
const partMs = 5_000;
const partOverheadMs = roundTripMs;

interface Shard {
  readonly readyAt: number;
  open: RangeList;
  pending: RangeList;
  unstarted: RangeList;
  /** As of the last census. */
  reportedUnstarted: RangeList;
  firstResultAt: number;
  isDelivering: boolean;
}

class ModelGroup {
  runs = 0;
  readonly startsMs: number[] = [];
  readonly #account: GroupState;
  readonly #shards = new Map<EventId, Shard>();
  #busy = 0;
  #knownItemMs: number | null = null;
  #heartbeatAt = 0;
  #censusAt = 0;
  #wantedMore = false;

  constructor(
    private readonly clock: WheelClock,
    private readonly home: ModelCoordinator,
    private readonly workers: number,
    private readonly itemMs: number,
  ) {
    this.#account = home.register(workers);
  }

  tick(): void {
    const now = this.clock.now();
    const shards = [...this.#shards.values()];
    this.#startParts();
    if (now >= this.#censusAt) {
      this.#censusAt = now + censusEveryMs;
      for (const shard of shards) shard.reportedUnstarted = shard.unstarted;
    }
    for (const shard of shards) this.#deliverIfDue(shard);
    const pending = shards.reduce((sum, shard) => sum + countItems(shard.pending), 0);
    const wantsMore = needsShard(pending, this.workers, this.#knownItemMs);
    if (
      now >= this.#heartbeatAt ||
      (wantsMore && !this.#wantedMore && this.#heartbeatAt !== Infinity)
    )
      void this.#heartbeat(wantsMore);
    this.clock.after(busyTickMs, () => this.tick());
  }

  #startParts(): void {
    for (const shard of this.#shards.values())
      while (
        this.#busy < this.workers &&
        shard.unstarted.length > 0 &&
        this.clock.now() >= shard.readyAt
      ) {
        const items = Math.ceil(
          Math.min(partMs / this.itemMs, countItems(shard.pending) / this.workers),
        );
        this.#run(shard, takeFirst(shard.unstarted, items));
      }
  }

  #run(shard: Shard, part: RangeList): void {
    shard.unstarted = subtract(shard.unstarted, part);
    this.runs += countItems(part);
    if (++this.#busy > this.startsMs.length) this.startsMs.push(this.clock.now());
    this.clock.after(countItems(part) * this.itemMs + partOverheadMs, () => {
      this.#busy--;
      this.#startParts();
      this.clock.after(commitMs, () => {
        shard.pending = subtract(shard.pending, part);
        shard.firstResultAt = Math.min(shard.firstResultAt, this.clock.now());
      });
    });
  }

  async #heartbeat(wantsMore: boolean): Promise<void> {
    this.#heartbeatAt = Infinity;
    this.#wantedMore = wantsMore;
    const reports = [...this.#shards].map(([lease, { open, pending, reportedUnstarted }]) => ({
      lease,
      open,
      pending,
      unstarted: reportedUnstarted,
    }));
    // Two hops each way, because a member of the home relays to the coordinator.
    await this.#wait(roundTripMs);
    const grant = this.home.heartbeat(this.#account, reports, wantsMore);
    await this.#wait(roundTripMs);
    for (const [lease, open] of grant.shards) {
      if (this.#shards.has(lease)) continue;
      const readyAt = this.clock.now() + enqueueMs;
      this.#shards.set(lease, {
        readyAt,
        open,
        pending: open,
        unstarted: open,
        reportedUnstarted: open,
        firstResultAt: Infinity,
        isDelivering: false,
      });
      this.#wantedMore = false;
    }
    for (const [lease, shard] of this.#shards) {
      const granted = grant.shards.get(lease) ?? [];
      shard.open = intersect(
        shard.open,
        union([...granted, ...subtract(shard.open, shard.pending)]),
      );
      shard.pending = intersect(shard.pending, granted);
      shard.unstarted = intersect(shard.unstarted, granted);
      if (shard.open.length === 0 && granted.length === 0) this.#shards.delete(lease);
    }
    this.#knownItemMs = grant.itemMs;
    this.#heartbeatAt =
      this.clock.now() + Math.max(heartbeatMsMin, grant.activeGroups * heartbeatMsPerGroup);
  }

  #deliverIfDue(shard: Shard): void {
    const isRipe =
      this.clock.now() - shard.firstResultAt >=
      (this.#knownItemMs === null ? stallMs / 4 : flushAfterMs);
    if (shard.isDelivering || (shard.pending.length > 0 && !isRipe)) return;
    const decided = subtract(shard.open, shard.pending);
    if (decided.length === 0) return;
    shard.isDelivering = true;
    this.clock.after(deliveryMs, () => {
      this.home.record(this.#account, decided, this.itemMs);
      shard.open = subtract(shard.open, decided);
      shard.firstResultAt =
        countItems(shard.open) > countItems(shard.pending) ? this.clock.now() : Infinity;
      shard.isDelivering = false;
    });
  }

  #wait(ms: number): Promise<void> {
    return new Promise((resolve) => this.clock.after(ms, resolve));
  }
}

/** @throws Error if the job does not finish. */
export async function modelScaling(scenario: ScalingScenario): Promise<ScalingMeasurement> {
  const { donors, groupSize, itemSeconds, seed } = scenario;
  const clock = new WheelClock();
  const draw = new SeededRng(seed);
  const items = itemsOf(scenario);
  const home = new ModelCoordinator(clock, items);
  const submittedAt = clock.now();
  const groups: ModelGroup[] = [];
  // The submitter takes a place in the first group, which needs no tracker to find the job.
  for (let first = -1; first < donors; first += groupSize) {
    const group = new ModelGroup(
      clock,
      home,
      Math.min(donors, first + groupSize) - Math.max(0, first),
      1_000 * itemSeconds,
    );
    groups.push(group);
    clock.after(first < 0 ? 0 : observeMs + draw.int(...discoveryMs), () => group.tick());
  }
  await clock.until(
    () => home.undecided.length === 0,
    deadlineMsOf(scenario),
    'the end of the job',
    100,
  );
  const startsMs = groups.flatMap((group) => group.startsMs).toSorted((a, b) => a - b);
  return {
    seconds: (clock.now() - submittedAt) / 1_000,
    runsPerItem: groups.reduce((sum, { runs }) => sum + runs, 0) / items,
    rampUpSeconds: rampUpSecondsOf(scenario, startsMs, submittedAt),
    rootEvents: home.events,
  };
}
