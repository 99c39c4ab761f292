// Commits the results of a run (rule 5): first the object, acknowledged by its stores, then the event, acknowledged by members.
import { backOffMs } from '../../lib/back-off.ts';
import { concatBytes, hexOf } from '../../lib/bytes.ts';
import type { EventId, IdentityId, JobId, ObjectId, RecordId } from '../../lib/ids.ts';
import { slicePacked, type Packed } from '../../lib/packed.ts';
import { hashOfPacked } from '../../lib/packed-hash.ts';
import { closeDefault, rounded } from '../../lib/rounded.ts';
import { decodeResultBlob } from '../../lib/result-blob.ts';
import { success, type Outcome } from '../../lib/outcome.ts';
import { afterLifeMs, goneAfterMs, segmentBytes, segmentBytesMax } from '../../limits.ts';
import { blocksContract } from '../../protocol/contracts/blocks.ts';
import { ledgerContract } from '../../protocol/contracts/ledger.ts';
import { membershipContract, type Member } from '../../protocol/contracts/membership.ts';
import type { EventBody } from '../../protocol/event.ts';
import { noStorageReason } from '../../protocol/exclusions.ts';
import { checkingOf, isVoted, type JobManifest } from '../../protocol/job-manifest.ts';
import type { Lane } from '../../protocol/lane.ts';
import { isStoreNode } from '../../protocol/offer.ts';
import type { Range } from '../../protocol/schemas.ts';
import type { ServiceContext } from '../../service.ts';
import { copyObjectToStores, isOutOfRoom } from '../../store-copies.ts';
import type { schedulerContract } from '../../protocol/contracts/scheduler.ts';
import { planEvents, type PlannedEvent, type RoundPiece } from './commit-plan.ts';
import { resultType } from '../../lib/result-type.ts';
import type { Used } from '../../lib/used.ts';
import type { Resting } from './resting.ts';

const retryAfterMs = 500;
const storeTimeoutMs = 60_000;
/** The slowest upload rate, for all copies together, that does not time out. If nothing moves at all, the blocks service gives up much sooner. */
const storeBytesPerMs = 10;
/** The longest pause before a small result is offered to full stores again. A large one waits longer, since each attempt uploads it. */
const fullRetryMsMax = 15_000;
const segmentsPerPut = 64;
/** A member that has not responded for this long is gone, and is no longer waited for. */
const elsewhereMsMax = goneAfterMs + 5_000;
const inVainMs = 60_000;

export interface FinishedRun {
  readonly range: Range;
  /** The batch of input that the items were read from; null for the manifest's own. */
  readonly batch: EventId | null;
  readonly failed: readonly Range[];
  readonly bytes: Uint8Array;
  readonly tookMs: number;
  readonly used?: Used | undefined;
  readonly hasReceipts?: boolean | undefined;
}

/** A run's result for some items, as it is announced. */
export interface Answered extends PlannedEvent {
  readonly resultHash: string;
  readonly near?: string;
  readonly resumed?: boolean;
  readonly lane?: Lane | undefined;
  readonly opens?: { readonly salt: Uint8Array; readonly seals: EventId[] };
}

export class Committer {
  /** The mark of the team that this tab donates for. */
  team: string | null = null;
  /** Set when a result found no second store in time. Until then, later results do not wait for one. */
  #inVainUntil = -Infinity;
  /** Likewise, when no store node took a result. */
  #noStoreNodeUntil = -Infinity;

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly resting: Resting,
    /** Whether results of this job are still needed. */
    private readonly isWanted: (job: JobId) => boolean,
    private readonly isSharded: (job: JobId) => boolean,
  ) {}

  /** Stores a result blob, and announces the items of it that lie in `spans`. Returns false on failure, which only loses time. */
  async commit(
    job: JobId,
    manifest: JobManifest,
    record: RecordId | null,
    run: FinishedRun,
    pieces: readonly RoundPiece[],
  ): Promise<boolean> {
    const answers = await this.answersOf(manifest, run, pieces);
    return answers.length === 0 || this.name(job, manifest, record, run, answers);
  }

  /** The run's results for `spans`. */
  async answersOf(manifest: JobManifest, run: FinishedRun, pieces: readonly RoundPiece[]): Promise<Answered[]> {
    const blob = decodeResultBlob(run.bytes);
    if (blob === undefined) {
      this.context.platform.report('bug', 'The executor returned an invalid result blob.');
      return [];
    }
    const answers: Answered[] = [];
    for (const event of planEvents(run.range, run.failed, pieces)) {
      const { range } = event;
      const values = slicePacked(blob.values, range[0] - blob.first, range[1] - blob.first);
      const close = checkingOf(manifest).close ?? closeDefault;
      const near = isVoted(manifest) ? { near: hashOfPacked(rounded(values, close)) } : {};
      answers.push({ ...event, resultHash: await this.#hash(values), ...near });
    }
    return answers;
  }

  /** Stores the run's result blob, and announces these results. */
  async name(job: JobId, manifest: JobManifest, record: RecordId | null, run: FinishedRun, answers: readonly Answered[]): Promise<boolean> {
    const result = await this.#storeWhenPossible(job, manifest, run);
    if (result === undefined) return false;
    const items = run.range[1] - run.range[0];
    for (const { range, failed, round, resultHash, near, opens, resumed, lane } of answers) {
      const tookMs = (run.tookMs * (range[1] - range[0])) / items;
      const body: EventBody = {
        kind: 'computed',
        ...(run.batch !== null && { part: run.batch }),
        range: [...range],
        failed: failed.map((run) => [...run]),
        round,
        record,
        result,
        resultHash,
        tookMs,
        ...(this.team !== null && { team: this.team }),
        ...(near !== undefined && { near }),
        ...(opens !== undefined && { opens }),
        ...(resumed && { resumed }),
        ...(lane && { lane }),
      };
      if ((await this.announce(job, body)) === undefined) return false;
    }
    return true;
  }

  /** Creates an event, and returns its id once enough members hold it. Undefined on failure. */
  async announce(job: JobId, body: EventBody): Promise<EventId | undefined> {
    const done = await this.#insist(() => this.context.ask(ledgerContract, 'events', 'create', { job, body }, { timeoutMs: 15_000 }));
    return done?.body.event;
  }

  /** While the stores are full, the result waits in memory and no more of its job is claimed: computing it again would not help. */
  async #storeWhenPossible(job: JobId, manifest: JobManifest, run: FinishedRun): Promise<ObjectId | undefined> {
    let stored = await this.#store(job, manifest, run);
    if (stored !== 'full') return stored;
    const { platform } = this.context;
    platform.report('warning', 'A result is waiting for storage: all stores are full.');
    for (let tries = 1; stored === 'full' && this.isWanted(job); tries++) {
      const pauseMs = backOffMs(tries, retryAfterMs, fullRetryMsMax + run.bytes.length / storeBytesPerMs);
      this.resting.leaveFor(job, pauseMs + storeTimeoutMs, 1, 'no-storage', noStorageReason);
      await new Promise<void>((resolve) => void platform.clock.after(pauseMs, resolve));
      if (this.isWanted(job)) stored = await this.#store(job, manifest, run);
    }
    this.resting.end(job);
    return stored === 'full' ? undefined : stored;
  }

  async #store(job: JobId, manifest: JobManifest, run: FinishedRun): Promise<ObjectId | 'full' | undefined> {
    const step = run.bytes.length > segmentsPerPut * segmentBytes ? segmentBytesMax : segmentBytes;
    const buffers: Uint8Array[] = [];
    for (let at = 0; at < run.bytes.length; at += step) buffers.push(run.bytes.subarray(at, at + step));
    const request = {
      name: '',
      type: resultType(run.used, run.hasReceipts),
      expires: manifest.expires + afterLifeMs,
      owner: manifest.submitter,
      segments: buffers.map((_, i) => i),
    };
    const timeoutMs = storeTimeoutMs + run.bytes.length / storeBytesPerMs;
    const stored = await this.#insist(async () => {
      const reply = await this.context.ask(blocksContract, 'objects', 'insert', request, { buffers, timeoutMs });
      return reply.ok || isOutOfRoom(reply.fault) ? success(reply) : reply;
    });
    if (stored === undefined) return undefined;
    if (!stored.ok) return 'full';
    const { id, copies } = stored.value.body;
    return copies > 1 || (await this.#isHeld(job, id, manifest.submitter, run.bytes.length)) ? id : 'full';
  }

  async #copyToStoreNode(object: ObjectId, bytes: number, waitsForRoom: boolean): Promise<'copied' | 'full' | 'none'> {
    const { clock } = this.context.platform;
    if (clock.now() < this.#noStoreNodeUntil) return 'none';
    const status = await copyObjectToStores(this.context, clock, object, bytes);
    if (status === 'none') this.#noStoreNodeUntil = clock.now() + inVainMs;
    return status === 'full' && !waitsForRoom ? 'none' : status;
  }

  /**
   * Resolves to whether a result may be announced. Every peer relies on an announced result, and a single store may leave for good.
   *
   * If others store data, this waits until repair has copied the result to one more of them, or to the submitter. A lone donor asks a store node, and waits if that is full. If no peer accepts a copy, one store has to do. A result that exists only in this page's memory, or has been lost, is announced only if no other peer stores anything and it is still here.
   */
  async #isHeld(job: JobId, object: ObjectId, submitter: IdentityId, bytes: number): Promise<boolean> {
    const { platform, self } = this.context;
    const { clock } = platform;
    const until = clock.now() + elsewhereMsMax;
    for (;;) {
      const found = await this.context.ask(blocksContract, 'objects', 'lookup', { id: object });
      const { held, k, heldHereBytes } = found.ok ? found.value.body : { held: 0, k: 1, heldHereBytes: 0 };
      if (held > k || (held === k && clock.now() < this.#inVainUntil)) return true;
      const view = await this.context.ask(membershipContract, 'members', 'query', {});
      const members = view.ok ? view.value.body.members : [];
      const keeps = ({ store, offer }: Member) => store !== null && offer?.storage.keeps === true;
      if (!members.some((member) => member.identity !== self.identity && keeps(member) && !isStoreNode(member.offer))) {
        // A submitter who is online reads the result, and a shard's results get their second copy on delivery.
        const isUnattended = !this.isSharded(job) && !members.some(({ identity }) => identity === submitter);
        const status = await this.#copyToStoreNode(object, bytes, isUnattended);
        return status === 'none' ? held >= k || heldHereBytes > 0 : status === 'copied';
      }
      const takes = (member: Member) => keeps(member) || (member.store !== null && member.identity === submitter);
      const takers = new Set(members.filter(takes).map(({ identity }) => identity));
      if (held >= k && held >= takers.size) return true;
      if (clock.now() < until) {
        await new Promise<void>((resolve) => void clock.after(retryAfterMs, resolve));
        continue;
      }
      this.#inVainUntil = clock.now() + inVainMs;
      return held >= k;
    }
  }

  /** Most faults are transient, so this retries a few times with backoff. */
  async #insist<T>(attempt: () => Promise<Outcome<T>>): Promise<T | undefined> {
    for (let tries = 1; ; tries++) {
      const outcome = await attempt();
      if (outcome.ok) return outcome.value;
      const hopeless = ['refused', 'malformed', 'too-large', 'not-found', 'not-built'].includes(outcome.fault.code);
      if (hopeless || tries >= 3) {
        this.context.platform.report('warning', `A result could not be committed: ${outcome.fault.message}`);
        return undefined;
      }
      await new Promise<void>((resolve) => void this.context.platform.clock.after(backOffMs(tries, retryAfterMs), resolve));
    }
  }

  /** A hash of hashes, so that large results need not be copied just to be hashed. */
  async #hash({ ends, bytes }: Packed): Promise<string> {
    const { digest } = this.context.platform;
    const [a, b] = [await digest.sha256(new Uint8Array(ends.buffer, ends.byteOffset, ends.byteLength)), await digest.sha256(bytes)];
    return hexOf(await digest.sha256(concatBytes([a, b])));
  }
}
