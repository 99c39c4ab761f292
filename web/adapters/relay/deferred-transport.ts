// Holds a direct transport back until its user takes part. Until then it neither dials nor answers,
// so no other tab and no STUN server hears from it.
import { failure, success, type Outcome } from '../../lib/outcome.ts';
import type { Cancel, Transport } from '../../platform/ports.ts';
import type { Participation } from '../profile/participation.ts';

export type Gate = Pick<Participation, 'hasBegun' | 'onBegun'>;

const isHeldBack = failure('refused', 'A visitor’s tab connects only through the relay.');

export function deferredTransport(direct: Transport, gate: Gate): Transport {
  let started: Promise<Outcome<void>> | undefined;
  let stopWaiting: Cancel | undefined;
  return {
    async start(self, onLink) {
      if (gate.hasBegun()) return direct.start(self, onLink);
      stopWaiting ??= gate.onBegun(() => void (started = direct.start(self, onLink)));
      return success(undefined);
    },
    async dial(peer) {
      if (!gate.hasBegun()) return isHeldBack;
      await started;
      return direct.dial(peer);
    },
    introduces: () => direct.introduces(),
    dialThrough: async (peer, carry) =>
      gate.hasBegun() ? direct.dialThrough(peer, carry) : isHeldBack,
    answer: async (peer, offer) => (gate.hasBegun() ? direct.answer(peer, offer) : isHeldBack),
    obstacle: () => direct.obstacle?.() ?? null,
    stop() {
      stopWaiting?.();
      stopWaiting = undefined;
      direct.stop();
    },
  };
}
