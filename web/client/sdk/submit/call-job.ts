// One job of a wrapped function, and the calls that wait for its results.
import { union } from '../../../lib/collections/range-list.ts';
import type { Clock } from '../../../platform/ports.ts';
import type { Job, Result } from '../../api/types.ts';
import { CallReceipts } from '../release/call-receipts.ts';
import { hintAtLogs } from '../results/log-hint.ts';

/** A call that awaits its result. Exactly one of the first three methods is called, once. */
export interface PendingCall {
  settle(result: Result): void;
  fail(error: unknown): void;
  /** The call was aborted, and its item is being withdrawn. */
  drop(): void;
  readonly isAborted: boolean;
  /** `CallJob` sets this callback, and whoever aborts the call invokes it. */
  onAbort?: () => void;
}

export class CallJob {
  readonly receipts: CallReceipts;
  readonly #calls = new Map<number, PendingCall>();
  /** Results that arrived before their append was acknowledged. */
  readonly #early = new Map<number, Result>();
  /** The items of aborted calls, which are about to be withdrawn. */
  readonly #unwanted: number[] = [];
  /** One past the last item whose append was acknowledged. */
  #end = 0;
  /**
   * The job's failure. It is kept for appends that are acknowledged after the results have ended.
   */
  #failure: { readonly error: unknown } | undefined;

  constructor(
    readonly job: Job,
    clock: Pick<Clock, 'after'>,
  ) {
    this.receipts = new CallReceipts(job, clock);
  }

  /** Registers calls that the job has acknowledged as its items from `first` on. */
  expect(first: number, calls: readonly PendingCall[]): void {
    this.#end = first + calls.length;
    for (const [offset, call] of calls.entries()) {
      const index = first + offset;
      this.#calls.set(index, call);
      call.onAbort = () => this.#withdraw(index);
      const result = this.#early.get(index);
      if (this.#early.delete(index)) this.#settle(result!);
      else if (call.isAborted) this.#withdraw(index);
    }
    if (this.#failure !== undefined) this.failAll(this.#failure.error);
  }

  /** Settles calls until the job's results end. */
  async read(): Promise<void> {
    for await (const result of this.job.asCompleted({ partial: true })) {
      hintAtLogs(this.job, result, "The job's page shows it if wrap() has autoRelease: false.");
      if (result.index < this.#end) this.#settle(result);
      else this.#early.set(result.index, result);
    }
  }

  failAll(error: unknown): void {
    this.#failure = { error };
    for (const index of this.#calls.keys()) this.#take(index)!.fail(error);
  }

  #settle(result: Result): void {
    this.receipts.add(result.index);
    this.#take(result.index)?.settle(result);
  }

  /** Withdraws an aborted call's item. The calls that one signal aborts are withdrawn together. */
  #withdraw(index: number): void {
    const call = this.#take(index);
    if (call === undefined) return;
    call.drop();
    if (this.#unwanted.push(index) > 1) return;
    queueMicrotask(() => {
      const indices = this.#unwanted.splice(0);
      this.job.withdraw({ ranges: union(indices.map((at) => [at, at + 1])) }).then(
        () => indices.forEach((at) => this.receipts.add(at)),
        // If that fails, the items are computed in vain.
        () => undefined,
      );
    });
  }

  #take(index: number): PendingCall | undefined {
    const call = this.#calls.get(index);
    this.#calls.delete(index);
    return call;
  }
}
