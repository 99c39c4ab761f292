// Builds the messages of a vector clock exchange (rule 9). Only reads the ledger store.
import { jobId, type JobId, type PeerId } from '../../../../lib/ids.ts';
import { IntervalClock } from '../../../../lib/distributed/interval-clock.ts';
import { eventsPerExchangeMax, exchangeBytesMax } from '../../../../protocol/limits.ts';
import type { ReplyOf, RequestOf } from '../../../../protocol/contract.ts';
import {
  forkNumbersMax,
  expiredJobsMax,
  type ledgerContract,
} from '../../../../protocol/contracts/ledger.ts';
import type { SignedEvent } from '../../../../protocol/jobs/ledger-event.ts';
import type { LedgerStore } from '../storage/ledger-store.ts';
import type { EventChunk } from '../events/event-table.ts';
import type { ExchangeEntry, JobLog } from '../storage/job-log.ts';
import type { HeldJob } from '../storage/archived-job.ts';

type L = typeof ledgerContract;
export type ClocksRequest = RequestOf<L['exchangeClocks']>;
export type ClocksReply = ReplyOf<L['exchangeClocks']>;
export type ForksRequest = RequestOf<L['fetchForkedEvents']>;

const clocksPerExchangeMax = 256;
const jobsPerReplyMax = 64;
/** Clocks may take a third of a message, which leaves space for events in the reply. */
const clockBytesMax = exchangeBytesMax / 3;
/** The framing of each event or manifest. */
const wrapBytes = 100;
const zeroDigest = '0'.repeat(64);

/** Ids with `after` < id <= `until`; null means no limit. */
export interface JobIdRange {
  readonly after: JobId | null;
  readonly until: JobId | null;
}

export interface ClockWindow extends JobIdRange {
  readonly clocks: ExchangeEntry[];
  readonly over: JobId[];
}

const digits = 64;

/** Roughly how many bytes the entry takes in a message. */
const bytesOf = ({ clock }: ExchangeEntry): number => 160 + 80 * Object.keys(clock).length;

/** All ids that begin with `prefix`. */
export function rangeOfPrefix(prefix: string): JobIdRange {
  if (prefix === '') return { after: null, until: null };
  const before = (BigInt(`0x${prefix}`) - 1n).toString(16);
  const end = 'f'.repeat(digits - prefix.length);
  return {
    after: /^0*$/.test(prefix) ? null : jobId(before.padStart(prefix.length, '0') + end),
    until: jobId(prefix + end),
  };
}

/** The first jobs of a range that fit one message. `until` is the range's own if no job is left. */
export function clockWindowOf(
  store: LedgerStore,
  { after, until }: JobIdRange,
  isNamed: (job: HeldJob) => boolean,
): ClockWindow {
  const clocks: ExchangeEntry[] = [];
  let bytes = 0;
  let end = until;
  for (const log of store.index.between(after, until).filter(isNamed)) {
    const entry = log.exchangeEntry();
    bytes += bytesOf(entry);
    if (clocks.length > 0 && (clocks.length >= clocksPerExchangeMax || bytes > clockBytesMax)) {
      end = clocks.at(-1)!.job;
      break;
    }
    clocks.push(entry);
  }
  return {
    after,
    until: end,
    clocks,
    over: store.overBetween(after, end).slice(0, expiredJobsMax),
  };
}

export async function replyToClocks(
  store: LedgerStore,
  request: ClocksRequest,
): Promise<ClocksReply> {
  const same = request.jobsKnown === store.index.digest;
  const reply: ClocksReply = { same, more: false, clocks: [], events: [], jobs: [], over: [] };
  if (request.window === null)
    return same
      ? reply
      : {
          ...reply,
          digests: { all: store.index.digest, unfinished: store.index.unfinishedDigest },
        };
  let bytes = 0;
  const addMissing = (log: JobLog, theirs: IntervalClock) => {
    const rows: number[] = [];
    for (const row of log.missingFrom(theirs)) {
      bytes += log.sentBytesAt(row);
      if (
        bytes > exchangeBytesMax ||
        rows.length >= eventsPerExchangeMax ||
        reply.events.length >= jobsPerReplyMax
      ) {
        reply.more = true;
        break;
      }
      rows.push(row);
    }
    if (rows.length > 0) reply.events.push({ job: log.id, ...log.chunk(rows) });
  };
  const named = new Set<JobId>(request.over);
  const behind: [JobId, IntervalClock][] = [];
  for (const { job, clock, digest } of request.clocks) {
    named.add(job);
    const log = store.index.held(job);
    if (log === undefined) {
      if (store.isOver(job)) reply.over.push(job);
      else reply.clocks.push({ job, clock: {}, digest: zeroDigest });
      continue;
    }
    const theirs = IntervalClock.from(clock);
    const ours = log.exchangeEntry();
    if (digest === ours.digest && IntervalClock.from(ours.clock).relation(theirs) === 'equal')
      continue;
    reply.clocks.push(ours);
    bytes += bytesOf(ours);
    behind.push([job, theirs]);
  }
  const wanted = request.only && new Set(store.index.select(request.only));
  // A member learns of shards from the group's agent.
  const unnamed = store.index
    .between(request.window.after, request.window.until)
    .filter((job) => !named.has(job.id) && job.scope === undefined && (wanted?.has(job) ?? true))
    .slice(0, jobsPerReplyMax + 1);
  const offered: JobLog[] = [];
  // Manifests first, because events are of no use without them.
  for (const log of await Promise.all(unnamed.map(({ id }) => store.peek(id)))) {
    if (log === undefined) continue;
    bytes += log.signed.bytes.length + wrapBytes;
    if (
      reply.jobs.length > 0 &&
      (bytes > exchangeBytesMax || reply.jobs.length >= jobsPerReplyMax)
    ) {
      reply.more = true;
      break;
    }
    reply.jobs.push(log.signed);
    offered.push(log);
  }
  for (const [job, theirs] of behind) {
    if (reply.more && bytes > exchangeBytesMax) break;
    const log = await store.peek(job);
    if (log !== undefined) addMissing(log, theirs);
  }
  for (const log of offered) addMissing(log, new IntervalClock());
  return reply;
}

/** The events that `theirs` lacks, in chunks of one message each. */
export function missingChunks(log: JobLog, theirs: IntervalClock): Generator<EventChunk> {
  return chunksOf(log, log.missingFrom(theirs));
}

export function* chunksOf(log: JobLog, rows: Iterable<number>): Generator<EventChunk> {
  let batch: number[] = [];
  let bytes = 0;
  for (const row of rows) {
    const size = log.sentBytesAt(row);
    if (
      batch.length > 0 &&
      (bytes + size > exchangeBytesMax || batch.length >= eventsPerExchangeMax)
    ) {
      yield log.chunk(batch);
      batch = [];
      bytes = 0;
    }
    batch.push(row);
    bytes += size;
  }
  if (batch.length > 0) yield log.chunk(batch);
}

export function* batchSignedEvents(events: Iterable<SignedEvent>): Generator<SignedEvent[]> {
  let batch: SignedEvent[] = [];
  let bytes = 0;
  for (const signed of events) {
    const size = signed.bytes.length + wrapBytes;
    if (
      batch.length > 0 &&
      (bytes + size > exchangeBytesMax || batch.length >= eventsPerExchangeMax)
    ) {
      yield batch;
      batch = [];
      bytes = 0;
    }
    batch.push(signed);
    bytes += size;
  }
  if (batch.length > 0) yield batch;
}

/** Numbers at which two tables of digests differ. */
function differingNumbers(ours: Uint8Array, theirs: Uint8Array, from: number): number[] {
  const numbers: number[] = [];
  for (let i = 0; 32 * i < Math.min(ours.length, theirs.length); i++) {
    for (let at = 32 * i; at < 32 * i + 32; at++) {
      if (ours[at] !== theirs[at]) {
        numbers.push(from + i);
        break;
      }
    }
  }
  return numbers;
}

/**
 * This tab's events at the numbers where the requester's digests differ, as many as fit one
 * message.
 */
export function forkedEvents(log: JobLog, { actor, from, digests }: ForksRequest): SignedEvent[] {
  const count = Math.min(forkNumbersMax, Math.floor(digests.length / 32));
  const differing = differingNumbers(log.digestsOf(actor, from, count), digests, from);
  const events = function* () {
    for (const n of differing) yield* log.eventsOf(actor, n, n + 1);
  };
  return batchSignedEvents(events()).next().value ?? [];
}

export function forkedActors(
  log: JobLog,
  actors: Readonly<Record<string, string | undefined>>,
): PeerId[] {
  return [...log.actorDigests()]
    .filter(([actor, digest]) => Object.hasOwn(actors, actor) && actors[actor] !== digest)
    .map(([actor]) => actor);
}
