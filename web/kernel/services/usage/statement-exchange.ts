// Moves statements between peers. A submitter pushes what it signs to its group, the job's home and
// the store nodes. A reader lists what has changed at each holder, and fetches what it lacks.
import { sha256 } from '@noble/hashes/sha2.js';
import * as v from 'valibot';
import { findStoreNodes } from '../../../platform/requests/find-store-nodes.ts';
import { Gossip } from '../../gossip/gossip.ts';
import { GroupCaller } from '../../../platform/requests/group-caller.ts';
import { forEachConcurrently } from '../../../lib/async/for-each-concurrently.ts';
import { singleFlight } from '../../../lib/async/single-flight.ts';
import { waitAtMost } from '../../../lib/async/wait-at-most.ts';
import { hexOf } from '../../../lib/bytes/bytes.ts';
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import { decodeWire, encodeWire } from '../../../lib/encoding/wire-codec.ts';
import { peerBelongsTo, type GroupId, type IdentityId, type PeerId } from '../../../lib/ids.ts';
import { FaultError, ignoreFault, unwrap } from '../../../lib/outcome.ts';
import { statementsMax } from '../../../protocol/limits.ts';
import { trackerContract } from '../../../protocol/contracts/tracker.ts';
import { membershipContract, type Member } from '../../../protocol/contracts/membership.ts';
import {
  usageContract,
  statementBytesMax,
  statementRecordSchema,
  statementsListedMax,
  statementsPerReplyMax,
  statementsTopic,
  statementsTrackerKey,
  type SignedStatement,
  type ListedStatement,
  type StatementSelection,
} from '../../../protocol/contracts/usage.ts';
import { WithBuffers, type Handlers, type ServiceContext } from '../../../platform/service.ts';
import { isSigned, type SignedStatements } from './signed-statements.ts';
import type { StatementReports } from './statement-reports.ts';
import { type StatementStore, type StoredStatement } from './statement-store.ts';

/** Only a few holders are asked at a time, or each would send the same statements. */
const concurrentPullsMax = 3;
const cursorsMax = 1_024;
const submittersAnnouncedMax = 64;
const replyBytesTarget = 256 * 1024;
const replyTimeoutMs = 30_000;

interface PullOptions {
  /** The identities of the site's own stores. Without this list, unsigned reports are ignored. */
  readonly siteStores?: readonly IdentityId[];
  /**
   * If this is set, only a few members of that group are asked, because all of a job's donors may
   * be asking.
   */
  readonly home?: GroupId;
}

const recordOf = (entry: StoredStatement) => ({
  ...(entry.signed && { signed: entry.signed }),
  ...(!entry.unwitnessed && !isSigned(entry) && { report: entry.statement }),
});
const digestOf = (bytes: Uint8Array): string => hexOf(sha256(bytes), 0, 16);

export class StatementExchange {
  readonly gossip: Gossip<SignedStatement>;
  readonly #groups: GroupCaller;
  readonly #digests = new WeakMap<StoredStatement, string>();
  /** How far each holder's changes have been read, for each selection. */
  readonly #cursors = new Map<string, number>();
  readonly #pulls = new Map<string, Promise<void>>();

  constructor(
    private readonly context: ServiceContext<typeof usageContract>,
    private readonly openStore: () => Promise<StatementStore>,
    private readonly signed: SignedStatements,
    private readonly reports: StatementReports,
  ) {
    this.gossip = new Gossip(context, statementsTopic, { accept: (one) => signed.accept(one) });
    this.#groups = new GroupCaller(context);
  }

  readonly handlers: Pick<Handlers<typeof usageContract>, 'listRecords' | 'getRecords'> = {
    listRecords: async ({ job, submitter, after }) => {
      const page = (await this.openStore())
        .list(after)
        .filter(
          ({ entry: { statement } }) =>
            statement.submitter !== undefined &&
            (submitter ?? statement.submitter) === statement.submitter &&
            (job ?? statement.id) === statement.id,
        )
        .slice(0, statementsListedMax);
      return {
        records: page.map(({ entry }) => ({
          job: entry.statement.id,
          submitter: entry.statement.submitter!,
          digest: this.#digestOf(entry),
        })),
        next: page.at(-1)?.sequence ?? after,
      };
    },
    getRecords: async ({ records }) => {
      const store = await this.openStore();
      const buffers: Uint8Array[] = [];
      let bytes = 0;
      for (const { job, submitter } of records) {
        const entry = store.get(job, submitter);
        buffers.push(encodeWire(entry?.statement.submitter === undefined ? {} : recordOf(entry)));
        bytes += buffers.at(-1)!.length;
        if (bytes >= replyBytesTarget) break;
      }
      return new WithBuffers({}, buffers);
    },
  };

  /** Tells the tracker whose statements this tab holds, the latest first. */
  async announce(): Promise<void> {
    const latest = (await this.openStore()).list().toReversed();
    const submitters = new Set(latest.flatMap(({ entry }) => entry.statement.submitter ?? []));
    if (submitters.size === 0) return;
    const keys = [undefined, ...submitters]
      .slice(0, submittersAnnouncedMax)
      .map(statementsTrackerKey);
    await this.context.ask(trackerContract.announceKeys, { owner: 'usage', keys, shared: false });
  }

  async push(record: SignedStatement, home: GroupId): Promise<void> {
    const { context } = this;
    const send = (peer: PeerId) => this.gossip.push(peer, [{ record }]);
    const members = (await this.#members()).map(({ peer }) => peer);
    const sends = members.map(send);
    if (home !== context.self.group()) sends.push(this.#groups.call(home, send));
    for (const { peer } of await findStoreNodes(context))
      if (!members.includes(peer)) sends.push(send(peer));
    await Promise.all(sends);
  }

  /**
   * Fetches statements from the store nodes, the members, and the groups that the tracker names.
   * Returns false if it is still doing so after `waitMs`.
   */
  async pull(
    selection: StatementSelection,
    waitMs: number,
    { siteStores, home }: PullOptions = {},
  ): Promise<boolean> {
    let isDone = false;
    const pullAll = async () => {
      const holders = await (home ? this.#fewHolders(home) : this.#holders(selection));
      await forEachConcurrently(holders, concurrentPullsMax, (peer) => {
        const cursor = JSON.stringify([peer, selection.job, selection.submitter, siteStores]);
        return singleFlight(this.#pulls, cursor, () =>
          this.#pullFrom(peer, selection, cursor, siteStores).catch(ignoreFault),
        );
      });
      isDone = true;
    };
    await waitAtMost(this.context.scope, waitMs, pullAll());
    return isDone;
  }

  /** Fetches the statements that this tab lacks from one holder. @throws FaultError */
  async #pullFrom(
    peer: PeerId,
    selection: StatementSelection,
    cursor: string,
    siteStores: readonly IdentityId[] | undefined,
  ): Promise<void> {
    const { context } = this;
    const store = await this.openStore();
    const isMissing = ({ job, submitter, digest }: ListedStatement) => {
      const saved = store.get(job, submitter);
      return saved === undefined || this.#digestOf(saved) !== digest;
    };
    for (let listed = 0; listed < statementsMax; listed += statementsListedMax) {
      const request = { ...selection, after: this.#cursors.get(cursor) ?? 0 };
      const page = unwrap(await context.ask(usageContract.listRecords, request, { peer })).body;
      for (let rest = page.records.filter(isMissing); rest.length > 0;) {
        const records = rest.slice(0, statementsPerReplyMax);
        const options = { peer, timeoutMs: replyTimeoutMs };
        const { buffers } = unwrap(
          await context.ask(usageContract.getRecords, { records }, options),
        );
        if (buffers.length === 0) return;
        await Promise.all(
          buffers.map((bytes) => this.#accept(bytes, peer, siteStores).catch(ignoreFault)),
        );
        rest = rest.slice(buffers.length).filter(isMissing);
      }
      evictOldest(this.#cursors.set(cursor, page.next), cursorsMax);
      if (page.records.length < statementsListedMax) return;
    }
  }

  /** Parses a holder's record of a statement, and accepts what it contains. @throws FaultError */
  async #accept(
    bytes: Uint8Array,
    from: PeerId,
    siteStores: readonly IdentityId[] | undefined,
  ): Promise<void> {
    const parsed = v.safeParse(
      statementRecordSchema,
      bytes.length <= 2 * statementBytesMax && decodeWire(bytes),
    );
    if (!parsed.success) throw new FaultError('malformed', 'The usage statement is malformed.');
    const { signed, report } = parsed.output;
    if (signed !== undefined) await this.signed.accept(signed);
    if (report === undefined) return;
    if (siteStores?.some((store) => peerBelongsTo(from, store))) await this.reports.adopt(report);
    else if (siteStores?.length === 0) await this.reports.note(report);
  }

  #digestOf(entry: StoredStatement): string {
    const digest = this.#digests.get(entry) ?? digestOf(encodeWire(recordOf(entry)));
    this.#digests.set(entry, digest);
    return digest;
  }

  async #holders({ submitter }: StatementSelection): Promise<PeerId[]> {
    const { context } = this;
    const [storeNodes, members, found] = await Promise.all([
      findStoreNodes(context),
      this.#members(),
      context.ask(trackerContract.findGroups, { key: statementsTrackerKey(submitter) }),
    ]);
    // The tracker lists announcers first.
    const far = (found.ok ? found.value.body.groups : []).flatMap(
      ({ contacts }) => contacts[0] ?? [],
    );
    return [...new Set([...[...storeNodes, ...members].map(({ peer }) => peer), ...far])];
  }

  async #fewHolders(group: GroupId): Promise<PeerId[]> {
    if (group === this.context.self.group())
      return (await this.#members()).slice(0, concurrentPullsMax).map(({ peer }) => peer);
    const found = await this.context.ask(trackerContract.getContacts, { group });
    return found.ok ? found.value.body.contacts.slice(0, concurrentPullsMax) : [];
  }

  async #members(): Promise<Member[]> {
    const view = await this.context.ask(membershipContract.getView, {});
    return (view.ok ? view.value.body.members : []).filter(
      ({ peer, status }) => peer !== this.context.self.peer && status === 'alive',
    );
  }
}
