// Measures the resources that items use between two batches of results.
import { FileUses, type MeteredUsage } from '../../web/protocol/usage/sandbox-metering.ts';
import type { ResourceUsage } from '../../web/protocol/usage/resource-usage.ts';

export class Meter {
  readonly files = new FileUses();
  systemCalls = 0;
  processes = 0;
  #memoryMiBMs = 0;
  #memoryPeakBytes = 0;

  /** `sees`: what the engine can measure. The rest is omitted from the measurements. */
  constructor(
    private readonly sees: {
      readonly files?: true;
      readonly memory?: true;
      readonly system?: true;
    },
  ) {}

  recordMemory(bytes: number, ms: number): void {
    this.#memoryMiBMs += (bytes / 2 ** 20) * ms;
    this.#memoryPeakBytes = Math.max(this.#memoryPeakBytes, bytes);
  }

  /** Returns the totals and resets them. */
  take(): MeteredUsage {
    const { sees, systemCalls, processes } = this;
    const files = this.files.take();
    const sum = (field: 'opened' | 'readBytes' | 'writtenBytes') =>
      files.reduce((all, file) => all + file[field], 0);
    const used: ResourceUsage = {
      ...(sees.files && {
        filesOpened: sum('opened'),
        readBytes: sum('readBytes'),
        writtenBytes: sum('writtenBytes'),
      }),
      ...(sees.memory && {
        memoryMiBMs: this.#memoryMiBMs,
        memoryPeakBytes: this.#memoryPeakBytes,
      }),
      ...(sees.system && { systemCalls, processes }),
    };
    this.systemCalls = this.processes = this.#memoryMiBMs = this.#memoryPeakBytes = 0;
    return { used, files: sees.files ? files : [] };
  }
}
