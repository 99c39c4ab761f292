// The Worker's side of safepoints: blocks the thread for as long as the relay wants. Untrusted code
// calls the poll, and must not get control back between the proof and the release.
import type {
  SafepointMessage,
  SafepointSetup,
} from '../../web/protocol/sandbox/frame-messages.ts';
import { isCompiling } from './gate-globals.ts';
import { isGecko } from './is-gecko.ts';
import type { PausableClock } from './pausable-clock.ts';
import { probeStack } from './probe-stack.ts';
import { sharedCounter, ticketCounter } from './safepoint-counters.ts';

/** Only Firefox lets a frame revoke its Worker's URLs. */
const mayIssueTickets = isGecko();

/** Undefined if the relay cannot signal in this browser. `clock` stands still during a block. */
export function safepointPoll(
  { token, counter: cell }: SafepointSetup,
  clock: PausableClock,
  post: (message: SafepointMessage) => void,
): (() => undefined) | undefined {
  if (cell === undefined && !mayIssueTickets) return undefined;
  const counter = cell
    ? sharedCounter(cell)
    : ticketCounter((url) => post({ t: 'ticket', token, url }));
  return counter.pollFor(() => {
    try {
      // A stack overflow after the proof would let the code go on.
      probeStack();
    } catch {
      return;
    }
    let count = counter.read();
    if (count % 2 === 0) return;
    const wasPaused = clock.isPaused;
    clock.pause();
    for (; count % 2 === 1; count = counter.read()) {
      post({ t: 'blocked', token, count, isCompiling: isCompiling() });
      counter.wait(count);
    }
    if (!wasPaused) clock.resume();
  });
}
