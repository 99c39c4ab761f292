// A submitter signs the statement of its job, so that any peer can verify it once the job is gone.
// That also settles a cancelled job, whose results may still be arriving.
import * as v from 'valibot';
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import { decodeWire, encodeWire } from '../../../lib/encoding/wire-codec.ts';
import { jobId, type JobId } from '../../../lib/ids.ts';
import { FaultError, unwrap } from '../../../lib/outcome.ts';
import { statementRetentionMs } from '../../../protocol/limits.ts';
import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import {
  jobStatementSchema,
  type SignedStatement,
  type Statement,
  type usageContract,
} from '../../../protocol/contracts/usage.ts';
import type { ServiceContext } from '../../../platform/service.ts';
import { callsIn } from './compute-statement.ts';
import { contentOf, isSameWork, supersedes } from './statement-order.ts';
import type { StatementStore, StoredStatement } from './statement-store.ts';

const removedJobsMax = 256;

export const signedStatementIn = (entry: StoredStatement | undefined): Statement | undefined =>
  entry?.signed && (decodeWire(entry.signed.bytes) as Statement);

/** Whether the signature covers all that the entry says. */
export function isSigned(entry: StoredStatement): boolean {
  const signed = signedStatementIn(entry);
  return signed !== undefined && contentOf(signed) === contentOf(entry.statement);
}

export class SignedStatements {
  readonly #removed = new Map<JobId, JobSummary>();

  constructor(
    private readonly context: ServiceContext<typeof usageContract>,
    private readonly openStore: () => Promise<StatementStore>,
  ) {}

  onRemoved(job: JobSummary): void {
    evictOldest(this.#removed.set(job.id, job), removedJobsMax);
  }

  /**
   * Signs the saved statement of one of this identity's jobs. Returns undefined if there is nothing
   * new to sign.
   */
  async sign(job: JobId): Promise<SignedStatement | undefined> {
    const store = await this.openStore();
    const entry = store.get(job);
    if (entry === undefined || isSigned(entry)) return undefined;
    const bytes = encodeWire(entry.statement);
    const signature = await this.context.platform.signer.sign(this.#tagged(bytes));
    if (store.get(job) !== entry) return this.sign(job);
    await store.put({ ...entry, signed: { bytes, signature } });
    return { bytes, signature };
  }

  /** @throws FaultError unless the job's submitter has signed it */
  async accept(signed: SignedStatement): Promise<void> {
    const { platform, self, scope } = this.context;
    const parsed = v.safeParse(jobStatementSchema, decodeWire(signed.bytes));
    if (!parsed.success) throw new FaultError('malformed', 'The usage statement is malformed.');
    const statement = parsed.output;
    const { id, submitter, createdAt = 0 } = statement;
    const refusal = "The usage statement is not signed by the job's submitter.";
    if (!(await platform.signer.verify(submitter, this.#tagged(signed.bytes), signed.signature)))
      throw new FaultError('refused', refusal);

    const store = await this.openStore();
    const needsJob = store.get(id)?.statement.submitter === undefined || statement.final;
    const job = needsJob ? await this.#jobOf(jobId(id)) : undefined;
    const saved = store.get(id, submitter);
    if ((job?.manifest ?? saved?.statement ?? statement).submitter !== submitter)
      throw new FaultError('refused', refusal);
    // Otherwise peers would hand each other what they have dropped.
    if (!saved && !job && scope.wall() - createdAt > statementRetentionMs) return;
    const earlier = signedStatementIn(saved);
    if (earlier !== undefined && !supersedes(statement, earlier)) return;

    const isWitnessed = submitter === self.identity || (job ?? store.get(id)) !== undefined;
    // Only a cancel lets the submitter drop work that this tab has counted.
    const keepsSaved =
      saved !== undefined &&
      (supersedes(saved.statement, statement) ||
        (isWitnessed &&
          job?.state !== 'cancelled' &&
          callsIn(statement) < callsIn(saved.statement)));
    // The date decides the rates, so the manifest's date takes precedence.
    const dated = {
      ...statement,
      createdAt: (job?.manifest ?? saved?.statement)?.createdAt ?? createdAt,
    };
    // While the job exists its ledger decides, so what differs is compared with that again.
    const compared =
      saved !== undefined && isSameWork(saved.statement, statement) ? saved.events : 0;
    const events = submitter === self.identity ? (statement.events ?? 0) : compared;
    await store.put({
      ...(keepsSaved ? saved : { statement: dated, events }),
      signed,
      unwitnessed: isWitnessed ? undefined : true,
    });
  }

  #tagged(bytes: Uint8Array): Uint8Array {
    return encodeWire(['lull statement v2', this.context.self.network, bytes]);
  }

  async #jobOf(job: JobId): Promise<JobSummary | undefined> {
    const { jobs } = unwrap(await this.context.ask(ledgerContract.listJobs, { job })).body;
    return jobs[0] ?? this.#removed.get(job);
  }
}
