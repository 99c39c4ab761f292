// Several groups of full kernels in virtual time, used through the public API.
import type { GroupId } from '../../../lib/ids.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { resourcesContract, type Limits } from '../../../protocol/contracts/resources.ts';
import type { Scripted } from '../../../kernel/testing/scripted-sandbox.ts';
import { TestGroup, type StartOptions, type TestPeer } from '../../../kernel/testing/test-group.ts';
import { wakingBus } from '../host/waking-bus.ts';
import { putSegments } from '../storage/put-get-objects.ts';
import type { Job, JobSpec, Lull } from '../../api/types.ts';
import { lullOf } from './lull-of.ts';

export interface Tab extends TestPeer {
  readonly lull: Lull;
  /** Items that its sandbox has started. */
  readonly started: number[];
}

type Script = (index: number, tab: string) => Scripted;

export const tripleIn =
  (ms: number): Script =>
  (index) => ({ ms, value: 3 * index });
export const tripled = (items: number): number[] =>
  Array.from({ length: items }, (_, index) => 3 * index);

export class TestNetwork extends TestGroup {
  tabs: Tab[] = [];
  readonly #everyTab: Tab[] = [];

  private constructor(
    seed: string,
    groupSize: number,
    private readonly script: Script,
  ) {
    super({ seed, directory: { groupPeersMax: groupSize }, script: (index) => script(index, '') });
  }

  /** Full groups, filled in order. All tabs donate but the first `viewers`. */
  static async open(
    seed: string,
    {
      groups = 4,
      size = 3,
      viewers = 1,
      script = tripleIn(5_000),
      start = (_tab: number): StartOptions => ({}),
    } = {},
  ): Promise<TestNetwork> {
    const network = new TestNetwork(seed, size, script);
    for (let n = 0; n < groups * size; n++) await network.join(`tab ${n}`, n >= viewers, start(n));
    await network.clock.advance(10_000);
    return network;
  }

  async join(name: string, donates: boolean, options: StartOptions = {}): Promise<Tab> {
    const started: number[] = [];
    const script = (index: number) => {
      started.push(index);
      return this.script(index, name);
    };
    const peer = await this.start(name, { script, ...options });
    // A reloaded page must not repeat the nonces of its earlier jobs.
    const loads = this.#everyTab.filter((tab) => tab.name === name).length;
    const bus = options.mayGoDormant ? wakingBus(peer.kernel.bus, this.clock) : peer.kernel.bus;
    const tab = {
      ...peer,
      started,
      lull: lullOf(this, { ...peer, name: name + '+'.repeat(loads) }, bus),
    };
    if (donates) await this.donate(peer);
    this.tabs.push(tab);
    this.#everyTab.push(tab);
    return tab;
  }

  async kill(tabs: readonly Tab[]): Promise<void> {
    this.tabs = this.tabs.filter((tab) => !tabs.includes(tab));
    for (const tab of tabs) this.network.crash(tab.kernel.self.peer);
    for (const tab of tabs) await this.crash(tab);
  }

  async setLimits(tabs: readonly Tab[], limits: Partial<Limits>): Promise<void> {
    await this.settle(
      Promise.all(
        tabs.map(({ kernel }) => kernel.bus.ask(resourcesContract.setLimits, limits).then(unwrap)),
      ),
    );
  }

  /** Counts the bytes of all messages from now on. */
  countTraffic(): { bytes: number } {
    const traffic = { bytes: 0 };
    this.network.intercept = (message) => {
      traffic.bytes += message.length;
      return message;
    };
    return traffic;
  }

  inGroups(...groups: GroupId[]): Tab[] {
    return this.tabs.filter(({ kernel }) => groups.includes(kernel.self.group()));
  }

  /** Submits a job over a range. */
  async map(
    items: number,
    options: Partial<JobSpec> = {},
    { lull, kernel }: Tab = this.tabs[0]!,
  ): Promise<Job> {
    // Code given as text is read through a Blob in real time, which would make runs differ.
    const stored = {
      name: 'triple.mjs',
      type: 'text/javascript',
      expires: this.clock.wall() + 30 * 86_400_000,
    };
    const code = await this.settle(
      putSegments(kernel.bus, [new TextEncoder().encode('export default (n) => 3 * n')], stored),
    );
    return this.settle(
      lull.submit({ name: 'triple', code, inputs: { range: [0, items] }, ...options }),
    );
  }

  /** Advances time until `work` is done. */
  async settle<T>(work: Promise<T>, withinMs = 600_000): Promise<T> {
    let isDone = false;
    const markDone = () => (isDone = true);
    work.then(markDone, markDone);
    await this.eventually(() => isDone, withinMs);
    return work;
  }

  async eventually(condition: () => boolean | Promise<boolean>, withinMs = 300_000): Promise<void> {
    for (
      const deadline = this.clock.now() + withinMs;
      !(await condition());
      await this.clock.advance(250)
    )
      if (this.clock.now() > deadline)
        throw new Error(`Not true within ${withinMs} virtual ms: ${String(condition)}`);
    const bugs = this.#everyTab.flatMap((tab) => tab.bugs);
    if (bugs.length > 0) throw new Error(bugs.join('\n'));
  }

  get runs(): number {
    return this.#everyTab.reduce((sum, { started }) => sum + started.length, 0);
  }
}
