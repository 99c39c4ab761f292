// One job's log in memory: its events, their vector clock and digest, and the fold.
import { assert } from '../../../../lib/assert.ts';
import { bytesOfHex, hexOf } from '../../../../lib/bytes/bytes.ts';
import type { EventId, IdentityId, JobId, ObjectId, PeerId } from '../../../../lib/ids.ts';
import { IntervalClock } from '../../../../lib/distributed/interval-clock.ts';
import {
  actorsPerIdentityMax,
  actorsPerJobMax,
  appendsPerJobMax,
  eventsAheadMax,
  eventsPerIdentityMax,
  eventsPerJobMax,
  settingsPerJobMax,
} from '../../../../protocol/limits.ts';
import type {
  EventBody,
  LedgerEvent,
  SignedEvent,
  VectorClock,
} from '../../../../protocol/jobs/ledger-event.ts';
import {
  sharedFilesOf,
  type JobManifest,
  type SignedJob,
} from '../../../../protocol/jobs/job-manifest.ts';
import { EventTable, type EventChunk } from '../events/event-table.ts';
import type { DecisionChanges } from '../fold/decision-changes.ts';
import { JobFold } from '../fold/job-fold.ts';
import type { FoldScope } from '../fold/fold-types.ts';
import type { ComputedEvent, ComputedBody } from '../events/packed-events.ts';
import { ItemRateMeter } from '../rate-meter.ts';
import type { VerifiedEvent, VerifiedJob } from '../events/signatures.ts';
import {
  partsPerReplyMax,
  type ComputedPart,
  type JobSummary,
} from '../../../../protocol/contracts/ledger.ts';
import type { RetentionRecord } from '../../../../protocol/objects/retention-record.ts';
import { isReleased } from '../../../../protocol/objects/retention.ts';
import { batchEnd } from '../fold/append-chain.ts';

export interface ExchangeEntry {
  job: JobId;
  clock: VectorClock;
  digest: string;
}

/**
 * How much memory an event takes in its row, the fold and the index (measured by
 * event-size.test.ts).
 */
const eventMemoryBytes = 450;
/** The same for an event that does not fit a row, besides its own bytes. */
const verbatimMemoryBytes = 1_700;
const listedResultsMax = 100_000;

export class JobLog {
  readonly id: JobId;
  readonly idBytes: Uint8Array;
  readonly manifest: JobManifest;
  readonly signed: SignedJob;
  readonly fold: JobFold;
  readonly rate = new ItemRateMeter();
  readonly clock = new IntervalClock();
  /** By the wall clock here; null while the job has not ended. */
  endedAt: number | null = null;
  /** When the latest event that may end the job was written, by its author's clock. */
  latestAt = 0;
  /**
   * Why the site's operator has denied the job; undefined if it is not denied. A denied job counts
   * as ended here, whatever its events say.
   */
  denial: string | undefined;
  /**
   * Why the operator's restrictions keep it from running. It is stored and replicated as usual, and
   * counts as paused.
   */
  suspension: string | undefined;
  /** Whether it is attached to a program that has fallen silent. It then counts as paused too. */
  isCallerAway = false;
  release: RetentionRecord | undefined;
  /** Why a donor has refused the job. Only its submitter records this. */
  refusal: string | undefined;
  /** By the monotonic clock: until when its events are expected to follow its manifest. */
  loadsUntil = -Infinity;
  /** Whether the archive has a record of this very version. */
  isArchived = false;
  /** By the monotonic clock. */
  usedAt = 0;
  pendingWrites = 0;
  /** Counts changes. */
  version = 0;
  readonly #table = new EventTable();
  /** Keys of the snapshots on disk. */
  readonly snapshots: string[] = [];
  /** Rows that are in no snapshot on disk, except settings, which are never packed. */
  #loose: number[] = [];
  readonly #digest = new Uint8Array(32);
  /** Usage by identity, for the quotas. */
  readonly #usage = new Map<
    IdentityId,
    { events: number; bytes: number; readonly actors: Set<PeerId> }
  >();
  /** The rows of settings. */
  readonly #settings: number[] = [];
  #shardedRow: number | undefined;
  #size = 0;
  #bytes = 0;

  /** `knownSince`: the local wall time at which this tab learned of the job. */
  constructor(
    { id, manifest, signed }: VerifiedJob,
    readonly knownSince = 0,
    /** Present if this is the log of a shard. */
    readonly scope?: FoldScope,
  ) {
    this.id = id;
    this.idBytes = bytesOfHex(id);
    this.manifest = manifest;
    this.signed = signed;
    this.fold = new JobFold(manifest, this.#table, scope);
  }

  has(id: EventId): boolean {
    return this.#table.rowOf(id) !== undefined;
  }

  get ended(): boolean {
    return (
      this.denial !== undefined ||
      this.limitReached !== undefined ||
      this.fold.ended ||
      this.#isStoppedByRetentionRecord
    );
  }

  /** A retention record reaches all groups, also those that miss the cancel. */
  get #isStoppedByRetentionRecord(): boolean {
    return (this.release?.state ?? 'kept') !== 'kept';
  }

  /** Why the job has failed here, whatever its events say. */
  get failure(): string | undefined {
    return this.denial ?? (this.fold.ended ? undefined : this.limitReached);
  }

  get state(): JobSummary['state'] {
    if (this.failure !== undefined) return 'failed';
    if (this.fold.ended) return this.fold.state;
    if (this.#isStoppedByRetentionRecord) return 'cancelled';
    return this.suspension === undefined && !this.isCallerAway ? this.fold.state : 'paused';
  }

  /** Call once a peer has sent its events, or has turned out to have none. */
  markLoaded(): void {
    this.loadsUntil = -Infinity;
  }

  get isMarkedSharded(): boolean {
    return this.#shardedRow !== undefined;
  }

  /**
   * The copy of a group that has only computed shards. It looks like a job that has not started,
   * and must never be run as one.
   */
  get isExcerpt(): boolean {
    return this.isMarkedSharded && this.fold.leases.version === 0 && this.fold.work.parts === 0;
  }

  /**
   * Why the log accepts no further results; undefined while it does. An unfinished job then fails,
   * so that no work is wasted.
   */
  get limitReached(): string | undefined {
    const limit =
      this.#size >= eventsPerJobMax
        ? `${eventsPerJobMax} events`
        : this.clock.actorCount >= actorsPerJobMax && `${actorsPerJobMax} tabs`;
    return limit
      ? `The job's ledger has reached its limit of ${limit}. Submit the unfinished items as a new job.`
      : undefined;
  }

  /**
   * Why the event does not belong in the log of a shard; undefined if it does, or if this is a root
   * ledger.
   */
  outOfScope(body: EventBody): string | undefined {
    const { scope } = this;
    if (scope === undefined || body.kind === 'unloadable' || body.kind === 'interrupted')
      return undefined;
    const isInside =
      'range' in body &&
      !('shard' in body) &&
      body.round === scope.round &&
      (body.batch ?? null) === scope.batch.batch;
    return isInside ? undefined : 'The event does not belong to this shard.';
  }

  /** Why this author may not write another event; undefined if it may. */
  quotaError({ identity, actor }: Pick<LedgerEvent, 'identity' | 'actor'>): string | undefined {
    const own = this.#usage.get(identity);
    if (identity === this.manifest.submitter || own === undefined) return undefined;
    if (own.events >= eventsPerIdentityMax)
      return `A job accepts at most ${eventsPerIdentityMax} events per identity.`;
    if (own.actors.size >= actorsPerIdentityMax && !own.actors.has(actor))
      return `A job accepts events from at most ${actorsPerIdentityMax} tabs per identity.`;
    return undefined;
  }

  /** How many more events this identity may write. */
  eventsLeftFor(identity: IdentityId): number {
    const quota =
      identity === this.manifest.submitter
        ? Infinity
        : eventsPerIdentityMax - (this.#usage.get(identity)?.events ?? 0);
    return Math.max(0, Math.min(quota, eventsPerJobMax - this.#size));
  }

  /** Whether any donor has used up its share of the log. */
  get hasExhaustedDonor(): boolean {
    const isExhausted = ({ events, actors }: { events: number; actors: Set<PeerId> }) =>
      events >= eventsPerIdentityMax || actors.size >= actorsPerIdentityMax;
    return [...this.#usage].some(
      ([identity, own]) => identity !== this.manifest.submitter && isExhausted(own),
    );
  }

  /** How many events are held. */
  get size(): number {
    return this.#size;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get digest(): string {
    return hexOf(this.#digest);
  }

  /** The bytes of the digest: the XOR of the ids of all events held. */
  get digestBytes(): Uint8Array {
    return this.#digest;
  }

  /**
   * Why a valid event cannot be stored now; undefined if it can. Settings are accepted even where
   * other events would have to wait.
   */
  rejectionOf(event: LedgerEvent): string | undefined {
    const { body, actor, n } = event;
    const barred = this.denial ?? this.outOfScope(body);
    if (barred !== undefined) return barred;
    if (body.kind === 'setting') {
      if (body.append !== undefined && this.fold.batches.length > appendsPerJobMax)
        return `A job accepts at most ${appendsPerJobMax} appends. Append more items per call.`;
      return this.#settings.length < settingsPerJobMax || body.cancelled === true
        ? undefined
        : `A job accepts at most ${settingsPerJobMax} setting changes.`;
    }
    if (this.#size >= eventsPerJobMax) return `A job accepts at most ${eventsPerJobMax} events.`;
    const overQuota = this.quotaError(event);
    if (overQuota !== undefined) return overQuota;
    const prefix = this.clock.prefix(actor);
    if (prefix === 0 && this.clock.actorCount >= actorsPerJobMax && !this.clock.hasAny(actor))
      return `A job accepts events from at most ${actorsPerJobMax} tabs.`;
    if (n > prefix + eventsAheadMax && (body.kind !== 'sharded' || this.isMarkedSharded))
      return 'Earlier events from the same tab are missing and must be sent first.';
    return undefined;
  }

  /**
   * Adds an event; `loose` if it is stored on its own rather than in a snapshot. Undefined for a
   * duplicate.
   */
  add({ id, event, signed }: VerifiedEvent, loose = true): DecisionChanges | undefined {
    if (this.#table.rowOf(id) !== undefined) return undefined;
    const added = this.fold.add(id, event, signed);
    const row = this.#table.size - 1;
    const setting = event.body.kind === 'setting';
    this.#account(row);
    this.version++;
    if (setting) this.#settings.push(row);
    if (event.body.kind === 'sharded') this.#shardedRow ??= row;
    if (loose && !setting) this.#loose.push(row);
    return added;
  }

  /** The number of events that are waiting to be packed into a snapshot. */
  get looseCount(): number {
    return this.#loose.length;
  }

  /** Packs the oldest loose events, at most `max`, for storage. */
  snapshot(max: number): {
    readonly ids: readonly EventId[];
    readonly chunk: Uint8Array<ArrayBuffer>;
  } {
    const rows = this.#loose.slice(0, max);
    return { ids: rows.map((row) => this.#table.idAt(row)), chunk: this.#table.pack(rows) };
  }

  /** Records that the oldest `count` loose events are in a snapshot on disk. */
  markPacked(count: number): void {
    this.#loose = this.#loose.slice(count);
  }

  /** The objects that running the job takes: code, shared files and input, less `released`. */
  inputs(released?: RetentionRecord): ObjectId[] {
    if (isReleased(released)) return [];
    const { code, reduce, rerun } = this.manifest;
    const batches = this.fold.batches
      .filter((batch) => !isReleased(released, [batch.first, batchEnd(batch)]))
      .flatMap(({ input }) => (input.kind === 'range' ? [] : [input.object]));
    return [
      code,
      ...(reduce === null ? [] : [reduce]),
      ...(rerun === undefined ? [] : [rerun.indices]),
      ...sharedFilesOf(this.manifest).map(({ object }) => object),
      ...batches,
    ];
  }

  /** The job's objects: its inputs, and a bounded number of the results that count. */
  objects(): ObjectId[] {
    return [
      ...new Set([
        ...this.inputs(),
        ...this.fold.decidedSpans(0, listedResultsMax).map(({ result }) => result),
      ]),
    ];
  }

  /** The computed events from row `from` on, in the order of their arrival. */
  *computed(from = 0): Generator<{ readonly row: number; readonly event: ComputedEvent }> {
    for (let row = from; row < this.#table.size; row++)
      if (this.#table.isComputed(row))
        yield { row, event: this.#table.eventAt(row) as ComputedEvent };
  }

  /** At most `max` events from row `from` on, in the order of their arrival. */
  *events(
    from: number,
    max: number,
  ): Generator<{ readonly id: EventId; readonly event: LedgerEvent }> {
    for (let row = from; row < Math.min(this.#table.size, from + max); row++)
      yield { id: this.#table.idAt(row), event: this.#table.eventAt(row) };
  }

  /** The body of a computed event that the fold has named. */
  computedBody(id: EventId): ComputedBody {
    return (this.#table.eventAt(this.#table.rowOf(id)!) as ComputedEvent).body;
  }

  *settingsMissingFrom(theirs: IntervalClock): Generator<SignedEvent> {
    for (const row of [this.#shardedRow ?? [], this.#settings].flat())
      if (!theirs.has(this.#table.authorAt(row).actor, this.#table.nAt(row)))
        yield this.#table.signedAt(row);
  }

  /** A page of the computed events from row `from` on. */
  parts(from: number, max = partsPerReplyMax): { parts: ComputedPart[]; next: number } {
    const parts: ComputedPart[] = [];
    let row = from;
    for (; row < this.#table.size && parts.length < max; row++) {
      const { identity: by, actor, at, body } = this.#table.eventAt(row);
      if (body.kind !== 'computed' || body.shard !== undefined) continue;
      const { range, round, record, failed, result, tookMs, team, phases } = body;
      parts.push({
        event: this.#table.idAt(row),
        by,
        actor,
        at,
        range,
        round,
        ...(record !== null && { record }),
        partial: failed.length > 0 || body.resumed === true,
        result,
        tookMs,
        team,
        ...(phases && { phases }),
      });
    }
    return { parts, next: row };
  }

  /** The bytes of each identity's events. */
  *bytesByIdentity(): Generator<readonly [IdentityId, number]> {
    for (const [identity, { bytes }] of this.#usage) yield [identity, bytes];
  }

  /** Adds an event to the clock, digest and quotas. */
  #account(row: number): void {
    const { actor, identity } = this.#table.authorAt(row);
    const verbatimBytes = this.#table.verbatimBytesAt(row);
    const bytes =
      eventMemoryBytes + (verbatimBytes === 0 ? 0 : verbatimBytes + verbatimMemoryBytes);
    let of = this.#usage.get(identity);
    if (of === undefined)
      this.#usage.set(identity, (of = { events: 0, bytes: 0, actors: new Set() }));
    of.events++;
    of.bytes += bytes;
    of.actors.add(actor);
    const n = this.#table.nAt(row);
    const isNew = this.clock.add(actor, n);
    assert(
      isNew || this.#table.rowsAt(actor, n).length > 1,
      'only a fork repeats a number in the vector clock',
    );
    xorInto(this.#digest, this.#table.idBytesAt(row));
    this.#size++;
    this.#bytes += bytes;
  }

  exchangeEntry(): ExchangeEntry {
    return { job: this.id, clock: this.clock.toRecord() as VectorClock, digest: this.digest };
  }

  /**
   * Rows of the events that `theirs` lacks, for each author the lowest number first; of a fork, all
   * of them.
   */
  *missingFrom(theirs: IntervalClock): Generator<number> {
    for (const { actor, span } of this.clock.missingFrom(theirs))
      for (let n = span[0]; n < span[1]; n++) yield* this.#table.rowsAt(actor as PeerId, n);
  }

  /** The rows of those that are held. */
  rowsOf(ids: Iterable<EventId>): number[] {
    return [...ids].flatMap((id) => this.#table.rowOf(id) ?? []);
  }

  /** An upper bound on the event's size in a message. */
  sentBytesAt(row: number): number {
    return this.#table.sentBytesAt(row);
  }

  /** These events for one message, packed where possible. */
  chunk(rows: readonly number[]): EventChunk {
    return this.#table.chunk(rows);
  }

  /** Events of `actor` with numbers in [first, end). */
  *eventsOf(actor: PeerId, first: number, end: number): Generator<SignedEvent> {
    for (let n = first; n < end; n++)
      for (const row of this.#table.rowsAt(actor, n)) yield this.#table.signedAt(row);
  }

  /** For each author, the XOR of its events' ids. */
  actorDigests(): Map<PeerId, string> {
    const digests = new Map<PeerId, Uint8Array>();
    for (let row = 0; row < this.#table.size; row++) {
      const { actor } = this.#table.authorAt(row);
      let digest = digests.get(actor);
      if (digest === undefined) digests.set(actor, (digest = new Uint8Array(32)));
      xorInto(digest, this.#table.idBytesAt(row));
    }
    return new Map([...digests].map(([actor, digest]) => [actor, hexOf(digest)]));
  }

  /**
   * For each number of `actor` in [first, first + count), the XOR of the ids with that number, 32
   * bytes each.
   */
  digestsOf(actor: PeerId, first: number, count: number): Uint8Array {
    const digests = new Uint8Array(32 * count);
    for (let i = 0; i < count; i++)
      for (const row of this.#table.rowsAt(actor, first + i))
        xorInto(digests.subarray(32 * i, 32 * i + 32), this.#table.idBytesAt(row));
    return digests;
  }
}

export function xorInto(digest: Uint8Array, id: Uint8Array): void {
  for (let i = 0; i < 32; i++) digest[i]! ^= id[i]!;
}
