// Results may still arrive after a cancel, so tabs cannot settle a job's statement by folding them.
// Instead the submitter signs the statement of what had reached it, and all tabs adopt that. It is
// pushed once, and pulled by tabs that missed it. The same precedes a deletion, for the donors that
// have made no statement of their own yet.
import * as v from 'valibot';
import { Gossip, isNewer } from '../../gossip/gossip.ts';
import { GroupCaller } from '../../group-caller.ts';
import { concatBytes } from '../../lib/bytes/bytes.ts';
import { evictOldest } from '../../lib/collections/evict-oldest.ts';
import { hasEnded } from '../../lib/jobs/terminal-states.ts';
import { jobId, type JobId, type PeerId } from '../../lib/ids.ts';
import { FaultError, type Outcome } from '../../lib/outcome.ts';
import { decodeWire, encodeWire } from '../../lib/encoding/wire-codec.ts';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import { membershipClient } from '../../clients/membership.ts';
import {
  finalStatementsTopic,
  statementSchema,
  type FinalStatement,
  type SignedStatement,
  type Statement,
  type usageContract,
} from '../../protocol/contracts/usage.ts';
import { Reconciler } from '../../runtime/reconciler.ts';
import type { ServiceContext } from '../../service.ts';
import type { StatementStore } from './statement-store.ts';
import { callsIn } from './compute-statement.ts';

const pullPolicy = { retryMs: 10_000, retryMsMax: 10_000, repeatMs: 10_000, keysMax: 1_000 };
const deletedJobsMax = 256;
const membersPulledMax = 3;
/**
 * Anybody can cancel jobs and sign statements, so those that do not involve this identity share a
 * quota.
 */
const foreignBytesMax = 16 * 1024 * 1024;

const tagged = (bytes: Uint8Array): Uint8Array =>
  concatBytes([encodeWire('lull statement v1'), bytes]);

/**
 * The submitter signs again as bundles and measurements arrive, possibly in several browsers. The
 * most complete statement wins.
 */
const versionOf = (statement: Statement, { signature }: SignedStatement) => [
  callsIn(statement),
  -(statement.unread ?? 0),
  -statement.pending,
  ...signature,
];

export class FinalStatements {
  readonly gossip: Gossip<FinalStatement>;
  readonly #pulls: Reconciler<JobId>;
  readonly #deleted = new Map<JobId, JobSummary>();
  readonly #groups: GroupCaller;

  constructor(
    private readonly context: ServiceContext<typeof usageContract>,
    private readonly openStore: () => Promise<StatementStore>,
    private readonly summaryOf: (job: JobId) => Promise<JobSummary | undefined>,
  ) {
    this.gossip = new Gossip(context, finalStatementsTopic, {
      get: async (job) => {
        const entry = (await openStore()).entries.get(job);
        if (entry?.signed === undefined) return undefined;
        const record = { job: jobId(job), ...entry.signed };
        return { version: versionOf(entry.statement, entry.signed), record };
      },
      accept: (record) => this.#accept(record),
    });
    this.#pulls = new Reconciler(context.scope, pullPolicy);
    this.#groups = new GroupCaller(context);
  }

  /**
   * Signs the statement of one of this identity's jobs. If it is newer, pushes it to the members
   * and the job's home.
   */
  async issue(job: JobSummary, statement: Statement): Promise<void> {
    const { context } = this;
    const bytes = encodeWire(statement);
    const signature = await context.platform.signer.sign(tagged(bytes));
    if (!(await this.#store(job, statement, { bytes, signature }))) return;
    const record = { job: job.id, bytes, signature };
    await this.#contact(job, Infinity, (peer) => this.gossip.push(peer, [{ record }]));
  }

  /** A donor in another group, or one that was offline, may first hear of the end from a deletion. */
  async onDeleted(job: JobSummary): Promise<void> {
    evictOldest(this.#deleted.set(job.id, job), deletedJobsMax);
    const entry = (await this.openStore()).entries.get(job.id);
    const isCurrent =
      job.state === 'done' && entry?.events === job.events && !entry.statement.unread;
    if (entry?.signed === undefined && !isCurrent) await this.pull(job);
  }

  pull(job: JobSummary): Promise<void> {
    return this.#pulls.attempt(job.id, async () => {
      await this.#contact(job, membersPulledMax, (peer) => this.gossip.pull(peer, job.id));
      return true;
    });
  }

  /** @throws FaultError unless the job's submitter has signed it for this job */
  async #accept({ job: id, ...signed }: FinalStatement): Promise<void> {
    const job = (await this.summaryOf(id)) ?? this.#deleted.get(id);
    if (job === undefined || !hasEnded(job))
      throw new FaultError('not-found', 'This tab knows no ended job with that id.');
    const { submitter } = job.manifest;
    if (
      !(await this.context.platform.signer.verify(
        submitter,
        tagged(signed.bytes),
        signed.signature,
      ))
    )
      throw new FaultError('refused', "The usage statement is not signed by the job's submitter.");
    const statement = decodeWire(signed.bytes);
    if (
      !v.is(statementSchema, statement) ||
      statement.id !== job.id ||
      statement.lines.some(({ taker }) => taker !== submitter)
    )
      throw new FaultError(
        'refused',
        'The usage statement is malformed, or names another job or submitter.',
      );
    // A statement from a finished job's own events yields only to one that covers more.
    const own = job.state === 'cancelled' ? undefined : (await this.openStore()).entries.get(id);
    if (own === undefined || callsIn(statement) > callsIn(own.statement))
      await this.#store(job, statement, signed);
  }

  async #store(
    { events, manifest }: JobSummary,
    statement: Statement,
    signed: SignedStatement,
  ): Promise<boolean> {
    const { identity } = this.context.self;
    const store = await this.openStore();
    const existing = store.entries.get(statement.id);
    if (
      existing?.signed !== undefined &&
      !isNewer(versionOf(statement, signed), versionOf(existing.statement, existing.signed))
    )
      return false;
    const isParty =
      manifest.submitter === identity ||
      existing?.statement.lines.some(({ giver }) => giver === identity) === true;
    const heldBytes = () =>
      [...store.entries.values()].reduce(
        (sum, entry) => sum + (entry.signed?.bytes.length ?? 0),
        0,
      );
    if (!isParty && heldBytes() + signed.bytes.length > foreignBytesMax)
      throw new FaultError('overloaded', 'This tab cannot store any more usage statements.');
    await store.put({ ...statement, final: true }, events, signed);
    return true;
  }

  /** Sends a request to the job's home and to random members, the submitter first. */
  async #contact(
    { home, manifest }: JobSummary,
    membersMax: number,
    request: (peer: PeerId) => Promise<Outcome<unknown>>,
  ): Promise<void> {
    const { self, platform } = this.context;
    const view = await membershipClient.getView(this.context);
    const requests = (view.ok ? view.value.body.members : [])
      .filter(({ peer, status }) => peer !== self.peer && status === 'alive')
      .map(({ peer, identity }) => ({
        peer,
        rank: identity === manifest.submitter ? -1 : platform.random.fraction(),
      }))
      .toSorted((a, b) => a.rank - b.rank)
      .slice(0, membersMax)
      .map(({ peer }) => request(peer));
    if (home !== self.group()) requests.push(this.#groups.call(home, request));
    await Promise.all(requests);
  }
}
