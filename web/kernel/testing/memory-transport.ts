// An in-memory `Transport` with the faults of a real network: partitions, crashed and frozen tabs,
// slow channels. It passes transport-contract.ts and is driven by the clock, so a run is determined
// by its seed.
import { success, failure, type Outcome } from '../../lib/outcome.ts';
import type { PeerId } from '../../lib/ids.ts';
import { connectTimeoutMs } from '../../protocol/limits.ts';
import type { Link, Random, Transport } from '../../platform/ports.ts';
import { LinkEnd, type FarEnd, type LinkMedium, type LinkPayload } from './memory-link.ts';
import type { VirtualClock } from './virtual-clock.ts';

export interface MemoryNetworkOptions {
  /** One way, each message. Default 1. */
  readonly delayMs?: number;
  /** Random extra delay; order is preserved. Default 0. */
  readonly jitterMs?: number;
  /** The share of messages lost. Each is resent late, and blocks those behind it. Default 0. */
  readonly lossShare?: number;
  /** Doubles with each loss of a message. Default 200. */
  readonly retransmitMs?: number;
  /** A channel's bandwidth; the excess waits in `bufferedBytes`. Default: unlimited. */
  readonly bytesPerMs?: number;
  readonly messageBytesMax?: number;
  /**
   * How long the transport takes to notice that a peer has crashed or is cut off. Default 15 000.
   */
  readonly noticeMs?: number;
}

export type DialResult = LinkEnd | 'absent' | 'cut';
type SideOf = (peer: PeerId) => number;

/** Like ICE, a blocked dial tries again until it times out. */
const redialMs = 500;

export class MemoryNetwork implements LinkMedium {
  readonly settings: Required<MemoryNetworkOptions>;
  intercept: LinkMedium['intercept'] = (message) => message;
  /** How many messages were lost and resent. */
  lost = 0;
  protected readonly listening = new Map<PeerId, (link: Link) => void>();
  /** Each open end is listed under both of its tabs. */
  readonly #ends = new Map<PeerId, Set<LinkEnd>>();
  /** `from>to` pairs whose messages are held. */
  readonly #cuts = new Set<string>();
  readonly #crashed = new Set<PeerId>();
  readonly #frozen = new Set<PeerId>();
  #sideOf: SideOf | undefined;
  #introducing = true;

  constructor(
    readonly clock: VirtualClock,
    readonly random: Random,
    options: MemoryNetworkOptions = {},
  ) {
    this.settings = {
      delayMs: 1,
      jitterMs: 0,
      lossShare: 0,
      retransmitMs: 200,
      bytesPerMs: Infinity,
      messageBytesMax: 256 * 1024,
      noticeMs: 15_000,
      ...options,
    };
  }

  /** One tab's transport. */
  transport(): Transport {
    let self: PeerId | undefined;
    const notStarted = failure('unreachable', 'The transport is not started.');
    return {
      start: async (peer, onLink) => {
        if (self !== undefined) return success(undefined);
        if (this.listening.has(peer) || this.isDead(peer))
          return failure('conflict', 'Another tab already uses this address.');
        self = peer;
        this.listen(peer, onLink);
        return success(undefined);
      },
      introduces: () => self !== undefined && this.#introducing,
      dial: async (peer) => {
        if (self === undefined) return notStarted;
        return this.#introducing
          ? this.#dial(self, peer)
          : failure('unreachable', 'The signaling server is unreachable.');
      },
      dialThrough: async (peer, carry) => {
        const from = self;
        if (from === undefined) return notStarted;
        const offer = `offer ${from}>${peer} ${this.random.bytes(8).join('-')}`;
        const answer = await carry(offer);
        if (!answer.ok) return answer;
        return answer.value === `answer to ${offer}`
          ? this.#dial(from, peer)
          : failure('malformed', 'The answer does not match the offer.');
      },
      answer: async (peer, offer) => {
        if (self === undefined) return notStarted;
        return offer.startsWith(`offer ${peer}>${self} `)
          ? success(`answer to ${offer}`)
          : failure('malformed', 'Unknown offer.');
      },
      stop: () => {
        if (self !== undefined) this.leave(self);
        self = undefined;
      },
    };
  }

  /** Brings the signaling server up or down. Without it no peer can be dialled. */
  introduce(on: boolean): void {
    this.#introducing = on;
  }

  get peers(): number {
    return this.listening.size;
  }

  /** The open link ends of `peer` or of all tabs, to `remote` or to anyone. */
  linksOf(peer?: PeerId, remote?: PeerId): LinkEnd[] {
    if (peer === undefined) return [...this.#ends.keys()].flatMap((each) => this.linksOf(each));
    return [...(this.#ends.get(peer) ?? [])].filter(
      (end) => end.self === peer && (remote === undefined || end.remote === remote),
    );
  }

  /** Links open now, each counted once. */
  get openLinks(): number {
    return Math.ceil(this.linksOf().length / 2);
  }

  /** The largest `bufferedBytes` of any channel. */
  bufferedBytes(): number {
    const channels = this.linksOf().flatMap(({ control, data }) => [control, data]);
    return Math.max(0, ...channels.map((channel) => channel.bufferedBytes()));
  }

  /**
   * Blocks traffic between `a` and `b`, or only from `a` to `b`. Messages wait, like SCTP
   * retransmissions. After `noticeMs` without a heal, both sides see their link close.
   */
  cut(a: PeerId, b: PeerId, direction: 'both' | 'one-way' = 'both'): void {
    this.#cuts.add(`${a}>${b}`);
    if (direction === 'both') this.#cuts.add(`${b}>${a}`);
    this.#closeIfCutLasts(this.#between(a, b));
  }

  /** Closes the links between `a` and `b` without a bye. They can dial each other again. */
  drop(a: PeerId, b: PeerId): void {
    for (const end of this.#between(a, b)) end.finish();
  }

  /**
   * Cuts every pair with one end on each side. Sides given as a function replace the previous
   * function, and undefined removes it.
   */
  partition(...sides: [readonly PeerId[], readonly PeerId[]] | [SideOf | undefined]): void {
    if (sides.length === 2) {
      for (const a of sides[0]) for (const b of sides[1]) this.cut(a, b);
      return;
    }
    [this.#sideOf] = sides;
    this.#resume();
    this.#closeIfCutLasts(this.linksOf());
  }

  /** Ends the cut of one pair, or all cuts. */
  heal(a?: PeerId, b?: PeerId): void {
    if (a === undefined || b === undefined) this.#cuts.clear();
    else for (const way of [`${a}>${b}`, `${b}>${a}`]) this.#cuts.delete(way);
    this.#resume();
  }

  /** Closes a tab's links in good order. */
  leave(peer: PeerId): void {
    this.listen(peer, undefined);
    for (const end of this.linksOf(peer)) end.close();
  }

  /** Kills a tab: it sends and receives nothing more, and its links close `noticeMs` later. */
  crash(peer: PeerId): void {
    this.#crashed.add(peer);
    this.listen(peer, undefined);
    this.noticeCrash(peer, this.clock.now() + this.settings.noticeMs);
  }

  /**
   * Freezes a page while its browser keeps the links open: it sends and receives nothing until
   * `thaw`.
   */
  freeze(peer: PeerId): void {
    this.#frozen.add(peer);
  }

  thaw(peer: PeerId): void {
    this.#frozen.delete(peer);
    this.#resume();
  }

  isBlocked(from: PeerId, to: PeerId): boolean {
    if (this.#frozen.size > 0 && (this.#frozen.has(from) || this.#frozen.has(to))) return true;
    return this.#isCut(from, to) || this.isDead(from) || this.isDead(to);
  }

  isDead(peer: PeerId): boolean {
    return this.#crashed.has(peer);
  }

  discard(_payload: LinkPayload): void {}

  forget(end: LinkEnd): void {
    for (const peer of [end.self, end.remote]) this.#ends.get(peer)!.delete(end);
  }

  protected listen(peer: PeerId, onLink: ((link: Link) => void) | undefined): void {
    if (onLink === undefined) this.listening.delete(peer);
    else this.listening.set(peer, onLink);
  }

  /** Closes the links of a dead tab at time `at`. */
  protected noticeCrash(peer: PeerId, at: number): void {
    this.clock.at(at, () => {
      for (const end of this.#ends.get(peer) ?? []) end.finish();
    });
  }

  protected delay(): number {
    const { delayMs, jitterMs, lossShare, retransmitMs } = this.settings;
    let ms = jitterMs === 0 ? delayMs : delayMs + this.random.fraction() * jitterMs;
    if (lossShare === 0) return ms;
    for (let again = retransmitMs; this.random.fraction() < lossShare; again *= 2) {
      ms += again;
      this.lost++;
    }
    return ms;
  }

  /** Why `from` cannot connect to `to` now. */
  protected obstacle(from: PeerId, to: PeerId): 'absent' | 'cut' | undefined {
    if (!this.listening.has(to) || from === to) return 'absent';
    return this.isBlocked(from, to) || this.isBlocked(to, from) ? 'cut' : undefined;
  }

  /** One attempt, which takes a round trip. */
  protected async connect(from: PeerId, to: PeerId): Promise<DialResult> {
    await this.clock.sleep(2 * this.delay());
    const obstacle = this.listening.has(from) ? this.obstacle(from, to) : 'absent';
    if (obstacle !== undefined) return obstacle;
    const binding = this.random.bytes(32);
    const near = this.openEnd(from, to, true, binding);
    const far = this.openEnd(to, from, false, binding.slice());
    [near.far, far.far] = [this.#wayTo(far), this.#wayTo(near)];
    this.listening.get(to)!(far);
    return near;
  }

  protected openEnd(self: PeerId, remote: PeerId, dialled: boolean, binding: Uint8Array): LinkEnd {
    const end = new LinkEnd(this, self, remote, dialled, binding);
    for (const peer of [self, remote])
      this.#ends.set(peer, (this.#ends.get(peer) ?? new Set<LinkEnd>()).add(end));
    return end;
  }

  async #dial(from: PeerId, to: PeerId): Promise<Outcome<Link>> {
    const deadline = this.clock.now() + connectTimeoutMs;
    while (this.clock.now() < deadline) {
      const result = await this.connect(from, to);
      if (result === 'absent') return failure('unreachable', 'The other tab is offline.');
      if (result !== 'cut') return success(result);
      await this.clock.sleep(Math.min(redialMs, deadline - this.clock.now()));
    }
    return failure('too-late', 'The connection to the other tab timed out.');
  }

  #wayTo(end: LinkEnd): FarEnd {
    return (plane, payload, notBefore) => {
      const at = Math.max(notBefore, this.clock.now() + this.delay());
      this.clock.at(at, () => end[plane].arrive(payload));
      return at;
    };
  }

  #between(a: PeerId, b: PeerId): LinkEnd[] {
    return [...this.linksOf(a, b), ...this.linksOf(b, a)];
  }

  #isCut(from: PeerId, to: PeerId): boolean {
    return (
      (this.#cuts.size > 0 && this.#cuts.has(`${from}>${to}`)) ||
      this.#sideOf?.(from) !== this.#sideOf?.(to)
    );
  }

  #closeIfCutLasts(ends: readonly LinkEnd[]): void {
    const isCut = ({ self, remote }: LinkEnd) =>
      this.#isCut(self, remote) || this.#isCut(remote, self);
    for (const end of ends.filter(isCut))
      this.clock.after(this.settings.noticeMs, () => void (isCut(end) && end.finish()));
  }

  #resume(): void {
    for (const { control, data } of this.linksOf()) {
      control.resume();
      data.resume();
    }
  }
}
