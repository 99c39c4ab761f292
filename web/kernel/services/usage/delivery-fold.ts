// Sums something over a job's bundles, a few at a time. Only the sum is retained, not the events
// behind it.
import { waitAtMost } from '../../../lib/async/wait-at-most.ts';
import { countItems, type RangeList } from '../../../lib/collections/range-list.ts';
import { singleFlight } from '../../../lib/async/single-flight.ts';
import type { Clock } from '../../../platform/ports.ts';
import type { CountedDelivery } from '../../../protocol/contracts/ledger.ts';

const concurrency = 6;
const retryMs = 10_000;

export interface DeliveryTerm<T> {
  readonly value: T;
  /** Some data was unreachable, so the value counts only until a later read replaces it. */
  readonly isProvisional?: boolean;
}

export interface DeliverySum<T> {
  readonly value: T;
  /** The items that `value` covers, in any order. */
  readonly ranges: RangeList;
  /** How many items it lacks. */
  readonly unread: number;
}

export class DeliveryFold<T> {
  #values: T[] = [];
  /** The latest terms, which are not in `#values` yet. */
  readonly #separate = new Map<string, T>();
  readonly #summed = new Set<string>();
  readonly #incomplete = new Map<
    string,
    { readonly retryAt: number; readonly value: T | undefined }
  >();
  readonly #inFlight = new Map<string, Promise<void>>();

  constructor(
    private readonly clock: Clock,
    /** Undefined if the bundle is unreachable. */
    private readonly read: (delivery: CountedDelivery) => Promise<DeliveryTerm<T> | undefined>,
    private readonly merge: (values: readonly T[]) => T,
    /** So many of the latest deliveries may change without all bundles being read again. */
    private readonly separateMax = 0,
  ) {}

  /** Reads new deliveries until the time `until`. */
  async sum(deliveries: readonly CountedDelivery[], until: number): Promise<DeliverySum<T>> {
    const { clock } = this;
    const current = new Map(
      deliveries.map((delivery) => [[delivery.event, delivery.ranges].join(), delivery]),
    );
    for (const key of this.#separate.keys())
      if (!current.has(key)) {
        this.#separate.delete(key);
        this.#summed.delete(key);
      }
    // A retry or a healed partition has changed what counts, and a sum cannot be taken apart.
    if ([...this.#summed].some((key) => !current.has(key))) {
      this.#summed.clear();
      this.#separate.clear();
      this.#values = [];
    }
    const missing = () => [...current].filter(([key]) => !this.#summed.has(key));
    const retryAt = (key: string) => this.#incomplete.get(key)?.retryAt ?? 0;
    const due = missing().filter(([key]) => retryAt(key) <= clock.now());
    const queue = due.toSorted(([a], [b]) => retryAt(a) - retryAt(b)).values();
    const work = async () => {
      for (const [key, delivery] of queue)
        if (clock.now() < until && !this.#summed.has(key))
          await singleFlight(this.#inFlight, key, () => this.#add(key, delivery));
    };
    if (due.length > 0)
      await waitAtMost(
        clock,
        Math.max(0, until - clock.now()),
        Promise.all(Array.from({ length: concurrency }, work)).then(() => undefined),
      );
    if (this.#values.length > 1) this.#values = [this.merge(this.#values)];
    const values = [...this.#values, ...this.#separate.values()];
    let unread = 0;
    const covered: RangeList = [];
    for (const [key, { ranges }] of current) {
      const provisional = this.#incomplete.get(key)?.value;
      if (provisional !== undefined) values.push(provisional);
      if (provisional !== undefined || this.#summed.has(key)) covered.push(...ranges);
      else unread += countItems(ranges);
    }
    return { value: this.merge(values), ranges: covered, unread };
  }

  async #add(key: string, delivery: CountedDelivery): Promise<void> {
    const term = await this.read(delivery);
    if (term === undefined || term.isProvisional === true) {
      this.#incomplete.set(key, {
        retryAt: this.clock.now() + retryMs,
        value: term?.value ?? this.#incomplete.get(key)?.value,
      });
      return;
    }
    this.#incomplete.delete(key);
    this.#summed.add(key);
    for (const [oldest, value] of this.#separate.set(key, term.value)) {
      if (this.#separate.size <= this.separateMax) break;
      this.#separate.delete(oldest);
      this.#values.push(value);
    }
  }
}
