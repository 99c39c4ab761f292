// The life of a job in this tab's ledger: admission, archiving, removal and expiry. Finished jobs
// that nobody uses are archived: their logs leave memory, and `open` reads them again.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { IdentityId, JobId } from '../../../../lib/ids.ts';
import { failure, success, type FaultSubcode, type Outcome } from '../../../../lib/outcome.ts';
import { encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import {
  archiveAfterMs,
  jobsMax,
  jobsInFlightPerIdentityMax,
  recentJobsMax,
} from '../../../../protocol/limits.ts';
import type { Platform, WriteOp } from '../../../../platform/ports.ts';
import type { SignedJob } from '../../../../protocol/jobs/job-manifest.ts';
import { tooManyActiveJobsMessage } from '../../../../protocol/jobs/quota-messages.ts';
import { nothingDenied, type Denied } from '../../../../protocol/operator/deny-list.ts';
import { noRestrictions, type Restrictions } from '../../../../protocol/operator/restrictions.ts';
import { jobDeletedReason, validateJob } from '../events/validation.ts';
import { JobLog } from './job-log.ts';
import { makesRoom, nextVictim, retentionOfJob, type Candidate } from './ledger-quotas.ts';
import { eventKey, loadJob, loadLedger, type StoredJob } from './load-ledger.ts';
import { verifyJob, type VerifiedJob } from '../events/signatures.ts';
import type { RetentionRecord } from '../../../../protocol/objects/retention-record.ts';
import { isEvictable, jobExpiredReason } from '../../../../protocol/objects/retention.ts';
import { ExpiredJobs } from './expired-jobs.ts';
import { deleteObsolete } from './delete-obsolete.ts';
import { JobIndex } from './job-index.ts';
import { EventStore, type ChangeListener } from './event-store.ts';
import { SnapshotWriter, type SnapshotSizes } from './snapshot-writer.ts';
import { RetentionIndex } from './retention-index.ts';
import { ArchivedJob, type HeldJob } from './archived-job.ts';

type DropCause = 'archived' | 'evicted' | 'removed';

export interface LedgerStoreListener extends ChangeListener {
  /** The job has left memory and, unless it was archived, this tab. */
  dropped(job: HeldJob, cause: DropCause): void;
  /** The time by which jobs expire. */
  expiryTime(): number;
  /** Asks other stores for the job's retention record, and applies it. */
  fetchRetentionRecord(job: JobId): Promise<void>;
}

/**
 * Wall clocks usually differ by less than this, so a job may be dropped this much early if another
 * tab has dropped it.
 */
const clockSkewMsMax = 3_600_000;

const jobEvictedReason = 'The job was removed to make room for other work.';

/** A job that is older when it arrives may have events elsewhere. */
const newJobMs = 2_000;
/** The peer that sent a manifest may leave before it has sent the events. */
const loadingMsMax = 10_000;

export class LedgerStore {
  readonly index = new JobIndex();
  readonly events: EventStore;
  readonly expired: ExpiredJobs;
  readonly #snapshots: SnapshotWriter;
  readonly #opening = new Map<JobId, Promise<void>>();
  /**
   * Jobs that were dropped or rejected as (nearly) expired, deleted or evicted, with the wall time.
   * They are not accepted again, and peers are notified.
   */
  readonly #tombstones = new Map<JobId, number>();
  readonly #releases = new RetentionIndex();
  #denied: Denied = nothingDenied;
  #restrictions = noRestrictions;
  #compacting = false;

  constructor(
    private readonly platform: Platform,
    private readonly network: string,
    private readonly listener: LedgerStoreListener,
    snapshotSizes?: SnapshotSizes,
  ) {
    this.events = new EventStore(
      platform,
      this.index,
      listener,
      () => listener.expiryTime(),
      (job) => void this.#dropAll([job], 'evicted'),
    );
    this.expired = new ExpiredJobs(platform.storage);
    this.#snapshots = new SnapshotWriter(platform, this.index, snapshotSizes);
  }

  /** The job's log, from the archive if necessary. It stays in memory for a while. */
  async open(job: JobId): Promise<JobLog | undefined> {
    const held = this.index.held(job);
    if (held instanceof ArchivedJob) {
      if (!this.#opening.has(job))
        this.#opening.set(
          job,
          this.#unarchive(held).finally(() => this.#opening.delete(job)),
        );
      await this.#opening.get(job);
    }
    const log = this.index.get(job);
    if (log !== undefined) log.usedAt = this.platform.clock.now();
    return log;
  }

  /** Like `open`, but only for reading: an archived job stays archived. */
  async peek(job: JobId): Promise<JobLog | undefined> {
    const held = this.index.held(job);
    if (!(held instanceof ArchivedJob)) return held;
    const log = await this.#read(held);
    // If events are damaged, the record must stop claiming them.
    return log === undefined || log.digest === held.digest ? log : this.open(job);
  }

  addShard(log: JobLog): void {
    this.#put(log);
  }

  dropShard(log: JobLog): Promise<void> {
    return this.#dropAll([log]);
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
    const held = jobs.flatMap((id) => this.index.held(id) ?? []);
    await Promise.all([
      this.#dropAll(held.filter((job) => this.#expiresSoon(job))),
      this.#dropAll(
        // A peer's word alone must not remove a job from a tab that has room.
        held.filter((job) => this.makesRoom(job) && this.index.quotas.isTightFor(job)),
        'evicted',
      ),
    ]);
  }

  makesRoom(job: Candidate): boolean {
    return makesRoom(job, this.listener.expiryTime());
  }

  /** Loads the stored jobs, and folds those that are not archived or are wanted. Faults: 'storage'. */
  async load(isWanted: (job: ArchivedJob) => boolean = () => false): Promise<Outcome<void>> {
    const [archive] = await Promise.all([
      ArchivedJob.loadAll(this.platform.storage, this.network),
      this.expired.load(),
    ]);
    const archived = new Set(archive.map(({ id }) => id));
    for (const job of archive) if (!isWanted(job)) this.#put(job);
    return loadLedger(
      this.platform,
      this.network,
      new Set(this.index.all().map(({ id }) => id)),
      (stored) => {
        const log = this.#fold(stored);
        log.isArchived = archived.has(log.id);
        this.#put(log);
      },
    );
  }

  #fold({ job, chunks }: StoredJob): JobLog {
    const log = this.#createLog(job);
    this.events.restore(log, chunks);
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
    if (log === undefined || this.index.held(job.id) !== job) return;
    log.isArchived = true;
    this.#put(log);
    this.listener.changed(log, [], false);
  }

  /** Archives the finished jobs that have been unused for longest, except those that are needed. */
  async archive(isNeeded: (log: JobLog) => boolean): Promise<void> {
    const { clock, storage } = this.platform;
    const isIdle = (log: JobLog) =>
      this.index.isCurrent(log) &&
      clock.now() - log.usedAt >= archiveAfterMs &&
      log.pendingWrites === 0 &&
      log.denial === undefined &&
      !this.#snapshots.isDue(log) &&
      !isNeeded(log);
    const due = this.index
      .finishedLogs()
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
      this.#put(job);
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
    const inFlight = this.index
      .select({ submitter, unfinished: true })
      .filter((job) => !this.makesRoom(job));
    return inFlight.length < jobsInFlightPerIdentityMax ? undefined : tooManyActiveJobsMessage;
  }

  /** The jobs of which one must go before the submitter can have another; none if it fits. */
  rivalsOf(submitter: IdentityId): HeldJob[] {
    const shortage = this.index.quotas.forJob(submitter);
    return shortage === undefined
      ? []
      : this.index.select().filter((job) => shortage.shareOf(job) > 0);
  }

  /** Decides whether a new job may be stored, and makes room for it. */
  #admit(job: VerifiedJob): Outcome<void> {
    const { id, manifest } = job;
    const wallMs = this.platform.clock.wall();
    const time = this.listener.expiryTime();
    const offered = { id, manifest, release: this.#releases.of(manifest) };
    const refuseForGood = (reason: string, subcode?: FaultSubcode) => {
      this.#addTombstone(id);
      return failure('refused', reason, subcode);
    };
    const refusal =
      validateJob(manifest, this.network, wallMs) ?? this.#denied.jobDenial(factsOf(job));
    if (refusal !== undefined) return failure('refused', refusal);
    const { reason } = retentionOfJob(offered, time);
    if (reason === 'deleted') return refuseForGood(jobDeletedReason);
    const isDropped = this.#tombstones.has(id);
    if (reason === 'expired' || (isDropped && this.#expiresSoon(job)))
      return refuseForGood(jobExpiredReason, 'job-expired');
    if (isDropped) return refuseForGood(jobEvictedReason);
    // An evictable job competes with the others in one order, so that all members keep the same.
    const preferred = this.makesRoom(offered) ? undefined : manifest.submitter;
    for (;;) {
      const shortage = this.index.quotas.forJob(manifest.submitter);
      if (shortage === undefined) return success(undefined);
      const victim = nextVictim(
        [offered, ...this.rivalsOf(manifest.submitter)],
        shortage,
        time,
        preferred,
      );
      if (victim === undefined) return failure('overloaded', shortage.message, 'job-quota');
      if (victim === offered) return refuseForGood(jobEvictedReason);
      void this.#dropAll([this.index.held(victim.id)!], 'evicted');
    }
  }

  async storeVerifiedJob(job: VerifiedJob): Promise<Outcome<JobLog>> {
    if (this.index.held(job.id)) {
      const existing = await this.open(job.id);
      return existing === undefined
        ? failure('storage', 'The stored job could not be read.')
        : success(existing);
    }
    // A tab that stores no data does not know of earlier extensions.
    if (this.#expiresSoon(job)) await this.listener.fetchRetentionRecord(job.id);
    const admitted = this.#admit(job);
    if (!admitted.ok) return admitted;
    const written = await this.platform.storage.write([
      { table: 'jobs', key: job.id, value: encodeWire(job.signed) },
    ]);
    if (!written.ok) return written;
    // Meanwhile another member may have sent it, or a retention record, or a job that took its
    // place.
    if (this.index.held(job.id)) return this.storeVerifiedJob(job);
    const confirmed = this.#admit(job);
    if (!confirmed.ok) {
      await deleteObsolete(this.platform, [{ table: 'jobs', key: job.id, delete: true }]);
      return confirmed;
    }
    const log = this.#createLog(job);
    const { clock } = this.platform;
    if (clock.wall() - job.manifest.createdAt > newJobMs)
      log.loadsUntil = clock.now() + loadingMsMax;
    this.#put(log);
    if (log.fold.ended) log.endedAt = this.platform.clock.wall();
    this.listener.changed(log, [], log.fold.ended);
    return success(log);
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
      await this.#snapshots.takeDue();
    } finally {
      this.#compacting = false;
    }
  }

  /** Drops jobs whose retention period after expiry has passed. */
  async #dropExpired(): Promise<void> {
    const wallMs = this.platform.clock.wall();
    for (const [id, atMs] of this.#tombstones)
      if (Math.abs(wallMs - atMs) > 2 * clockSkewMsMax) this.#tombstones.delete(id);
    const expiredAmong = (jobs: HeldJob[], time = this.listener.expiryTime()) =>
      jobs.filter((job) => this.#isExpiredAt(job, time));
    // Somebody may be waiting for a job in memory, in a tab that has missed its extension.
    for (const { id } of expiredAmong([...this.index.logs()]))
      await this.listener.fetchRetentionRecord(id);
    await this.#dropAll(expiredAmong(this.index.all()));
    this.#releases.dropExpired(this.listener.expiryTime());
  }

  /**
   * Applies the operator's deny list: denied jobs are dropped, and no longer accepted or forwarded.
   * Jobs of `own` stay, so that their submitter sees the reason and gets them back if they are
   * allowed again. Returns the dropped jobs.
   */
  async deny(denied: Denied, own: IdentityId): Promise<readonly JobLog[]> {
    this.#denied = denied;
    for (const job of this.index.select())
      if (job instanceof ArchivedJob && denied.jobDenial(factsOf(job)) !== undefined)
        await this.open(job.id);
    const gone: JobLog[] = [];
    for (const log of this.index.logs()) {
      const reason = this.#denied.jobDenial(factsOf(log));
      if (reason === log.denial) continue;
      this.index.track(log, () => (log.denial = reason));
      if (reason !== undefined && log.manifest.submitter !== own) gone.push(log);
      log.endedAt = log.ended ? (log.endedAt ?? this.platform.clock.wall()) : null;
      // Report the end before the job disappears, so that running parts stop.
      this.listener.changed(log, [], reason !== undefined);
    }
    await this.#dropAll(gone);
    return gone;
  }

  /**
   * Applies retention records, and returns the logs that they have changed. Deleted jobs are
   * dropped.
   */
  async release(releases: readonly RetentionRecord[]): Promise<JobLog[]> {
    const news = releases.filter((release) => this.#releases.add(release));
    // A job is welcome again once its submitter has retried or extended it.
    for (const release of news)
      if (release.job && (!isEvictable(release) || release.extendedTo !== undefined))
        this.#tombstones.delete(release.job);
    const subjects = new Set(news.map(({ subject }) => subject));
    const changed: JobLog[] = [];
    for (const { id, manifest } of this.index
      .select()
      .filter((job) => subjects.has(job.manifest.nonce))) {
      // Its log names the objects to delete, and the donors to credit.
      if (this.#releases.of(manifest)?.state === 'deleted') await this.open(id);
      const job = this.index.held(id);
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
    for (const log of this.index.logs()) {
      const reason = restrictions.suspensionReason('submit', log.manifest.submitter, log.manifest);
      if (reason === log.suspension) continue;
      this.index.track(log, () => (log.suspension = reason));
      this.listener.changed(log, [], false);
    }
  }

  /**
   * Removes the jobs from memory synchronously, so that no reader sees a partial job, and then from
   * disk.
   */
  async #dropAll(which: readonly HeldJob[], cause: DropCause = 'removed'): Promise<void> {
    const gone = [...new Set(which)].filter((job) => this.index.held(job.id) === job);
    const hasExpired = (job: HeldJob) =>
      this.#expiresSoon(job) ||
      (cause === 'evicted' && retentionOfJob(job, this.listener.expiryTime()).reason === 'overdue');
    this.expired.add(
      gone.flatMap((job) => (job.scope === undefined && hasExpired(job) ? [job.id] : [])),
    );
    for (const job of gone) {
      this.index.put(job.id, undefined);
      if (cause === 'evicted' || job.release?.state === 'deleted' || this.#expiresSoon(job))
        this.#addTombstone(job.id);
      this.listener.dropped(job, cause);
    }
    for (const { id } of gone) {
      // The operator has allowed it again in the meantime.
      if (this.index.held(id)) continue;
      const keys = await this.platform.storage.keys('events', eventKey(id, ''));
      const ops: WriteOp[] = (keys.ok ? keys.value : []).map((key) => ({
        table: 'events',
        key,
        delete: true,
      }));
      await deleteObsolete(this.platform, [
        ...ops,
        { table: 'jobs', key: id, delete: true },
        ArchivedJob.deletion(id),
      ]);
    }
  }

  #put(job: HeldJob): void {
    if (job.scope === undefined) job.release = this.#releases.of(job.manifest);
    this.index.put(job.id, job);
  }

  #isExpiredAt({ id, manifest }: Pick<HeldJob, 'id' | 'manifest'>, time: number): boolean {
    const release = this.#releases.of(manifest);
    return retentionOfJob({ id, manifest, release }, time).reason === 'expired';
  }

  #expiresSoon(job: Pick<HeldJob, 'id' | 'manifest'>): boolean {
    return this.#isExpiredAt(job, this.listener.expiryTime() + clockSkewMsMax);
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
}

const factsOf = ({ id, manifest: { codeHash, submitter } }: Pick<HeldJob, 'id' | 'manifest'>) => ({
  id,
  codeHash,
  submitter,
});
