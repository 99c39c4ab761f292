// Meters this profile's upload and download for today. The totals are stored, so that a reload does
// not reset them.
import * as v from 'valibot';
import { networkClient } from '../../clients/network.ts';
import { networkContract } from '../../protocol/contracts/network.ts';
import type { resourcesContract } from '../../protocol/contracts/resources.ts';
import { amount, natural } from '../../protocol/schemas.ts';
import type { ServiceContext } from '../../service.ts';
import {
  addLinkTraffic,
  dayOf,
  trafficOnDay,
  type LinkCounters,
  type LinkBytes,
  type DailyTraffic,
} from './daily-traffic.ts';

const trafficKey = 'resources/traffic';
const mebibyte = 1024 * 1024;
/** So that an idle tab's few messages do not keep the disk busy. */
const storeEveryBytes = 64 * 1024;
/** This much between two polls is a transfer that may load the processor. */
const bulkBytesMin = 3 * mebibyte;
const trafficSchema = v.strictObject({ day: natural, upBytes: amount, downBytes: amount });

const totalOf = ({ upBytes, downBytes }: DailyTraffic) => upBytes + downBytes;

export class TrafficMeter {
  #traffic: DailyTraffic = { day: 0, upBytes: 0, downBytes: 0 };
  #counted: LinkCounters = new Map();
  /** When a bulk transfer was last noticed. */
  bulkAt = -Infinity;
  #recentBytes = 0;
  #lastStored = '';
  #lastNotified = '';

  constructor(
    private readonly context: ServiceContext<typeof resourcesContract>,
    private readonly localMs: () => number,
    private readonly changed: () => void,
  ) {}

  async load(): Promise<void> {
    const stored = await this.context.platform.storage.get('meta', trafficKey);
    const parsed = v.safeParse(trafficSchema, stored.ok ? stored.value : undefined);
    if (parsed.success) this.#traffic = parsed.output;
  }

  start(): void {
    // Also counts when a link opens or closes, because a closed link's counters are gone.
    this.context.watch(networkContract, 'links', ({ links }) => this.#count(links));
    this.context.scope.every(10_000, () => void this.#poll());
  }

  today(): { readonly uploadMiB: number; readonly downloadMiB: number } {
    const { upBytes, downBytes } = trafficOnDay(this.#traffic, dayOf(this.localMs()));
    return {
      uploadMiB: Math.floor(upBytes / mebibyte),
      downloadMiB: Math.floor(downBytes / mebibyte),
    };
  }

  /** Today's traffic in both directions, as of this moment. */
  async totalBytes(): Promise<number> {
    const reply = await networkClient.listLinks(this.context);
    if (reply.ok && !this.context.scope.isClosed) this.#count(reply.value.body.links);
    return totalOf(this.#traffic);
  }

  async #poll(): Promise<void> {
    const bytes = await this.totalBytes();
    if (this.context.scope.isClosed) return;
    this.#recentBytes = 0;
    const stored = `${this.#traffic.day} ${Math.floor(bytes / storeEveryBytes)}`;
    if (stored === this.#lastStored) return;
    this.#lastStored = stored;
    // If this write is lost, the next reload counts from the last stored totals. No user data is
    // lost.
    await this.context.platform.storage.write([
      { table: 'meta', key: trafficKey, value: this.#traffic },
    ]);
  }

  #count(links: readonly LinkBytes[]): void {
    const counted = addLinkTraffic(this.#traffic, this.#counted, links, dayOf(this.localMs()));
    this.#recentBytes += Math.max(0, totalOf(counted.traffic) - totalOf(this.#traffic));
    if (this.#recentBytes >= bulkBytesMin)
      [this.bulkAt, this.#recentBytes] = [this.context.scope.now(), 0];
    this.#traffic = counted.traffic;
    this.#counted = counted.counted;
    const now = JSON.stringify(this.today());
    if (now === this.#lastNotified) return;
    this.#lastNotified = now;
    this.changed();
  }
}
