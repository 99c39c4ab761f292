// Observes every queue's requests, grants and writes. Checks ownership, quorums and durability
// during the run, and at the end that each record's history at each holder is linearizable against
// the lock model.
import type { PeerId, RecordId, StoreId } from '../../../web/lib/ids.ts';
import { decodeWire } from '../../../web/lib/encoding/wire-codec.ts';
import { leaseMs, suspectAfterMs } from '../../../web/protocol/limits.ts';
import type { Clock, Storage, WriteOp } from '../../../web/platform/ports.ts';
import type { Claim } from '../../../web/protocol/contracts/queue.ts';
import type { RecordLabel } from '../../../web/protocol/jobs/queue-record.ts';
import { checkLinearizable, type HistoryOperation } from './linearizability.ts';
import { lockModel, type LockOp } from './lock-model.ts';
import type { Violations } from './violations.ts';

/** One tab's queue, as the checker sees it. */
export interface ObservedQueue {
  readonly peer: PeerId;
  readonly store: StoreId;
  readonly clock: Clock;
  /** On its own clock. */
  readonly startedAt: number;
  readonly alive: () => boolean;
  /** Its current claims. */
  readonly claims: () => readonly Claim[];
}

/** What a holder makes of a peer. It has not seen an 'unknown' one since it started. */
export type PeerStatus = 'alive' | 'suspected' | 'unknown';

interface LastGrant {
  readonly by: PeerId;
  readonly fence: number;
  atMs: number;
  released: boolean;
  /** The process that last granted or renewed it. `atMs` is on its clock. */
  process: ObservedQueue;
}

/** One request in a history, completed by its response. */
export interface LockOperation extends HistoryOperation<LockOp> {
  op: LockOp;
  returned: number;
}

export class QueueChecker {
  #logicalTime = 0;
  readonly #histories = new Map<string, LockOperation[]>();
  readonly #records = new Map<RecordId, RecordLabel>();
  readonly #lastGrants = new Map<string, LastGrant>();
  /** Records whose lease a holder reassigned early because it suspected the owner (rule 4). */
  readonly #reassignedEarly = new Set<RecordId>();
  readonly #queues = new Set<ObservedQueue>();
  readonly #storedAt = new Map<StoreId, Set<RecordId>>();
  /** `store record` keys that a holder has dropped, but that its store may not have deleted yet. */
  readonly #dropping = new Set<string>();
  grants = 0;
  claims = 0;

  constructor(
    private readonly violations: Violations,
    private readonly storages: ReadonlyMap<StoreId, Storage>,
  ) {}

  add(queue: ObservedQueue): void {
    this.#queues.add(queue);
  }

  ownedBy(peer: PeerId): number {
    for (const queue of this.#queues) if (queue.peer === peer) return queue.claims().length;
    return 0;
  }

  /** Adds a claimant's request to `store` to the history. It may never be answered. */
  invoked(store: StoreId, record: RecordId, op: LockOp): LockOperation {
    const key = `${store} ${record}`;
    let history = this.#histories.get(key);
    if (history === undefined) this.#histories.set(key, (history = []));
    const operation: LockOperation = { op, call: this.#logicalTime++, returned: Infinity };
    history.push(operation);
    return operation;
  }

  /** Completes the operation; `op` includes the response. */
  completed(operation: LockOperation, op: LockOp): void {
    operation.op = op;
    operation.returned = this.#logicalTime++;
  }

  /** A refusal promises nothing and changes nothing. */
  refused(store: StoreId, record: RecordId, operation: LockOperation): void {
    const history = this.#histories.get(`${store} ${record}`)!;
    history.splice(history.indexOf(operation), 1);
  }

  /** A holder responds with a grant that it decided at `since`, with the view `statusOf`. */
  granted(
    holder: ObservedQueue,
    record: RecordId,
    by: PeerId,
    fence: number,
    since: number,
    statusOf: (peer: PeerId) => PeerStatus,
  ): void {
    this.grants++;
    const key = `${holder.store} ${record}`;
    const last = this.#lastGrants.get(key);
    if (last !== undefined && last.by !== by && !last.released) {
      const status = statusOf(last.by);
      const leftMs = leaseMs - (since - last.atMs);
      if (last.process !== holder) {
        if (suspectsRestoredOwner(status, since - holder.startedAt))
          this.#reassignedEarly.add(record);
      } else if (leftMs > 0.001) {
        this.#reassignedEarly.add(record);
        if (status !== 'suspected')
          this.violations.add(
            'S4',
            `${abbreviateId(record)}: granted to ${abbreviateId(by)} with ${leftMs.toFixed(0)} ms left of the lease of ${abbreviateId(last.by)}, who is not suspected`,
          );
      }
    }
    this.#lastGrants.set(key, { by, fence, atMs: since, released: false, process: holder });
    void this.storages
      .get(holder.store)
      ?.get('locks', record)
      .then((stored) => {
        const state = stored.ok ? (stored.value as { fence: number } | undefined) : undefined;
        const gone = state === undefined && !this.#storedAt.get(holder.store)?.has(record);
        if (!gone && (state === undefined || state.fence < fence))
          this.violations.add(
            'S4',
            `${abbreviateId(record)}: token ${fence} was granted before it was durable`,
          );
      });
  }

  /** A grant that could not be written leaves the lock free. */
  grantFailed(holder: ObservedQueue, record: RecordId): void {
    const last = this.#lastGrants.get(`${holder.store} ${record}`);
    if (last !== undefined) last.released = true;
  }

  renewed(holder: ObservedQueue, record: RecordId, fence: number, sinceMs: number): void {
    const last = this.#lastGrants.get(`${holder.store} ${record}`);
    if (last?.fence !== fence) return;
    last.atMs = last.process === holder ? Math.max(last.atMs, sinceMs) : sinceMs;
    last.process = holder;
  }

  released(holder: ObservedQueue, record: RecordId, by: PeerId, fence: number): void {
    const last = this.#lastGrants.get(`${holder.store} ${record}`);
    if (last !== undefined && last.by === by && last.fence === fence) last.released = true;
  }

  /** The stored records, each with the holders that currently store it. */
  storedRecords(): { id: RecordId; holders: readonly StoreId[] }[] {
    return [...this.#records].map(([id, { holders }]) => ({
      id,
      holders: holders.filter((store) => this.#storedAt.get(store)?.has(id) === true),
    }));
  }

  /**
   * A minimal majority of the holders of the `which`-th record that a majority stores. Empty if
   * there is no such record.
   */
  majorityOfSome(which: number): readonly StoreId[] {
    const stored = [...this.#records].filter(
      ([id, { holders }]) =>
        2 * holders.filter((store) => this.#storedAt.get(store)?.has(id)).length > holders.length,
    );
    if (stored.length === 0) return [];
    const [id, { holders }] = stored[which % stored.length]!;
    return holders
      .filter((store) => this.#storedAt.get(store)?.has(id))
      .slice(0, (holders.length >> 1) + 1);
  }

  /**
   * `by` considers itself the owner. No other tab may, and a majority must have granted the lock.
   */
  claimed(by: ObservedQueue, claim: Claim): void {
    this.claims++;
    const { record } = claim;
    for (const other of this.#queues) {
      if (other === by || !other.alive()) continue;
      const theirs = other.claims().find((one) => one.record === record);
      if (
        theirs !== undefined &&
        theirs.stopAt > other.clock.now() &&
        !this.#reassignedEarly.has(record)
      )
        this.violations.add(
          'S4',
          `${abbreviateId(record)}: owned by ${abbreviateId(other.peer)} and by ${abbreviateId(by.peer)} at once`,
        );
    }
    const label = this.#records.get(record);
    if (label === undefined) return;
    const granted = label.holders.filter((store) =>
      this.#histories
        .get(`${store} ${record}`)
        ?.some(({ op }) => op.kind === 'lock' && op.by === by.peer && op.fence !== null),
    ).length;
    if (2 * granted <= label.holders.length)
      this.violations.add(
        'S5',
        `${abbreviateId(record)}: ${abbreviateId(by.peer)} owns it with ${granted} of ${label.holders.length} holders`,
      );
  }

  /** Called when writes have reached a store. */
  written(store: StoreId, ops: readonly WriteOp[]): void {
    let stored = this.#storedAt.get(store);
    if (stored === undefined) this.#storedAt.set(store, (stored = new Set()));
    for (const op of ops) {
      if (op.table !== 'records') continue;
      if ('delete' in op) stored.delete(op.key as RecordId);
      else {
        stored.add(op.key as RecordId);
        this.#dropping.delete(`${store} ${op.key}`);
        this.#records.set(op.key as RecordId, decodeWire(op.value as Uint8Array) as RecordLabel);
      }
    }
    for (const record of deletedRecords(ops)) this.#dropped(store, record, true);
  }

  /**
   * A holder starts deleting records, and from now on responds as if they were gone. `written` sees
   * the deletion reach the store.
   */
  deleting(store: StoreId, ops: readonly WriteOp[]): void {
    for (const record of deletedRecords(ops)) {
      this.#dropping.add(`${store} ${record}`);
      this.#dropped(store, record, false);
    }
  }

  /**
   * The current owner according to this holder's grants and renewals since its last restart.
   * Undefined if the record is free or gone.
   */
  ownerAt(
    holder: ObservedQueue,
    record: RecordId,
  ): { readonly by: PeerId; readonly fence: number } | undefined {
    const key = `${holder.store} ${record}`;
    const last = this.#lastGrants.get(key);
    const keeps =
      this.#storedAt.get(holder.store)?.has(record) === true && !this.#dropping.has(key);
    return keeps && last?.process === holder && !last.released
      ? { by: last.by, fence: last.fence }
      : undefined;
  }

  /**
   * A holder ended a record for `by`. The history cannot check this, because a holder may drop a
   * record for its own reasons, which explains any end.
   */
  endedBy(
    holder: ObservedQueue,
    record: RecordId,
    by: PeerId,
    fence: number,
    owner: { readonly by: PeerId; readonly fence: number } | undefined,
  ): void {
    if (owner === undefined || (owner.by === by && owner.fence === fence)) return;
    this.violations.add(
      'S3',
      `${abbreviateId(record)}: ended at ${abbreviateId(holder.store)} by ${abbreviateId(by)} with ${fence}, while ${abbreviateId(owner.by)} had it with ${owner.fence}`,
    );
  }

  #dropped(store: StoreId, record: RecordId, lockGone: boolean): void {
    const op: LockOp = { kind: 'dropped', lockGone };
    this.completed(this.invoked(store, record, op), op);
  }

  /**
   * An append was acknowledged, so a majority of the holders must store it durably or have seen it
   * end.
   */
  appended(
    lineage: string,
    acknowledged: number,
    ranges: readonly (readonly [number, number])[],
  ): void {
    const records = [...this.#records].filter(([, record]) => record.lineage === lineage);
    for (const [first, end] of ranges) {
      const found = records.find(([, { range }]) => range[0] === first && range[1] === end);
      if (found === undefined) {
        this.violations.add(
          'S4',
          `an append of [${first}, ${end}) was acknowledged by ${acknowledged} and is in no store`,
        );
        continue;
      }
      const [id, { holders }] = found;
      const ever = holders.filter(
        (store) => this.#storedAt.get(store)?.has(id) === true || this.#ended(store, id),
      ).length;
      if (2 * ever <= holders.length)
        this.violations.add(
          'S4',
          `${abbreviateId(id)}: acknowledged by ${acknowledged}, kept by ${ever} of ${holders.length} holders`,
        );
    }
  }

  #ended(store: StoreId, record: RecordId): boolean {
    return (
      this.#histories
        .get(`${store} ${record}`)
        ?.some(({ op }) => op.kind === 'dropped' || op.kind === 'end') === true
    );
  }

  /** Checks that every history is linearizable and that any two quorums of a record intersect. */
  finish(): void {
    for (const [id, { holders, k }] of this.#records) {
      if (new Set(holders).size !== holders.length || k > holders.length)
        this.violations.add(
          'S5',
          `${abbreviateId(id)}: its holders are not distinct, or fewer than its slices`,
        );
    }
    for (const [key, history] of this.#histories) {
      const verdict = checkLinearizable(lockModel, history);
      if (verdict.kind !== 'violated') continue;
      const [store = '', record = ''] = key.split(' ');
      const show = (ops: readonly LockOp[]) =>
        ops
          .slice(-3)
          .map((op) => JSON.stringify(op))
          .join(' ');
      const superseded = verdict.stuck.some(({ kind }) => kind === 'end' || kind === 'renewed');
      this.violations.add(
        superseded ? 'S3' : 'S4',
        `${abbreviateId(record)} at ${abbreviateId(store)} is not linearizable: after ${show(verdict.explained)} stuck before ${show(verdict.stuck.slice(0, 3))}`,
      );
    }
  }
}

/**
 * Whether a restarted holder suspects the owner of a lease that still runs. Both the lease and the
 * owner's silence count from the restart (rules 4 and 15).
 */
const suspectsRestoredOwner = (status: PeerStatus, uptimeMs: number) =>
  uptimeMs < leaseMs &&
  (status === 'suspected' || (status === 'unknown' && uptimeMs >= suspectAfterMs));

const deletedRecords = (ops: readonly WriteOp[]) =>
  new Set(
    ops.flatMap((op) =>
      (op.table === 'records' || op.table === 'locks') && 'delete' in op
        ? [op.key as RecordId]
        : [],
    ),
  );

export const abbreviateId = (id: string) => id.slice(0, 6) + (id.includes('-') ? id.slice(-3) : '');
