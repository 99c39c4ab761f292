// Opens links through other members while the signaling server is down. The connection offer is
// forwarded over existing links, and the answer returns the same way. The path has at most three
// links:
//
//   dialler --link--> carrier --link--> (its neighbour) --link--> target
//
// The intermediaries need not be trusted. Tampering only makes the link fail, because the handshake
// binds it to both certificates.
import type { PeerId } from '../../lib/ids.ts';
import { failure, FaultError, success, unwrap, type Outcome } from '../../lib/outcome.ts';
import {
  connectTimeoutMs,
  introductionsMax,
  introductionsPerPeerMax,
  reachTimeoutMs,
} from '../../protocol/limits.ts';
import type { Link, Transport } from '../../platform/ports.ts';
import { networkContract } from '../../protocol/contracts/network.ts';
import type { Bus, Call } from '../../platform/service.ts';

/** Implemented by the network manager. */
export interface Reachability {
  /** The peers that this tab has links to. */
  neighbours(): readonly PeerId[];
  /** Whether `peer` is reachable directly or through one neighbour. */
  reaches(peer: PeerId): boolean;
}

interface ConnectionOffer {
  readonly to: PeerId;
  readonly from: PeerId;
  readonly offer: string;
}

export class Introductions {
  /** Introductions in progress, by the neighbour that requested them. */
  readonly #open = new Map<PeerId, number>();
  #count = 0;

  constructor(
    private readonly bus: Bus,
    private readonly transport: Transport,
    private readonly reachability: Reachability,
  ) {}

  /**
   * Opens a link to `peer` through other members. Fault: 'unreachable' if no neighbour reaches it.
   */
  async dial(peer: PeerId): Promise<Outcome<Link>> {
    const carrier = this.reachability.reaches(peer) ? peer : await this.#carrierTo(peer);
    if (carrier === undefined)
      return failure(
        'unreachable',
        'The signaling server is unreachable, and no member can reach the other tab.',
      );
    return this.transport.dialThrough(peer, async (offer) => {
      const reply = await this.#forward(carrier, { to: peer, from: this.bus.self.peer, offer });
      return reply.ok ? success(reply.value.body.answer) : reply;
    });
  }

  /**
   * Answers an offer addressed to this tab, or forwards one that the calling neighbour made itself.
   * @throws FaultError
   */
  async handleOffer(
    request: ConnectionOffer,
    call: Pick<Call, 'from'>,
  ): Promise<{ answer: string }> {
    const { to, from, offer } = request;
    const ours = to === this.bus.self.peer;
    if (!ours && from !== call.from)
      throw new FaultError('refused', 'An offer is forwarded only for the tab that made it.');
    if (!ours && !this.reachability.reaches(to))
      throw new FaultError('unreachable', 'This tab cannot reach the target of the offer.');
    const mine = this.#open.get(call.from) ?? 0;
    if (this.#count >= introductionsMax || mine >= introductionsPerPeerMax)
      throw new FaultError('overloaded', 'This tab is already handling too many introductions.');
    this.#count++;
    this.#open.set(call.from, mine + 1);
    try {
      return ours
        ? { answer: unwrap(await this.transport.answer(from, offer)) }
        : unwrap(await this.#forward(to, request)).body;
    } finally {
      this.#count--;
      const left = this.#open.get(call.from)! - 1;
      if (left === 0) this.#open.delete(call.from);
      else this.#open.set(call.from, left);
    }
  }

  #forward(peer: PeerId, offer: ConnectionOffer) {
    return this.bus.ask(networkContract.introduce, offer, {
      peer,
      timeoutMs: connectTimeoutMs,
    });
  }

  /** The first neighbour to report that it reaches `peer`. */
  #carrierTo(peer: PeerId): Promise<PeerId | undefined> {
    return new Promise((resolve) => {
      const queries = this.reachability.neighbours().map(async (neighbour) => {
        const options = { peer: neighbour, timeoutMs: reachTimeoutMs };
        const reply = await this.bus.ask(networkContract.canIntroduce, { peer }, options);
        if (reply.ok && reply.value.body.reaches) resolve(neighbour);
      });
      void Promise.all(queries).then(() => resolve(undefined));
    });
  }
}
