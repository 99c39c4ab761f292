// Weeks of daily use, by several submitters on small stores that come and go, with wrong clocks and
// donors who are shut out. The hours in which nothing happens are skipped. Checks S18 every evening,
// as users see it: a newcomer reads all that they expect to keep, and is told why the rest is gone.
import { equalBytes } from '../../../web/lib/bytes/bytes.ts';
import { unwrap } from '../../../web/lib/outcome.ts';
import { jobLifeMsDefault } from '../../../web/protocol/limits.ts';
import { tables } from '../../../web/platform/ports.ts';
import { blocksContract } from '../../../web/protocol/contracts/blocks.ts';
import { ledgerContract } from '../../../web/protocol/contracts/ledger.ts';
import type { ServiceCatalogue } from '../../../web/kernel/service-catalogue.ts';
import { seededRandom } from '../../../web/kernel/testing/seeded-random.ts';
import { TestNetwork, type Tab } from '../../../web/client/sdk/testing/test-network.ts';
import type { Job, JobSpec, Lull } from '../../../web/client/api/types.ts';
import { SeededRng } from '../seeded-rng.ts';
import type { DenyEntry } from '../../../web/protocol/operator/deny-list.ts';
import { FakeOperatorClient, signedList } from '../../../web/kernel/testing/fake-operator.ts';

const dayMs = 86_400_000;
const storageMiB = 4;
const submitters = 3;
const idleMs = 60_000;
const [smallBytes, largeBytes] = [2_000, 100_000];

export interface WeeksPlan {
  readonly days: number;
  readonly donors: number;
  readonly groupSize: number;
  readonly services?: ServiceCatalogue;
}

/** These figures describe the donor that never leaves. */
export interface DayReport {
  readonly storedBytes: number;
  readonly entriesOnDisk: number;
  /** Jobs, objects and releases. */
  readonly entriesInMemory: number;
}

/** These figures describe the whole network on one evening. */
interface IdleTraffic {
  readonly bytesPerSecond: number;
  /** A store has returned, and keeps what has expired for the others (`ExpiryClock`). */
  readonly isStoreWaiting: boolean;
}

interface Expectation {
  readonly what: string;
  readonly from: number;
  readonly until: number;
  holdsFor(reader: Lull): Promise<boolean>;
}

export class WeeksRun {
  readonly violations: string[] = [];
  readonly days: DayReport[] = [];
  readonly idleTraffic: IdleTraffic[] = [];
  readonly #waitingStores = new Set<Tab>();
  readonly #draw: SeededRng;
  readonly #expectations = new Set<Expectation>();
  /** Yesterday's, so that a store that is away today has it. */
  #doomed: { owner: string; shown: string; id: string; expectation: Expectation } | undefined;
  #net!: TestNetwork;
  #donors: Tab[] = [];
  #away: string | undefined;
  #names = 0;
  readonly #operator = new FakeOperatorClient();
  readonly #denied: DenyEntry[] = [];
  /** The job that is running, which determines what the sandboxes return. */
  #current = { number: 0, bytes: 0 };

  constructor(
    private readonly seed: string,
    private readonly plan: WeeksPlan,
  ) {
    this.#draw = new SeededRng(seed);
  }

  async run(): Promise<this> {
    const script = (index: number) => ({ ms: 300, value: valueOf(this.#current, index) });
    const net = (this.#net = await TestNetwork.open(this.seed, {
      groups: 0,
      size: this.plan.groupSize,
      script,
    }));
    while (this.#donors.length < this.plan.donors) await this.#addDonor();
    while (this.days.length < this.plan.days && this.violations.length === 0) {
      await this.#changeDonors();
      await this.#deleteDoomed();
      await this.#visit(`guest ${this.#names++}`, (tab) => this.#tryOut(tab));
      await this.#visit(`submitter ${this.days.length % submitters}`, (tab) => this.#work(tab));
      if (this.days.length % 3 === 1) await this.#setWrongDate();
      await this.#visit(`reader ${this.#names++}`, ({ lull }) => this.#check(lull));
      this.idleTraffic.push(await this.#measureIdleTraffic());
      this.days.push(await this.#measure());
      net.clock.skip(dayMs - (net.clock.wall() % dayMs));
    }
    return this;
  }

  #join(name: string, donates: boolean): Promise<Tab> {
    const { services } = this.plan;
    return this.#net.join(name, donates, {
      operator: this.#operator,
      ...(services && { services }),
    });
  }

  async #addDonor(name = `donor ${this.#names++}`): Promise<void> {
    const tab = await this.#join(name, false);
    await this.#net.setLimits([tab], { storageMiB });
    await this.#net.donate(tab);
    this.#donors.push(tab);
    tab.kernel.bus.watch(blocksContract, 'usage', ({ clockJump }) => {
      if (clockJump === undefined) this.#waitingStores.delete(tab);
      else this.#waitingStores.add(tab);
    });
  }

  /** One donor leaves, or is shut out. A newcomer takes its place, or the one that left yesterday. */
  async #changeDonors(): Promise<void> {
    // The results of a group's only donor would be offline, which is not what S18 is about.
    const candidates = this.#donors
      .slice(1)
      .filter(({ kernel }) => this.#net.inGroups(kernel.self.group()).length > 1);
    const leaver = this.#draw.pick(candidates);
    this.#donors = this.#donors.filter((donor) => donor !== leaver);
    await this.#net.kill([leaver]);
    const isDenied = this.days.length % 2 === 1;
    if (isDenied) {
      this.#denied.push({ what: 'identity', id: leaver.kernel.self.identity, reason: 'Has left.' });
      this.#operator.list = await signedList(this.#denied.length, this.#denied);
    }
    await this.#addDonor(this.#draw.chance(0.5) ? this.#away : undefined);
    this.#away = isDenied ? undefined : leaver.name;
    await this.#net.clock.advance(30_000);
  }

  /** On every machine at once, so that no clock contradicts it. */
  async #setWrongDate(): Promise<void> {
    const { clock } = this.#net;
    const offsetMs = (this.days.length === 4 ? -31 : 31) * dayMs;
    clock.skip(offsetMs);
    await clock.advance(2 * idleMs);
    clock.skip(-offsetMs);
  }

  /** Somebody who stores less than a fair share and never returns loses nothing to the others' work. */
  async #tryOut({ lull }: Tab): Promise<void> {
    const net = this.#net;
    const cancels = this.days.length % 2 === 0;
    // One at a time takes a tenth of a store.
    const bytes = this.days.length % 14 === 0 ? 2 * largeBytes : smallBytes;
    this.#current = { number: this.#names++, bytes };
    const job = lull.map('export default (n) => n', { range: [0, 2] }, { open: cancels });
    await net.eventually(() => job.progress.committed === 2);
    await net.settle<unknown>(cancels ? job.cancel() : job.values());
    this.#expectReadable(job, jobLifeMsDefault);
  }

  async #visit(name: string, act: (tab: Tab) => Promise<void>): Promise<void> {
    const tab = await this.#join(name, false);
    await this.#net.clock.advance(7_000);
    await act(tab);
    await this.#net.clock.advance(10_000);
    await this.#net.kill([tab]);
  }

  /** About half of a store a day, of which little is meant to stay. */
  async #work(tab: Tab): Promise<void> {
    const net = this.#net;
    const finish = async (items: number, bytes: number, options?: Partial<JobSpec>) => {
      this.#current = { number: this.#names++, bytes };
      const job = tab.lull.map('export default (n) => n', { range: [0, items] }, options);
      await net.settle(job.done);
      return job;
    };
    const shown = await finish(2, smallBytes);
    await net.settle(shown.peek(0, 2));
    await net.settle(shown[Symbol.asyncIterator]().next());
    this.#expectReadable(shown, jobLifeMsDefault);
    this.#expectOverdue(shown);

    const retained = await finish(2, smallBytes, {
      expiresAt: new Date(net.clock.wall() + 3 * dayMs),
    });
    await net.settle(retained.values());
    this.#expectReadable(retained, 3 * dayMs);
    this.#expectGone(retained.id, 'expired', 10 * dayMs);

    const doomed = await finish(3, largeBytes);
    this.#doomed = {
      owner: tab.name,
      shown: shown.id,
      id: doomed.id,
      expectation: this.#expectReadable(doomed, jobLifeMsDefault),
    };

    await net.settle((await finish(12, largeBytes)).values());

    this.#current = { number: this.#names++, bytes: largeBytes };
    const call = tab.lull.wrap((n: number) => n);
    for (let n = 0; n < 5; n++) await net.settle(call(n));
    await net.settle(call.close());
  }

  #expectReadable({ id, progress: { items } }: Job, forMs: number): Expectation {
    const job = this.#current;
    return this.#expect(`job ${job.number} is readable`, forMs, async (reader) => {
      const results = await (await reader.find(id)).peek(0, items);
      return (
        results.length === items &&
        results.every(
          (result) =>
            'value' in result && equalBytes(result.value as Uint8Array, valueOf(job, result.index)),
        )
      );
    });
  }

  /** After its default date, a job has results until it makes room, and then says so. */
  #expectOverdue({ id, progress: { items } }: Job): void {
    const holdsFor = (reader: Lull) =>
      reader
        .find(id)
        .then((job) => job.peek(0, items))
        .then(
          (results) => results.length > 0,
          (error: Error) => error.message.includes('is past its expiry date'),
        );
    this.#expect(`job ${id} is readable or has made room`, Infinity, holdsFor, jobLifeMsDefault);
  }

  #expect(
    what: string,
    forMs: number,
    holdsFor: Expectation['holdsFor'],
    afterMs = 0,
  ): Expectation {
    const from = this.#net.clock.wall() + afterMs;
    const expectation = { what, from, until: from + forMs, holdsFor };
    this.#expectations.add(expectation);
    return expectation;
  }

  /** Its owner also reads yesterday's other job, which a later program may do freely. */
  async #deleteDoomed(): Promise<void> {
    if (this.#doomed === undefined) return;
    const { owner, shown, id, expectation } = this.#doomed;
    await this.#visit(owner, async ({ lull }) => {
      await this.#net.settle(lull.find(shown).then((job) => job.values()));
      await this.#net.settle(lull.find(id).then((job) => job.delete()));
    });
    this.#expectations.delete(expectation);
    this.#expectGone(id, 'deleted');
    // No date would end a copy that a returning store brought back.
    this.#expectGone(id, 'deleted', jobLifeMsDefault + 5 * dayMs);
  }

  #expectGone(id: string, reason: string, afterMs = 0): void {
    this.#expect(
      `job ${id} stays ${reason}`,
      3 * dayMs,
      (reader) =>
        reader.find(id).then(
          () => false,
          (error: Error) => error.message.includes(reason),
        ),
      afterMs,
    );
  }

  async #check(reader: Lull): Promise<void> {
    const now = this.#net.clock.wall();
    const due = [...this.#expectations].filter(({ from, until }) => from <= now && now < until);
    const outcomes = await this.#net.settle(
      Promise.all(due.map((each) => each.holdsFor(reader).catch(String))),
    );
    for (const [at, outcome] of outcomes.entries())
      if (outcome !== true)
        this.violations.push(`day ${this.days.length}: ${due[at]!.what}: ${outcome}`);
  }

  async #measureIdleTraffic(): Promise<IdleTraffic> {
    const net = this.#net;
    await net.clock.advance(idleMs);
    const traffic = net.countTraffic();
    await net.clock.advance(idleMs);
    return {
      bytesPerSecond: Math.round((1_000 * traffic.bytes) / idleMs),
      isStoreWaiting: this.#donors.some((donor) => this.#waitingStores.has(donor)),
    };
  }

  async #measure(): Promise<DayReport> {
    const {
      storage,
      kernel: { bus },
    } = this.#donors[0]!;
    const keysIn = async (table: (typeof tables)[number]) => unwrap(await storage.keys(table, ''));
    const { jobs } = unwrap(await bus.ask(ledgerContract.listJobs, {})).body;
    const { releases } = unwrap(await bus.ask(blocksContract.listRetentionRecords, {})).body;
    // Usage statements are meant to last for 400 days.
    const keys = (await Promise.all(tables.map(keysIn)))
      .flat()
      .filter((key) => !key.startsWith('usage/'));
    return {
      storedBytes: (await storage.estimate()).usedBytes,
      entriesOnDisk: keys.length,
      entriesInMemory: jobs.length + releases.length + (await keysIn('objects')).length,
    };
  }
}

function valueOf({ number, bytes }: { number: number; bytes: number }, index: number): Uint8Array {
  const value = new Uint8Array(bytes);
  value.set(seededRandom(`${number} ${index}`).bytes(32));
  return value;
}
