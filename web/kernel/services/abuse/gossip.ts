// Gossips one of the operator's signed lists between tabs, so that it spreads without the server. Tabs exchange version numbers and fetch a newer list.
//
//   on joining, and periodically   query {version} -> the list if newer; a peer that is behind queries back
//   after accepting a new list     update {version} -> bridges, and all members unless a member sent the list
import { forgetOldest } from '../../lib/forget-oldest.ts';
import type { PeerId } from '../../lib/ids.ts';
import { speakingBridge } from '../../lib/speaking-bridge.ts';
import { denyListAskEveryMs } from '../../limits.ts';
import type { Cancel } from '../../platform.ts';
import { abuseContract } from '../../protocol/contracts/abuse.ts';
import type { GroupsView } from '../../protocol/contracts/groups.ts';
import type { Member } from '../../protocol/contracts/membership.ts';
import type { SignedDenyList } from '../../protocol/deny-list.ts';
import type { ListKind } from '../../protocol/operator-lists.ts';
import type { ServiceContext } from '../../service.ts';

/** How long to avoid a peer whose list was rejected. */
const avoidMs = 600_000;
const asksMax = 4;
/** Delay between first seeing other members and querying one of them. */
const meetMs = 300;

export class Gossip {
  #members: readonly Member[] = [];
  #bridges: readonly PeerId[] = [];
  readonly #avoided = new Map<PeerId, number>();
  readonly #asking = new Set<PeerId>();
  #timer: Cancel | undefined;
  #met = false;

  constructor(
    private readonly context: ServiceContext<typeof abuseContract>,
    private readonly resource: ListKind['resource'],
    private readonly version: () => number,
    /** Resolves to true if the list was adopted, false if it was rejected or is the current version. */
    private readonly take: (list: SignedDenyList, by: PeerId) => Promise<boolean>,
  ) {}

  start(): void {
    this.#schedule(denyListAskEveryMs);
  }

  stop(): void {
    this.#timer?.();
    this.#timer = undefined;
  }

  setMembers(members: readonly Member[]): void {
    this.#members = members.filter(({ peer }) => peer !== this.context.self.peer);
    if (this.#met || this.#members.length === 0 || this.#timer === undefined) return;
    this.#met = true;
    this.#schedule(meetMs);
  }

  setGroups({ neighbours }: GroupsView): void {
    this.#bridges = neighbours.flatMap(({ up, bridges }) => {
      const speaking = up ? speakingBridge(bridges) : undefined;
      return speaking?.here === this.context.self.peer ? [speaking.there] : [];
    });
  }

  heard(from: PeerId, version: number): void {
    if (version > this.version()) void this.#ask(from);
  }

  /** Announces the new version to everyone except `from`, the list's source (undefined: the server). */
  spread(from: PeerId | undefined): void {
    const fromHere = this.#members.some(({ peer }) => peer === from);
    const told = fromHere ? this.#bridges : [...this.#members.map(({ peer }) => peer), ...this.#bridges];
    for (const peer of told)
      if (peer !== from) void this.context.ask(abuseContract, this.resource, 'update', { version: this.version() }, { peer });
  }

  #schedule(everyMs: number): void {
    const { clock, random } = this.context.platform;
    this.#timer?.();
    this.#timer = clock.after(everyMs * (0.75 + random.fraction() / 2), () => {
      this.#schedule(denyListAskEveryMs);
      const candidates = [...this.#members.filter(({ status }) => status === 'alive').map(({ peer }) => peer), ...this.#bridges];
      const peer = candidates[Math.floor(random.fraction() * candidates.length)];
      if (peer !== undefined) void this.#ask(peer);
    });
  }

  async #ask(peer: PeerId): Promise<void> {
    const now = this.context.platform.clock.now();
    if (this.#asking.has(peer) || this.#asking.size >= asksMax || now < (this.#avoided.get(peer) ?? -Infinity)) return;
    this.#asking.add(peer);
    try {
      const reply = await this.context.ask(abuseContract, this.resource, 'query', { version: this.version() }, { peer });
      const list = reply.ok ? reply.value.body.list : null;
      if (list === null) return;
      const before = this.version();
      if (await this.take(list, peer)) return this.spread(peer);
      if (this.version() === before) this.#avoid(peer, now + avoidMs);
    } finally {
      this.#asking.delete(peer);
    }
  }

  #avoid(peer: PeerId, until: number): void {
    this.#avoided.set(peer, until);
    forgetOldest(this.#avoided, 256);
  }
}
