// What stays in memory of a finished job whose log is only on disk: enough for anti-entropy, quotas
// and expiry. It is stored too, so that a tab starts without reading the log. A job whose record is
// missing or damaged is simply loaded.
import * as v from 'valibot';
import { bytesOfHex } from '../../../../lib/bytes/bytes.ts';
import { decodeWire, encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import type { IdentityId, JobId } from '../../../../lib/ids.ts';
import type { Storage, WriteOp } from '../../../../platform/ports.ts';
import { jobStates } from '../../../../protocol/contracts/ledger.ts';
import { jobManifestSchema } from '../../../../protocol/jobs/job-manifest.ts';
import { clockSchema } from '../../../../protocol/jobs/ledger-event.ts';
import type { RetentionRecord } from '../../../../protocol/objects/retention-record.ts';
import {
  hashSchema,
  identityIdSchema,
  jobIdSchema,
  natural,
} from '../../../../protocol/schemas.ts';
import type { ExchangeEntry, JobLog } from './job-log.ts';

const prefix = 'archive/';

const headerSchema = v.object(
  v.pick(jobManifestSchema, [
    'network',
    'submitter',
    'nonce',
    'codeHash',
    'createdAt',
    'expires',
    'softExpiry',
  ]).entries,
);
const recordSchema = v.strictObject({
  id: jobIdSchema,
  manifest: headerSchema,
  state: v.picklist(jobStates),
  size: natural,
  clock: clockSchema,
  digest: hashSchema,
  authors: v.array(v.tuple([identityIdSchema, natural])),
});
type ArchiveRecord = v.InferOutput<typeof recordSchema>;

export type HeldJob = JobLog | ArchivedJob;

export class ArchivedJob {
  readonly id: JobId;
  readonly manifest: ArchiveRecord['manifest'];
  readonly state: ArchiveRecord['state'];
  readonly size: number;
  readonly digest: string;
  readonly ended = true;
  readonly denial = undefined;
  readonly scope = undefined;
  release: RetentionRecord | undefined;

  private constructor(private readonly record: ArchiveRecord) {
    this.id = record.id;
    this.manifest = record.manifest;
    this.state = record.state;
    this.size = record.size;
    this.digest = record.digest;
  }

  static of(log: JobLog): ArchivedJob {
    const { id, state, size } = log;
    const { clock, digest } = log.exchangeEntry();
    const manifest = v.parse(headerSchema, log.manifest);
    const authors = Array.from(log.bytesByIdentity(), (entry): [IdentityId, number] => [...entry]);
    return new ArchivedJob({ id, manifest, state, size, clock, digest, authors });
  }

  static async loadAll(storage: Storage, network: string): Promise<ArchivedJob[]> {
    const stored = await storage.entries('meta', prefix);
    return (stored.ok ? stored.value : []).flatMap(([key, value]) => {
      const record = value instanceof Uint8Array ? decodeWire(value) : undefined;
      return v.is(recordSchema, record) &&
        key === prefix + record.id &&
        record.manifest.network === network
        ? [new ArchivedJob(record)]
        : [];
    });
  }

  static deletion(job: JobId): WriteOp {
    return { table: 'meta', key: prefix + job, delete: true };
  }

  insertion(): WriteOp {
    return { table: 'meta', key: prefix + this.id, value: encodeWire(this.record) };
  }

  get idBytes(): Uint8Array {
    return bytesOfHex(this.id);
  }

  get digestBytes(): Uint8Array {
    return bytesOfHex(this.digest);
  }

  bytesByIdentity(): Iterable<readonly [IdentityId, number]> {
    return this.record.authors;
  }

  exchangeEntry(): ExchangeEntry {
    return { job: this.id, clock: this.record.clock, digest: this.digest };
  }
}
