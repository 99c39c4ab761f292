// Lets deferrable writes share the transaction of the next write. Writes stay in order, and none
// resolves before the disk has it.
import { success, type Outcome } from './lib/outcome.ts';
import type { Clock, Storage, WriteOp } from './platform.ts';
import { Timer } from './runtime/timer.ts';

export const deferMsMax = 250;

export const keyOf = ({ table, key }: Pick<WriteOp, 'table' | 'key'>): string => `${table}/${key}`;

interface DeferredWrite {
  readonly ops: readonly WriteOp[];
  readonly settle: (written: Promise<Outcome<void>>) => void;
}

export class GroupCommit {
  readonly #deferred: DeferredWrite[] = [];
  readonly #timer: Timer;

  constructor(
    private readonly disk: Pick<Storage, 'write'>,
    clock: Clock,
  ) {
    this.#timer = new Timer(clock, () => void this.flush());
  }

  defer(ops: readonly WriteOp[]): Promise<Outcome<void>> {
    this.#timer.start(deferMsMax);
    return new Promise((settle) => this.#deferred.push({ ops, settle }));
  }

  write(ops: readonly WriteOp[]): Promise<Outcome<void>> {
    const deferred = this.#deferred.splice(0);
    if (deferred.length === 0) return this.disk.write(ops);
    this.#timer.cancel();
    const all = [...deferred.flatMap((write) => write.ops), ...ops];
    const lastByKey = new Map(all.map((op) => [keyOf(op), op]));
    const written = this.disk.write([...lastByKey.values()]);
    for (const { settle } of deferred) settle(written);
    return written;
  }

  flush(): Promise<Outcome<void>> {
    return this.#deferred.length > 0 ? this.write([]) : Promise.resolve(success(undefined));
  }
}
