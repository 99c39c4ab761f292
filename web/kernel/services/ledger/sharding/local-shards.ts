// Tracks the shards that this group computes. A shard has a log in the ledger store only while it
// has open items, so a donor's memory does not grow with the job.
import {
  convictedBy,
  sumEvidence,
  type Evidence,
} from '../../../../protocol/verification/liar-evidence.ts';
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { GroupId, IdentityId, JobId } from '../../../../lib/ids.ts';
import { countItems, intersect } from '../../../../lib/collections/range-list.ts';
import { encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import type { Platform } from '../../../../platform/ports.ts';
import { blocksContract, objectsDroppedMax } from '../../../../protocol/contracts/blocks.ts';
import { reportsMax } from '../../../../protocol/contracts/shards.ts';
import { type Shard } from '../../../../protocol/jobs/shard.ts';
import type { Bus } from '../../../../platform/service.ts';
import type { LedgerStore } from '../storage/ledger-store.ts';
import type { JobLog } from '../storage/job-log.ts';
import type { JobRoles } from '../job-roles.ts';
import { createShardLog, shardId } from './shard-log.ts';
import { loadEvents } from '../storage/load-ledger.ts';
import { isShardable } from '../../../../protocol/formats/job-rules.ts';
import { decodeStoredShard } from '../../../../protocol/formats/stored-shard.ts';
import { takesDeliveries } from '../../../../protocol/jobs/terminal-states.ts';

const prefix = 'shard/';
const tombstonesMax = 1_024;
/**
 * A reloaded tab is a group of its own until the directory places it, so another group's shard gets
 * a grace period.
 */
const foreignGraceMs = 60_000;

export interface LocalShard {
  readonly root: JobLog;
  readonly log: JobLog;
  shard: Shard;
  homes: GroupId[];
  confirmedAt: number;
}

export class LocalShards {
  readonly #shards = new Map<JobId, LocalShard>();
  /** Keeps a delayed update from reopening a closed shard. */
  readonly #tombstones = new Set<JobId>();
  readonly #versions = new WeakMap<JobLog, number>();
  /** Convictions and evidence from closed shards. */
  readonly #verdicts = new WeakMap<
    JobLog,
    { readonly convicted: IdentityId[]; readonly evidence: Evidence[] }
  >();

  constructor(
    private readonly platform: Platform,
    private readonly bus: Bus,
    private readonly store: LedgerStore,
    private readonly roles: JobRoles,
    private readonly onChange: (root: JobLog) => void,
    private readonly onClose: (root: JobLog, shard: JobLog) => void,
  ) {}

  async load(): Promise<void> {
    const entries = await this.platform.storage.entries('meta', prefix);
    for (const [, value] of entries.ok ? entries.value : []) {
      const stored = value instanceof Uint8Array ? decodeStoredShard(value) : undefined;
      const root = stored && this.store.index.get(stored.job);
      if (stored === undefined || root === undefined) continue;
      const { log } = this.#open(root, stored.shard, stored.homes);
      this.store.events.restore(log, await loadEvents(this.platform, log.id));
    }
  }

  of(root: JobLog): LocalShard[] {
    return [...this.#shards.values()].filter(
      (local) => local.root === root && this.roles.answersFor(local.shard.to),
    );
  }

  /**
   * The donors convicted by all evidence that this tab has for the job. This only bars them from
   * further parts: no fold depends on it.
   */
  convictedIn(root: JobLog): IdentityId[] {
    const { convicted, evidence } = this.#pooled(root, [
      root,
      ...this.of(root).map(({ log }) => log),
    ]);
    return [...new Set([...convicted, ...convictedBy(evidence)])];
  }

  #pooled(root: JobLog, logs: readonly JobLog[]) {
    const { convicted = [], evidence = [] } = this.#verdicts.get(root) ?? {};
    const votes = logs.flatMap(({ fold }) => fold.votes ?? []);
    return {
      convicted: [...new Set([...convicted, ...votes.flatMap((one) => one.convicted)])],
      evidence: sumEvidence([...evidence, ...votes.flatMap((one) => one.evidence())]),
    };
  }

  /** Counts changes to the job's shards here. */
  versionOf(root: JobLog): number {
    return this.#versions.get(root) ?? 0;
  }

  update(root: JobLog, homes: GroupId[], shards: readonly Shard[]): void {
    if (!isShardable(root.manifest) || !takesDeliveries(root)) return;
    for (const shard of shards) {
      const id = shardId(root.id, shard.lease);
      const existing = this.#shards.get(id);
      if (
        existing === undefined &&
        (root.ended || this.#tombstones.has(id) || this.#shards.size >= reportsMax)
      )
        continue;
      const local = existing ?? this.#open(root, { ...shard, open: shard.ranges }, homes);
      const open = intersect(local.shard.open, shard.open);
      const isSame = existing !== undefined && countItems(open) === countItems(local.shard.open);
      local.shard = { ...local.shard, open };
      local.homes = homes;
      local.confirmedAt = this.platform.clock.now();
      if (open.length === 0) this.#close(local);
      else if (!isSame) this.#save(local);
    }
  }

  isClosed(root: JobLog, { lease }: Shard): boolean {
    return !takesDeliveries(root) || this.#tombstones.has(shardId(root.id, lease));
  }

  /** Closes the shards of finished jobs, and those that this tab has carried into another group. */
  sweep(): void {
    for (const local of this.#shards.values()) {
      const { root, shard, confirmedAt } = local;
      const isForeign =
        !this.roles.answersFor(shard.to) &&
        this.platform.clock.now() - confirmedAt > foreignGraceMs;
      if (isForeign || !takesDeliveries(root) || this.store.index.get(root.id) !== root)
        this.#close(local);
    }
  }

  #open(root: JobLog, shard: Shard, homes: GroupId[]): LocalShard {
    const local = {
      root,
      log: createShardLog(root, shard),
      shard,
      homes,
      confirmedAt: this.platform.clock.now(),
    };
    this.#shards.set(local.log.id, local);
    this.store.addShard(local.log);
    return local;
  }

  /**
   * A failed write only costs this tab the shard's events after a reload, and the other members
   * have them too.
   */
  #save({ root, log, shard, homes }: LocalShard): void {
    void this.platform.storage.write([
      { table: 'meta', key: prefix + log.id, value: encodeWire({ job: root.id, homes, shard }) },
    ]);
    this.#changed(root);
  }

  #close({ root, log }: LocalShard): void {
    this.#shards.delete(log.id);
    this.onClose(root, log);
    this.#verdicts.set(root, this.#pooled(root, [log]));
    this.#tombstones.add(log.id);
    evictOldest(this.#tombstones, tombstonesMax);
    const results = [...log.computed()].map(({ event }) => ({
      id: event.body.result,
      by: event.identity,
    }));
    for (let at = 0; at < results.length; at += objectsDroppedMax)
      void this.bus.ask(blocksContract.dropBundled, {
        results: results.slice(at, at + objectsDroppedMax),
      });
    void this.store
      .dropShard(log)
      .then(() =>
        this.platform.storage.write([{ table: 'meta', key: prefix + log.id, delete: true }]),
      );
    this.#changed(root);
  }

  #changed(root: JobLog): void {
    this.#versions.set(root, this.versionOf(root) + 1);
    if (this.store.index.get(root.id) === root) this.onChange(root);
  }
}
