// Stores the logs of all jobs that this tab knows, in memory and on disk. Nothing is held, folded
// or acknowledged before it is durable, except the work of transient jobs. Finished jobs that
// nobody uses are archived: their logs leave memory, and `open` reads them again.
import { hexOf } from '../../../lib/bytes/bytes.ts';
import { countItems } from '../../../lib/collections/range-list.ts';
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import { type EventId, type IdentityId, type JobId, type PeerId } from '../../../lib/ids.ts';
import { failure, success, type Outcome } from '../../../lib/outcome.ts';
import { encodeWire } from '../../../lib/encoding/wire-codec.ts';
import {
  archiveAfterMs,
  eventsPerExchangeMax,
  eventsPerLastSnapshotMin,
  eventsPerSnapshotMax,
  jobsMax,
  jobsInFlightPerIdentityMax,
  recentJobsMax,
} from '../../../limits.ts';
import type { Platform, WriteOp } from '../../../platform.ts';
import { isTransientEvent, type SignedEvent } from '../../../protocol/jobs/ledger-event.ts';
import type { SignedJob } from '../../../protocol/jobs/job-manifest.ts';
import { tooManyActiveJobsMessage } from '../../../protocol/jobs/quota-messages.ts';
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
import { LedgerQuotas, makesRoom, nextVictim, type Shortage } from './ledger-quotas.ts';
import {
  eventKey,
  loadJob,
  loadLedger,
  snapshotKey,
  type StoredChunk,
  type StoredJob,
} from './load-ledger.ts';
import {
  verifyEventSignature,
  idOfEvent,
  verifyJob,
  type VerifiedEvent,
  type VerifiedJob,
} from '../events/signatures.ts';
import { decodeEvent } from '../../../formats/signed-event.ts';
import { isEvictable, type Release } from '../../../protocol/objects/release.ts';
import { ReleaseIndex } from './release-index.ts';
import { ArchivedJob, type HeldJob } from './archived-job.ts';
import type { JobSelection } from '../../../protocol/contracts/ledger.ts';

type DropCause = 'archived' | 'evicted' | 'removed';

export interface LedgerStoreListener {
  /** `decided` lists the newly decided ranges; `endedNow` is true if this change ended the job. */
  changed(log: JobLog, decided: readonly Range[], endedNow: boolean): void;
  /** The job has left memory and, unless it was archived, this tab. */
  dropped(job: HeldJob, cause: DropCause): void;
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

const jobEvictedReason = 'The job was removed to make room for other work.';
const unsignedReason = 'The event is not signed by its author.';

/** Why an event that was accepted is not here after all. */
export const jobDroppedReason = 'The job was removed while the event was being stored.';

export class LedgerStore {
  readonly #held = new Map<JobId, HeldJob>();
  /** Those that are in memory. */
  readonly #logs = new Map<JobId, JobLog>();
  readonly #opening = new Map<JobId, Promise<void>>();
  /** XOR of the ids of all jobs and events. */
  readonly #digest = new Uint8Array(32);
  readonly #quotas = new LedgerQuotas();
  /**
   * Jobs that were dropped or rejected as (nearly) expired, deleted or evicted, with the wall time.
   * They are not accepted again, and peers are notified.
   */
  readonly #tombstones = new Map<JobId, number>();
  readonly #releases = new ReleaseIndex();
  #sorted: JobId[] | undefined;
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

  /** The job's log, if it is in memory. */
  get(job: JobId): JobLog | undefined {
    return this.#logs.get(job);
  }

  held(job: JobId): HeldJob | undefined {
    return this.#held.get(job);
  }

  /** The job's log, from the archive if necessary. It stays in memory for a while. */
  async open(job: JobId): Promise<JobLog | undefined> {
    const held = this.#held.get(job);
    if (held instanceof ArchivedJob) {
      if (!this.#opening.has(job))
        this.#opening.set(
          job,
          this.#unarchive(held).finally(() => this.#opening.delete(job)),
        );
      await this.#opening.get(job);
    }
    const log = this.#logs.get(job);
    if (log !== undefined) log.usedAt = this.platform.clock.now();
    return log;
  }

  /** Like `open`, but only for reading: an archived job stays archived. */
  async peek(job: JobId): Promise<JobLog | undefined> {
    const held = this.#held.get(job);
    if (!(held instanceof ArchivedJob)) return held;
    const log = await this.#read(held);
    // If events are damaged, the record must stop claiming them.
    return log === undefined || log.digest === held.digest ? log : this.open(job);
  }

  get size(): number {
    return this.#held.size;
  }

  /** The jobs in memory, without the logs of their shards. */
  *logs(): Iterable<JobLog> {
    for (const log of this.#logs.values()) if (log.scope === undefined) yield log;
  }

  /** Jobs, whether archived or not. */
  select({ job, submitter, unfinished }: JobSelection = {}): HeldJob[] {
    const among: HeldJob[] =
      job === undefined
        ? [...(unfinished ? this.#logs : this.#held).values()]
        : [this.#held.get(job) ?? []].flat();
    return among.filter(
      (held) =>
        held.scope === undefined &&
        (submitter === undefined || held.manifest.submitter === submitter) &&
        !(unfinished && held.ended),
    );
  }

  /** The finished jobs in memory, the most recently used first. */
  finishedLogs(): JobLog[] {
    return [...this.logs()]
      .filter(({ ended, denial }) => ended && denial === undefined)
      .toSorted((a, b) => b.usedAt - a.usedAt || b.latestAt - a.latestAt);
  }

  addShard(log: JobLog): void {
    this.#put(log.id, log);
  }

  dropShard(log: JobLog): Promise<void> {
    return this.#dropAll([log]);
  }

  /** A digest of all jobs and events: equal stores have equal digests. */
  get digest(): string {
    return hexOf(this.#digest);
  }

  /** The same for the unfinished jobs and their shards. */
  get unfinishedDigest(): string {
    const digest = new Uint8Array(32);
    for (const log of this.#logs.values()) if (isUnfinished(log)) toggleIn(digest, log);
    return hexOf(digest);
  }

  /** Increases with every change. */
  get changes(): number {
    return this.#changes;
  }

  /** Jobs whose ids come after `after` and up to `until` (null: no limit), in ascending order. */
  between(after: JobId | null, until: JobId | null): HeldJob[] {
    return this.#scan(
      (id) => after === null || id > after,
      (id) => until === null || id <= until,
    );
  }

  /** Jobs whose ids begin with `prefix`, in ascending order. */
  withPrefix(prefix: string): HeldJob[] {
    return this.#scan(
      (id) => id >= prefix,
      (id) => id.startsWith(prefix),
    );
  }

  /**
   * Jobs from the first id that satisfies `hasStarted`, while ids are `within`. Denied jobs are
   * hidden from peers, so they are skipped.
   */
  #scan(hasStarted: (id: JobId) => boolean, within: (id: JobId) => boolean): HeldJob[] {
    this.#sorted ??= [...this.#held.keys()].toSorted();
    let low = 0;
    let high = this.#sorted.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (hasStarted(this.#sorted[middle]!)) high = middle;
      else low = middle + 1;
    }
    const logs: HeldJob[] = [];
    for (let i = low; i < this.#sorted.length; i++) {
      const id = this.#sorted[i]!;
      if (!within(id)) break;
      const log = this.#held.get(id)!;
      if (log.denial === undefined) logs.push(log);
    }
    return logs;
  }

  /** Whether the job was recently dropped for good. */
  isOver(job: JobId): boolean {
    return this.#tombstones.has(job);
  }

  /**
   * Recently dropped jobs whose ids come after `after` and up to `until` (null: no limit), the
   * latest first.
   */
  overBetween(after: JobId | null, until: JobId | null): JobId[] {
    return [...this.#tombstones.keys()]
      .toReversed()
      .filter((id) => (after === null || id > after) && (until === null || id <= until));
  }

  /**
   * Drops the jobs that a peer has dropped, if they expire soon anyway or may make room. Clocks and
   * quotas differ, and anti-entropy would not converge while only one tab has a job.
   */
  async dropEarly(jobs: readonly JobId[]): Promise<void> {
    const held = jobs.flatMap((id) => this.#held.get(id) ?? []);
    const wallMs = this.platform.clock.wall();
    await Promise.all([
      this.#dropAll(held.filter((job) => this.#expiresSoon(job))),
      this.#dropAll(
        // A peer's word alone must not remove a job from a tab that has room.
        held.filter((job) => makesRoom(job, wallMs) && this.#quotas.isTightFor(job)),
        'evicted',
      ),
    ]);
  }

  /** Loads the stored jobs, and folds those that are not archived or are wanted. Faults: 'storage'. */
  async load(isWanted: (job: ArchivedJob) => boolean = () => false): Promise<Outcome<void>> {
    const archive = await ArchivedJob.loadAll(this.platform.storage, this.network);
    const archived = new Set(archive.map(({ id }) => id));
    for (const job of archive) if (!isWanted(job)) this.#put(job.id, job);
    return loadLedger(this.platform, this.network, new Set(this.#held.keys()), (stored) => {
      const log = this.#fold(stored);
      log.isArchived = archived.has(log.id);
      this.#put(log.id, log);
    });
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

  #fold({ job, chunks }: StoredJob): JobLog {
    const log = this.#createLog(job);
    this.restore(log, chunks);
    return log;
  }

  /** A damaged job is forgotten, so that members send it again. */
  async #read(job: ArchivedJob): Promise<JobLog | undefined> {
    const stored = await loadJob(this.platform, this.network, job.id);
    if (!stored.ok) return undefined;
    if (stored.value === undefined) await this.#dropAll([job]);
    return stored.value && this.#fold(stored.value);
  }

  async #unarchive(job: ArchivedJob): Promise<void> {
    const log = await this.#read(job);
    if (log === undefined || this.#held.get(job.id) !== job) return;
    log.isArchived = true;
    this.#put(log.id, log);
    this.listener.changed(log, [], false);
  }

  /** Archives the finished jobs that have been unused for longest, except those that are needed. */
  async archive(isNeeded: (log: JobLog) => boolean): Promise<void> {
    const { clock, storage } = this.platform;
    const isIdle = (log: JobLog) =>
      this.#logs.get(log.id) === log &&
      clock.now() - log.usedAt >= archiveAfterMs &&
      log.pendingWrites === 0 &&
      log.denial === undefined &&
      !this.#needsSnapshot(log) &&
      !isNeeded(log);
    const due = this.finishedLogs()
      .slice(recentJobsMax)
      .filter(isIdle)
      .map((log) => ({ log, job: ArchivedJob.of(log) }));
    const ops = due.flatMap(({ log, job }) => (log.isArchived ? [] : [job.insertion()]));
    // From here on, writing an event deletes the record. If this write fails, the next start is
    // merely slower.
    for (const { log } of due) log.isArchived = true;
    if (ops.length > 0) await storage.write(ops);
    for (const { log, job } of due) {
      if (!isIdle(log) || log.digest !== job.digest) continue;
      this.#put(job.id, job);
      this.listener.dropped(log, 'archived');
    }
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
    const wallMs = this.platform.clock.wall();
    const inFlight = this.select({ submitter, unfinished: true }).filter(
      (job) => !makesRoom(job, wallMs),
    );
    return inFlight.length < jobsInFlightPerIdentityMax ? undefined : tooManyActiveJobsMessage;
  }

  /** The jobs of which one must go before the submitter can have another; none if it fits. */
  rivalsOf(submitter: IdentityId): HeldJob[] {
    const shortage = this.#quotas.forJob(submitter);
    return shortage === undefined ? [] : this.select().filter(shortage.isEasedBy);
  }

  /** Decides whether a new job may be stored, and makes room for it. */
  #admit(job: VerifiedJob): Outcome<void> {
    const { id, manifest } = job;
    const wallMs = this.platform.clock.wall();
    const offered = { id, manifest, release: this.#releases.of(manifest) };
    const refuseForGood = (reason: string) => {
      this.#addTombstone(id);
      return failure('refused', reason);
    };
    const refusal =
      validateJob(manifest, this.network, wallMs) ?? this.#denied.jobDenial(factsOf(job));
    if (refusal === jobExpiredReason) return refuseForGood(refusal);
    if (refusal !== undefined) return failure('refused', refusal);
    if (offered.release?.state === 'deleted') return refuseForGood(jobDeletedReason);
    if (this.#tombstones.has(id))
      return refuseForGood(this.#expiresSoon(job) ? jobExpiredReason : jobEvictedReason);
    // An evictable job competes with the others in one order, so that all members keep the same.
    const preferred = makesRoom(offered, wallMs) ? undefined : manifest.submitter;
    for (;;) {
      const shortage = this.#quotas.forJob(manifest.submitter);
      if (shortage === undefined) return success(undefined);
      const victim = nextVictim([offered, ...this.rivalsOf(manifest.submitter)], wallMs, preferred);
      if (victim === undefined) return failure('overloaded', shortage.message);
      if (victim === offered) return refuseForGood(jobEvictedReason);
      void this.#dropAll([this.#held.get(victim.id)!], 'evicted');
    }
  }

  async storeVerifiedJob(job: VerifiedJob): Promise<Outcome<JobLog>> {
    if (this.#held.has(job.id)) {
      const existing = await this.open(job.id);
      return existing === undefined
        ? failure('storage', 'The stored job could not be read.')
        : success(existing);
    }
    const admitted = this.#admit(job);
    if (!admitted.ok) return admitted;
    const written = await this.platform.storage.write([
      { table: 'jobs', key: job.id, value: encodeWire(job.signed) },
    ]);
    if (!written.ok) return written;
    // Meanwhile another member may have sent it, or a release, or a job that took its place.
    if (this.#held.has(job.id)) return this.storeVerifiedJob(job);
    const confirmed = this.#admit(job);
    if (!confirmed.ok) {
      await this.#delete([{ table: 'jobs', key: job.id, delete: true }]);
      return confirmed;
    }
    const log = this.#createLog(job);
    this.#put(log.id, log);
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
              this.quotaError(log, event.identity, signed.bytes.length) ??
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
    if (this.#logs.get(log.id) !== log) return failure('not-found', jobDroppedReason);
    for (const { event, signed } of events)
      this.#makeRoom(log, event.identity, signed.bytes.length);
    const ops = events.map(({ id, signed }): WriteOp => ({
      table: 'events',
      key: eventKey(log.id, id),
      value: encodeWire(signed),
    }));
    const transient = events.every(({ event }) => isTransientEvent(log.manifest, event.body));
    const outdated = log.isArchived ? [ArchivedJob.deletion(log.id)] : [];
    log.pendingWrites++;
    const written = await this.platform.storage.write([...ops, ...outdated], { transient });
    log.pendingWrites--;
    if (!written.ok) return written;
    log.isArchived = false;
    log.usedAt = this.platform.clock.now();
    if (!this.#held.has(log.id))
      void this.#delete(ops.map(({ table, key }) => ({ table, key, delete: true })));
    if (this.#logs.get(log.id) !== log) return failure('not-found', jobDroppedReason);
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
      while (left > 0 && this.#needsSnapshot(log)) {
        left--;
        if (!(await this.#takeSnapshot(log))) return;
      }
    }
  }

  #needsSnapshot(log: JobLog): boolean {
    return log.looseCount >= (log.fold.ended ? this.snapshots.last : this.snapshots.whole);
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
    for (const [id, atMs] of this.#tombstones)
      if (Math.abs(wallMs - atMs) > 2 * clockSkewMsMax) this.#tombstones.delete(id);
    return this.#dropAll(
      [...this.#held.values()].filter((job) => isPastRetention(job.manifest, wallMs)),
    );
  }

  /**
   * Applies the operator's deny list: denied jobs are dropped, and no longer accepted or forwarded.
   * Jobs of `own` stay, so that their submitter sees the reason and gets them back if they are
   * allowed again. Returns the dropped jobs.
   */
  async deny(denied: Denied, own: IdentityId): Promise<readonly JobLog[]> {
    this.#denied = denied;
    for (const job of this.select())
      if (job instanceof ArchivedJob && denied.jobDenial(factsOf(job)) !== undefined)
        await this.open(job.id);
    const gone: JobLog[] = [];
    for (const log of this.logs()) {
      const reason = this.#denied.jobDenial(factsOf(log));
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

  /** Applies releases, and returns the logs that they have changed. Deleted jobs are dropped. */
  async release(releases: readonly Release[]): Promise<JobLog[]> {
    const news = releases.filter((release) => this.#releases.add(release));
    // An evicted job is welcome again once its submitter has retried it.
    for (const release of news)
      if (release.job && !isEvictable(release, this.platform.clock.wall()))
        this.#tombstones.delete(release.job);
    const subjects = new Set(news.map(({ subject }) => subject));
    const changed: JobLog[] = [];
    for (const { id, manifest } of this.select().filter((job) =>
      subjects.has(job.manifest.nonce),
    )) {
      // Its log names the objects to delete, and the donors to credit.
      if (this.#releases.of(manifest)?.state === 'deleted') await this.open(id);
      const job = this.#held.get(id);
      if (job === undefined) continue;
      const wasEnded = job.ended;
      job.release = this.#releases.of(manifest);
      if (job instanceof JobLog) {
        if (job.ended) job.endedAt ??= this.platform.clock.wall();
        this.listener.changed(job, [], job.ended && !wasEnded);
        changed.push(job);
      }
      if (job.release?.state === 'deleted') void this.#dropAll([job]);
    }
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
  async #dropAll(which: readonly HeldJob[], cause: DropCause = 'removed'): Promise<void> {
    const gone = [...new Set(which)].filter((job) => this.#held.get(job.id) === job);
    for (const job of gone) {
      this.#put(job.id, undefined);
      if (cause === 'evicted' || job.release?.state === 'deleted' || this.#expiresSoon(job))
        this.#addTombstone(job.id);
      this.listener.dropped(job, cause);
    }
    for (const { id } of gone) {
      // The operator has allowed it again in the meantime.
      if (this.#held.has(id)) continue;
      const keys = await this.platform.storage.keys('events', eventKey(id, ''));
      const ops: WriteOp[] = (keys.ok ? keys.value : []).map((key) => ({
        table: 'events',
        key,
        delete: true,
      }));
      await this.#delete([
        ...ops,
        { table: 'jobs', key: id, delete: true },
        ArchivedJob.deletion(id),
      ]);
    }
  }

  /** Adds, replaces or removes a job, and keeps the digest and the quotas in step. */
  #put(id: JobId, job: HeldJob | undefined): void {
    const before = this.#held.get(id);
    if (before !== undefined) {
      toggleIn(this.#digest, before);
      this.#quotas.count(before, -1);
    }
    if (job === undefined) this.#held.delete(id);
    else {
      if (job.scope === undefined) job.release = this.#releases.of(job.manifest);
      this.#held.set(id, job);
      toggleIn(this.#digest, job);
      this.#quotas.count(job, 1);
    }
    if (job instanceof JobLog) this.#logs.set(id, job);
    else this.#logs.delete(id);
    if (before === undefined || job === undefined) this.#sorted = undefined;
    this.#changes++;
  }

  #expiresSoon({ manifest }: Pick<HeldJob, 'manifest'>): boolean {
    return isPastRetention(manifest, this.platform.clock.wall() + clockSkewMsMax);
  }

  #addTombstone(id: JobId): void {
    this.#tombstones.delete(id);
    this.#tombstones.set(id, this.platform.clock.wall());
    evictOldest(this.#tombstones, jobsMax);
  }

  #createLog(job: VerifiedJob): JobLog {
    const log = new JobLog(job, this.platform.clock.wall());
    log.usedAt = this.platform.clock.now();
    log.release = this.#releases.of(job.manifest);
    log.suspension = this.#restrictions.suspensionReason(
      'submit',
      job.manifest.submitter,
      job.manifest,
    );
    return log;
  }

  /** Runs `change` and updates the digest. */
  #track<T>(log: JobLog, change: () => T): T {
    if (this.#logs.get(log.id) !== log) return change();
    toggleIn(this.#digest, log);
    const result = change();
    toggleIn(this.#digest, log);
    this.#changes++;
    return result;
  }

  #add(log: JobLog, event: VerifiedEvent, loose = true) {
    const before = log.bytes;
    // A returning submitter may accept results long after they were computed.
    if (event.event.body.kind !== 'accepted') log.latestAt = Math.max(log.latestAt, event.event.at);
    const added = this.#track(log, () => log.add(event, loose));
    if (this.#logs.get(log.id) === log)
      this.#quotas.charge(log.manifest.submitter, event.event.identity, log.bytes - before);
    return added;
  }

  /** Why this tab can make no room for `bytes` more of an author's events; undefined if it can. */
  quotaError(log: JobLog, author: IdentityId, bytes: number): string | undefined {
    const shortage = this.#quotas.forEvents(log.manifest.submitter, author, bytes);
    return shortage && this.#victimFor(log, shortage) === undefined ? shortage.message : undefined;
  }

  #makeRoom(log: JobLog, author: IdentityId, bytes: number): void {
    for (;;) {
      const shortage = this.#quotas.forEvents(log.manifest.submitter, author, bytes);
      const victim = shortage && this.#victimFor(log, shortage);
      if (victim === undefined) return;
      void this.#dropAll([victim], 'evicted');
    }
  }

  #victimFor({ id, scope, manifest }: JobLog, { isEasedBy }: Shortage): HeldJob | undefined {
    const others = this.select().filter((job) => job.id !== (scope?.job ?? id) && isEasedBy(job));
    return nextVictim(others, this.platform.clock.wall(), manifest.submitter);
  }

  async #unsigned(event: VerifiedEvent['event'], signed: SignedEvent): Promise<string | undefined> {
    return (await verifyEventSignature(this.platform, event, signed)) ? undefined : unsignedReason;
  }

  #purgeIfCancelled(log: JobLog): void {
    if (!log.fold.settings.cancelled) return;
    const isCounted = this.#logs.get(log.id) === log;
    if (isCounted) this.#quotas.count(log, -1);
    const gone = this.#track(log, () => log.purgeCancelled());
    if (isCounted) this.#quotas.count(log, 1);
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

export const isUnfinished = (job: HeldJob): boolean => job.scope !== undefined || !job.ended;

/** Adds a job to a digest, or removes it. A denied job is hidden from peers. */
function toggleIn(digest: Uint8Array, job: HeldJob): void {
  if (job.denial !== undefined) return;
  xorInto(digest, job.idBytes);
  xorInto(digest, job.digestBytes);
}

const factsOf = ({ id, manifest: { codeHash, submitter } }: Pick<HeldJob, 'id' | 'manifest'>) => ({
  id,
  codeHash,
  submitter,
});
