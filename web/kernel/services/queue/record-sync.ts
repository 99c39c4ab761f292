// Spreads queue records between members: pulls those that this tab has missed, and offers those
// that it has restored from storage.
import type { PeerId, RecordId } from '../../../lib/ids.ts';
import { callTimeoutMs } from '../../../protocol/limits.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
import { queueContract } from '../../../protocol/contracts/queue.ts';
import type { ServiceContext } from '../../../platform/service.ts';
import type { RecordAppender } from './records/appender.ts';
import type { QueuedRecord } from './records/record-index.ts';
import type { QueueMembers } from './queue-members.ts';
import type { RecordHolder } from './claims/holder.ts';

export const recordsPerPageMax = 400;
const pullPagesMax = 600;
/** Minimum interval between attempts at the first pull. */
const firstPullRetryMs = 1_000;
/** Minimum interval between pulls while an unfinished job has no record here. */
const pullAgainMs = 15_000;
/**
 * For this long after its start, a tab offers its restored records to each member it meets, which
 * may lack them.
 */
const offerMs = 60_000;

export class RecordSync {
  readonly #offeredTo = new Set<PeerId>();
  readonly #startedAt: number;
  #lastPullAt = -Infinity;
  #hasPulled = false;

  constructor(
    private readonly context: ServiceContext<typeof queueContract>,
    private readonly group: QueueMembers,
    private readonly holder: RecordHolder,
    private readonly appender: RecordAppender,
    private readonly onPulled: (added: readonly QueuedRecord[]) => void,
  ) {
    this.#startedAt = this.#now;
  }

  /** Call after each membership view. `ready` resolves once the stored records are loaded. */
  onView(ready: Promise<void>): void {
    void ready.then(() => this.#offerRestored());
    if (
      !this.#hasPulled &&
      this.#aliveOthers().length > 0 &&
      this.#now - this.#lastPullAt > firstPullRetryMs
    )
      void ready.then(() => this.#pull());
  }

  pullIfDue(now: number): void {
    if (now - this.#lastPullAt >= pullAgainMs) void this.#pull();
  }

  get #now(): number {
    return this.context.platform.clock.now();
  }

  #aliveOthers(): Member[] {
    return this.group.others().filter(({ status }) => status === 'alive');
  }

  /** Fetches the records of unfinished jobs from a random member. */
  async #pull(): Promise<void> {
    this.#lastPullAt = this.#now;
    for (let attempts = 0; attempts < 3; attempts++) {
      if (this.context.scope.isClosed) return;
      const others = this.#aliveOthers();
      const source = others[Math.floor(this.context.platform.random.fraction() * others.length)];
      if (source === undefined) return;
      if (await this.#pullFrom(source)) {
        this.#hasPulled = true;
        return;
      }
    }
  }

  async #pullFrom({ peer, identity }: Member): Promise<boolean> {
    const fetchPage = (after: RecordId | null) =>
      this.context.ask(
        queueContract.pullLabels,
        { after, max: recordsPerPageMax },
        { peer, timeoutMs: callTimeoutMs },
      );
    let after: RecordId | null = null;
    for (let page = 0; page < pullPagesMax && !this.context.scope.isClosed; page++) {
      const reply: Awaited<ReturnType<typeof fetchPage>> = await fetchPage(after);
      if (!reply.ok) return false;
      const before: RecordId | null = after;
      for (const labels of reply.value.body.appends) {
        const functions = labels.functions.map((label) => ({ ...label, slice: null }));
        for (const { record } of functions) if (after === null || record > after) after = record;
        const { added } = await this.holder.insert({ ...labels, functions }, identity, false);
        if (added.length > 0) this.onPulled(added);
      }
      if (after === before) return true;
    }
    return true;
  }

  /**
   * When a whole group restarts, its tabs start in any order. Each offers its records to the
   * others, so that all are known again.
   */
  #offerRestored(): void {
    if (this.#now - this.#startedAt > offerMs) return this.#offeredTo.clear();
    const unmet = this.#aliveOthers().filter(({ peer }) => !this.#offeredTo.has(peer));
    if (unmet.length === 0) return;
    const restored = this.holder.restored();
    for (const { peer } of unmet) {
      this.#offeredTo.add(peer);
      if (restored.length > 0) this.appender.offer(peer, restored);
    }
  }
}
