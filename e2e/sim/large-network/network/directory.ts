// The directory of a threaded run. Every thread holds a full replica: requests are broadcast, and
// applied at the same time in the same order.
import {
  MemoryDirectory,
  type DirectoryRequest,
} from '../../../../web/kernel/testing/memory-directory.ts';

/** A request that reaches the server at time `at`. */
export type DirectoryChange = DirectoryRequest & { readonly at: number; readonly rank: number };

export class ScaleDirectory extends MemoryDirectory {
  /** Whether requests wait for `takeChanges`. */
  isReplicated = false;
  readonly #outbox: DirectoryChange[] = [];

  /** Drains the changes to broadcast to all threads, including this one. */
  takeChanges(): DirectoryChange[] {
    return this.#outbox.splice(0);
  }

  /** Schedules the changes of all threads, which arrive within their network delay. */
  receiveChanges(changes: readonly DirectoryChange[]): void {
    for (const change of changes.toSorted((a, b) => a.rank - b.rank))
      this.clock.after(change.at - this.clock.now(), () => this.receive(change));
  }

  protected override submit(request: DirectoryRequest, rank: number): void {
    const at = this.clock.now() + this.delayMs;
    if (this.isReplicated) this.#outbox.push({ ...request, at, rank });
    else super.submit(request, rank);
  }
}
