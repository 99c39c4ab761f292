// Tabs that run only the queue service, on an in-memory network with the wire codec and optional
// loss and delay. Ledger and membership are stubs.
import { groupId, jobId, type PeerId, type RecordId } from '../../lib/ids.ts';
import { unwrap } from '../../lib/outcome.ts';
import type { Storage } from '../../platform/ports.ts';
import { ledgerContract, type JobSummary } from '../../protocol/contracts/ledger.ts';
import { membershipContract } from '../../protocol/contracts/membership.ts';
import { queueContract, type Claim, type Forgery } from '../../protocol/contracts/queue.ts';
import type { Message, Reply } from '../../protocol/transport/message.ts';
import type { Range } from '../../protocol/schemas.ts';
import type { ServiceContext } from '../../platform/service.ts';
import { queueService } from '../services/queue/service.ts';
import { testSigner } from './test-crypto.ts';
import type { StoppableService } from './stoppable-service.ts';
import { VirtualClock } from './virtual-clock.ts';
import { MessageNetwork, type DispatcherTab } from './connected-dispatchers.ts';
import { fakeOffer } from './fake-resources.ts';
import { manifestOf, summaryOf } from './fake-jobs.ts';

export const theJob = jobId('ab'.repeat(32));
export const group = groupId('cd'.repeat(16));
const items = 1_000_000;

export interface QueueTab extends DispatcherTab {
  readonly queue: StoppableService;
  readonly membership: ServiceContext<typeof membershipContract>;
  readonly ledger: ServiceContext<typeof ledgerContract>;
  readonly lost: RecordId[];
  /** The forgeries that the tab has detected. */
  forgeries: readonly Forgery[];
}

export class QueueCluster extends MessageNetwork {
  readonly tabs: QueueTab[] = [];
  readonly decided: Range[] = [];
  state: JobSummary['state'] = 'running';
  /** Workers that each tab offers. With 0 it stores data but claims nothing. */
  workers = 2;
  /** Holders that corrupt one byte of the slices they serve. */
  readonly forging = new Set<QueueTab>();
  /** Requests between tabs so far, by resource and verb. */
  readonly sent = new Map<string, number>();

  constructor(seed: string) {
    super(new VirtualClock(), seed);
  }

  /**
   * Adds a donating tab. Pass `storage` to reopen an existing profile. Unless `informed`, its
   * ledger has not published any jobs yet.
   */
  async add(
    name: string,
    storage?: Storage,
    role: 'leader' | 'second' = 'leader',
    informed = true,
  ): Promise<QueueTab> {
    const plain = this.connect(name, { group, profileRole: role, ...(storage && { storage }) });
    const lookup = ({ from, end = items }: { from: number; end?: number }) => ({
      undecided: this.undecided(from, end),
      long: [],
    });
    const tab: QueueTab = Object.assign(plain, {
      queue: plain.serve(queueService),
      ledger: plain.stub(ledgerContract, { listUndecided: lookup }),
      membership: plain.stub(membershipContract),
      lost: [],
      forgeries: [],
    });
    tab.bus.watch(queueContract, 'lost', ({ records }) => tab.lost.push(...records));
    tab.bus.watch(queueContract, 'forgeries', ({ forgeries }) => (tab.forgeries = forgeries));
    this.tabs.push(tab);
    if (informed) tab.ledger.publish('jobs', { jobs: [this.summary()] });
    await tab.queue.start();
    return tab;
  }

  static async of(names: string, seed = names): Promise<QueueCluster> {
    const cluster = new QueueCluster(seed);
    for (const name of names) await cluster.add(name);
    await cluster.publishMembers();
    return cluster;
  }

  get bugs(): string[] {
    return this.tabs.flatMap(({ reports }) => reports.filter((line) => line.startsWith('bug')));
  }

  /** Publishes the current membership; `suspects` are not yet gone. */
  async publishMembers(suspects: readonly QueueTab[] = []): Promise<void> {
    const offered = fakeOffer({ workersAllowed: this.workers });
    const members = this.tabs
      .filter((tab) => tab.alive || suspects.includes(tab))
      .map((tab) =>
        tab.member({ status: suspects.includes(tab) ? 'suspect' : 'alive', offer: offered }),
      );
    for (const tab of this.tabs) if (tab.alive) tab.see(members);
    await this.clock.advance(50);
  }

  /** Requests to it time out, as they do until a crash is detected. */
  async kill(tab: QueueTab): Promise<void> {
    tab.state = 'frozen';
    await tab.queue.stop();
  }

  protected override async send(from: DispatcherTab, to: PeerId, message: Message): Promise<Reply> {
    const kind = `${message.header.to.split('/')[5]} ${message.header.verb}`;
    this.sent.set(kind, (this.sent.get(kind) ?? 0) + 1);
    const reply = await super.send(from, to, message);
    if (reply.ok && [...this.forging].some(({ peer }) => peer === to)) {
      const { slice } = reply.value.body as { slice?: Uint8Array };
      if (slice !== undefined) slice[7]! ^= 1;
    }
    return reply;
  }

  undecided(from: number, end: number): { range: Range; round: number; failedBy: never[] }[] {
    const free: Range[] = [];
    let at = from;
    for (const [first, last] of this.decided.toSorted((a, b) => a[0] - b[0])) {
      if (first >= end) break;
      if (first > at) free.push([at, first]);
      at = Math.max(at, last);
    }
    if (at < end) free.push([at, end]);
    return free.map((range) => ({ range, round: 0, failedBy: [] }));
  }

  async decide(...ranges: [number, number][]): Promise<void> {
    this.decided.push(...ranges);
    for (const tab of this.tabs)
      if (tab.alive) tab.ledger.publish('decided', { job: theJob, ranges, ended: false });
    await this.clock.advance(30);
  }

  summary(): JobSummary {
    const submitter = testSigner('submitter').identity;
    const manifest = manifestOf(items, { submitter, home: group, expires: 1e15 });
    return summaryOf(theJob, manifest, { items, state: this.state });
  }

  /** Also waits until the non-holders have been notified. */
  async append(tab: QueueTab, ranges: [number, number][]) {
    const reply = await this.clock.finish(
      tab.bus.ask(
        queueContract.appendParts,
        { job: theJob, round: 0, ranges },
        { timeoutMs: 30_000 },
      ),
    );
    await this.clock.advance(10 + this.jitterMs);
    return reply;
  }

  async claim(tab: QueueTab): Promise<Claim | null> {
    const reply = await this.clock.finish(
      tab.bus.ask(queueContract.claim, { jobs: [theJob] }, { timeoutMs: 30_000 }),
    );
    return unwrap(reply).body.claim;
  }

  async end(tab: QueueTab, claim: Claim, how: 'done' | 'release', avoidMs?: number): Promise<void> {
    unwrap(
      await tab.bus.ask(queueContract.endClaim, {
        record: claim.record,
        how,
        ...(avoidMs === undefined ? {} : { avoidMs }),
      }),
    );
    await this.clock.advance(60);
  }

  async views(tab: QueueTab) {
    return unwrap(await tab.bus.ask(queueContract.listRecords, { job: theJob })).body.records;
  }

  holdersOf(claim: Claim): Promise<QueueTab[]> {
    return this.views(this.tabs.find(({ alive }) => alive)!).then((views) => {
      const { holders } = views.find(({ record }) => record === claim.record)!;
      return this.tabs.filter(({ storage }) => holders.includes(storage.store));
    });
  }
}

export const offer = fakeOffer();
export const singles = (from: number, count: number): [number, number][] =>
  Array.from({ length: count }, (_, i) => [from + i, from + i + 1]);
