// Full kernels in virtual time, on machines that can be used, suspended and closed. Only items,
// the network and the handling of messages take time.
import type { Kernel } from '../../../web/kernel/kernel.ts';
import type { PeerId } from '../../../web/lib/ids.ts';
import { failure, unwrap, type Outcome } from '../../../web/lib/outcome.ts';
import { memoryStorage } from '../../../web/platform/memory-storage.ts';
import type { Binding } from '../../../web/kernel/network/binding.ts';
import type { Clock, Link, Sandbox, Storage, Transport } from '../../../web/platform/ports.ts';
import type { Limits } from '../../../web/protocol/contracts/resources.ts';
import { MainThread } from '../../../web/kernel/testing/main-thread.ts';
import { seededRandom } from '../../../web/kernel/testing/seeded-random.ts';
import { SharedUplink } from '../../../web/kernel/testing/shared-uplink.ts';
import { ScaleNetwork } from '../large-network/network/network.ts';
import { ObjectBinding } from '../large-network/network/object-binding.ts';
import { TrafficMeter } from '../large-network/network/traffic-meter.ts';
import { WheelClock } from '../large-network/wheel-clock.ts';
import { scaleBootDocument } from '../large-network/world.ts';
import { lossyLinkBytesPerMs, roundTripMs, uplinkBytesPerMs } from './scenario.ts';
import { TabClock } from '../../../web/kernel/testing/tab-clock.ts';
import { networkName } from '../world/checked-world.ts';
import { configureDonor, World } from '../../../web/kernel/testing/world.ts';
import { MemoryDirectory } from '../../../web/kernel/testing/memory-directory.ts';

const dialFailsAfterMs = 8_000;
/**
 * What a received message costs a kernel's main thread, with all the work that it causes. With it,
 * the simulated `feed` costs the submitter what the real one costs the gateway.
 */
const messageMs = 3;

export interface ClusterOptions {
  readonly seed: string;
  readonly groupSize: number;
  /** Whether packet loss limits each link, and not only the uplink. */
  readonly isLossy?: boolean;
  /** Whether no connection comes up between these profiles. */
  readonly isBlocked?: (a: string, b: string) => boolean;
}

export interface TabOptions {
  /** A profile keeps its identity and its disk between visits. Default: a new one. */
  readonly profile?: string;
  readonly donating: boolean;
  readonly limits: Partial<Limits> & Pick<Limits, 'cores'>;
  readonly sandbox: (clock: Clock) => Sandbox;
}

export interface Tab {
  readonly name: string;
  readonly kernel: Kernel;
  /** The processor time that its kernel has been charged. */
  busyMs(): number;
  pressKey(): void;
  sleep(): void;
  wake(): void;
  /** Without a word to its peers. */
  crash(): void;
  close(): void;
}

export class Cluster extends World {
  readonly clock = new WheelClock();
  readonly bugs: string[] = [];
  readonly #frames = new ObjectBinding(new TrafficMeter(), false);
  readonly network: ScaleNetwork;
  readonly directory: MemoryDirectory;
  readonly #senders: { readonly uplink: SharedUplink; readonly control: TrafficMeter }[] = [];
  readonly #disks = new Map<string, Storage>();
  readonly #profiles = new Map<PeerId, string>();
  /** Each sleeping tab is alone on its side of a partition. */
  readonly #sides = new Map<PeerId, number>();

  constructor(private readonly options: ClusterOptions) {
    super();
    const { seed, groupSize } = options;
    this.network = new ScaleNetwork(
      this.clock,
      seededRandom(`${seed} network`),
      new TrafficMeter(),
      {
        delayMs: 0.45 * roundTripMs,
        jitterMs: 0.1 * roundTripMs,
        noticeMs: 3_000,
        frames: this.#frames,
      },
    );
    this.directory = new MemoryDirectory(this.clock, seededRandom(`${seed} directory`), {
      groupPeersMax: groupSize,
      delayMs: roundTripMs / 2,
    });
  }

  /**
   * By each tab, in order of opening. The uplink delays only data channels. This includes control
   * messages, to show that they would fit too.
   */
  get bytesSent(): number[] {
    return this.#senders.map(({ uplink, control }) => uplink.sentBytes + control.bytes);
  }

  async open({ donating, limits, sandbox, ...options }: TabOptions): Promise<Tab> {
    const clock = new TabClock(this.clock);
    const linkBytesPerMs = this.options.isLossy ? lossyLinkBytesPerMs : Infinity;
    const uplink = new SharedUplink(clock, uplinkBytesPerMs, linkBytesPerMs);
    const thread = new MainThread(clock, messageMs);
    const control = new TrafficMeter();
    const rank = this.#senders.push({ uplink, control });
    const name = `${this.options.seed} tab ${rank}`;
    const { profile = name } = options;
    const random = seededRandom(name);
    if (!this.#disks.has(profile))
      this.#disks.set(profile, memoryStorage(random, { durable: true, quotaBytes: 2 ** 33 }));
    const binding: Binding = {
      name: this.#frames.name,
      encode: (frame) => {
        control.frame(frame);
        return this.#frames.put(frame);
      },
      decode: (bytes) => this.#frames.decode(bytes),
    };
    const { kernel, input } = unwrap(
      await this.openTab({
        name: profile,
        boot: { bootDocument: scaleBootDocument, network: networkName, bindings: [binding] },
        cores: limits.cores + 1,
        memoryMiB: 16_384,
        clock,
        random,
        storage: sessionOf(this.#disks.get(profile)!),
        wrapTransport: (wire) =>
          thread.wrap(uplink.wrap(this.#behindFirewall(wire, profile, clock))),
        sandbox: sandbox(clock),
        report: (level, message, detail) =>
          void (level === 'bug' && clock.alive && this.bugs.push(`${message}: ${String(detail)}`)),
      }),
    );
    const { peer } = kernel.self;
    unwrap(await configureDonor(kernel, limits, donating));
    const crash = () => {
      clock.die();
      this.disconnect(kernel);
    };
    return {
      name,
      kernel,
      busyMs: () => thread.busyMs,
      pressKey: input,
      sleep: () => {
        clock.sleep();
        this.#setSide(peer, rank);
        this.directory.suspend(peer);
      },
      wake: () => {
        this.#setSide(peer, 0);
        clock.thaw();
        this.directory.resume(peer);
      },
      crash,
      close: () => {
        if (clock.frozen) return crash();
        void kernel.stop();
        return void this.clock.after(1, () => {
          // Unlike after a crash, the browser closes the links.
          clock.die();
          this.network.leave(peer);
          this.directory.crash(peer);
        });
      },
    };
  }

  #setSide(peer: PeerId, side: number): void {
    this.#sides.set(peer, side);
    this.network.partition((each) => this.#sides.get(each) ?? 0);
  }

  #behindFirewall(wire: Transport, profile: string, clock: Clock): Transport {
    const unlessBlocked = (peer: PeerId, dial: () => Promise<Outcome<Link>>) =>
      this.options.isBlocked?.(profile, this.#profiles.get(peer) ?? '') === true
        ? new Promise<Outcome<Link>>((resolve) => {
            clock.after(dialFailsAfterMs, () => resolve(failure('too-late', 'No connection.')));
          })
        : dial();
    return {
      ...wire,
      start: (self, onLink) => {
        this.#profiles.set(self, profile);
        return wire.start(self, onLink);
      },
      dial: (peer) => unlessBlocked(peer, () => wire.dial(peer)),
      dialThrough: (peer, carry) => unlessBlocked(peer, () => wire.dialThrough(peer, carry)),
    };
  }
}

/** Closing it leaves the disk open for the profile's next visit. */
const sessionOf = (disk: Storage): Storage => ({ ...disk, close: () => undefined });
