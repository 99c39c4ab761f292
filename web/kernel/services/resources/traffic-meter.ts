// Stores the count of today's traffic, so that neither a reload nor a crash resets it, and starts a
// new count at midnight.
import * as v from 'valibot';
import type { TrafficLimits } from '../../../lib/traffic-allowance.ts';
import type { resourcesContract, ResourceState } from '../../../protocol/contracts/resources.ts';
import { amount, natural } from '../../../protocol/schemas.ts';
import type { ServiceContext } from '../../../platform/service.ts';

const trafficKey = 'resources/traffic';
const mebibyte = 1024 * 1024;
const tickMs = 10_000;
/** A tick reports only this much, so that an idle tab's few messages do not keep the disk busy. */
const tickBytesMin = 64 * 1024;
/** Between ticks, the count is reported whenever it has grown by this share, and by a mebibyte. */
const reportShare = 0.02;
/** This much between two ticks is a transfer that may load the processor. */
const bulkBytesMin = 3 * mebibyte;
/** `day` counts whole days since 1970, by the machine's own calendar. */
const trafficSchema = v.strictObject({ day: natural, upBytes: amount, downBytes: amount });

const dayOf = (localMs: number): number => Math.floor(localMs / 86_400_000);

export function trafficLimitsOf({
  consent,
  limits,
  signals,
}: ResourceState): TrafficLimits | undefined {
  if (consent === null) return undefined;
  return {
    upload: limits.uploadMiBPerDay * mebibyte,
    download: limits.downloadMiBPerDay * mebibyte,
    isMetered: signals.metered === true && !limits.onMetered,
  };
}

type Context = Pick<ServiceContext<typeof resourcesContract>, 'platform' | 'scope' | 'traffic'>;

export class TrafficMeter {
  /** When a bulk transfer was last noticed. */
  bulkAt = -Infinity;
  #day: number | undefined;
  /** The total from which a bulk transfer is measured. */
  #bulkFromBytes = 0;
  #stored = { upload: 0, download: 0 };
  #notified = { uploadMiB: 0, downloadMiB: 0 };

  constructor(
    private readonly context: Context,
    private readonly localMs: () => number,
    private readonly changed: () => void,
  ) {}

  async load(): Promise<void> {
    const { platform, traffic } = this.context;
    const stored = await platform.storage.get('meta', trafficKey);
    const parsed = v.safeParse(trafficSchema, stored.ok ? stored.value : undefined);
    this.#day = dayOf(this.localMs());
    if (!parsed.success || parsed.output.day !== this.#day) return;
    traffic.count('upload', parsed.output.upBytes);
    traffic.count('download', parsed.output.downBytes);
  }

  start(): void {
    const { scope, traffic } = this.context;
    this.#stored = { ...traffic.used };
    this.#notified = this.today();
    this.#bulkFromBytes = this.totalBytes();
    traffic.onCounted = () => this.#onCounted();
    scope.every(tickMs, () => {
      this.#notify();
      this.#store(tickBytesMin);
      this.#bulkFromBytes = this.totalBytes();
    });
    scope.defer(() => {
      traffic.onCounted = () => undefined;
      this.#store(tickBytesMin);
    });
  }

  today(): { uploadMiB: number; downloadMiB: number } {
    const { traffic } = this.context;
    const day = dayOf(this.localMs());
    if (day !== (this.#day ?? day)) {
      this.#day = day;
      traffic.reset();
      this.#stored = { ...traffic.used };
    }
    return {
      uploadMiB: Math.floor(traffic.used.upload / mebibyte),
      downloadMiB: Math.floor(traffic.used.download / mebibyte),
    };
  }

  /** Today's traffic in both directions. */
  totalBytes(): number {
    const { upload, download } = this.context.traffic.used;
    return upload + download;
  }

  #onCounted(): void {
    const { scope } = this.context;
    if (this.totalBytes() - this.#bulkFromBytes >= bulkBytesMin)
      [this.bulkAt, this.#bulkFromBytes] = [scope.now(), this.totalBytes()];
    if (!this.#isDue('upload') && !this.#isDue('download')) return;
    this.#store(0);
    // The link that has counted the bytes is still sending or receiving them.
    scope.after(0, () => this.#notify());
  }

  /** Whether the count has grown by a step, or reached the limit, since it was last stored. */
  #isDue(direction: 'upload' | 'download'): boolean {
    const { used, limits } = this.context.traffic;
    const [before, limit] = [this.#stored[direction], limits?.[direction] ?? Infinity];
    const step = Math.max(mebibyte, before * reportShare);
    return used[direction] >= Math.min(before + step, before < limit ? limit : Infinity);
  }

  #notify(): void {
    const [before, now] = [this.#notified, this.today()];
    this.#notified = now;
    if (now.uploadMiB !== before.uploadMiB || now.downloadMiB !== before.downloadMiB)
      this.changed();
  }

  /** If the write is lost, the next start counts on from an earlier one. */
  #store(growthBytesMin: number): void {
    if (this.totalBytes() - this.#stored.upload - this.#stored.download < growthBytesMin) return;
    const { platform, traffic } = this.context;
    this.#stored = { ...traffic.used };
    const value = {
      day: this.#day,
      upBytes: traffic.used.upload,
      downBytes: traffic.used.download,
    };
    void platform.storage.write([{ table: 'meta', key: trafficKey, value }]);
  }
}
