// A group of full kernels for storage tests: put and get objects, inspect their health, and count
// network traffic.
import { concatBytes } from '../../lib/bytes/bytes.ts';
import type { ObjectId } from '../../lib/ids.ts';
import { unwrap } from '../../lib/outcome.ts';
import { segmentBytes } from '../../protocol/limits.ts';
import { blocksContract } from '../../protocol/contracts/blocks.ts';
import type { PublicationOf, ReplyOf } from '../../protocol/contract.ts';
import type { MemoryNetworkOptions } from './memory-transport.ts';
import { seededRandom } from './seeded-random.ts';
import { TestGroup, type TestPeer } from './test-group.ts';

export type LookupHealth = ReplyOf<typeof blocksContract.getHealth>;
export type BlocksUsage = PublicationOf<typeof blocksContract, 'usage'>;

const day = 24 * 3_600_000;

export class StorageGroup {
  readonly group: TestGroup;
  /** By name, without crashed tabs. */
  readonly live = new Map<string, TestPeer>();
  readonly usage = new Map<string, BlocksUsage>();
  readonly bugs: string[] = [];
  readonly #donors = new Set<string>();
  readonly sent = { messages: 0, bytes: 0 };

  constructor(seed: string, networkOptions: MemoryNetworkOptions = {}) {
    this.group = new TestGroup({
      seed,
      script: () => ({ ms: 1, value: null }),
      network: networkOptions,
    });
    this.group.network.intercept = (message) => {
      this.sent.messages++;
      this.sent.bytes += message.length;
      return message;
    };
  }

  get clock() {
    return this.group.clock;
  }

  get peers(): TestPeer[] {
    return [...this.live.values()];
  }

  /** Starts donating tabs, and waits until all tabs see them as donors. */
  async start(...names: string[]): Promise<TestPeer[]> {
    const started: TestPeer[] = [];
    for (const name of names) {
      started.push(await this.open(name));
      // Consent is persisted, so only a new tab needs it.
      if (!this.#donors.has(name)) await this.group.donate(started.at(-1)!);
      this.#donors.add(name);
    }
    await this.group.joined(
      this.peers,
      [...this.live.keys()].filter((name) => this.#donors.has(name)).length,
      60_000,
    );
    return started;
  }

  /** Starts a tab that stores nothing for others. */
  async open(name: string): Promise<TestPeer> {
    const peer = await this.group.start(name);
    this.live.set(name, peer);
    peer.kernel.bus.watch(blocksContract, 'usage', (usage) => this.usage.set(name, usage));
    await this.group.joined(this.peers, 0, 60_000);
    return peer;
  }

  async kill(...names: string[]): Promise<void> {
    for (const name of names) {
      const peer = this.live.get(name)!;
      this.live.delete(name);
      this.bugs.push(...peer.bugs);
      await this.group.crash(peer);
    }
  }

  async put(
    peer: TestPeer,
    bytes: Uint8Array,
    name = 'file',
    each = segmentBytes,
  ): Promise<ObjectId> {
    const { bus } = peer.kernel;
    const work = async () => {
      const settings = { name, type: '', expires: this.clock.wall() + day };
      const { put } = unwrap(await bus.ask(blocksContract.beginPut, settings)).body;
      for (let at = 0; at < bytes.length; at += each)
        unwrap(
          await bus.ask(
            blocksContract.addSegment,
            { put, data: 0 },
            { buffers: [bytes.slice(at, at + each)], timeoutMs: 60_000 },
          ),
        );
      return unwrap(await bus.ask(blocksContract.finishPut, { put }, { timeoutMs: 60_000 })).body
        .id;
    };
    return this.clock.finish(work(), 120_000);
  }

  /** Stores the object in one request, like a result. Does not advance the clock. */
  async putSmallSoon(peer: TestPeer, bytes: Uint8Array): Promise<ObjectId> {
    const settings = { name: '', type: '', expires: this.clock.wall() + day, segments: [0] };
    return unwrap(
      await peer.kernel.bus.ask(blocksContract.putObject, settings, {
        buffers: [bytes],
        timeoutMs: 60_000,
      }),
    ).body.id;
  }

  putSmall(peer: TestPeer, bytes: Uint8Array): Promise<ObjectId> {
    return this.clock.finish(this.putSmallSoon(peer, bytes));
  }

  /** @throws FaultError if the object cannot be read */
  async get(peer: TestPeer, id: ObjectId): Promise<Uint8Array> {
    const { bus } = peer.kernel;
    const work = async () => {
      const { manifest } = unwrap(
        await bus.ask(blocksContract.getManifest, { id }, { timeoutMs: 30_000 }),
      ).body;
      const segments: Uint8Array[] = [];
      for (const segment of manifest.segments.keys()) {
        const answer = unwrap(
          await bus.ask(blocksContract.readSegment, { object: id, segment }, { timeoutMs: 60_000 }),
        );
        segments.push(answer.buffers[answer.body.data]!);
      }
      return concatBytes(segments);
    };
    return this.clock.finish(work(), 240_000);
  }

  async health(peer: TestPeer, id: ObjectId): Promise<LookupHealth> {
    return unwrap(
      await this.clock.finish(
        peer.kernel.bus.ask(blocksContract.getHealth, { id }, { timeoutMs: 30_000 }),
      ),
    ).body;
  }

  /**
   * Waits until the health that `peer` sees satisfies `is`.
   * @returns the virtual ms that it took
   */
  async untilHealth(
    peer: TestPeer,
    id: ObjectId,
    is: (health: LookupHealth) => boolean,
    withinMs: number,
    what = 'health',
  ): Promise<number> {
    const began = this.clock.now();
    let health: LookupHealth | undefined;
    while (this.clock.now() - began <= withinMs) {
      health = await this.health(peer, id);
      if (is(health)) return this.clock.now() - began;
      await this.clock.advance(250);
    }
    throw new Error(
      `${what} did not come within ${withinMs} virtual ms: ${JSON.stringify(health)}`,
    );
  }

  /** Bytes that repair has sent, summed over all live tabs since each was loaded. */
  repairedBytes(): number {
    let sum = 0;
    for (const [name, { repair }] of this.usage) if (this.live.has(name)) sum += repair.doneBytes;
    return sum;
  }

  allBugs(): string[] {
    return [...this.bugs, ...this.peers.flatMap(({ bugs }) => bugs)];
  }
}

export const bytesOf = (length: number, seed = 'bytes') =>
  seededRandom(`${seed} ${length}`).bytes(length);
