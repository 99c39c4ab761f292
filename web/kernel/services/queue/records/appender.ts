// Appends parts to the queue (rules 2 and 7). One append is one lineage with one set of holders.
// The holders are written first, then the other members are notified.
import type { JobId, PeerId, StoreId } from '../../../../lib/ids.ts';
import { FaultError, failure, success, type Outcome } from '../../../../lib/outcome.ts';
import { queueContract } from '../../../../protocol/contracts/queue.ts';
import {
  recordsPerMessageMax,
  recordSaltBytes,
  type Labels,
  type RecordLabel,
} from '../../../../protocol/jobs/queue-record.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import type { ServiceContext } from '../../../../platform/service.ts';
import type { QueuedRecord } from './record-index.ts';
import type { QueueMembers } from '../queue-members.ts';
import { chooseHolders, majorityOf, slicesNeeded } from './holder-selection.ts';
import { encodeRecord, type EncodedRecord } from './record-erasure-codec.ts';

/** With its framing this stays well under bodyBytesMax. */
const messageBytesMax = 128 * 1024;
/** The size of a part in a message, without its slice. */
const labelBytes = 112;
/**
 * Attempts to notify an unresponsive member. One that is away for longer pulls the records when it
 * returns.
 */
const notifyAttemptsMax = 3;

/** The labels of one append as messages, with the slices of holder `index`, or without slices. */
function appendMessages(
  entries: readonly { readonly record: RecordLabel; readonly sealed: EncodedRecord }[],
  index: number | null,
): Labels[] {
  return labelMessages(
    entries.map(({ record, sealed: { id, slices } }) => ({
      id,
      record,
      slice: index === null ? null : slices[index]!,
    })),
    messageBytesMax,
  );
}

/**
 * The labels of records as messages. Those of one append stay together, and no message is too long.
 */
export function labelMessages(
  entries: readonly Pick<QueuedRecord, 'id' | 'record' | 'slice'>[],
  bytesMax = messageBytesMax,
): Labels[] {
  const open = new Map<string, { labels: Labels; bytes: number }>();
  const messages: Labels[] = [];
  for (const { id, record, slice } of entries) {
    const { range, ...head } = record;
    const key = `${head.job} ${head.lineage} ${head.round} ${head.k} ${head.holders.join()}`;
    const bytes = labelBytes + (slice?.length ?? 0);
    let last = open.get(key);
    if (
      last === undefined ||
      last.bytes + bytes > bytesMax ||
      last.labels.functions.length >= recordsPerMessageMax
    ) {
      last = { labels: { ...head, functions: [] }, bytes: 0 };
      open.set(key, last);
      messages.push(last.labels);
    }
    last.labels.functions.push({ record: id, range: [range[0], range[1]], slice });
    last.bytes += bytes;
  }
  return messages;
}

const isRetryable = (outcome: Outcome<void>) =>
  !outcome.ok && (outcome.fault.code === 'unreachable' || outcome.fault.code === 'too-late');

export class RecordAppender {
  #appends = 0;

  constructor(
    private readonly context: ServiceContext<typeof queueContract>,
    private readonly group: QueueMembers,
    private readonly addLocally: (records: readonly QueuedRecord[]) => void,
  ) {}

  /**
   * Appends `ranges` in order, and resolves once a majority of the holders has them durably.
   * @throws FaultError 'unreachable' when no set of holders takes them; 'too-late' if they may yet
   */
  async append(
    job: JobId,
    round: number,
    ranges: readonly Range[],
  ): Promise<{ lineage: string; acknowledged: number; holders: StoreId[] }> {
    const inOrder = ranges.toSorted((a, b) => a[0] - b[0]);
    if (inOrder.some(([first], at) => at > 0 && first < inOrder[at - 1]![1]))
      throw new FaultError('malformed', 'Parts of one append may not overlap.');
    const silent = new Set<StoreId>();
    let reason = 'No store is available to hold them.';
    let isLate = false;
    for (let attempts = 0; attempts < 3; attempts++) {
      const lineage = `${this.context.self.peer}.${++this.#appends}`;
      const holders = chooseHolders(`${job} ${lineage}`, this.group.candidates(silent));
      if (holders.length === 0) break;
      const entries = await this.#seal(
        { job, lineage, round, k: slicesNeeded(holders.length), holders },
        ranges,
      );
      const replies = await Promise.all(
        holders.map(async (store, index) => ({
          store,
          outcome: await this.#sendAll(this.group.peerOf(store), appendMessages(entries, index)),
        })),
      );
      const acknowledged = replies.filter(({ outcome }) => outcome.ok).length;
      if (acknowledged >= majorityOf(holders.length)) {
        // Notify the others only now, so that the holders already have whatever a claimant
        // requests.
        this.addLocally(
          entries.map(({ record, sealed }) => ({
            id: sealed.id,
            record,
            slice: null,
            charged: this.context.self.identity,
          })),
        );
        const informed = new Set<PeerId>([
          this.context.self.peer,
          ...replies.flatMap(({ store, outcome }) =>
            outcome.ok ? (this.group.peerOf(store) ?? []) : [],
          ),
        ]);
        const labels = appendMessages(entries, null);
        for (const { peer } of this.group.others())
          if (!informed.has(peer)) void this.#notify(peer, labels, notifyAttemptsMax);
        return { lineage, acknowledged, holders };
      }
      for (const { store, outcome } of replies) {
        if (outcome.ok) continue;
        silent.add(store);
        reason = outcome.fault.message;
        isLate ||= isRetryable(outcome);
      }
    }
    throw new FaultError(
      isLate ? 'too-late' : 'unreachable',
      `The parts could not be queued: ${reason}`,
    );
  }

  /** Sends a member the labels of records that it may lack, without slices. */
  offer(peer: PeerId, entries: readonly QueuedRecord[]): void {
    void this.#notify(
      peer,
      labelMessages(entries.map(({ id, record }) => ({ id, record, slice: null }))),
      1,
    );
  }

  async #seal(head: Omit<RecordLabel, 'range'>, ranges: readonly Range[]) {
    const { random, digest } = this.context.platform;
    const salts = random.bytes(recordSaltBytes * ranges.length);
    const entries: { record: RecordLabel; sealed: EncodedRecord }[] = [];
    for (const [at, range] of ranges.entries()) {
      const record: RecordLabel = { ...head, range: [range[0], range[1]] };
      const salt = salts.subarray(at * recordSaltBytes, (at + 1) * recordSaltBytes);
      entries.push({ record, sealed: await encodeRecord(digest, record, salt) });
    }
    return entries;
  }

  /** Fails if any of them is refused. */
  async #sendAll(peer: PeerId | undefined, messages: readonly Labels[]): Promise<Outcome<void>> {
    if (peer === undefined) return failure('unreachable', 'A chosen holder has left the group.');
    let outcome: Outcome<void> = success(undefined);
    for (const labels of messages) {
      const reply = await this.context.ask(queueContract.announceParts, labels, { peer });
      if (!reply.ok) return reply;
      const { refused, why } = reply.value.body;
      if (refused > 0) outcome = failure('refused', why);
    }
    return outcome;
  }

  async #notify(peer: PeerId, messages: readonly Labels[], attemptsMax: number): Promise<void> {
    for (let attempts = 1; ; attempts++) {
      const outcome = await this.#sendAll(peer, messages);
      if (
        !isRetryable(outcome) ||
        attempts >= attemptsMax ||
        !(await this.context.scope.sleep(700))
      )
        return;
      if (!this.group.others().some((member) => member.peer === peer)) return;
    }
  }
}
