// Signs, decodes and verifies jobs and events (rule 1). Each signature also covers a tag and the
// job's id, so it cannot be replayed for another purpose or job.
import { hexOf } from '../../../../lib/bytes/bytes.ts';
import { eventId, jobId, type EventId, type JobId } from '../../../../lib/ids.ts';
import { failure, success, type Outcome } from '../../../../lib/outcome.ts';
import { parse } from '../../../../lib/encoding/fast-validate.ts';
import { decodeWire, encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import { eventBytesMax, jobManifestBytesMax } from '../../../../protocol/limits.ts';
import type { Digest, Signer } from '../../../../platform/ports.ts';
import {
  eventSchema,
  type LedgerEvent,
  type SignedEvent,
} from '../../../../protocol/jobs/ledger-event.ts';
import {
  jobManifestSchema,
  type JobManifest,
  type SignedJob,
} from '../../../../protocol/jobs/job-manifest.ts';
import { encodeEvent } from '../../../../protocol/formats/signed-event.ts';

export interface LedgerCrypto {
  readonly digest: Digest;
  readonly signer: Signer;
}

export interface VerifiedJob {
  readonly id: JobId;
  readonly manifest: JobManifest;
  readonly signed: SignedJob;
}

export interface VerifiedEvent {
  readonly id: EventId;
  readonly event: LedgerEvent;
  readonly signed: SignedEvent;
}

const jobStatement = (id: JobId) => encodeWire(['lull job v1', id]);
const eventStatement = (job: JobId, bytes: Uint8Array) => encodeWire(['lull event v1', job, bytes]);

/** Faults: 'too-large', 'malformed'. A job that peers would reject is not signed. */
export async function signJob(
  { digest, signer }: LedgerCrypto,
  manifest: JobManifest,
): Promise<Outcome<VerifiedJob>> {
  const parsed = parse(jobManifestSchema, manifest);
  if (!parsed.success) return failure('malformed', `Invalid job manifest: ${parsed.message}`);
  const bytes = encodeWire(manifest);
  if (bytes.length > jobManifestBytesMax) {
    return failure(
      'too-large',
      `The job manifest is ${Math.ceil(bytes.length / 1024)} KiB; the limit is ${jobManifestBytesMax / 1024} KiB.`,
    );
  }
  const id = jobId(hexOf(await digest.sha256(bytes)));
  return success({
    id,
    manifest,
    signed: { bytes, signature: await signer.sign(jobStatement(id)) },
  });
}

/** Skips the signature check, for jobs that this tab has verified and stored itself. */
export async function decodeJob(
  { digest }: LedgerCrypto,
  signed: SignedJob,
): Promise<Outcome<VerifiedJob>> {
  const parsed = parse(jobManifestSchema, decodeWire(signed.bytes));
  if (!parsed.success) return failure('malformed', `Invalid job manifest: ${parsed.message}`);
  return success({
    id: jobId(hexOf(await digest.sha256(signed.bytes))),
    manifest: parsed.output,
    signed,
  });
}

/**
 * Decodes and verifies a job from a peer. Faults: 'malformed'; 'refused' if the submitter did not
 * sign it.
 */
export async function verifyJob(
  crypto: LedgerCrypto,
  signed: SignedJob,
): Promise<Outcome<VerifiedJob>> {
  const read = await decodeJob(crypto, signed);
  if (!read.ok) return read;
  const valid = await crypto.signer.verify(
    read.value.manifest.submitter,
    jobStatement(read.value.id),
    signed.signature,
  );
  return valid ? read : failure('refused', 'The job is not signed by its submitter.');
}

/** Faults: 'too-large', 'malformed'. An event that peers would reject is not signed. */
export async function signEvent(
  { digest, signer }: LedgerCrypto,
  event: LedgerEvent,
): Promise<Outcome<VerifiedEvent>> {
  const parsed = parse(eventSchema, event);
  if (!parsed.success) return failure('malformed', `Invalid event: ${parsed.message}`);
  // Use the schema's field order, so that the event table can re-encode the same bytes.
  event = parsed.output;
  const bytes = encodeEvent(event);
  if (bytes.length > eventBytesMax)
    return failure('too-large', `The event exceeds the limit of ${eventBytesMax / 1024} KiB.`);
  const id = eventId(hexOf(await digest.sha256(bytes)));
  return success({
    id,
    event,
    signed: { bytes, signature: await signer.sign(eventStatement(event.job, bytes)) },
  });
}

export async function idOfEvent({ digest }: LedgerCrypto, signed: SignedEvent): Promise<EventId> {
  return eventId(hexOf(await digest.sha256(signed.bytes)));
}

/** Whether the identity named in the event has signed it. */
export function verifyEventSignature(
  { signer }: LedgerCrypto,
  event: LedgerEvent,
  signed: SignedEvent,
): Promise<boolean> {
  return signer.verify(event.identity, eventStatement(event.job, signed.bytes), signed.signature);
}
