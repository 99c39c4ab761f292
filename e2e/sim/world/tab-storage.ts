// One process's handle on a store that outlives it. Writes take time, apply in order, and fail as
// configured. On a crash a prefix of the pending writes is applied, and none is acknowledged.
import { failure, type Outcome } from '../../../web/lib/outcome.ts';
import type { Clock, Storage, Table, WriteOp } from '../../../web/platform/ports.ts';
import type { SeededRng } from '../seeded-rng.ts';

export interface StorageFaults {
  /** Share of writes that are refused: an aborted transaction. */
  refuse: number;
  /** Refuses every write that adds data. */
  full: boolean;
  /** The maximum duration of a write. */
  writeMsMax: number;
}

export interface StorageListener {
  /** A write was requested. */
  writing(ops: readonly WriteOp[]): void;
  /** A write reached the store. */
  written(ops: readonly WriteOp[]): void;
}

interface PendingWrite {
  readonly ops: readonly WriteOp[];
  readonly settle: (outcome: Outcome<void>) => void;
  readonly refused: boolean;
}

const never = <T>() => new Promise<T>(() => undefined);
const writeMsMin = 0.5;

export class TabStorage implements Storage {
  #alive = true;
  #lastAt = 0;
  readonly #pending: PendingWrite[] = [];

  constructor(
    private readonly inner: Storage,
    private readonly clock: Clock,
    private readonly draw: SeededRng,
    private readonly faults: StorageFaults,
    private readonly listener: StorageListener,
  ) {}

  get store() {
    return this.inner.store;
  }

  get durable(): boolean {
    return this.inner.durable;
  }

  get(table: Table, key: string): Promise<Outcome<unknown>> {
    return this.#alive ? this.inner.get(table, key) : never();
  }

  entries(table: Table, prefix: string): Promise<Outcome<readonly (readonly [string, unknown])[]>> {
    return this.#alive ? this.inner.entries(table, prefix) : never();
  }

  keys(table: Table, prefix: string): Promise<Outcome<readonly string[]>> {
    return this.#alive ? this.inner.keys(table, prefix) : never();
  }

  write(ops: readonly WriteOp[]): Promise<Outcome<void>> {
    if (!this.#alive) return never();
    this.listener.writing(ops);
    return new Promise((resolve) => {
      const grows = ops.some((op) => !('delete' in op));
      const refused = (grows && this.faults.full) || this.draw.chance(this.faults.refuse);
      const pending: PendingWrite = { ops, settle: resolve, refused };
      this.#pending.push(pending);
      this.#lastAt = Math.max(
        this.#lastAt,
        this.clock.now() + writeMsMin + this.draw.fraction() * this.faults.writeMsMax,
      );
      this.clock.after(this.#lastAt - this.clock.now(), () => this.#apply());
    });
  }

  estimate(): Promise<{ usedBytes: number; quotaBytes: number }> {
    return this.#alive ? this.inner.estimate() : never();
  }

  /** The database stays open for the next process. */
  close(): void {
    this.#alive = false;
  }

  /** Simulates a crash: a random prefix of the pending writes was already in the journal. */
  die(): void {
    this.#alive = false;
    const inFlight = this.#pending.splice(0);
    const journalled = this.draw.int(0, inFlight.length);
    for (const { ops, refused } of inFlight.slice(0, journalled)) if (!refused) this.#put(ops);
  }

  /** Applies writes in request order, regardless of rounding in the timers. */
  #apply(): void {
    const pending = this.#pending.shift();
    if (pending === undefined) return;
    if (pending.refused) pending.settle(failure('storage', 'The transaction was aborted.'));
    else this.#put(pending.ops, pending.settle);
  }

  #put(ops: readonly WriteOp[], settle?: (outcome: Outcome<void>) => void): void {
    this.listener.written(ops);
    void this.inner.write(ops).then(settle);
  }
}
