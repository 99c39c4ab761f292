// Appends input to an open job. Lists passed in the same tick, or while another append is in
// flight, are batched, because a job accepts a limited number of appends. If two tabs of one
// identity append concurrently, only one append counts (services/ledger/fold/append-chain.ts); the
// other tab detects this and appends its input again.
import type { EventId, JobId } from '../../../lib/ids.ts';
import type { FaultCode, Outcome } from '../../../lib/outcome.ts';
import { appendsPerJobMax } from '../../../protocol/limits.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import type { JobInput } from '../../../protocol/jobs/job-manifest.ts';
import type { Bus } from '../../../platform/service.ts';
import { LullError, valueOf } from '../errors.ts';
import type { UploadedInput } from '../inputs/upload-inputs.ts';
import type { Inputs } from '../../api/types.ts';
import { bisectOnError } from '../lib/bisect-on-error.ts';
import { writeSetting } from '../lib/write-setting.ts';
import { listOf } from '../inputs/input-forms.ts';

/**
 * How many races against other tabs this one may lose before it gives up. Each retry follows the
 * append that won.
 */
const triesMax = 32;
/** The limit on items in a batch that combines several lists. */
const batchItemsMax = 65_536;
const storedWaitMs = 1_000;

export const jobClosed = (): LullError => new LullError('job-ended', 'The job is closed.');

interface OwnAppend {
  readonly input: JobInput;
  /** Null until the first append event is written. */
  event: EventId | null;
  /** The index of its first item. */
  first: number;
}

interface AppendRequest {
  readonly inputs: Inputs;
  done(first: number): void;
  failed(error: unknown): void;
}

interface AppendBatch {
  readonly requests: AppendRequest[];
  items: number;
}

export class AppendQueue {
  /** This tab's appends, in order. Any of them may yet be displaced. */
  readonly #own: OwnAppend[] = [];
  /** Serialises operations in call order. */
  #lastOperation: Promise<unknown> = Promise.resolve();
  #wantsClosed = false;
  #isCheckQueued = false;

  /** The batch that has not started yet, and still accepts lists. */
  #openBatch: AppendBatch | undefined;

  constructor(
    private readonly bus: () => Bus,
    private readonly job: () => JobId,
    /** Uploads the input if it needs storing. @throws LullError */
    private readonly upload: (inputs: Inputs) => Promise<UploadedInput>,
    /**
     * Called when an acknowledged append of this tab was displaced and the job has closed since.
     */
    private readonly onTooLate: () => void,
    /** Called when no other store has acknowledged the appended input. */
    private readonly onUnreplicated: () => void,
  ) {}

  /** One past the last item that this tab has appended. */
  get end(): number {
    const last = this.#own.findLast(({ event }) => event !== null);
    return last === undefined ? 0 : last.first + last.input.items;
  }

  /**
   * Resolves with the index of the first item once the append is acknowledged and counts.
   * @throws LullError 'job-ended' if the job is closed
   */
  append(inputs: Inputs): Promise<number> {
    return new Promise((done, failed) => {
      const request: AppendRequest = { inputs, done, failed };
      const items = listOf(inputs)?.length ?? 0;
      if (
        items > 0 &&
        this.#openBatch !== undefined &&
        this.#openBatch.items + items <= batchItemsMax
      ) {
        this.#openBatch.requests.push(request);
        this.#openBatch.items += items;
        return;
      }
      const batch: AppendBatch = { requests: [request], items };
      this.#openBatch = items > 0 ? batch : undefined;
      void this.#serialise(async () => {
        if (this.#openBatch === batch) this.#openBatch = undefined;
        await bisectOnError(
          batch.requests,
          (some) => this.#append(some),
          ({ failed }, error) => failed(error),
        );
      });
    });
  }

  async #append(requests: readonly AppendRequest[]): Promise<void> {
    // Input that was queued behind a close is neither checked nor uploaded.
    if (this.#wantsClosed && !(await this.#detail()).open) throw jobClosed();
    const inputs =
      requests.length === 1
        ? requests[0]!.inputs
        : { items: requests.flatMap((each) => listOf(each.inputs)!) };
    let first = await this.#commit(await this.upload(inputs));
    for (const { inputs: own, done } of requests) {
      done(first);
      first += listOf(own)?.length ?? 0;
    }
  }

  async #commit({ input, copies }: UploadedInput): Promise<number> {
    const one: OwnAppend = { input, event: null, first: 0 };
    this.#own.push(one);
    try {
      await this.#writePending();
    } catch (error) {
      // The caller may retry after this error, so the failed attempt must never be appended later.
      if (this.#own.includes(one)) this.#own.splice(this.#own.indexOf(one), 1);
      throw error;
    }
    if (copies === 0) this.onUnreplicated();
    return one.first;
  }

  /** Resolves once the job is closed, even if it was closed before. */
  async close(): Promise<void> {
    // Later appends must not join a batch that precedes the close.
    this.#openBatch = undefined;
    await this.#serialise(() => {
      // Set any sooner, this would let a repair close the job ahead of the appends in the queue.
      this.#wantsClosed = true;
      return this.#close();
    });
  }

  /** Call when the job's batches have changed. Appends this tab's displaced input again. */
  async check(open: boolean): Promise<void> {
    if (this.#own.length === 0 && !(this.#wantsClosed && open)) return;
    if (this.#isCheckQueued) return;
    this.#isCheckQueued = true;
    // After a failure, the next change triggers a retry.
    await this.#serialise(() => this.#repair()).catch(() => undefined);
  }

  #serialise<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#lastOperation.then(work);
    this.#lastOperation = done.catch(() => undefined);
    return done;
  }

  async #repair(): Promise<void> {
    this.#isCheckQueued = false;
    await this.#writePending();
    if (this.#wantsClosed) await this.#close();
  }

  /** Writes and queues all unwritten or displaced appends, in their original order. */
  async #writePending(): Promise<void> {
    for (let lostRaces = 0; lostRaces < triesMax;) {
      // Read the tail first, so that the append is refused if the tail changes in between.
      const { open, tail, items } = await this.#detail();
      const next = (await this.#pendingAppends())[0];
      if (next === undefined) return;
      if (!open) {
        await this.#dropPending();
        throw jobClosed();
      }
      const writing = writeSetting(this.bus(), this.job(), {
        append: { after: tail, first: items, input: next.input },
      });
      const queued = this.#queueParts(items + next.input.items, writing);
      const written = await writing;
      if (!written.ok) {
        lostRaces++;
        if (await this.#lostRace(written.fault.code, tail)) continue;
        valueOf(written, 'The input could not be appended');
        continue;
      }
      if (next.event !== null) lostRaces++;
      next.event = written.value.body.event;
      next.first = items;
      await queued;
    }
    throw new LullError(
      'conflict',
      'The input could not be appended, because other tabs keep appending to the job. Try again.',
    );
  }

  /** This tab's appends that are unwritten or displaced, in order. */
  async #pendingAppends(): Promise<OwnAppend[]> {
    const own = this.#own.slice(-appendsPerJobMax);
    const events = own.flatMap(({ event }) => (event === null ? [] : [event]));
    // Each append follows the earlier ones, so if the last one counts, all do.
    const lost = events.length > 0 && (await this.#countingOf(events.slice(-1))).size === 0;
    const counting = lost ? await this.#countingOf(events) : new Set(events);
    return own.filter(({ event }) => event === null || !counting.has(event));
  }

  async #countingOf(batches: EventId[]): Promise<ReadonlySet<EventId>> {
    const reply = await this.bus().ask(ledgerContract.listEffectiveAppends, {
      job: this.job(),
      batches,
    });
    return new Set(valueOf(reply, 'The ledger did not respond').body.counting);
  }

  /** Drops the pending appends of a closed job. */
  async #dropPending(): Promise<void> {
    const lost = await this.#pendingAppends();
    for (const one of lost) this.#own.splice(this.#own.indexOf(one), 1);
    if (lost.some(({ event }) => event !== null)) this.onTooLate();
  }

  async #close(): Promise<void> {
    for (let tries = 1; ; tries++) {
      const { open, tail } = await this.#detail();
      if (!open) return;
      const written = await writeSetting(this.bus(), this.job(), { close: { after: tail } });
      if (!written.ok && !(await this.#lostRace(written.fault.code, tail)))
        valueOf(written, 'The job could not be closed');
      if (tries >= triesMax)
        throw new LullError(
          'conflict',
          'The job could not be closed, because other tabs keep appending to it. Try again.',
        );
    }
  }

  /** Whether the event was refused because another tab appended or closed first. */
  async #lostRace(code: FaultCode, tail: EventId | null): Promise<boolean> {
    if (code !== 'refused') return false;
    const now = await this.#detail();
    return now.tail !== tail || !now.open;
  }

  /**
   * Queues the first parts once this tab's ledger has `end` items. Donors then wait neither for the
   * steward, nor for the append to be acknowledged.
   */
  async #queueParts(end: number, writing: Promise<Outcome<unknown>>): Promise<void> {
    const [bus, job] = [this.bus(), this.job()];
    const request = { job, from: end, end, waitMs: storedWaitMs };
    const reply = await bus.ask(ledgerContract.listBatches, request);
    const isStored = reply.ok && reply.value.body.items >= end;
    if (!isStored && !(await writing).ok) return;
    await bus.ask(schedulerContract.queueFirstParts, { job });
  }

  async #detail() {
    return valueOf(
      await this.bus().ask(ledgerContract.getFold, { job: this.job() }),
      'The ledger did not respond',
    ).body;
  }
}
