// Writes this tab's own events: numbers them for each job, makes them durable, then broadcasts
// them. Small parts commit often, so events requested during a write are signed, written and
// sent as the next batch (group commit).
import type { EventId, JobId } from '../../../../lib/ids.ts';
import { failure, success, type Outcome } from '../../../../lib/outcome.ts';
import {
  batchesInFlightMax,
  eventsPerBatchMax,
  exchangeBytesMax,
} from '../../../../protocol/limits.ts';
import type { Platform } from '../../../../platform/ports.ts';
import type { EventBody } from '../../../../protocol/jobs/ledger-event.ts';
import type { Self } from '../../../../platform/service.ts';
import type { LedgerStore } from './ledger-store.ts';
import { validateEvent } from '../events/validation.ts';
import type { EventChunk } from '../events/event-table.ts';
import type { JobLog } from './job-log.ts';
import type { SettingBody } from '../fold/settings-fold.ts';
import { signEvent, type VerifiedEvent } from '../events/signatures.ts';

export interface WrittenEvent {
  readonly event: EventId;
  readonly acknowledged: number;
}

interface PendingWrite {
  readonly body: EventBody;
  readonly wallMs: number | undefined;
  readonly awaitsMembers: boolean;
  readonly settle: (outcome: Outcome<WrittenEvent>) => void;
}

interface WriteQueue {
  readonly pending: PendingWrite[];
  /**
   * The last event's number. A failed write does not advance it, because no peer has seen that
   * event.
   */
  lastN: number;
  running: boolean;
  inFlight: number;
  /** Wakes the writer when a batch is acknowledged. */
  resume: (() => void) | undefined;
}

export class EventWriter {
  readonly #queues = new Map<JobId, WriteQueue>();

  constructor(
    private readonly platform: Platform,
    private readonly self: Self,
    private readonly store: LedgerStore,
    /**
     * Sends to every member, and returns how many other identities hold all of it. Never rejects.
     */
    private readonly send: (log: JobLog, events: EventChunk) => Promise<number>,
  ) {}

  /** Faults: 'refused', 'too-large', 'storage'. After a fault nothing was written or sent. */
  write(
    log: JobLog,
    body: EventBody,
    awaitsMembers = body.kind !== 'accepted' ||
      !(this.platform.storage.durable || log.manifest.transient),
    wallMs?: number,
  ): Promise<Outcome<WrittenEvent>> {
    return new Promise((settle) => {
      let queue = this.#queues.get(log.id);
      if (queue === undefined)
        this.#queues.set(
          log.id,
          (queue = {
            pending: [],
            lastN: log.clock.highest(this.self.peer),
            running: false,
            inFlight: 0,
            resume: undefined,
          }),
        );
      queue.pending.push({ body, wallMs, awaitsMembers, settle });
      if (queue.running) return;
      queue.running = true;
      // Events that are requested together share the first batch.
      void Promise.resolve().then(() => this.#drain(log, queue));
    });
  }

  isWriting(job: JobId): boolean {
    return this.#queues.get(job)?.running === true;
  }

  dropJob(job: JobId): void {
    this.#queues.delete(job);
  }

  async #drain(log: JobLog, queue: WriteQueue): Promise<void> {
    try {
      while (queue.pending.length > 0) {
        if (queue.inFlight >= batchesInFlightMax)
          await new Promise<void>((resolve) => (queue.resume = resolve));
        await this.#writeBatch(log, queue, queue.pending.splice(0, eventsPerBatchMax));
      }
    } catch (error) {
      this.platform.report('bug', 'ledger: an event could not be signed', error);
    } finally {
      queue.running = false;
    }
  }

  /** Gives a setting the highest version, and a new round an unpredictable number. */
  #numbered(log: JobLog, setting: SettingBody, version: number): SettingBody {
    if (setting.round === undefined) return { ...setting, version };
    const jump = new DataView(this.platform.random.bytes(4).buffer).getUint32(0);
    return { ...setting, version, round: { ...setting.round, round: log.fold.round + 1 + jump } };
  }

  async #writeBatch(
    log: JobLog,
    queue: WriteQueue,
    pending: readonly PendingWrite[],
  ): Promise<void> {
    const signed: ({ event: VerifiedEvent } & Omit<PendingWrite, 'body' | 'wallMs'>)[] = [];
    let n = queue.lastN;
    let version = log.fold.settings.version;
    let bytes = 0;
    for (const [at, { body, wallMs, awaitsMembers, settle }] of pending.entries()) {
      const numbered =
        body.kind === 'setting'
          ? this.#numbered(log, body, (version = Math.max(body.version, version + 1)))
          : body;
      const { identity, peer } = this.self;
      const event = {
        v: 1,
        job: log.id,
        actor: peer,
        n: n + 1,
        identity,
        at: wallMs ?? this.platform.clock.wall(),
        body: numbered,
      } as const;
      const reason =
        validateEvent(event, log.id, log.manifest) ??
        log.rejectionOf(event) ??
        log.fold.conflictWith(numbered);
      if (reason !== undefined) {
        settle(failure('refused', reason));
        continue;
      }
      const outcome = await signEvent(this.platform, event);
      if (!outcome.ok) {
        settle(outcome);
        continue;
      }
      bytes += outcome.value.signed.bytes.length + 100;
      if (signed.length > 0 && bytes > exchangeBytesMax) {
        // Too much for one message, so the rest is the next batch.
        queue.pending.unshift(...pending.slice(at));
        break;
      }
      n++;
      signed.push({ event: outcome.value, awaitsMembers, settle });
    }
    if (signed.length === 0) return;
    const events = signed.map(({ event }) => event);
    const stored = await this.store.events.storeVerifiedEvents(log, events);
    if (!stored.ok) {
      for (const { settle } of signed) settle(stored);
      return;
    }
    queue.lastN = n;
    // An acceptance is final once it is durable here, so a reader waiting for a result need not
    // wait for other members too.
    for (const { event, awaitsMembers, settle } of signed)
      if (!awaitsMembers) settle(success({ event: event.id, acknowledged: 0 }));
    queue.inFlight++;
    void this.send(log, log.chunk(log.rowsOf(signed.map(({ event }) => event.id)))).then(
      (acknowledged) => {
        for (const { event, settle } of signed) settle(success({ event: event.id, acknowledged }));
        queue.inFlight--;
        queue.resume?.();
        queue.resume = undefined;
      },
    );
  }
}
