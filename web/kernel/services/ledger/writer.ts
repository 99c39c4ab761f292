// Writes this tab's own events: numbers them for each job, makes them durable, then broadcasts them. Small parts commit often, so events requested within a few milliseconds are signed, written and sent as one batch.
import type { EventId, JobId } from '../../lib/ids.ts';
import { failure, success, type Outcome } from '../../lib/outcome.ts';
import { batchesInFlightMax, eventBatchMs, eventsPerBatchMax, exchangeBytesMax } from '../../limits.ts';
import type { Platform } from '../../platform.ts';
import type { EventBody } from '../../protocol/event.ts';
import type { Self } from '../../service.ts';
import { goneMeanwhile, type Book } from './book.ts';
import { refusalOfEvent } from './checks.ts';
import type { Piece } from './event-table.ts';
import type { JobLog } from './job-log.ts';
import type { Setting } from './settings.ts';
import { signEvent, type OpenedEvent } from './signed.ts';

export interface Written {
  readonly event: EventId;
  readonly acknowledged: number;
}

interface Wanted {
  readonly body: EventBody;
  readonly awaitsMembers: boolean;
  readonly settle: (outcome: Outcome<Written>) => void;
}

interface Line {
  readonly pending: Wanted[];
  /** The last event's number. A failed write does not advance it, because no peer has seen that event. */
  lastN: number;
  running: boolean;
  /** When the last batch began. */
  batchedAt: number;
  inFlight: number;
  /** Wakes the writer when a batch is acknowledged. */
  resume: (() => void) | undefined;
}

export class Writer {
  readonly #lines = new Map<JobId, Line>();

  constructor(
    private readonly platform: Platform,
    private readonly self: Self,
    private readonly book: Book,
    /** Sends to every member, and returns how many other identities hold all of it. Never rejects. */
    private readonly send: (log: JobLog, events: Piece) => Promise<number>,
  ) {}

  /** Faults: 'refused', 'too-large', 'storage'. After a fault nothing was written or sent. */
  write(
    log: JobLog,
    body: EventBody,
    awaitsMembers = body.kind !== 'accepted' || !this.platform.storage.durable,
  ): Promise<Outcome<Written>> {
    return new Promise((settle) => {
      let line = this.#lines.get(log.id);
      if (line === undefined)
        this.#lines.set(log.id, (line = { pending: [], lastN: 0, running: false, batchedAt: -Infinity, inFlight: 0, resume: undefined }));
      line.pending.push({ body, awaitsMembers, settle });
      if (line.running) return;
      line.running = true;
      // The first event is not delayed, because a caller may be waiting for it alone.
      const waitMs = Math.max(0, line.batchedAt + eventBatchMs - this.platform.clock.now());
      this.platform.clock.after(waitMs, () => void this.#run(log, line));
    });
  }

  forget(job: JobId): void {
    this.#lines.delete(job);
  }

  async #run(log: JobLog, line: Line): Promise<void> {
    try {
      while (line.pending.length > 0) {
        if (line.inFlight >= batchesInFlightMax) await new Promise<void>((resolve) => (line.resume = resolve));
        line.batchedAt = this.platform.clock.now();
        await this.#batch(log, line, line.pending.splice(0, eventsPerBatchMax));
      }
    } catch (error) {
      this.platform.report('bug', 'ledger: an event could not be signed', error);
    } finally {
      line.running = false;
    }
  }

  /** Gives a setting the highest version, and a new round an unpredictable number. */
  #numbered(log: JobLog, setting: Setting, version: number): Setting {
    if (setting.round === undefined) return { ...setting, version };
    const jump = new DataView(this.platform.random.bytes(4).buffer).getUint32(0);
    return { ...setting, version, round: { ...setting.round, round: log.fold.round + 1 + jump } };
  }

  async #batch(log: JobLog, line: Line, pending: readonly Wanted[]): Promise<void> {
    const signed: ({ event: OpenedEvent } & Omit<Wanted, 'body'>)[] = [];
    let n = line.lastN;
    let version = log.fold.settings.version;
    let bytes = 0;
    for (const [at, { body, awaitsMembers, settle }] of pending.entries()) {
      const numbered = body.kind === 'setting' ? this.#numbered(log, body, (version = Math.max(body.version, version + 1))) : body;
      const { identity, peer } = this.self;
      const event = { v: 1, job: log.id, actor: peer, n: n + 1, identity, at: this.platform.clock.wall(), body: numbered } as const;
      const why = refusalOfEvent(event, log.id, log.manifest) ?? log.refusal(event) ?? log.fold.outdated(numbered);
      if (why !== undefined) {
        settle(failure('refused', why));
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
        line.pending.unshift(...pending.slice(at));
        break;
      }
      n++;
      signed.push({ event: outcome.value, awaitsMembers, settle });
    }
    if (signed.length === 0) return;
    const events = signed.map(({ event }) => event);
    const kept = await this.book.keepOpenedEvents(log, events);
    if (!kept.ok) {
      for (const { settle } of signed) settle(kept);
      return;
    }
    line.lastN = n;
    // A cancel during the write has removed these events again, so no peer holds them either.
    const held = signed.filter(({ event, settle }) => {
      const isHeld = log.has(event.id);
      if (!isHeld) settle(failure('refused', log.refusal(event.event) ?? goneMeanwhile));
      return isHeld;
    });
    if (held.length === 0) return;
    // An acceptance is final once it is durable here, so a reader waiting for a result need not wait for other members too.
    for (const { event, awaitsMembers, settle } of held) if (!awaitsMembers) settle(success({ event: event.id, acknowledged: 0 }));
    line.inFlight++;
    void this.send(log, log.piece(log.rowsOf(held.map(({ event }) => event.id)))).then((acknowledged) => {
      for (const { event, settle } of held) settle(success({ event: event.id, acknowledged }));
      line.inFlight--;
      line.resume?.();
      line.resume = undefined;
    });
  }
}
