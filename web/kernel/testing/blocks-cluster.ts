// Tabs that run only the blocks service, with membership controlled by the test.
import type { IdentityId, ObjectId } from '../../lib/ids.ts';
import { unwrap } from '../../lib/outcome.ts';
import type { Storage } from '../../platform/ports.ts';
import { blocksContract } from '../../protocol/contracts/blocks.ts';
import { resourcesContract, type ResourceState } from '../../protocol/contracts/resources.ts';
import type { PublicationOf } from '../../protocol/contract.ts';
import { blocksService } from '../services/blocks/service.ts';
import { ConnectedDispatchers, type DispatcherTab } from './connected-dispatchers.ts';
import { fakeResourceState, fakeOffer } from './fake-resources.ts';
import { seededRandom } from './seeded-random.ts';
import type { StoppableService } from './stoppable-service.ts';
import { VirtualClock } from './virtual-clock.ts';

export const day = 24 * 3_600_000;

type Usage = PublicationOf<typeof blocksContract, 'usage'>;

export interface BlocksTab {
  readonly tab: DispatcherTab;
  readonly service: StoppableService<typeof blocksContract>;
  donating: boolean;
  storageMiB: number;
  suspect: boolean;
  publishState(): void;
  problem(): string;
  usedBytes(): number;
  usage(): Usage | undefined;
}

export class BlocksCluster {
  readonly clock = new VirtualClock();
  readonly tabs: ConnectedDispatchers;
  readonly keepers: BlocksTab[] = [];

  constructor(seed: string) {
    this.tabs = new ConnectedDispatchers(this.clock, seed);
  }

  async add(
    name: string,
    options: { donating?: boolean; storageMiB?: number; storage?: Storage; identity?: string } = {},
  ): Promise<BlocksTab> {
    const tab = this.tabs.add(name, options);
    const resources = tab.dispatcher.context(resourcesContract);
    const service = tab.serve(blocksService);
    let usage: Usage | undefined;
    tab.bus.watch(blocksContract, 'usage', (next) => void (usage = next));
    const blocksTab: BlocksTab = {
      tab,
      service,
      donating: options.donating ?? true,
      storageMiB: options.storageMiB ?? 100,
      suspect: false,
      publishState: () => resources.publish('state', stateOf(blocksTab)),
      problem: () => usage?.problem ?? '',
      usedBytes: () => usage?.usedBytes ?? 0,
      usage: () => usage,
    };
    this.keepers.push(blocksTab);
    blocksTab.publishState();
    await this.clock.finish(Promise.resolve(service.start()));
    this.view();
    await this.clock.advance(1);
    return blocksTab;
  }

  /** Adds `count` donating tabs, each with its own identity. */
  async group(count: number): Promise<BlocksTab[]> {
    const group: BlocksTab[] = [];
    for (let i = 0; i < count; i++) group.push(await this.add(`tab ${i}`));
    return group;
  }

  /** Publishes the current membership to all tabs. */
  view(): void {
    const here = this.keepers.filter(({ tab }) => tab.state !== 'dead');
    for (const { tab } of here) {
      const others = here.filter((other) => other.tab !== tab);
      tab.see([here.find((other) => other.tab === tab)!, ...others].map(memberOf));
    }
  }

  kill(blocksTab: BlocksTab, notify = true): void {
    blocksTab.tab.state = 'dead';
    void blocksTab.service.stop();
    if (notify) this.view();
  }

  /** `coded` erasure-codes even a small object. */
  async put(
    blocksTab: BlocksTab,
    segments: readonly Uint8Array[],
    owner?: IdentityId,
    coded = false,
  ) {
    const expires = this.clock.wall() + day;
    const put = blocksTab.tab.bus.ask(
      blocksContract.putObject,
      {
        name: 'n',
        type: 't',
        expires,
        segments: segments.map((_, i) => i),
        ...(owner === undefined ? {} : { owner }),
        ...(coded && { coded }),
      },
      { buffers: segments, timeoutMs: 60_000 },
    );
    return this.clock.finish(put.then((answer) => unwrap(answer).body));
  }

  async get(blocksTab: BlocksTab, object: ObjectId, segment = 0, pin = false): Promise<Uint8Array> {
    const got = blocksTab.tab.bus.ask(
      blocksContract.readSegment,
      { object, segment, pin },
      { timeoutMs: 60_000 },
    );
    const answer = unwrap(await this.clock.finish(got));
    return answer.buffers[answer.body.data]!;
  }

  async manifest(blocksTab: BlocksTab, id: ObjectId) {
    return unwrap(
      await this.clock.finish(blocksTab.tab.bus.ask(blocksContract.getManifest, { id })),
    ).body.manifest;
  }

  async health(blocksTab: BlocksTab, id: ObjectId) {
    return unwrap(await this.clock.finish(blocksTab.tab.bus.ask(blocksContract.getHealth, { id })))
      .body;
  }

  async copies(blocksTab: BlocksTab, id: ObjectId): Promise<number> {
    return (await this.health(blocksTab, id)).copies;
  }

  /** The tabs whose store has the slice. */
  async holders(hash: string): Promise<BlocksTab[]> {
    const having = await Promise.all(
      this.keepers.map(async (blocksTab) =>
        (await slicesOf(blocksTab)).includes(hash) ? blocksTab : undefined,
      ),
    );
    return having.filter((blocksTab) => blocksTab !== undefined);
  }
}

export const slicesOf = async (blocksTab: BlocksTab) =>
  unwrap(await blocksTab.tab.storage.keys('meta', 'slice/')).map((key) =>
    key.slice('slice/'.length),
  );
const memberOf = ({ tab, donating, storageMiB, suspect }: BlocksTab) =>
  tab.member({
    store: tab.storage.durable ? tab.storage.store : null,
    status: suspect ? 'suspect' : 'alive',
    rttMs: 4,
    offer: fakeOffer(
      { workersAllowed: 1 },
      { keeps: donating && tab.storage.durable, allowedMiB: storageMiB },
    ),
  });
const stateOf = ({ donating, storageMiB }: BlocksTab): ResourceState =>
  fakeResourceState({
    donating,
    consent: donating,
    state: donating ? 'idle' : 'off',
    workersAllowed: 1,
    limits: { storageMiB },
  });
export const bytesOf = (length: number, seed = 'bytes') =>
  seededRandom(`${seed} ${length}`).bytes(length);
