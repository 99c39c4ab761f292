// Combines a direct transport with a relay. A dial tries the direct one first, and takes whichever
// link opens sooner. While a relayed link is open its dialler keeps trying directly, and the network
// manager moves to the direct link once there is one. It moves back if that link stalls.
// A visitor's tab uses only the relay, and upgrades all its links when its user takes part.
import { backoffMs } from '../../lib/async/backoff.ts';
import { waitAtMost } from '../../lib/async/wait-at-most.ts';
import { evictOldest } from '../../lib/collections/evict-oldest.ts';
import type { PeerId } from '../../lib/ids.ts';
import type { Outcome } from '../../lib/outcome.ts';
import { linksMax } from '../../protocol/limits.ts';
import type { Clock, Link, Transport } from '../../platform/ports.ts';
import { deferredTransport, type Gate } from './deferred-transport.ts';

/** The head start of a direct dial. Most need less than a second. */
export const relayAfterMs = 2_000;
/** The first retry comes soon, because it is the one that uses a TURN server. */
const retryFirstMs = 1_000;
const retryMsMax = 600_000;
/** How long a route that stalled is avoided. One stall may be an accident, but each fails calls. */
const holdDownFirstMs = 120_000;
const holdDownMsMax = 3_600_000;

/** @param gate if given, nothing is tried directly until it has begun */
export function fallbackTransport(
  webRtc: Transport,
  relay: Transport,
  clock: Clock,
  gate?: Gate,
): Transport {
  const direct = gate?.hasBegun() === false ? deferredTransport(webRtc, gate) : webRtc;
  let onLink: ((link: Link) => void) | undefined;
  const stallCounts = new Map<PeerId, number>();
  const adopt = (link: Link) => (onLink === undefined ? link.close() : onLink(link));

  async function dial(peer: PeerId): Promise<Outcome<Link>> {
    if (gate?.hasBegun() === false) {
      const relayed = await relay.dial(peer);
      if (relayed.ok) upgradeOnceAllowed(relayed.value, gate);
      return relayed;
    }
    const directly = direct.dial(peer);
    let early: Outcome<Link> | undefined;
    await waitAtMost(
      clock,
      relayAfterMs,
      directly.then((outcome) => void (early = outcome)),
    );
    if (early?.ok === true) return early;
    const relaying = relay.dial(peer);
    const first = await Promise.race([
      directly.then((outcome) => (outcome.ok ? outcome : relaying)),
      relaying.then((outcome) => (outcome.ok ? outcome : directly)),
    ]);
    if (!first.ok) return directly;
    if (first.value.isFallback === true) void upgrade(first.value, retryFirstMs, directly);
    else void relaying.then((late) => late.ok && late.value.close());
    return first;
  }

  async function dialFallback(peer: PeerId): Promise<Outcome<Link>> {
    const relayed = await relay.dial(peer);
    if (!relayed.ok) return relayed;
    const stalls = (stallCounts.get(peer) ?? 0) + 1;
    stallCounts.set(peer, stalls);
    evictOldest(stallCounts, linksMax);
    void upgrade(relayed.value, backoffMs(stalls, holdDownFirstMs, holdDownMsMax));
    return relayed;
  }

  /** Also for a link that the other tab dialled, whose next direct try may be minutes away. */
  function upgradeOnceAllowed(relayed: Link, allowed: Gate): void {
    const begin = () => void upgrade(relayed, retryFirstMs, direct.dial(relayed.remote));
    if (allowed.hasBegun()) begin();
    else relayed.onClose(allowed.onBegun(begin));
  }

  function adoptRelayed(link: Link): void {
    if (gate?.hasBegun() === false) upgradeOnceAllowed(link, gate);
    adopt(link);
  }

  /** Dials directly while `relayed` is open, starting `waitMs` after any `attempt` in progress. */
  async function upgrade(
    relayed: Link,
    waitMs: number,
    attempt?: Promise<Outcome<Link>>,
  ): Promise<void> {
    let isOpen = true;
    const closed = whenClosed(relayed).then(() => void (isOpen = false));
    for (; ; waitMs = Math.min(4 * waitMs, retryMsMax)) {
      const outcome = await attempt;
      if (outcome?.ok === true) {
        adopt(outcome.value);
        // The relayed link stays open until its transfers end.
        await Promise.race([closed, whenClosed(outcome.value)]);
      }
      await waitAtMost(clock, waitMs, closed);
      if (!isOpen) return;
      attempt = direct.dial(relayed.remote);
    }
  }

  return {
    async start(self, listener) {
      onLink ??= listener;
      const [started] = await Promise.all([
        direct.start(self, adopt),
        relay.start(self, adoptRelayed),
      ]);
      return started;
    },
    dial,
    dialFallback,
    introduces: () => direct.introduces() || relay.introduces(),
    dialThrough: (peer, carry) => direct.dialThrough(peer, carry),
    answer: (peer, offer) => direct.answer(peer, offer),
    // What prevents direct links does not keep any peer unreachable.
    obstacle: () => relay.obstacle?.() ?? null,
    stop() {
      onLink = undefined;
      direct.stop();
      relay.stop();
    },
  };
}

const whenClosed = (link: Link) => new Promise<void>((resolve) => link.onClose(resolve));
