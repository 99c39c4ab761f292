// Commits the results of a run (rule 5): first the object, acknowledged by its stores, then the
// event, acknowledged by members.
import { backoffMs } from '../../../../lib/async/backoff.ts';
import { concatBytes, hexOf } from '../../../../lib/bytes/bytes.ts';
import type { EventId, JobId, ObjectId, RecordId } from '../../../../lib/ids.ts';
import { slicePacked, type Packed } from '../../../../lib/bytes/packed-list.ts';
import { nearHashOf } from '../../../../protocol/jobs/compared-values.ts';
import { decodeResultBlob } from '../../../../protocol/formats/result-blob-codec.ts';
import { isOutOfSpace, success, type Outcome } from '../../../../lib/outcome.ts';
import {
  buffersPerMessageMax,
  expiryGraceMs,
  segmentBytes,
  slowTransferMsMax,
} from '../../../../protocol/limits.ts';
import { blocksContract } from '../../../../protocol/contracts/blocks.ts';
import { durabilityContract } from '../../../../protocol/contracts/durability.ts';
import { ledgerContract } from '../../../../protocol/contracts/ledger.ts';
import type { EventBody } from '../../../../protocol/jobs/ledger-event.ts';
import { isVoted, type JobManifest } from '../../../../protocol/jobs/job-manifest.ts';
import { longestPhases, type Phase } from '../../../../protocol/jobs/phases.ts';
import type { Lane } from '../../../../protocol/checkpoints/lane.ts';
import { jobTagOf } from '../../../../protocol/objects/retention-record.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import type { ServiceContext } from '../../../../platform/service.ts';
import type { schedulerContract } from '../../../../protocol/contracts/scheduler.ts';
import { planComputedEvents, type PlannedEvent } from './commit-plan.ts';
import type { RoundSpan } from '../spans.ts';
import { encodeResultMetadata, resultType } from '../../../../protocol/formats/result-metadata.ts';
import type { ResourceUsage } from '../../../../protocol/usage/resource-usage.ts';
import type { JobBackoff } from '../selection/job-backoff.ts';
import { noStorageMessage } from '../../../../protocol/jobs/activity.ts';
import { patienceMs, retryMsMax, tickMs } from '../timing.ts';

/**
 * The slowest upload rate, for all copies together, that does not time out. If nothing moves at
 * all, the blocks service gives up much sooner.
 */
const storeBytesPerMs = 10;
const quickUploadMs = 250;
/** Storing a result waits for disks about this many times as long as storing an event does. */
const eventsPerStore = 3;

export interface FinishedRun {
  readonly range: Range;
  /** The batch of input that the items were read from; null for the manifest's own. */
  readonly batch: EventId | null;
  readonly failed: readonly Range[];
  readonly bytes: Uint8Array;
  readonly tookMs: number;
  readonly endedAt?: number | undefined;
  readonly used?: ResourceUsage | undefined;
  readonly hasReceipts?: boolean | undefined;
  readonly phases?: readonly Phase[] | undefined;
}

/** A run's result for some items, as it is announced. */
export interface PlannedResult extends PlannedEvent {
  readonly resultHash: string;
  readonly near?: string;
  readonly resumed?: boolean;
  readonly lane?: Lane | undefined;
  readonly opens?: { readonly salt: Uint8Array; readonly seals: EventId[] };
}

/** The run's phases and its upload, for an event dated `at`. A quick upload holds up no core. */
function phasesOf(run: FinishedRun, at: number, storingSince: number, uploadMs: number): Phase[] {
  const { phases = [], endedAt = at, tookMs } = run;
  const ms = Math.round(uploadMs);
  const upload = { kind: 'transfer' as const, start: Math.round(storingSince - at), ms };
  return longestPhases([
    ...phases.map((phase) => ({ ...phase, start: phase.start + Math.round(endedAt - at) })),
    ...(ms > Math.max(quickUploadMs, tookMs / 2) ? [upload] : []),
  ]);
}

export class Committer {
  /** The mark of the team that this tab donates for. */
  team: string | null = null;
  /** How long the latest event took. It is tiny, so that time went to disks and busy machines. */
  #eventMs = 0;

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly backoff: JobBackoff,
    /** Whether results of this job are still needed. */
    private readonly isNeeded: (job: JobId) => boolean,
    private readonly isSharded: (job: JobId) => boolean,
  ) {}

  /**
   * Stores a result blob, and announces the items of it that lie in `spans`. Returns false on
   * failure, which only loses time.
   */
  async commit(
    job: JobId,
    manifest: JobManifest,
    record: RecordId | null,
    run: FinishedRun,
    spans: readonly RoundSpan[],
  ): Promise<boolean> {
    const results = await this.planResults(manifest, run, spans);
    return results.length === 0 || this.publish(job, manifest, record, run, results);
  }

  /** The run's results for `spans`. */
  async planResults(
    manifest: JobManifest,
    run: FinishedRun,
    spans: readonly RoundSpan[],
  ): Promise<PlannedResult[]> {
    const blob = decodeResultBlob(run.bytes);
    if (blob === undefined) {
      this.context.platform.report('bug', 'The executor returned an invalid result blob.');
      return [];
    }
    const results: PlannedResult[] = [];
    for (const event of planComputedEvents(run.range, run.failed, spans)) {
      const { range } = event;
      const values = slicePacked(blob.values, range[0] - blob.first, range[1] - blob.first);
      const near = isVoted(manifest) ? { near: nearHashOf(manifest, values) } : {};
      results.push({ ...event, resultHash: await this.#hash(values), ...near });
    }
    return results;
  }

  /** Stores the run's result blob, and announces these results. */
  async publish(
    job: JobId,
    manifest: JobManifest,
    record: RecordId | null,
    run: FinishedRun,
    results: readonly PlannedResult[],
  ): Promise<boolean> {
    const { clock } = this.context.platform;
    const storingSince = clock.wall();
    const stored = await this.#whenThereIsRoom(job, run.bytes.length, () =>
      this.#store(job, manifest, run),
    );
    if (stored === undefined) return false;
    const { id: result, wasSent } = stored;
    const uploadMs = wasSent ? clock.wall() - storingSince - eventsPerStore * this.#eventMs : 0;
    const items = run.range[1] - run.range[0];
    for (const { range, failed, round, resultHash, near, opens, resumed, lane } of results) {
      const tookMs = (run.tookMs * (range[1] - range[0])) / items;
      // Dated by its last item: storing takes a while, and parts of one core would seem to overlap.
      const at =
        run.endedAt &&
        Math.round(Math.max(0, run.endedAt - (run.tookMs * (run.range[1] - range[1])) / items));
      const phases =
        at && range[0] === run.range[0] ? phasesOf(run, at, storingSince, uploadMs) : [];
      const body: EventBody = {
        kind: 'computed',
        ...(run.batch !== null && { batch: run.batch }),
        range: [...range],
        failed: failed.map((run) => [...run]),
        round,
        record,
        result,
        resultHash,
        tookMs,
        ...(this.team !== null && { team: this.team }),
        ...(near !== undefined && { near }),
        ...(opens !== undefined && { opens }),
        ...(resumed && { resumed }),
        ...(lane && { lane }),
        ...(phases.length > 0 && { phases }),
      };
      const event = await this.#whenThereIsRoom(job, 0, () => this.#createEvent(job, body, at));
      if (event === undefined) return false;
    }
    return true;
  }

  /** Creates an event, and returns its id once enough members hold it. Undefined on failure. */
  async announce(job: JobId, body: EventBody): Promise<EventId | undefined> {
    const event = await this.#createEvent(job, body);
    return event === 'full' ? undefined : event;
  }

  /** An event is first written to this tab's own store, so no other store can stand in for that. */
  async #createEvent(
    job: JobId,
    body: EventBody,
    at?: number,
  ): Promise<EventId | 'full' | undefined> {
    let isFull = false;
    const beganAt = this.context.scope.now();
    const done = await this.#withRetries(async () => {
      const reply = await this.context.ask(
        ledgerContract.createEvent,
        { job, body, at },
        { timeoutMs: 15_000 },
      );
      isFull = !reply.ok && reply.fault.code === 'storage';
      return reply;
    });
    this.#eventMs = this.context.scope.now() - beganAt;
    return isFull ? 'full' : done?.body.event;
  }

  /**
   * While the stores are full, the result waits in memory and no more of its job is claimed:
   * computing it again would not help.
   */
  async #whenThereIsRoom<T>(
    job: JobId,
    bytes: number,
    store: () => Promise<T | 'full' | undefined>,
  ): Promise<T | undefined> {
    let stored = await store();
    if (stored !== 'full') return stored;
    const { platform } = this.context;
    platform.report('warning', 'A result is waiting for storage.');
    for (let tries = 1; stored === 'full' && this.isNeeded(job); tries++) {
      // A large result waits longer, since each attempt uploads it.
      const pauseMs = backoffMs(tries, tickMs, retryMsMax + bytes / storeBytesPerMs);
      this.backoff.backOffFor(job, pauseMs + patienceMs, 1, 'no-storage', noStorageMessage);
      if (!(await this.context.scope.sleep(pauseMs))) break;
      if (this.isNeeded(job)) stored = await store();
    }
    this.backoff.reset(job);
    return stored === 'full' ? undefined : stored;
  }

  async #store(
    job: JobId,
    manifest: JobManifest,
    run: FinishedRun,
  ): Promise<{ id: ObjectId; wasSent: boolean } | 'full' | undefined> {
    const step = segmentBytes * Math.ceil(run.bytes.length / buffersPerMessageMax / segmentBytes);
    const buffers: Uint8Array[] = [];
    for (let at = 0; at < run.bytes.length; at += step)
      buffers.push(run.bytes.subarray(at, at + step));
    const request = {
      name: '',
      type: resultType,
      metadata: encodeResultMetadata(run),
      expires: manifest.expires + expiryGraceMs,
      softExpiry: manifest.softExpiry,
      transient: manifest.transient,
      owner: manifest.submitter,
      job: jobTagOf(manifest, run.range),
      segments: buffers.map((_, i) => i),
    };
    const timeoutMs = patienceMs + run.bytes.length / storeBytesPerMs;
    const stored = await this.#withRetries(async () => {
      const reply = await this.context.ask(blocksContract.putObject, request, {
        buffers,
        timeoutMs,
      });
      return reply.ok || isOutOfSpace(reply.fault) ? success(reply) : reply;
    });
    if (stored === undefined) return undefined;
    if (!stored.ok) return 'full';
    const { id, copies } = stored.value.body;
    if (copies > 1) return { id, wasSent: true };
    // Nobody could read the only copy, so the items are better left to other donors.
    const isForOthers = manifest.submitter !== this.context.self.identity;
    if (copies === 0 && isForOthers && !this.context.traffic.approve('upload').ok) return undefined;
    const status = await this.context.ask(
      durabilityContract.ensureCopies,
      {
        kind: 'result',
        id,
        size: run.bytes.length,
        submitter: manifest.submitter,
        isSharded: this.isSharded(job),
      },
      { timeoutMs: slowTransferMsMax },
    );
    if (!status.ok) return undefined;
    const { isPending, level } = status.value.body;
    return isPending === true ? 'full' : { id, wasSent: copies > 0 || level !== 'local' };
  }

  /** Most faults are transient, so this retries a few times with backoff. */
  async #withRetries<T>(attempt: () => Promise<Outcome<T>>): Promise<T | undefined> {
    for (let tries = 1; ; tries++) {
      const outcome = await attempt();
      if (outcome.ok) return outcome.value;
      const isPermanent = ['refused', 'malformed', 'too-large', 'not-found', 'not-built'].includes(
        outcome.fault.code,
      );
      if (isPermanent || tries >= 3) {
        this.context.platform.report(
          'warning',
          `A result could not be committed: ${outcome.fault.message}`,
        );
        return undefined;
      }
      if (!(await this.context.scope.sleep(backoffMs(tries, tickMs)))) return undefined;
    }
  }

  /** A hash of hashes, so that large results need not be copied just to be hashed. */
  async #hash({ ends, bytes }: Packed): Promise<string> {
    const { digest } = this.context.platform;
    const [a, b] = [
      await digest.sha256(new Uint8Array(ends.buffer, ends.byteOffset, ends.byteLength)),
      await digest.sha256(bytes),
    ];
    return hexOf(await digest.sha256(concatBytes([a, b])));
  }
}
