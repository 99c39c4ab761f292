// Full kernels in several groups, with 80 ms round trips and 10 Mbit/s uplinks, for testing and
// measuring data transfer.
import type { ObjectId } from '../../lib/ids.ts';
import { unwrap } from '../../lib/outcome.ts';
import { slowTransferMsMax } from '../../protocol/limits.ts';
import { memoryStorage } from '../../platform/memory-storage.ts';
import type { Operation, RequestOf } from '../../protocol/contract.ts';
import { blocksContract } from '../../protocol/contracts/blocks.ts';
import type { AskOptions } from '../../platform/service.ts';
import { JobDataSource } from '../services/executor/job-data-source.ts';
import { seededRandom } from './seeded-random.ts';
import { TestGroup, type StartOptions, type TestPeer } from './test-group.ts';
import { SharedUplink } from './shared-uplink.ts';

export type UplinkedPeer = TestPeer & { readonly uplink: SharedUplink };
type TabOptions = StartOptions & { readonly donates?: boolean };

const uplinkBytesPerMs = 1_250;
const hour = 3_600_000;

export const groupOf = (tab: UplinkedPeer) => tab.kernel.self.group();

export class MultiGroupNetwork extends TestGroup {
  readonly tabs: UplinkedPeer[] = [];
  readonly expires = this.clock.wall() + 24 * hour;

  constructor(groupPeersMax: number) {
    super({
      seed: 'data',
      network: { delayMs: 40 },
      directory: { groupPeersMax },
      script: (value) => ({ ms: 100, value }),
    });
  }

  /** Opens tabs, which fill the groups in order, and lets them meet. */
  async open(count: number, options: TabOptions = {}): Promise<UplinkedPeer[]> {
    for (let i = 0; i < count; i++) {
      await this.add(options);
      await this.clock.advance(10);
    }
    await this.clock.advance(8_000);
    return this.tabs.slice(-count);
  }

  /** Opens one tab, without waiting for it to meet the others. */
  async add({ donates = true, ...options }: TabOptions = {}): Promise<UplinkedPeer> {
    const name = `tab ${this.tabs.length}`;
    const uplink = new SharedUplink(this.clock, uplinkBytesPerMs);
    const storage = () => memoryStorage(seededRandom(name), { durable: true, quotaBytes: 2 ** 33 });
    const peer = await this.start(name, {
      storage,
      transport: (transport) => uplink.wrap(transport),
      ...options,
    });
    if (donates) await this.donate(peer);
    const tab = { ...peer, uplink };
    this.tabs.push(tab);
    return tab;
  }

  /** Calls a tab's service, and advances time until it replies. @throws FaultError */
  async call<O extends Operation>(
    tab: UplinkedPeer,
    operation: O,
    request: RequestOf<O>,
    options: AskOptions = {},
  ) {
    const reply = tab.kernel.bus.ask(operation, request, {
      timeoutMs: slowTransferMsMax,
      ...options,
    });
    return unwrap(await this.clock.finish(reply, hour));
  }

  async upload(tab: UplinkedPeer, segments: Iterable<Uint8Array>, type = ''): Promise<ObjectId> {
    const { put } = (
      await this.call(tab, blocksContract.beginPut, { name: 'file', type, expires: this.expires })
    ).body;
    for (const segment of segments)
      await this.call(tab, blocksContract.addSegment, { put, data: 0 }, { buffers: [segment] });
    return (await this.call(tab, blocksContract.finishPut, { put })).body.id;
  }

  async read(
    tab: UplinkedPeer,
    object: ObjectId,
    options: { segment?: number; pin?: boolean; shared?: boolean } = {},
  ): Promise<Uint8Array> {
    return (await this.call(tab, blocksContract.readSegment, { object, segment: 0, ...options }))
      .buffers[0]!;
  }

  /** All `readers` fetch a shared file at once, as they do when a job starts. */
  async distribute(id: ObjectId, readers: readonly UplinkedPeer[]): Promise<void> {
    await this.clock.finish(
      Promise.all(
        readers.map(({ kernel }) => new JobDataSource(kernel.bus).prefetch(id, () => undefined)),
      ),
      hour,
    );
  }
}
