// Loads the ledger from storage at startup. Everything was verified on arrival, so only hashes are
// checked again, to detect disk corruption.
import * as v from 'valibot';
import { hexOf } from '../../../../lib/bytes/bytes.ts';
import type { JobId } from '../../../../lib/ids.ts';
import { success, type Outcome } from '../../../../lib/outcome.ts';
import { decodeWire } from '../../../../lib/encoding/wire-codec.ts';
import type { Platform } from '../../../../platform/ports.ts';
import { signedEventSchema } from '../../../../protocol/jobs/ledger-event.ts';
import { signedJobSchema } from '../../../../protocol/jobs/job-manifest.ts';
import { unpackEvents, type UnpackedEvent } from '../events/packed-events.ts';
import {
  idOfEvent,
  decodeJob,
  type VerifiedEvent,
  type VerifiedJob,
} from '../events/signatures.ts';
import { decodeEvent } from '../../../../protocol/formats/signed-event.ts';

export const eventKey = (job: JobId, name: string) => `${job}/${name}`;
/**
 * Sorts after the keys of events, which begin with a hex digit. The SHA-256 of the snapshot
 * follows.
 */
const snapshotPrefix = 'snapshot ';
export const snapshotKey = (job: JobId, hash: string) => eventKey(job, `${snapshotPrefix}${hash}`);

/** A single event (`loose`), or a snapshot of many. */
export interface StoredChunk {
  readonly key: string;
  readonly loose: boolean;
  readonly events: readonly VerifiedEvent[];
}

export interface StoredJob {
  readonly job: VerifiedJob;
  readonly chunks: readonly StoredChunk[];
}

/**
 * Calls `onJob` for every job of `network` that is not `skipped`, with its events, in id order. Each
 * read costs a millisecond or two, so if most jobs are wanted, events are read for a sixteenth of
 * them at a time, and the next sixteenth is prefetched. Faults: 'storage'.
 */
export async function loadLedger(
  platform: Platform,
  network: string,
  skipped: ReadonlySet<string>,
  onJob: (stored: StoredJob) => void,
): Promise<Outcome<void>> {
  const { storage } = platform;
  const keys = skipped.size === 0 ? success([]) : await storage.keys('jobs', '');
  if (!keys.ok) return keys;
  const wanted = keys.value.filter((key) => !skipped.has(key));
  if (wanted.length < skipped.size) {
    for (const read of await Promise.all(wanted.map((key) => loadJob(platform, network, key)))) {
      if (!read.ok) return read;
      if (read.value !== undefined) onJob(read.value);
    }
    return success(undefined);
  }
  const jobs = await storage.entries('jobs', '');
  if (!jobs.ok) return jobs;
  const digits = [...new Set(jobs.value.map(([key]) => key.slice(0, 1)))];
  const eventsOf = (digit: string | undefined) =>
    digit === undefined ? undefined : storage.entries('events', digit);
  let nextRead = eventsOf(digits[0]);
  for (const [at, digit] of digits.entries()) {
    const events = await nextRead!;
    if (!events.ok) return events;
    nextRead = eventsOf(digits[at + 1]);
    const ofJob = new Map<string, Entry[]>(
      jobs.value.flatMap(([key]) =>
        key.startsWith(digit) && !skipped.has(key) ? [[key, []]] : [],
      ),
    );
    for (const entry of events.value) ofJob.get(jobOf(entry[0]))?.push(entry);
    const decoding = jobs.value
      .filter(([key]) => ofJob.has(key))
      .map(([key, value]) => decodeStoredJob(platform, network, key, value, ofJob.get(key)!));
    for (const stored of await Promise.all(decoding)) if (stored !== undefined) onJob(stored);
  }
  return success(undefined);
}

/** Undefined if the job is missing or damaged. Faults: 'storage'. */
export async function loadJob(
  platform: Platform,
  network: string,
  key: string,
): Promise<Outcome<StoredJob | undefined>> {
  const { storage } = platform;
  const [job, events] = await Promise.all([
    storage.get('jobs', key),
    storage.entries('events', `${key}/`),
  ]);
  if (!job.ok) return job;
  if (!events.ok) return events;
  if (job.value === undefined) return success(undefined);
  return success(await decodeStoredJob(platform, network, key, job.value, events.value));
}

/** The stored events of one log. Those that cannot be read are fetched from other members later. */
export async function loadEvents(platform: Platform, log: JobId): Promise<StoredChunk[]> {
  const entries = await platform.storage.entries('events', eventKey(log, ''));
  const chunks = await Promise.all(
    (entries.ok ? entries.value : []).map(([key, value]) => decodeChunk(platform, log, key, value)),
  );
  return chunks.filter((chunk) => chunk !== undefined);
}

type Entry = readonly [key: string, value: unknown];
const jobOf = (eventsKey: string) => eventsKey.slice(0, eventsKey.indexOf('/'));

/** Undefined if it is damaged, or belongs to another network. */
async function decodeStoredJob(
  platform: Platform,
  network: string,
  key: string,
  value: unknown,
  events: readonly Entry[],
) {
  const signed = parseStored(signedJobSchema, value);
  const read = signed === undefined ? undefined : await decodeJob(platform, signed);
  if (read === undefined || !read.ok || read.value.id !== key) {
    platform.report('warning', `The stored job ${key} is damaged and was skipped.`);
    return undefined;
  }
  const job = read.value;
  if (job.manifest.network !== network) return undefined;
  const chunks = await Promise.all(
    events.map(([at, chunk]) => decodeChunk(platform, job.id, at, chunk)),
  );
  return { job, chunks: chunks.filter((chunk) => chunk !== undefined) };
}

async function decodeChunk(
  platform: Platform,
  job: JobId,
  key: string,
  value: unknown,
): Promise<StoredChunk | undefined> {
  const name = key.slice(job.length + 1);
  const loose = !name.startsWith(snapshotPrefix);
  const held = loose
    ? decodeLoose(value)
    : await decodeSnapshot(platform, job, name.slice(snapshotPrefix.length), value);
  const opened = await Promise.all((held ?? []).map((each) => withEventId(platform, each)));
  const events = opened.filter((event) => event !== undefined);
  if (held !== undefined && events.length === held.length && (!loose || events[0]!.id === name))
    return { key, loose, events };
  platform.report('warning', `The stored ledger entry ${key} is damaged and was skipped.`);
  return undefined;
}

function decodeLoose(value: unknown): readonly UnpackedEvent[] | undefined {
  const signed = parseStored(signedEventSchema, value);
  return signed === undefined ? undefined : [{ signed }];
}

async function decodeSnapshot(
  { digest }: Platform,
  job: JobId,
  hash: string,
  value: unknown,
): Promise<readonly UnpackedEvent[] | undefined> {
  return value instanceof Uint8Array && hexOf(await digest.sha256(value)) === hash
    ? unpackEvents(job, value)
    : undefined;
}

/** If a snapshot's hash matches, its events were verified before they were packed. */
async function withEventId(
  platform: Platform,
  { signed, event = decodeEvent(signed) }: UnpackedEvent,
): Promise<VerifiedEvent | undefined> {
  return event === undefined ? undefined : { id: await idOfEvent(platform, signed), event, signed };
}

function parseStored<T>(schema: v.GenericSchema<unknown, T>, value: unknown): T | undefined {
  const parsed = v.safeParse(schema, value instanceof Uint8Array ? decodeWire(value) : undefined);
  return parsed.success ? parsed.output : undefined;
}
