// A cancel drops a job's events, so tabs can no longer converge on its statement by folding them.
// Instead the submitter signs the statement of what had reached it, and all tabs adopt that. It is
// pushed once, and pulled by tabs that missed it.
import * as v from 'valibot';
import { GroupCaller } from '../../group-caller.ts';
import { concatBytes, equalBytes, hexOf } from '../../lib/bytes/bytes.ts';
import { evictOldest } from '../../lib/collections/evict-oldest.ts';
import type { JobId, PeerId } from '../../lib/ids.ts';
import { failure, FaultError, type Outcome } from '../../lib/outcome.ts';
import { decodeWire, encodeWire } from '../../lib/encoding/wire-codec.ts';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import { membershipContract } from '../../protocol/contracts/membership.ts';
import { statementSchema, usageContract, type Statement } from '../../protocol/contracts/usage.ts';
import type { ServiceContext } from '../../service.ts';
import {
  signedBytesMax,
  type StatementArchive,
  type SignedStatement,
} from './statement-archive.ts';
import { callsIn } from './compute-statement.ts';

const pullEveryMs = 10_000;
const pullsRememberedMax = 1_000;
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
const supersedes = (
  a: Statement,
  ofA: SignedStatement,
  b: Statement,
  ofB: SignedStatement,
): boolean =>
  (callsIn(a) - callsIn(b) ||
    (b.unread ?? 0) - (a.unread ?? 0) ||
    b.pending - a.pending ||
    Number(hexOf(ofA.signature) > hexOf(ofB.signature))) > 0;

export class FinalStatements {
  readonly #pulledAt = new Map<JobId, number>();
  readonly #groups: GroupCaller;

  constructor(
    private readonly context: ServiceContext<typeof usageContract>,
    private readonly archive: () => Promise<StatementArchive>,
  ) {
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
    const push = (peer: PeerId) =>
      context.ask(
        usageContract,
        'finals',
        'insert',
        { job: job.id, data: 0, signature },
        { peer, buffers: [bytes] },
      );
    await Promise.all([
      ...(await this.#otherMembers()).map(({ peer }) => push(peer)),
      this.#sendToHome(job, push),
    ]);
  }

  /** @throws FaultError unless the job's submitter has signed it for this job */
  async adopt(job: JobSummary, signed: SignedStatement): Promise<void> {
    const { submitter } = job.manifest;
    if (signed.bytes.length > signedBytesMax)
      throw new FaultError('too-large', 'The usage statement is too large.');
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
    await this.#store(job, statement, signed);
  }

  async get(job: JobId, held: Uint8Array | undefined): Promise<SignedStatement | undefined> {
    const signed = (await this.archive()).entries.get(job)?.signed;
    return signed && held && equalBytes(signed.signature, held) ? undefined : signed;
  }

  /** Queries a few members, the submitter first, and the job's home. */
  async pull(job: JobSummary): Promise<void> {
    const { context } = this;
    const { clock, random } = context.platform;
    if (clock.now() - (this.#pulledAt.get(job.id) ?? -Infinity) < pullEveryMs) return;
    this.#pulledAt.set(job.id, clock.now());
    evictOldest(this.#pulledAt, pullsRememberedMax);
    const held = (await this.get(job.id, undefined))?.signature;
    const pullFrom = async (peer: PeerId): Promise<Outcome<unknown>> => {
      const reply = await context.ask(
        usageContract,
        'finals',
        'get',
        { job: job.id, ...(held && { held }) },
        { peer },
      );
      if (!reply.ok || reply.value.body.signed === null) return reply;
      const { data, signature } = reply.value.body.signed;
      try {
        await this.adopt(job, {
          bytes: reply.value.buffers[data]?.slice() ?? new Uint8Array(0),
          signature,
        });
        return reply;
      } catch (error) {
        if (!(error instanceof FaultError)) throw error;
        return failure('refused', error.message);
      }
    };
    const members = (await this.#otherMembers())
      .map(({ peer, identity }) => ({
        peer,
        rank: identity === job.manifest.submitter ? -1 : random.fraction(),
      }))
      .toSorted((a, b) => a.rank - b.rank);
    await Promise.all([
      ...members.slice(0, membersPulledMax).map(({ peer }) => pullFrom(peer)),
      this.#sendToHome(job, pullFrom),
    ]);
  }

  async #store(
    { events, manifest }: JobSummary,
    statement: Statement,
    signed: SignedStatement,
  ): Promise<boolean> {
    const { identity } = this.context.self;
    const archive = await this.archive();
    const existing = archive.entries.get(statement.id);
    if (
      existing?.signed !== undefined &&
      !supersedes(statement, signed, existing.statement, existing.signed)
    )
      return false;
    const isParty =
      manifest.submitter === identity ||
      existing?.statement.lines.some(({ giver }) => giver === identity) === true;
    const heldBytes = () =>
      [...archive.entries.values()].reduce(
        (sum, entry) => sum + (entry.signed?.bytes.length ?? 0),
        0,
      );
    if (!isParty && heldBytes() + signed.bytes.length > foreignBytesMax)
      throw new FaultError('overloaded', 'This tab cannot store any more usage statements.');
    await archive.put({ ...statement, final: true }, events, signed);
    return true;
  }

  async #sendToHome(
    { home }: JobSummary,
    request: (peer: PeerId) => Promise<Outcome<unknown>>,
  ): Promise<void> {
    if (home !== this.context.self.group()) await this.#groups.call(home, request);
  }

  async #otherMembers() {
    const view = await this.context.ask(membershipContract, 'members', 'query', {});
    return (view.ok ? view.value.body.members : []).filter(
      ({ peer, status }) => peer !== this.context.self.peer && status === 'alive',
    );
  }
}
