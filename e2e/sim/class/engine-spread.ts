// Simulates new donors who all need Python from a laptop. Every uplink has 10 Mbit/s, the laptop's
// too.
import { hexOf } from '../../../web/lib/bytes/bytes.ts';
import { PartialFile } from '../../../web/lib/bytes/partial-file.ts';
import { success } from '../../../web/lib/outcome.ts';
import {
  engineSegmentBytes,
  groupPeersMax,
  manifestVersion,
} from '../../../web/protocol/limits.ts';
import type { Link, Sandbox, SharedEngine, Transport } from '../../../web/platform/ports.ts';
import {
  MultiGroupNetwork,
  type UplinkedPeer,
} from '../../../web/kernel/testing/multi-group-network.ts';
import { scriptedSandbox } from '../../../web/kernel/testing/scripted-sandbox.ts';
import { testDigest } from '../../../web/kernel/testing/test-crypto.ts';

const siteBytesPerMs = 1_250;
const segmentOf = (index: number) => new Uint8Array(engineSegmentBytes).fill(index + 1);

export interface NewDonor {
  readonly tab: UplinkedPeer;
  readonly file: PartialFile;
}

export class EngineSpread {
  readonly net = new MultiGroupNetwork(groupPeersMax);
  readonly donors: NewDonor[] = [];
  #sentSegments = 0;
  #siteFreeAt = 0;

  private constructor(private readonly hashes: readonly string[]) {}

  static async of(segments: number): Promise<EngineSpread> {
    const hashOf = async (_: unknown, index: number) =>
      hexOf(await testDigest.sha256(segmentOf(index)));
    const spread = new EngineSpread(await Promise.all(Array.from({ length: segments }, hashOf)));
    await spread.net.open(1, { donates: false });
    return spread;
  }

  /** How often the site has sent the engine. */
  get copies(): number {
    return this.#sentSegments / this.hashes.length;
  }

  async submit(): Promise<void> {
    await this.net.submit(this.net.tabs[0]!, 1_000, undefined, false, {
      v: manifestVersion,
      runtime: 'python',
    });
  }

  /**
   * `changes` can make the donor misbehave towards its peers. For the first `relayedMs`, its links
   * pass through the server.
   */
  async join(changes: Partial<SharedEngine> = {}, relayedMs = 0): Promise<NewDonor> {
    const file = new PartialFile(this.hashes.length * engineSegmentBytes, engineSegmentBytes);
    const tab = await this.net.add({
      sandbox: this.#sandboxWith(file, changes),
      ...(relayedMs > 0 && { transport: (plain) => this.#relayedAtFirst(plain, relayedMs) }),
    });
    const donor = { file, tab };
    this.donors.push(donor);
    return donor;
  }

  /** Advances time until these donors have the whole engine. */
  async finish(donors: readonly NewDonor[] = this.donors): Promise<void> {
    const isLoaded = ({ file }: NewDonor) => file.missingSegments().length === 0;
    await this.net.clock.until(() => donors.every(isLoaded), 1_200_000, 'the engine everywhere');
  }

  #relayedAtFirst(plain: Transport, ms: number): Transport {
    const { clock } = this.net;
    const directAt = clock.now() + ms;
    let onLink: (link: Link) => void;
    const relay = (link: Link): Link => {
      if (clock.now() >= directAt) return link;
      const upgrade = () => plain.dial(link.remote).then((to) => to.ok && onLink(to.value));
      clock.after(directAt - clock.now(), () => void upgrade());
      return Object.assign(link, { isFallback: true, route: () => Promise.resolve('server') });
    };
    return {
      ...plain,
      start(self, listener) {
        onLink = listener;
        return plain.start(self, (link) => listener(relay(link)));
      },
      dial: (peer) => plain.dial(peer).then((to) => (to.ok ? success(relay(to.value)) : to)),
    };
  }

  #sandboxWith(file: PartialFile, changes: Partial<SharedEngine>): Sandbox {
    const { clock } = this.net;
    let loading: Promise<void> | undefined;
    const engine: SharedEngine = {
      id: 'python',
      hashes: this.hashes,
      isComplete: () => Promise.resolve(file.missingSegments().length === 0),
      read: (index) => file.read(index),
      missingSegments: () => file.missingSegments(),
      write: (index, bytes) => file.write(index * engineSegmentBytes, bytes),
      ...changes,
    };
    const load = async (fromPeers?: () => Promise<void>) => {
      await fromPeers?.();
      for (const index of file.missingSegments()) {
        this.#sentSegments++;
        this.#siteFreeAt =
          Math.max(this.#siteFreeAt, clock.now()) + engineSegmentBytes / siteBytesPerMs;
        await clock.sleep(this.#siteFreeAt - clock.now());
        engine.write(index, segmentOf(index));
      }
    };
    return {
      ...scriptedSandbox(clock, (value) => ({ ms: 50_000, value })),
      sharedEngine: () => engine,
      fetchEngine: (_runtime, _onProgress, fromPeers) =>
        (loading ??= load(fromPeers)).then(success),
    };
  }
}

interface Arrivals {
  readonly donors: number;
  readonly segments: number;
  /**
   * The time between two donors, who arrive while the job runs. If it is absent, all are there
   * before the job.
   */
  readonly arrivalMs?: number;
}

/**
 * Simulates the donors' arrival. The result's `seconds` count from the job's submission until the
 * last donor has the engine.
 */
export async function spreadEngine({ donors, segments, arrivalMs }: Arrivals) {
  const spread = await EngineSpread.of(segments);
  const { clock } = spread.net;
  const arrive = async (everyMs: number) => {
    for (let count = 0; count < donors; count++) {
      await spread.join();
      await clock.advance(everyMs);
    }
  };
  if (arrivalMs === undefined) await arrive(500);
  const submittedAt = clock.now();
  await spread.submit();
  if (arrivalMs !== undefined) await arrive(arrivalMs);
  await spread.finish();
  return { copies: spread.copies, seconds: Math.round((clock.now() - submittedAt) / 1_000) };
}
