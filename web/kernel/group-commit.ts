// Lets writes share a transaction: deferrable ones that of the next write, and all those that wait
// for a slow disk. The disk runs one transaction at a time, and a part needs about seven. Writes
// stay in order, and none resolves before the disk has it.
import { success, type Outcome } from '../lib/outcome.ts';
import type { Clock, Storage, WriteOp } from '../platform/ports.ts';
import { Timer } from '../platform/runtime/timer.ts';

export const deferMsMax = 250;
/** Behind a transaction of this age, writes are collected instead of queued one by one. */
export const slowWriteMs = 20;

export const keyOf = ({ table, key }: Pick<WriteOp, 'table' | 'key'>): string => `${table}/${key}`;

interface PendingWrite {
  readonly ops: readonly WriteOp[];
  readonly settle: (written: Promise<Outcome<void>> | Outcome<void>) => void;
}

function merge(writes: readonly Pick<PendingWrite, 'ops'>[]): readonly WriteOp[] {
  if (writes.length === 1) return writes[0]!.ops;
  return [...new Map(writes.flatMap(({ ops }) => ops).map((op) => [keyOf(op), op])).values()];
}

export class GroupCommit {
  readonly #deferred: PendingWrite[] = [];
  /** The writes that wait until the disk is free. */
  readonly #collected: PendingWrite[] = [];
  /** The transactions under way, oldest first. */
  readonly #open = new Set<{ readonly at: number }>();
  /** While collected writes are under way, no later one may pass them: they may be retried. */
  #isDraining = false;
  readonly #timer: Timer;

  constructor(
    private readonly disk: Pick<Storage, 'write'>,
    private readonly clock: Clock,
  ) {
    this.#timer = new Timer(clock, () => void this.flush());
  }

  defer(ops: readonly WriteOp[]): Promise<Outcome<void>> {
    this.#timer.start(deferMsMax);
    return new Promise((settle) => this.#deferred.push({ ops, settle }));
  }

  write(ops: readonly WriteOp[]): Promise<Outcome<void>> {
    const deferred = this.#deferred.splice(0);
    this.#timer.cancel();
    const all = merge([...deferred, { ops }]);
    const written = this.#isBackedUp
      ? new Promise<Outcome<void>>((settle) => this.#collected.push({ ops: all, settle }))
      : this.#transact(all);
    for (const { settle } of deferred) settle(written);
    return written;
  }

  /** Resolves when the disk has been given all earlier writes. */
  flush(): Promise<Outcome<void>> {
    const isPending = this.#deferred.length + this.#collected.length > 0;
    return isPending ? this.write([]) : Promise.resolve(success(undefined));
  }

  /** Whether a write of that key waits for a slow disk. */
  holdsBack(key: string): boolean {
    return this.#collected.some(({ ops }) => ops.some((op) => keyOf(op) === key));
  }

  /** Gives the disk all writes at once, because it is about to close. */
  close(): void {
    void this.flush();
    for (const { ops, settle } of this.#collected.splice(0)) settle(this.disk.write(ops));
  }

  get #isBackedUp(): boolean {
    if (this.#isDraining || this.#collected.length > 0) return true;
    const [oldest] = this.#open;
    return oldest !== undefined && this.clock.now() - oldest.at >= slowWriteMs;
  }

  #transact(ops: readonly WriteOp[]): Promise<Outcome<void>> {
    const written = this.disk.write(ops);
    const transaction = { at: this.clock.now() };
    this.#open.add(transaction);
    const onEnd = () => {
      this.#open.delete(transaction);
      if (this.#open.size === 0 && this.#collected.length > 0) void this.#drain();
    };
    written.then(onEnd, onEnd);
    return written;
  }

  async #drain(): Promise<void> {
    this.#isDraining = true;
    while (this.#collected.length > 0) {
      const writes = this.#collected.splice(0);
      const written = await this.disk.write(merge(writes));
      // One write may be too large for the disk, which must not fail the others.
      const isShared = written.ok || writes.length === 1;
      for (const { ops, settle } of writes) settle(isShared ? written : this.disk.write(ops));
    }
    this.#isDraining = false;
  }
}
