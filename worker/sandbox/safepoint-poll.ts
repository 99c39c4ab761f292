// The Worker's side of safepoints: blocks the thread for as long as the relay wants. Untrusted code
// calls the poll, and must not get control back between the proof and the release.
import type { PausableClock } from './pausable-clock.ts';
import type { SafepointCounter } from './safepoint-counters.ts';

const { apply } = Reflect;
/** As arguments they take 128 KiB of stack, which is more than blocking needs. */
const stackReserve = Array.from({ length: 16_384 }, () => 0);
const nothing = () => undefined;

/** `prove` tells the relay that the Worker blocks at this count. `clock` stands still meanwhile. */
export function safepointPoll(
  counter: SafepointCounter,
  clock: PausableClock,
  prove: (count: number) => void,
): () => undefined {
  return counter.pollFor(() => {
    try {
      // A stack overflow after the proof would let the code go on.
      apply(nothing, undefined, stackReserve);
    } catch {
      return;
    }
    let count = counter.read();
    if (count % 2 === 0) return;
    const wasPaused = clock.isPaused;
    clock.pause();
    for (; count % 2 === 1; count = counter.read()) {
      prove(count);
      counter.wait(count);
    }
    if (!wasPaused) clock.resume();
  });
}
