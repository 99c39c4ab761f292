// What a Worker reports about its WebAssembly memories and large buffers.

/** Both sizes are peaks: WebAssembly memory never shrinks, and idle Workers collect no garbage. */
export interface MemoryUse {
  /** What it is known to have held at once. */
  readonly bytes: number;
  /** Also counts buffers that may have been collected, which shows only when the code yields. */
  readonly bytesMax: number;
  /** The code discards most of its buffers, so `bytesMax` is far too high. */
  readonly hasTemporaries: boolean;
}

export interface MemoryReport {
  readonly t: 'memory';
  readonly use: MemoryUse;
  /** The Worker is blocked until the page grants this much. */
  readonly waits: boolean;
}

/** A Worker may use this much without a report. */
export const unreportedBytesMax = 64 * 2 ** 20;
/** The reported sizes grow geometrically, so a Worker that sends more is flooding. */
export const memoryReportsMax = 256;

const isSize = (value: unknown): value is number =>
  Number.isSafeInteger(value) && (value as number) >= 0;

export function parseMemoryReport({
  use,
  waits,
}: Record<string, unknown>): MemoryReport | undefined {
  const { bytes, bytesMax, hasTemporaries } = (use ?? {}) as Record<string, unknown>;
  if (!isSize(bytes) || !isSize(bytesMax) || bytesMax < bytes) return undefined;
  return {
    t: 'memory',
    use: { bytes, bytesMax, hasTemporaries: hasTemporaries === true },
    waits: waits === true,
  };
}
