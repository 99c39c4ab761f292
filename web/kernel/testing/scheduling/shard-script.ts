// The commands of the scenarios in which groups share one open job. The group `home` is its home.
import { countItems, subtract, type RangeList } from '../../../lib/collections/range-list.ts';
import { uncovered } from '../../../lib/collections/uncovered-ranges.ts';
import { planShards, type JobBacklog, type LeaseLoad } from '../../services/shards/planner.ts';
import { someEvent } from '../fake-jobs.ts';
import { msOf, rangeOf, Script, textOf, type Options } from './run-scenario.ts';

interface Group {
  readonly workers: number;
  leases: LeaseLoad[];
  readonly deliveredItems: number;
}

export class ShardScript extends Script {
  readonly #groups = new Map<string, Group>();
  readonly #batches: JobBacklog['free'][number][] = [];
  readonly #decided: RangeList = [];
  #itemMs: number | null = null;
  #newFrom = 0;

  /** Declares the groups and their numbers of workers, as in `groups home=1 b=4`. */
  groups(_: string[], workers: Options): void {
    for (const [name, count] of Object.entries(workers))
      this.#groups.set(name, { workers: Number(count), leases: [], deliveredItems: 1e6 });
  }

  /** Sets how long an item takes. */
  item([time]: string[]): void {
    this.#itemMs = msOf(time!);
  }

  /** Appends each range of items as a batch. */
  append(ranges: string[]): void {
    for (const items of ranges)
      this.#batches.push({
        batch: someEvent(this.#batches.length),
        round: 0,
        range: rangeOf(items),
      });
  }

  /** Simulates a census of the home that has had time to see runs of all items, and found none. */
  census(): void {
    this.#newFrom = this.#batches.at(-1)!.range[1];
  }

  done(ranges: string[]): void {
    for (const items of ranges) this.#decided.push([...rangeOf(items)]);
    for (const group of this.#groups.values())
      group.leases = group.leases
        .map((lease) => ({ ...lease, pending: subtract(lease.pending, this.#decided) }))
        .filter(({ pending }) => pending.length > 0);
  }

  /** Lets time pass in which no group reports any progress. */
  wait([time]: string[]): void {
    for (const group of this.#groups.values())
      group.leases = group.leases.map((lease) => ({
        ...lease,
        stalledMs: lease.stalledMs + msOf(time!),
      }));
  }

  ask(names: string[]): void {
    for (const name of names) {
      const group = this.#groups.get(name)!;
      const plans = planShards(this.#backlogFor(name), group);
      for (const { batch, round, ranges } of plans) {
        const age = { ageMs: 0, stalledMs: 0 };
        group.leases.push({ lease: batch!, batch, round, pending: ranges, unstarted: [], ...age });
      }
      const shards = plans.map(({ ranges }) => ranges.map(textOf).join('+'));
      this.output.push(`${name} gets ${shards.join(', ') || 'nothing'}`);
    }
  }

  #backlogFor(name: string): JobBacklog {
    const pendingOf = ({ leases }: Group) => leases.flatMap(({ pending }) => pending);
    const undecided = uncovered(this.#batches, this.#decided);
    const free = uncovered(undecided, [...this.#groups.values()].flatMap(pendingOf));
    const rivals = [...this.#groups].flatMap(([other, group]) => (other === name ? [] : [group]));
    const home = this.#groups.get('home')!;
    const heldItems = countItems(pendingOf(home));
    return {
      free,
      freeItems: countItems(free.map(({ range }) => range)),
      undecidedItems: countItems(undecided.map(({ range }) => range)),
      itemMs: this.#itemMs,
      stalledMs: 0,
      eventsLeft: 100_000,
      affordableItems: Infinity,
      maySpeculate: true,
      others: rivals.filter(({ leases }) => leases.length > 0),
      rivalWorkers: rivals.reduce((sum, { workers }) => sum + workers, 0),
      ...(name !== 'home' && {
        home: { workers: home.workers, heldItems, newFrom: this.#newFrom },
      }),
    };
  }
}
