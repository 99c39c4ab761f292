// Adds up the processor time of a job's computed events.
import { countItems } from '../../../../lib/collections/range-list.ts';
import type { ComputedBody } from '../events/packed-events.ts';

/** Items may get longer or shorter along the input, so each event fades out the earlier ones. */
const decay = 0.9;

export class WorkMeter {
  parts = 0;
  spentMs = 0;
  #recentMs = 0;
  #recentItems = 0;

  constructor(private readonly itemMsMax: number) {}

  add({ range, shard, tookMs }: ComputedBody): void {
    const items = countItems([range]) - countItems(shard?.gaps ?? []);
    // A donor cannot have run for longer than the items' time limit.
    const ms = Math.min(tookMs, items * this.itemMsMax);
    this.parts++;
    this.spentMs += ms;
    this.#recentMs = decay * this.#recentMs + ms;
    this.#recentItems = decay * this.#recentItems + items;
  }

  /** A moving average for sizing shards. Unlike the sums, it depends on the order of arrival. */
  get itemMs(): number | null {
    return this.#recentItems > 0 ? this.#recentMs / this.#recentItems : null;
  }
}
