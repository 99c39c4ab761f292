// Acknowledges transient writes from memory, and writes them to disk together a little later. A
// small IndexedDB transaction costs milliseconds of processor time, whether it is flushed or not.
//
// Any other write takes the buffer to disk before itself, so a crash loses only the latest writes.
import { GroupCommit, keyOf } from './group-commit.ts';
import { success, type Outcome } from '../lib/outcome.ts';
import type { Clock, Storage, Table, WriteOp, WriteOptions } from '../platform/ports.ts';
import { Timer } from '../platform/runtime/timer.ts';

export const writeBehindMs = 250;
/** Beyond this, transient writes wait for the disk like any other. */
export const bufferedBytesMax = 1024 * 1024;
const opOverheadBytes = 256;

interface BufferedOp {
  readonly op: WriteOp;
  /** 'superseded': a later write of its key went to disk directly, so it must not be retried. */
  state: 'unsent' | 'sent' | 'superseded';
}

export class WriteBehindStorage implements Storage {
  readonly #buffer = new Map<string, BufferedOp>();
  readonly #commits: GroupCommit;
  readonly #timer: Timer;
  #bytes = 0;
  /** While the disk refuses the buffer, all writes go to it directly, so that callers see why. */
  #isFailing = false;
  #lastFlush = Promise.resolve();

  constructor(
    private readonly disk: Storage,
    clock: Clock,
  ) {
    this.#commits = new GroupCommit(disk, clock);
    this.#timer = new Timer(clock, () => void this.flush());
  }

  get store(): Storage['store'] {
    return this.disk.store;
  }

  get durable(): boolean {
    return this.disk.durable;
  }

  get(table: Table, key: string): Promise<Outcome<unknown>> {
    const buffered = this.#buffer.get(keyOf({ table, key }));
    if (buffered) return Promise.resolve(success(buffered.op.value));
    const read = () => this.disk.get(table, key);
    return this.#commits.holdsBack(keyOf({ table, key }))
      ? this.#commits.flush().then(read)
      : read();
  }

  async entries(table: Table, prefix: string): ReturnType<Storage['entries']> {
    await this.flush();
    return this.disk.entries(table, prefix);
  }

  async keys(table: Table, prefix: string): ReturnType<Storage['keys']> {
    await this.flush();
    return this.disk.keys(table, prefix);
  }

  write(
    ops: readonly WriteOp[],
    { transient, deferrable }: WriteOptions = {},
  ): Promise<Outcome<void>> {
    if (transient !== true || !this.#mayBuffer(ops)) return this.#writeThrough(ops, deferrable);
    for (const op of ops) {
      this.#remove(this.#buffer.get(keyOf(op)));
      this.#buffer.set(keyOf(op), { op, state: 'unsent' });
      this.#bytes += sizeOf(op);
    }
    this.#timer.start(writeBehindMs);
    return Promise.resolve(success(undefined));
  }

  async flush(): Promise<void> {
    await Promise.all([this.#flushBuffer(), this.#commits.flush()]);
  }

  estimate(): ReturnType<Storage['estimate']> {
    return this.disk.estimate();
  }

  close(): void {
    void this.#flushBuffer();
    this.#commits.close();
    this.disk.close();
  }

  #mayBuffer(ops: readonly WriteOp[]): boolean {
    const bytes = ops.reduce((sum, op) => sum + sizeOf(op), this.#bytes);
    return this.durable && !(this.#isFailing && this.#bytes > 0) && bytes <= bufferedBytesMax;
  }

  /** What the disk refuses stays in the buffer until the next flush. */
  #flushBuffer(): Promise<void> {
    this.#timer.cancel();
    const batch = [...this.#buffer.values()].filter(({ state }) => state === 'unsent');
    if (batch.length > 0) this.#lastFlush = this.#send(batch);
    return this.#lastFlush;
  }

  async #send(batch: readonly BufferedOp[]): Promise<void> {
    for (const buffered of batch) buffered.state = 'sent';
    const written = await this.#commits.write(batch.map(({ op }) => op));
    this.#isFailing = !written.ok;
    for (const buffered of batch) {
      if (written.ok) this.#remove(buffered);
      else if (buffered.state === 'sent') buffered.state = 'unsent';
    }
  }

  async #writeThrough(ops: readonly WriteOp[], deferrable = false): Promise<Outcome<void>> {
    void this.#flushBuffer();
    const superseded = ops.flatMap((op) => this.#buffer.get(keyOf(op)) ?? []);
    for (const buffered of superseded) buffered.state = 'superseded';
    const written = await (deferrable ? this.#commits.defer(ops) : this.#commits.write(ops));
    for (const buffered of superseded) this.#remove(buffered);
    return written;
  }

  /** Does nothing if a later write has replaced it. */
  #remove(buffered: BufferedOp | undefined): void {
    if (buffered === undefined || this.#buffer.get(keyOf(buffered.op)) !== buffered) return;
    this.#buffer.delete(keyOf(buffered.op));
    this.#bytes -= sizeOf(buffered.op);
  }
}

const sizeOf = ({ value }: WriteOp): number =>
  opOverheadBytes + (value instanceof Uint8Array ? value.length : 0);
