// Tabs that run only the ledger service, on a network that may lose, duplicate and reorder
// messages.
import { groupId, type GroupId, type JobId, type PeerId } from '../../lib/ids.ts';
import { unwrap, type Outcome } from '../../lib/outcome.ts';
import { encodeWire } from '../../lib/encoding/wire-codec.ts';
import type { Storage } from '../../platform/ports.ts';
import { groupsContract } from '../../protocol/contracts/groups.ts';
import { ledgerContract, type JobSummary } from '../../protocol/contracts/ledger.ts';
import { membershipContract, type Member } from '../../protocol/contracts/membership.ts';
import type { EventBody } from '../../protocol/jobs/ledger-event.ts';
import type { JobManifest } from '../../protocol/jobs/job-manifest.ts';
import type { Message, Reply } from '../../protocol/transport/message.ts';
import type { StoppableService } from './stoppable-service.ts';
import { ledgerService } from '../services/ledger/service.ts';
import { manifestOf } from './fake-jobs.ts';
import { MessageNetwork, type DispatcherTab } from './connected-dispatchers.ts';
import { TabClock } from './tab-clock.ts';
import { hexOf } from '../../lib/bytes/bytes.ts';

export const ownGroup = groupId('ab'.repeat(16));

export type LedgerTab = DispatcherTab & { readonly ledger: StoppableService };

export class LedgerCluster extends MessageNetwork {
  readonly tabs: LedgerTab[] = [];
  readonly sent: { from: string; to: string; what: string; bytes: number }[] = [];

  /**
   * Adds a tab of the identity `name`, not yet visible to others. Pass `storage` to reopen an
   * existing profile.
   */
  async add(
    name: string,
    storage?: Storage,
    group = ownGroup,
    wallAheadMs = 0,
  ): Promise<LedgerTab> {
    const clock = new TabClock(this.clock, { wallOffMs: wallAheadMs });
    const plain = this.connect(name, { clock, group, ...(storage && { storage }) });
    plain.stub(membershipContract);
    const tab = Object.assign(plain, { ledger: plain.serve(ledgerService) });
    this.tabs.push(tab);
    await tab.ledger.start();
    return tab;
  }

  async of(...names: string[]): Promise<LedgerTab[]> {
    const tabs: LedgerTab[] = [];
    for (const name of names) tabs.push(await this.add(name));
    await this.publishMembers();
    return tabs;
  }

  /** All live tabs see each other. */
  async publishMembers(): Promise<void> {
    for (const tab of this.#live()) tab.see(this.#membersOf(tab.group));
    await this.clock.advance(20);
  }

  /** Publishes these bridges to each group. */
  async bridge(...pairs: (readonly [LedgerTab, LedgerTab])[]): Promise<void> {
    const both = pairs.flatMap(([a, b]) => [[a, b] as const, [b, a] as const]);
    for (const tab of this.#live()) {
      const mine = both.filter(([here]) => here.group === tab.group);
      const neighbours = [...new Set(mine.map(([, there]) => there.group))]
        .toSorted()
        .map((group) => ({
          group,
          name: `Group ${group.slice(0, 2)}`,
          answersFor: [group],
          members: this.#membersOf(group).map(({ peer, identity, store }) => ({
            peer,
            identity,
            store,
          })),
          states: [],
          bridges: mine
            .filter(([, there]) => there.group === group)
            .map(([here, there]) => ({ here: here.peer, there: there.peer, since: 0 })),
          up: true,
          heardMsAgo: 0,
          spareWorkers: 0,
          waitingParts: 0,
        }));
      const load = { spareWorkers: 0, waitingParts: 0 };
      tab.dispatcher
        .context(groupsContract)
        .publish('view', { group: tab.group, answersFor: [tab.group], load, neighbours });
    }
    await this.clock.advance(20);
  }

  async leave(tab: LedgerTab): Promise<void> {
    tab.state = 'dead';
    await tab.ledger.stop();
    await this.publishMembers();
  }

  async stop(): Promise<void> {
    for (const tab of this.tabs) await tab.ledger.stop();
  }

  async createJob(
    tab: LedgerTab,
    items: number,
    changes: Partial<JobManifest> = {},
  ): Promise<JobId> {
    const now = this.clock.wall();
    const manifest = manifestOf(items, {
      home: tab.group,
      submitter: tab.platform.signer.identity,
      nonce: hexOf(this.random.bytes(16)),
      createdAt: now,
      expires: now + 3_600_000,
      ...changes,
    });
    return unwrap(await this.clock.finish(tab.bus.ask(ledgerContract.createJob, { manifest }))).body
      .job;
  }

  write(
    tab: LedgerTab,
    job: JobId,
    body: EventBody,
  ): Promise<Outcome<{ body: { event: string; acknowledged: number } }>> {
    return tab.bus.ask(ledgerContract.createEvent, { job, body });
  }

  async summary(tab: LedgerTab, job: JobId): Promise<JobSummary | undefined> {
    const { jobs } = unwrap(await tab.bus.ask(ledgerContract.listJobs, { job })).body;
    return jobs.find((known) => known.id === job);
  }

  /** A snapshot of the job's folded state at `tab`, including its digest. */
  async foldSnapshot(tab: LedgerTab, job: JobId): Promise<unknown> {
    const summary = await this.summary(tab, job);
    if (summary === undefined) return 'unknown';
    const { spans } = unwrap(
      await tab.bus.ask(ledgerContract.listDecided, { job, from: 0, max: 10_000 }),
    ).body;
    const detail = unwrap(await tab.bus.ask(ledgerContract.getFold, { job })).body;
    const named = unwrap(
      await tab.bus.ask(ledgerContract.exchangeClocks, {
        jobsKnown: '0'.repeat(64),
        window: { after: null, until: null },
        clocks: [{ job, clock: {}, digest: 'f'.repeat(64) }],
        over: [],
      }),
    ).body;
    const { state, activity, committed, failed, priority, events } = summary;
    return {
      state,
      activity,
      committed,
      failed,
      priority,
      events,
      spans,
      detail,
      digest: named.clocks[0]?.digest,
    };
  }

  /** Whether all live tabs have the same events and folded state for `jobs`. */
  async agree(jobs: readonly JobId[]): Promise<boolean> {
    for (const job of jobs) {
      const [first, ...rest] = await Promise.all(
        this.#live().map(async (tab) => JSON.stringify(await this.foldSnapshot(tab, job))),
      );
      if (first === '"unknown"' || rest.some((other) => other !== first)) return false;
    }
    return true;
  }

  #live(): LedgerTab[] {
    return this.tabs.filter((tab) => tab.alive);
  }

  #membersOf(group: GroupId): Member[] {
    return this.#live().flatMap((tab) => (tab.group === group ? tab.member() : []));
  }

  protected override send(from: DispatcherTab, peer: PeerId, message: Message): Promise<Reply> {
    const what = `${message.header.to.split('/').slice(5).join('/')} ${message.header.verb}`;
    const to = this.connected.get(peer)?.name ?? '';
    this.sent.push({ from: from.name, to, what, bytes: encodeWire(message.body).length });
    return super.send(from, peer, message);
  }
}
