// One code cache, as the sandboxes with its key share it. Those that load together would all compile
// the same modules, so the first to miss one leads, and the others wait for its entries.
import type { Cancel, Clock } from '../../platform/ports.ts';
import { codeCacheBytesMax } from '../../protocol/sandbox/code-cache.ts';

/** A leader that adds nothing for this long may be throttled, or waiting for memory. */
export const stallMsMax = 5_000;
/** For each load. Its time limit leaves waits out, so they need a limit of their own. */
export const waitMsMax = 60_000;

/** One sandbox's access to the cache. */
export interface CodeCacheSlot {
  readonly initial: Blob;
  /** To avoid duplicates, ignored while another sandbox leads or this one has not seen all. */
  append(entries: Blob): void;
  /**
   * The entries that the sandbox has not seen. Empty if it should compile for itself from now on.
   * Waits only during a load.
   */
  newer(): Promise<Blob>;
  beginLoad(): void;
  /** Also call it when the sandbox dies. */
  endLoad(): void;
  /** How long the current load has waited; 0 outside of one. */
  waitedMs(): number;
}

interface Reader {
  seenBytes: number;
  load: { waitedMs: number } | undefined;
}

interface Wait {
  readonly since: number;
  readonly cancelTimeout: Cancel;
  respond(entries: Blob): void;
}

export class SharedCodeCache {
  #entries = new Blob([]);
  #leader: Reader | undefined;
  readonly #waits = new Map<Reader, Wait>();

  constructor(
    private readonly clock: Clock,
    private readonly onAppend: (entries: Blob) => void,
  ) {}

  get bytes(): number {
    return this.#entries.size;
  }

  open(): CodeCacheSlot {
    const reader: Reader = { seenBytes: this.bytes, load: undefined };
    return {
      initial: this.#entries,
      append: (entries) => this.#append(reader, entries),
      newer: () => new Promise((respond) => this.#wait(reader, respond)),
      beginLoad: () => void (reader.load = { waitedMs: 0 }),
      endLoad: () => {
        reader.load = undefined;
        if (this.#leader === reader) this.#leader = undefined;
        this.#serveWaits();
      },
      waitedMs: () => this.#waitedMs(reader),
    };
  }

  #append(reader: Reader, entries: Blob): void {
    if (reader.seenBytes < this.bytes || (this.#leader ?? reader) !== reader) return;
    if (this.bytes + entries.size > codeCacheBytesMax) return;
    this.#entries = new Blob([this.#entries, entries]);
    reader.seenBytes = this.bytes;
    this.#serveWaits();
    this.onAppend(entries);
  }

  #wait(reader: Reader, respond: Wait['respond']): void {
    if (this.#waits.has(reader)) this.#respond(reader);
    const timeoutMs = Math.min(stallMsMax, waitMsMax - this.#waitedMs(reader));
    const cancelTimeout = this.clock.after(Math.max(0, timeoutMs), () => this.#respond(reader));
    this.#waits.set(reader, { since: this.clock.now(), cancelTimeout, respond });
    this.#serveWaits();
  }

  #serveWaits(): void {
    for (const reader of this.#waits.keys()) {
      const mayWait = reader.load !== undefined && reader.seenBytes === this.bytes;
      if (mayWait) this.#leader ??= reader;
      if (!mayWait || this.#leader === reader) this.#respond(reader);
    }
  }

  #respond(reader: Reader): void {
    const { cancelTimeout, respond } = this.#waits.get(reader)!;
    if (reader.load !== undefined) reader.load.waitedMs = this.#waitedMs(reader);
    this.#waits.delete(reader);
    cancelTimeout();
    respond(this.#entries.slice(reader.seenBytes));
    reader.seenBytes = this.bytes;
  }

  #waitedMs(reader: Reader): number {
    if (reader.load === undefined) return 0;
    const wait = this.#waits.get(reader);
    return reader.load.waitedMs + (wait === undefined ? 0 : this.clock.now() - wait.since);
  }
}
