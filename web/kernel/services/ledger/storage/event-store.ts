// Verifies, writes and folds the events of the jobs in the index. Nothing is folded or acknowledged
// before it is durable, except the work of transient jobs.
import { countItems } from '../../../../lib/collections/range-list.ts';
import type { EventId, IdentityId, PeerId } from '../../../../lib/ids.ts';
import { failure, success, type Outcome } from '../../../../lib/outcome.ts';
import { encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import { eventsPerExchangeMax } from '../../../../protocol/limits.ts';
import type { Platform, WriteOp } from '../../../../platform/ports.ts';
import { isTransientEvent, type SignedEvent } from '../../../../protocol/jobs/ledger-event.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import { validateEvent } from '../events/validation.ts';
import type { EventChunk } from '../events/event-table.ts';
import type { JobLog } from './job-log.ts';
import { unpackEvents } from '../events/packed-events.ts';
import { nextVictim, type Shortage } from './ledger-quotas.ts';
import { eventKey, type StoredChunk } from './load-ledger.ts';
import { verifyEventSignature, idOfEvent, type VerifiedEvent } from '../events/signatures.ts';
import { decodeEvent } from '../../../../protocol/formats/signed-event.ts';
import { ArchivedJob, type HeldJob } from './archived-job.ts';
import { deleteObsolete } from './delete-obsolete.ts';
import type { JobIndex } from './job-index.ts';

export interface StoredEvents {
  /** Events that are durable here, including duplicates. */
  readonly held: number;
  /** How many of them are new. */
  readonly fresh: number;
  readonly freshIds: readonly EventId[];
  readonly refused: readonly RefusedEvent[];
}

interface RefusedEvent {
  readonly at: number;
  readonly why: string;
  readonly isForged?: true;
}

export interface ChangeListener {
  /** `decided` lists the newly decided ranges; `endedNow` is true if this change ended the job. */
  changed(log: JobLog, decided: readonly Range[], endedNow: boolean): void;
}

/** Why an event that was accepted is not here after all. */
const jobDroppedReason = 'The job was removed while the event was being stored.';

export class EventStore {
  constructor(
    private readonly platform: Platform,
    private readonly index: JobIndex,
    private readonly listener: ChangeListener,
    private readonly expiryTime: () => number,
    /** Must remove the job from the index before it returns. */
    private readonly evict: (job: HeldJob) => void,
  ) {}

  /** Folds events that were read from disk. */
  restore(log: JobLog, chunks: readonly StoredChunk[]): void {
    for (const { key, loose, events } of chunks) {
      if (!loose) log.snapshots.push(key);
      for (const event of events) this.#add(log, event, loose);
    }
    if (log.ended) log.endedAt = log.latestAt;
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
    log.markLoaded();
    const forged = stored.ok ? stored.value.refused.filter(({ isForged }) => isForged).length : 0;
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
    const refused: RefusedEvent[] = [];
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
              this.quotaError(log, event.identity, signed.bytes.length));
        if (reason !== undefined) refused.push({ at, why: reason });
        else if (await verifyEventSignature(this.platform, event!, signed))
          fresh.set(id, { id, event: event!, signed, at });
        else refused.push({ at, why: 'The event is not signed by its author.', isForged: true });
      }),
    );
    if (fresh.size === 0) return success({ held, fresh: 0, freshIds: [], refused });
    const stored = await this.storeVerifiedEvents(log, [...fresh.values()]);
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
    if (!this.index.isCurrent(log)) return failure('not-found', jobDroppedReason);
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
    if (!this.index.held(log.id))
      void deleteObsolete(
        this.platform,
        ops.map(({ table, key }) => ({ table, key, delete: true })),
      );
    if (!this.index.isCurrent(log)) return failure('not-found', jobDroppedReason);
    const decided: Range[] = [];
    const wasEnded = log.ended;
    for (const event of events) {
      const ranges = this.#add(log, event)?.decided ?? [];
      decided.push(...ranges);
      const { at, body } = event.event;
      // Events from before this tab learned of the job say nothing about its current rate.
      if (at < log.knownSince || ranges.length === 0 || body.kind === 'withdrawn') continue;
      const tookMs = body.kind === 'computed' ? body.tookMs : 0;
      const isSharded = log.fold.leases.version > 0;
      log.rate.add(this.platform.clock.now(), countItems(ranges), isSharded ? undefined : tookMs);
    }
    const ended = log.ended;
    if (ended !== wasEnded) log.endedAt = ended ? log.latestAt : null;
    this.listener.changed(log, decided, ended && !wasEnded);
    return success(events.length);
  }

  /** Why this tab can make no room for `bytes` more of an author's events; undefined if it can. */
  quotaError(log: JobLog, author: IdentityId, bytes: number): string | undefined {
    const shortage = this.index.quotas.forEvents(log.manifest.submitter, author, bytes);
    return shortage && this.#victimFor(log, shortage) === undefined ? shortage.message : undefined;
  }

  #add(log: JobLog, event: VerifiedEvent, loose = true) {
    const before = log.bytes;
    const { body, at } = event.event;
    // The submitter may accept results, or count its own, long after the job has ended.
    const mayEndJob = body.kind === 'withdrawn' ? body.ranges.length > 0 : body.kind !== 'accepted';
    if (mayEndJob) log.latestAt = Math.max(log.latestAt, at);
    const added = this.index.track(log, () => log.add(event, loose));
    if (this.index.isCurrent(log))
      this.index.quotas.charge(log.manifest.submitter, event.event.identity, log.bytes - before);
    return added;
  }

  #makeRoom(log: JobLog, author: IdentityId, bytes: number): void {
    for (;;) {
      const shortage = this.index.quotas.forEvents(log.manifest.submitter, author, bytes);
      const victim = shortage && this.#victimFor(log, shortage);
      if (victim === undefined) return;
      this.evict(victim);
    }
  }

  #victimFor({ id, scope, manifest }: JobLog, shortage: Shortage): HeldJob | undefined {
    const jobs = this.index.select();
    return nextVictim(jobs, shortage, this.expiryTime(), manifest.submitter, scope?.job ?? id);
  }
}
