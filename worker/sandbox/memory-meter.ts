// Adds up a Worker's allocations, and reports when their peak has grown by a step. Finalizers say
// what was collected, but only between tasks: until the code yields, the sum is an upper bound.
import { memoryMiBMax } from '../../web/protocol/limits.ts';
import { flushEveryMs } from '../../web/protocol/sandbox/frame-messages.ts';
import { unreportedBytesMax, type MemoryUse } from '../../web/protocol/sandbox/memory-use.ts';
import type { StartTimer } from './pausable-timers.ts';

const { max } = Math;
const NativeArrayBuffer = ArrayBuffer;

const MiB = 2 ** 20;
/** No browser lets a Worker hold this much, so a larger sum consists of garbage. */
const plausibleBytesMax = memoryMiBMax * MiB;
/** Browsers collect garbage once about this much has been allocated. */
const collectionBytes = 128 * MiB;

const collectionTriesMax = 10;
/** How long finalizers get to run after a collection. */
const finalizersMs = 10;

const stepAbove = (bytes: number) => max(unreportedBytesMax, bytes + 32 * MiB, bytes * 1.125);

export interface Allocation {
  bytes: number;
}

export interface MemoryMeterDeps {
  readonly after: StartTimer;
  /** Has `onCollected` called with `allocation` once `owner` has been collected. */
  register(owner: object, allocation: Allocation): void;
  /** `isGrowing`: the code is about to use the memory, and can be held back until this returns. */
  report(use: MemoryUse, isGrowing: boolean): void;
}

export class MemoryMeter {
  readonly #allocations = new WeakMap<object, Allocation>();
  readonly #find = this.#allocations.get.bind(this.#allocations);
  readonly #add = this.#allocations.set.bind(this.#allocations);
  readonly #peak = { bytes: 0, bytesMax: 0, hasTemporaries: false };
  readonly #deps: MemoryMeterDeps;
  #reported: MemoryUse = { ...this.#peak };
  #totalBytes = 0;
  #bytesSinceCollection = 0;
  /** Stands for an object that only a collection begun after the last item can free. */
  readonly #canary: Allocation = { bytes: 0 };
  /** The allocations since the code last yielded. */
  #burst: { bytes: number; sawCollection: boolean; cancel: (() => void) | undefined } | undefined;

  constructor(deps: MemoryMeterDeps) {
    this.#deps = deps;
  }

  onAllocation(owner: object, bytes: number): void {
    let allocation = this.#find(owner);
    if (allocation === undefined) {
      this.#add(owner, (allocation = { bytes: 0 }));
      this.#deps.register(owner, allocation);
    }
    const grownBytes = bytes - allocation.bytes;
    if (!(grownBytes > 0)) return;
    allocation.bytes = bytes;
    this.#totalBytes += grownBytes;
    this.#bytesSinceCollection += grownBytes;
    this.#extendBurst(grownBytes);
    const peak = this.#peak;
    peak.hasTemporaries ||= this.#totalBytes > plausibleBytesMax;
    peak.bytes = max(peak.bytes, bytes);
    peak.bytesMax = max(peak.bytesMax, peak.hasTemporaries ? bytes : this.#totalBytes);
    this.#report(true);
  }

  onCollected(allocation: Allocation): void {
    this.#totalBytes -= allocation.bytes;
    if (allocation === this.#canary && this.#burst === undefined) this.#bytesSinceCollection = 0;
    if (this.#burst !== undefined) this.#burst.sawCollection = true;
  }

  /** Tries to get rid of what earlier items have left behind. */
  async collectGarbage(sleep: (ms: number) => Promise<void>): Promise<void> {
    for (let tries = 0; tries < collectionTriesMax && this.mayHoldGarbage; tries++) {
      this.#provokeCollection();
      await sleep(finalizersMs);
    }
    this.#bytesSinceCollection = 0;
  }

  /** Whether earlier items may have left enough behind to double what the next one takes. */
  get mayHoldGarbage(): boolean {
    return this.#bytesSinceCollection >= collectionBytes && this.#totalBytes >= collectionBytes;
  }

  /** Large buffers make the browser collect garbage, and cost nothing while they are untouched. */
  #provokeCollection(): void {
    this.#deps.register({}, this.#canary);
    try {
      for (let i = 0; i < 3; i++)
        this.#add(new NativeArrayBuffer(2 * collectionBytes), { bytes: 0 });
    } catch {
      // The browser has collected what it could before it refused.
    }
  }

  #extendBurst(bytes: number): void {
    if (this.#burst === undefined) {
      this.#burst = { bytes: 0, sawCollection: false, cancel: undefined };
      // Reveals a collection that frees nothing else.
      this.#deps.register({}, { bytes: 0 });
      // Only a collection confirms the sum, and a browser puts one off while everything survives.
      if (this.#totalBytes > max(collectionBytes, stepAbove(this.#peak.bytes)))
        this.#provokeCollection();
    }
    this.#burst.bytes += bytes;
    // Queued behind the finalizers that are due so far, and ahead of later ones.
    this.#burst.cancel?.();
    this.#burst.cancel = this.#deps.after(0, () => this.#endBurst());
  }

  #endBurst(): void {
    const { bytes, sawCollection } = this.#burst!;
    this.#burst = undefined;
    if (!sawCollection) return;
    const peak = this.#peak;
    peak.hasTemporaries ||= bytes >= collectionBytes && this.#totalBytes < bytes / 2;
    peak.bytes = max(peak.bytes, this.#totalBytes);
    peak.bytesMax = max(peak.bytesMax, peak.bytes);
    // This lowers the estimate, which other sandboxes may be waiting for.
    if (peak.hasTemporaries && !this.#reported.hasTemporaries) this.#report(false);
    // The report may end this sandbox, so an item that has just finished sends its result first.
    this.#deps.after(2 * flushEveryMs, () => this.#report(false));
  }

  #report(isGrowing: boolean): void {
    const peak = this.#peak;
    const last = this.#reported;
    const hasGrown = peak.bytes > stepAbove(last.bytes) || peak.bytesMax > stepAbove(last.bytesMax);
    if (!hasGrown && peak.hasTemporaries === last.hasTemporaries) return;
    this.#reported = { ...peak };
    this.#deps.report(this.#reported, isGrowing);
  }
}
