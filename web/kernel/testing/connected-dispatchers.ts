// Dispatchers connected by a fake network, without links or handshakes, for testing one service.
// Bodies are serialised in transit, so a service that relies on shared objects fails here too.
import { Dispatcher } from '../dispatcher.ts';
import { hexOf } from '../../lib/bytes/bytes.ts';
import { groupId, makePeerId, type GroupId, type PeerId } from '../../lib/ids.ts';
import { failure, success, unwrap } from '../../lib/outcome.ts';
import { decodeWire, encodeWire } from '../../lib/encoding/wire-codec.ts';
import type { Platform, Random, Storage } from '../../platform/ports.ts';
import type { Message, Reply } from '../../protocol/transport/message.ts';
import { SecurityManager } from '../security-manager.ts';
import type { Bus, Self, Service, ServiceFactory, ServiceContext } from '../../platform/service.ts';
import type { Contract } from '../../protocol/contract.ts';
import { seededRandom } from './seeded-random.ts';
import { testSigner } from './test-crypto.ts';
import { stoppableService, type StoppableService } from './stoppable-service.ts';
import type { VirtualClock } from './virtual-clock.ts';
import { testPlatform } from './test-kernel.ts';
import {
  membershipContract,
  type GroupView,
  type Member,
} from '../../protocol/contracts/membership.ts';

export interface DispatcherTabOptions extends Partial<Platform> {
  /** Seeds the identity, which tabs may share. Defaults to the tab's name. */
  readonly identity?: string;
  readonly group?: GroupId;
}

export class DispatcherTab {
  readonly self: Self;
  readonly peer: PeerId;
  readonly platform: Platform;
  readonly dispatcher: Dispatcher;
  readonly bus: Bus;
  readonly storage: Storage;
  /** Messages this tab sent, by 'service/resource verb'. */
  readonly sent = new Map<string, number>();
  /** The tab's log, oldest first. */
  readonly reports: string[] = [];
  group: GroupId;
  /** A 'dead' tab is unreachable; a 'frozen' one accepts messages but never responds. */
  state: 'live' | 'frozen' | 'dead' = 'live';

  constructor(
    readonly name: string,
    { identity: user = name, group, ...ports }: DispatcherTabOptions & Pick<Platform, 'clock'>,
  ) {
    const { random = seededRandom(name) } = ports;
    const { identity } = testSigner(user);
    this.peer = makePeerId(identity, random.bytes(8));
    const report: Platform['report'] = (level, message, detail = '') =>
      void this.reports.push(`${level}: ${message} ${String(detail)}`.trimEnd());
    this.platform = testPlatform({ name: user, random, report, ...ports }).platform;
    this.storage = this.platform.storage;
    this.group = group ?? groupId(hexOf(random.bytes(16)));
    this.self = { peer: this.peer, identity, network: 'public', group: () => this.group };
    this.dispatcher = new Dispatcher(this.platform, new SecurityManager(identity), this.self);
    this.bus = this.dispatcher.bus('test');
  }

  get alive(): boolean {
    return this.state === 'live';
  }

  /** Registers a real service, without starting it. */
  serve<C extends Contract>(factory: ServiceFactory<C>): StoppableService<C> {
    const { contract } = factory(this.dispatcher.contextOf('unnamed') as never);
    // A factory has no side effects, so it can be called again with the right context.
    const service = stoppableService(factory, this.dispatcher.context(contract));
    unwrap(this.dispatcher.register(service as unknown as Service));
    return service;
  }

  /** Registers a stub. The test publishes through the returned context. */
  stub<C extends Contract>(contract: C, handlers: object = {}): ServiceContext<C> {
    unwrap(this.dispatcher.register({ contract, handlers } as unknown as Service));
    return this.dispatcher.context(contract);
  }

  /** This tab as its group sees it. */
  member(changes: Partial<Member> = {}): Member {
    const { peer, identity } = this.self;
    return {
      peer,
      identity,
      store: this.storage.store,
      status: 'alive',
      rttMs: 1,
      offer: null,
      ...changes,
    };
  }

  viewOf(members: Member[]): GroupView {
    return {
      group: this.group,
      groupName: 'a group',
      signaling: 'up',
      signalingReason: '',
      members,
    };
  }

  /** Publishes a view in place of the membership service. */
  see(members: Member[]): void {
    this.dispatcher.context(membershipContract).publish('view', this.viewOf(members));
  }
}

/** Unlike a link, it can lose, duplicate and reorder messages. */
export class MessageNetwork {
  readonly random: Random;
  protected readonly connected = new Map<PeerId, DispatcherTab>();
  /** One way. */
  delayMs = 1;
  jitterMs = 0;
  lossShare = 0;
  doubleShare = 0;
  /** Returns true to drop a message from `a` to `b`. */
  cut: (a: DispatcherTab, b: DispatcherTab) => boolean = () => false;

  constructor(
    readonly clock: VirtualClock,
    private readonly seed: string,
  ) {
    this.random = seededRandom(seed);
  }

  protected connect(name: string, options: DispatcherTabOptions): DispatcherTab {
    const random = seededRandom(`${this.seed} ${name} ${this.connected.size}`);
    const tab = new DispatcherTab(name, { clock: this.clock, random, ...options });
    tab.dispatcher.connect({
      send: (to, message) => this.send(tab, to, message),
      anyPeer: () =>
        [...this.connected.values()].find((other) => other !== tab && other.alive)?.peer,
    });
    this.connected.set(tab.peer, tab);
    return tab;
  }

  protected send(from: DispatcherTab, peer: PeerId, { header, body }: Message): Promise<Reply> {
    const kind = `${header.to.split('/').slice(4).join('/')} ${header.verb}`;
    from.sent.set(kind, (from.sent.get(kind) ?? 0) + 1);
    return new Promise((resolve) => {
      const to = this.connected.get(peer);
      const cancel = this.clock.after(header.deadline, () =>
        resolve(failure('too-late', 'No answer in time.')),
      );
      const settle = (reply: Reply) => {
        cancel();
        resolve(reply);
      };
      if (from.state === 'frozen') return;
      if (to === undefined || to.state === 'dead' || from.state === 'dead') {
        this.clock.after(this.delayMs, () =>
          settle(failure('unreachable', 'There is no such tab.')),
        );
        return;
      }
      const buffers = header.buffers.map((buffer) => ({ ...buffer, bytes: buffer.bytes.slice() }));
      const bytes = encodeWire(body);
      const answer = async () => {
        const reply = await to.dispatcher.receive(
          { header: { ...header, buffers }, body: decodeWire(bytes) },
          { peer: from.peer, identity: from.self.identity, local: false },
        );
        const copy: Reply = reply.ok
          ? success({
              body: decodeWire(encodeWire(reply.value.body)),
              buffers: reply.value.buffers.map((buffer) => buffer.slice()),
            })
          : reply;
        this.#pass(to, from, () => settle(copy));
      };
      this.#pass(from, to, () => void answer());
    });
  }

  #pass(from: DispatcherTab, to: DispatcherTab, arrive: () => void): void {
    const happens = (share: number) => share > 0 && this.random.fraction() < share;
    for (let times = happens(this.doubleShare) ? 2 : 1; times > 0; times--) {
      if (!from.alive || this.cut(from, to) || happens(this.lossShare)) continue;
      const jitterMs = this.jitterMs && this.random.fraction() * this.jitterMs;
      this.clock.after(this.delayMs + jitterMs, () => void (to.alive && arrive()));
    }
  }
}

/** For a test that chooses the services itself. */
export class ConnectedDispatchers extends MessageNetwork {
  readonly tabs = this.connected;
  override delayMs = 2;

  add(name: string, options: DispatcherTabOptions = {}): DispatcherTab {
    return this.connect(name, { random: seededRandom(hexOf(this.random.bytes(8))), ...options });
  }
}
