// Stores the logs of all jobs that this tab knows, in memory and on disk. Nothing is held, folded
// or acknowledged before it is durable, except the work of transient jobs.
import { hexOf } from '../../../lib/bytes/bytes.ts';
import { countItems } from '../../../lib/collections/range-list.ts';
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import { type EventId, type IdentityId, type JobId, type PeerId } from '../../../lib/ids.ts';
import { failure, success, type Outcome } from '../../../lib/outcome.ts';
import { encodeWire } from '../../../lib/encoding/wire-codec.ts';
import {
  eventsPerExchangeMax,
  eventsPerLastSnapshotMin,
  eventsPerSnapshotMax,
  jobsMax,
  jobsInFlightPerIdentityMax,
  jobsPerIdentityMax,
  ledgerBytesMax,
  ledgerBytesPerIdentityMax,
} from '../../../limits.ts';
import type { Platform, WriteOp } from '../../../platform.ts';
import { isTransientEvent, type SignedEvent } from '../../../protocol/jobs/ledger-event.ts';
import type { SignedJob } from '../../../protocol/jobs/job-manifest.ts';
import {
  tooManyJobsMessage,
  tooManyActiveJobsMessage,
} from '../../../protocol/jobs/quota-messages.ts';
import { nothingDenied, type Denied } from '../../../protocol/operator/deny-list.ts';
import { noRestrictions, type Restrictions } from '../../../protocol/operator/restrictions.ts';
import type { Range } from '../../../protocol/schemas.ts';
import {
  jobDeletedReason,
  jobExpiredReason,
  isPastRetention,
  validateEvent,
  validateJob,
} from '../events/validation.ts';
import type { EventChunk } from '../events/event-table.ts';
import { JobLog, xorInto } from './job-log.ts';
import { unpackEvents } from '../events/packed-events.ts';
import { IdentityQuotas } from './identity-quotas.ts';
import { eventKey, loadLedger, snapshotKey, type StoredChunk } from './load-ledger.ts';
import {
  verifyEventSignature,
  idOfEvent,
  verifyJob,
  type VerifiedEvent,
  type VerifiedJob,
} from '../events/signatures.ts';
import { decodeEvent } from '../../../formats/signed-event.ts';
import type { Release } from '../../../protocol/objects/release.ts';
import { ReleaseIndex } from './release-index.ts';

export interface LedgerStoreListener {
  /** `decided` lists the newly decided ranges; `endedNow` is true if this change ended the job. */
  changed(log: JobLog, decided: readonly Range[], endedNow: boolean): void;
  /** The job was removed from this tab. */
  dropped(job: JobId): void;
}

/**
 * The number of events in a full snapshot, and the minimum for the last snapshot of an ended job.
 */
export interface SnapshotSizes {
  readonly whole: number;
  readonly last: number;
}

export interface StoredEvents {
  /** Events that are durable here, including duplicates. */
  readonly held: number;
  /** How many of them are new. */
  readonly fresh: number;
  readonly freshIds: readonly EventId[];
  readonly refused: readonly { readonly at: number; readonly why: string }[];
}

/**
 * Wall clocks usually differ by less than this, so a job may be dropped this much early if another
 * tab has dropped it.
 */
const clockSkewMsMax = 3_600_000;
/** Bounds the work of one compaction, so that it does not block the tab. */
const snapshotsPerPassMax = 8;

const unsignedReason = 'The event is not signed by its author.';

/** Why an event that was accepted is not here after all. */
export const jobDroppedReason = 'The job was removed while the event was being stored.';

export class LedgerStore {
  readonly #logs = new Map<JobId, JobLog>();
  readonly #jobsOf = new Map<IdentityId, number>();
  /** XOR of the ids of all jobs and events. */
  readonly #digest = new Uint8Array(32);
  readonly #quotas = new IdentityQuotas(ledgerBytesPerIdentityMax);
  /**
   * Jobs that were dropped or rejected as (nearly) expired, with the wall time. They are not
   * accepted again, and peers are notified.
   */
  readonly #expired = new Map<JobId, number>();
  readonly #releases = new ReleaseIndex();
  #sorted: JobId[] | undefined;
  #bytes = 0;
  #changes = 0;
  #denied: Denied = nothingDenied;
  #restrictions = noRestrictions;
  #compacting = false;

  constructor(
    private readonly platform: Platform,
    private readonly network: string,
    private readonly listener: LedgerStoreListener,
    private readonly snapshots: SnapshotSizes = {
      whole: eventsPerSnapshotMax,
      last: eventsPerLastSnapshotMin,
    },
  ) {}

  get(job: JobId): JobLog | undefined {
    return this.#logs.get(job);
  }

  get size(): number {
    return this.#logs.size;
  }

  /** The jobs, without the logs of their shards. */
  *logs(): Iterable<JobLog> {
    for (const log of this.#logs.values()) if (log.scope === undefined) yield log;
  }

  addShard(log: JobLog): void {
    this.#track(log, () => void this.#logs.set(log.id, log));
    this.#sorted = undefined;
  }

  dropShard(log: JobLog): Promise<void> {
    return this.#dropAll([log]);
  }

  /** A digest of all jobs and events: equal stores have equal digests. */
  get digest(): string {
    return hexOf(this.#digest);
  }

  /** Increases with every change. */
  get changes(): number {
    return this.#changes;
  }

  /** Jobs whose ids come after `after` and up to `until` (null: no limit), in ascending order. */
  between(after: JobId | null, until: JobId | null): JobLog[] {
    return this.#scan(
      (id) => after === null || id > after,
      (id) => until === null || id <= until,
    );
  }

  /** Jobs whose ids begin with `prefix`, in ascending order. */
  withPrefix(prefix: string): JobLog[] {
    return this.#scan(
      (id) => id >= prefix,
      (id) => id.startsWith(prefix),
    );
  }

  /**
   * Jobs from the first id that satisfies `hasStarted`, while ids are `within`. Denied jobs are
   * hidden from peers, so they are skipped.
   */
  #scan(hasStarted: (id: JobId) => boolean, within: (id: JobId) => boolean): JobLog[] {
    this.#sorted ??= [...this.#logs.keys()].toSorted();
    let low = 0;
    let high = this.#sorted.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (hasStarted(this.#sorted[middle]!)) high = middle;
      else low = middle + 1;
    }
    const logs: JobLog[] = [];
    for (let i = low; i < this.#sorted.length; i++) {
      const id = this.#sorted[i]!;
      if (!within(id)) break;
      const log = this.#logs.get(id)!;
      if (log.denial === undefined) logs.push(log);
    }
    return logs;
  }

  /** Whether the job was recently dropped as (nearly) expired. */
  isExpired(job: JobId): boolean {
    return this.#expired.has(job);
  }

  /**
   * Recently dropped jobs whose ids come after `after` and up to `until` (null: no limit), the
   * latest first.
   */
  expiredBetween(after: JobId | null, until: JobId | null): JobId[] {
    return [...this.#expired.keys()]
      .toReversed()
      .filter((id) => (after === null || id > after) && (until === null || id <= until));
  }

  /**
   * Drops the jobs that a peer has dropped, if they expire soon anyway. Wall clocks differ, and
   * anti-entropy would not converge while only one tab has a job.
   */
  dropEarly(jobs: readonly JobId[]): Promise<void> {
    const soonMs = this.platform.clock.wall() + clockSkewMsMax;
    return this.#dropAll(
      jobs
        .flatMap((id) => this.#logs.get(id) ?? [])
        .filter((log) => isPastRetention(log.manifest, soonMs)),
    );
  }

  /** Loads and folds the stored jobs. Faults: 'storage'. */
  load(): Promise<Outcome<void>> {
    return loadLedger(this.platform, this.network, (job, chunks) =>
      this.restore(this.#createLog(job), chunks),
    );
  }

  /** Folds events that were read from disk. */
  restore(log: JobLog, chunks: readonly StoredChunk[]): void {
    for (const { key, loose, events } of chunks) {
      if (!loose) log.snapshots.push(key);
      for (const event of events) this.#add(log, event, loose);
    }
    if (log.ended) log.endedAt = log.latestAt;
    this.#purgeIfCancelled(log);
  }

  /**
   * Verifies and stores a job from a peer. Idempotent. Faults: 'refused', 'malformed',
   * 'overloaded', 'storage'.
   */
  async storeJob(signed: SignedJob): Promise<Outcome<JobLog>> {
    const opened = await verifyJob(this.platform, signed);
    return opened.ok ? this.storeVerifiedJob(opened.value) : opened;
  }

  /**
   * Why this submitter may not submit another job; undefined if they may. Does not apply to jobs
   * that other members forward.
   */
  submitLimitError(submitter: IdentityId): string | undefined {
    if ((this.#jobsOf.get(submitter) ?? 0) < jobsInFlightPerIdentityMax) return undefined;
    let inFlight = 0;
    for (const { manifest, ended } of this.logs())
      if (manifest.submitter === submitter && !ended) inFlight++;
    return inFlight < jobsInFlightPerIdentityMax ? undefined : tooManyActiveJobsMessage;
  }

  async storeVerifiedJob(job: VerifiedJob): Promise<Outcome<JobLog>> {
    const existing = this.#logs.get(job.id);
    if (existing !== undefined) return success(existing);
    const refusal =
      validateJob(job.manifest, this.network, this.platform.clock.wall()) ??
      (this.#releases.of(job.manifest)?.state === 'deleted' ? jobDeletedReason : undefined) ??
      (this.#expired.has(job.id) ? jobExpiredReason : undefined) ??
      this.#denied.jobDenial(factsOf(job));
    if (refusal === jobExpiredReason) this.#markExpired(job.id);
    if (refusal !== undefined) return failure('refused', refusal);
    if (this.#logs.size >= jobsMax)
      return failure('overloaded', `This tab has reached its limit of ${jobsMax} jobs.`);
    if ((this.#jobsOf.get(job.manifest.submitter) ?? 0) >= jobsPerIdentityMax) {
      return failure('overloaded', tooManyJobsMessage);
    }
    const written = await this.platform.storage.write([
      { table: 'jobs', key: job.id, value: encodeWire(job.signed) },
    ]);
    if (!written.ok) return written;
    // Two members may have sent it concurrently.
    const again = this.#logs.get(job.id);
    if (again !== undefined) return success(again);
    const log = this.#createLog(job);
    if (log.fold.ended) log.endedAt = this.platform.clock.wall();
    this.listener.changed(log, [], log.fold.ended);
    return success(log);
  }

  /**
   * Stores the events that `from` has sent, the packed ones last. Logs a warning if it sent
   * unsigned events. Faults: 'malformed', 'storage'.
   */
  async storeChunk(
    log: JobLog,
    { events, packed }: EventChunk,
    from: PeerId,
  ): Promise<Outcome<StoredEvents>> {
    const opened =
      packed === undefined ? [] : unpackEvents(log.id, packed)?.map(({ signed }) => signed);
    if (opened === undefined || events.length + opened.length > eventsPerExchangeMax) {
      this.platform.report('warning', `${from} sent malformed packed events.`, log.id);
      return failure('malformed', 'The packed events are malformed.');
    }
    const stored = await this.storeEvents(log, [...events, ...opened]);
    const forged = stored.ok
      ? stored.value.refused.filter(({ why }) => why === unsignedReason).length
      : 0;
    if (forged > 0)
      this.platform.report(
        'warning',
        `${from} sent events with invalid signatures: ${forged}.`,
        log.id,
      );
    return stored;
  }

  /**
   * Parses and validates events from a member, verifies each signature once, writes them in one
   * batch and folds them. Faults: 'storage'.
   */
  async storeEvents(log: JobLog, list: readonly SignedEvent[]): Promise<Outcome<StoredEvents>> {
    const refused: { at: number; why: string }[] = [];
    const fresh = new Map<EventId, VerifiedEvent & { at: number }>();
    let held = 0;
    await Promise.all(
      list.map(async (signed, at) => {
        const id = await idOfEvent(this.platform, signed);
        if (log.has(id)) {
          held++;
          return;
        }
        const event = decodeEvent(signed);
        const reason =
          event === undefined
            ? 'The event is malformed.'
            : (validateEvent(event, log.id, log.manifest) ??
              log.rejectionOf(event) ??
              this.quotaError(event.identity, signed.bytes.length) ??
              (await this.#unsigned(event, signed)));
        if (reason !== undefined) refused.push({ at, why: reason });
        else fresh.set(id, { id, event: event!, signed, at });
      }),
    );
    if (fresh.size === 0) return success({ held, fresh: 0, freshIds: [], refused });
    const stored = await this.storeVerifiedEvents(log, [...fresh.values()]);
    for (const [id, { at, event }] of fresh) {
      if (!stored.ok || log.has(id)) continue;
      // The job was cancelled meanwhile. The sender must not count the event as stored.
      refused.push({ at, why: log.rejectionOf(event) ?? jobDroppedReason });
      fresh.delete(id);
    }
    return stored.ok
      ? success({
          held: held + stored.value,
          fresh: stored.value,
          freshIds: [...fresh.keys()],
          refused,
        })
      : stored;
  }

  /**
   * Writes verified events in one batch, then folds them. Returns their number. Faults: 'storage'.
   */
  async storeVerifiedEvents(
    log: JobLog,
    events: readonly VerifiedEvent[],
  ): Promise<Outcome<number>> {
    const ops = events.map(({ id, signed }): WriteOp => ({
      table: 'events',
      key: eventKey(log.id, id),
      value: encodeWire(signed),
    }));
    const transient = events.every(({ event }) => isTransientEvent(log.manifest, event.body));
    const written = await this.platform.storage.write(ops, { transient });
    if (!written.ok) return written;
    if (!this.#logs.has(log.id))
      void this.#delete(ops.map(({ table, key }) => ({ table, key, delete: true })));
    if (this.#logs.get(log.id) !== log) return failure('not-found', 'The job has expired.');
    if (log.fold.settings.cancelled) {
      // The job was cancelled while these were being written.
      const late = events.filter(({ event }) => event.body.kind !== 'setting');
      if (late.length > 0)
        void this.#delete(
          late.map(({ id }) => ({ table: 'events', key: eventKey(log.id, id), delete: true })),
        );
      events = events.filter(({ event }) => event.body.kind === 'setting');
    }
    const decided: Range[] = [];
    const wasEnded = log.ended;
    for (const event of events) {
      const ranges = this.#add(log, event)?.decided ?? [];
      decided.push(...ranges);
      const { at, body } = event.event;
      // Events from before this tab learned of the job say nothing about its current rate.
      if (at < log.knownSince || ranges.length === 0) continue;
      const tookMs = body.kind === 'computed' ? body.tookMs : 0;
      const isSharded = log.fold.leases.version > 0;
      log.rate.add(this.platform.clock.now(), countItems(ranges), isSharded ? undefined : tookMs);
    }
    const ended = log.ended;
    if (ended !== wasEnded) log.endedAt = ended ? log.latestAt : null;
    this.#purgeIfCancelled(log);
    this.listener.changed(log, decided, ended && !wasEnded);
    return success(events.length);
  }

  /**
   * Drops expired jobs and packs new events into snapshots. Called periodically; concurrent calls
   * are skipped.
   */
  async compact(): Promise<void> {
    if (this.#compacting) return;
    this.#compacting = true;
    try {
      await this.#dropExpired();
      await this.#takeSnapshots();
    } finally {
      this.#compacting = false;
    }
  }

  /**
   * Takes a snapshot when there are enough events for a full one, and of the remainder when a job
   * has ended. A snapshot replaces its events in one write, so a crash leaves one or the other.
   */
  async #takeSnapshots(): Promise<void> {
    let left = snapshotsPerPassMax;
    for (const log of [...this.#logs.values()]) {
      while (
        left > 0 &&
        log.looseCount >= (log.fold.ended ? this.snapshots.last : this.snapshots.whole)
      ) {
        left--;
        if (!(await this.#takeSnapshot(log))) return;
      }
    }
  }

  async #takeSnapshot(log: JobLog): Promise<boolean> {
    const { ids, chunk } = log.snapshot(this.snapshots.whole);
    const key = snapshotKey(log.id, hexOf(await this.platform.digest.sha256(chunk)));
    const written = await this.platform.storage.write([
      { table: 'events', key, value: chunk },
      ...ids.map((id): WriteOp => ({ table: 'events', key: eventKey(log.id, id), delete: true })),
    ]);
    if (!written.ok) return false;
    if (this.#logs.get(log.id) === log && !log.fold.settings.cancelled) {
      log.markPacked(ids.length);
      log.snapshots.push(key);
    }
    // The job was dropped in the meantime.
    else await this.#delete([{ table: 'events', key, delete: true }]);
    return true;
  }

  /** Drops jobs whose retention period after expiry has passed. */
  #dropExpired(): Promise<void> {
    const wallMs = this.platform.clock.wall();
    this.#releases.dropExpired(wallMs);
    for (const [id, atMs] of this.#expired)
      if (Math.abs(wallMs - atMs) > 2 * clockSkewMsMax) this.#expired.delete(id);
    return this.#dropAll(
      [...this.#logs.values()].filter((log) => isPastRetention(log.manifest, wallMs)),
    );
  }

  /**
   * Applies the operator's deny list: denied jobs are dropped, and no longer accepted or forwarded.
   * Jobs of `own` stay, so that their submitter sees the reason and gets them back if they are
   * allowed again. Returns the dropped jobs.
   */
  async deny(denied: Denied, own: IdentityId): Promise<readonly JobLog[]> {
    this.#denied = denied;
    const gone: JobLog[] = [];
    for (const log of this.logs()) {
      const reason = denied.jobDenial(factsOf(log));
      if (reason === log.denial) continue;
      this.#track(log, () => (log.denial = reason));
      if (reason !== undefined && log.manifest.submitter !== own) gone.push(log);
      log.endedAt = log.ended ? (log.endedAt ?? this.platform.clock.wall()) : null;
      // Report the end before the job disappears, so that running parts stop.
      this.listener.changed(log, [], reason !== undefined);
    }
    await this.#dropAll(gone);
    return gone;
  }

  /** Applies releases, and returns the jobs that they have changed. Deleted ones are dropped. */
  async release(releases: readonly Release[]): Promise<JobLog[]> {
    for (const release of releases) this.#releases.add(release);
    const changed = [...this.logs()].filter(
      (log) => log.release !== this.#releases.of(log.manifest),
    );
    for (const log of changed) {
      log.release = this.#releases.of(log.manifest);
      this.listener.changed(log, [], log.release?.state === 'deleted');
    }
    await this.#dropAll(changed.filter(({ release }) => release?.state === 'deleted'));
    return changed;
  }

  get restrictions(): Restrictions {
    return this.#restrictions;
  }

  /** Suspends the jobs that these restrictions hold back, and resumes the others. */
  restrict(restrictions: Restrictions): void {
    this.#restrictions = restrictions;
    for (const log of this.logs()) {
      const reason = restrictions.suspensionReason('submit', log.manifest.submitter, log.manifest);
      if (reason === log.suspension) continue;
      this.#track(log, () => (log.suspension = reason));
      this.listener.changed(log, [], false);
    }
  }

  /**
   * Removes the jobs from memory synchronously, so that no reader sees a partial job, and then from
   * disk.
   */
  async #dropAll(which: readonly JobLog[]): Promise<void> {
    const gone = which.filter((log) => this.#logs.get(log.id) === log);
    for (const log of gone) this.#evict(log);
    for (const { id } of gone) {
      // The operator has allowed it again in the meantime.
      if (this.#logs.has(id)) continue;
      const keys = await this.platform.storage.keys('events', eventKey(id, ''));
      const ops: WriteOp[] = (keys.ok ? keys.value : []).map((key) => ({
        table: 'events',
        key,
        delete: true,
      }));
      await this.#delete([...ops, { table: 'jobs', key: id, delete: true }]);
    }
  }

  #evict(log: JobLog): void {
    for (const [identity, bytes] of log.bytesByIdentity()) this.#quotas.charge(identity, -bytes);
    this.#track(log, () => {
      this.#logs.delete(log.id);
      this.#sorted = undefined;
    });
    const { submitter } = log.manifest;
    if (log.scope === undefined)
      this.#jobsOf.set(submitter, (this.#jobsOf.get(submitter) ?? 1) - 1);
    this.listener.dropped(log.id);
    if (isPastRetention(log.manifest, this.platform.clock.wall() + clockSkewMsMax))
      this.#markExpired(log.id);
  }

  #markExpired(id: JobId): void {
    this.#expired.delete(id);
    this.#expired.set(id, this.platform.clock.wall());
    evictOldest(this.#expired, jobsMax);
  }

  #createLog(job: VerifiedJob): JobLog {
    const log = new JobLog(job, this.platform.clock.wall());
    log.release = this.#releases.of(job.manifest);
    log.suspension = this.#restrictions.suspensionReason(
      'submit',
      job.manifest.submitter,
      job.manifest,
    );
    this.#track(log, () => void this.#logs.set(job.id, log));
    this.#sorted = undefined;
    this.#jobsOf.set(job.manifest.submitter, (this.#jobsOf.get(job.manifest.submitter) ?? 0) + 1);
    return log;
  }

  /** Runs `change` and updates the digest and byte total. */
  #track<T>(log: JobLog, change: () => T): T {
    const count = (sign: 1 | -1) => {
      if (this.#logs.get(log.id) !== log) return;
      // A denied job is held only for its submitter, and hidden from peers.
      if (log.denial === undefined) {
        xorInto(this.#digest, log.idBytes);
        xorInto(this.#digest, log.digestBytes);
      }
      this.#bytes += sign * log.bytes;
    };
    count(-1);
    const result = change();
    count(1);
    this.#changes++;
    return result;
  }

  #add(log: JobLog, event: VerifiedEvent, loose = true) {
    const before = log.bytes;
    // A returning submitter may accept results long after they were computed.
    if (event.event.body.kind !== 'accepted') log.latestAt = Math.max(log.latestAt, event.event.at);
    const added = this.#track(log, () => log.add(event, loose));
    this.#quotas.charge(event.event.identity, log.bytes - before);
    return added;
  }

  /** Why this tab cannot store `bytes` more of an identity's events; undefined if it can. */
  quotaError(identity: IdentityId, bytes: number): string | undefined {
    if (this.#bytes + bytes > ledgerBytesMax)
      return `This tab has reached its limit of ${ledgerBytesMax / 1024 / 1024} MiB of events.`;
    return this.#quotas.fits(identity, bytes)
      ? undefined
      : `This tab has reached its limit of ${ledgerBytesPerIdentityMax / 1024 / 1024} MiB of events per identity.`;
  }

  async #unsigned(event: VerifiedEvent['event'], signed: SignedEvent): Promise<string | undefined> {
    return (await verifyEventSignature(this.platform, event, signed)) ? undefined : unsignedReason;
  }

  #purgeIfCancelled(log: JobLog): void {
    if (!log.fold.settings.cancelled) return;
    for (const [identity, bytes] of log.bytesByIdentity()) this.#quotas.charge(identity, -bytes);
    const gone = this.#track(log, () => log.purgeCancelled());
    for (const [identity, bytes] of log.bytesByIdentity()) this.#quotas.charge(identity, bytes);
    const keys = [...gone.map((id) => eventKey(log.id, id)), ...log.snapshots.splice(0)];
    if (keys.length > 0)
      void this.#delete(keys.map((key) => ({ table: 'events', key, delete: true })));
  }

  async #delete(ops: readonly WriteOp[]): Promise<void> {
    const written = await this.platform.storage.write(ops);
    if (!written.ok)
      this.platform.report(
        'warning',
        'Obsolete ledger events could not be deleted.',
        written.fault,
      );
  }
}

const factsOf = ({
  id,
  manifest: { codeHash, submitter },
}: Pick<VerifiedJob, 'id' | 'manifest'>) => ({ id, codeHash, submitter });
