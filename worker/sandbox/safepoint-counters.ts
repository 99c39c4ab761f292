// Two ways for a Worker to read its relay's counter (safepoint-controller.ts) without yielding.
// Once made, neither calls a built-in that untrusted code could have replaced.
import { blockFor, isValidUrl } from './blocking-calls.ts';

export interface SafepointCounter {
  /** Returns a function that is cheap enough for hot code, and calls `check` when it is due. */
  pollFor(check: () => void): () => undefined;
  read(): number;
  /** Blocks until the counter has left `count`, or for a while. */
  wait(count: number): void;
}

/** A blocked Worker proves that it still is at least this often. */
const waitMsMax = 250;

/** In shared memory, which needs cross-origin isolation. */
export function sharedCounter(cell: Int32Array): SafepointCounter {
  const { load, wait } = Atomics;
  return {
    // Unlike `Atomics.load`, a plain read is compiled inline.
    pollFor: (check) => () => void (cell[0]! & 1 && check()),
    read: () => load(cell, 0),
    wait: (count) => void wait(cell, 0, count, waitMsMax),
  };
}

const createObjectURL = URL.createObjectURL.bind(URL);
const emptyScript = new Blob([], { type: 'text/javascript' });
const createUrl = () => createObjectURL(emptyScript);

/** Loading a ticket is a round trip to the page's thread. */
const ticketEveryMs = 25;
const pollsPerClockReadingMax = 256;

/**
 * As the number of revoked tickets: blob URLs that the Worker issues one at a time. Firefox has
 * shared memory only if the whole site is isolated, in one process with the job and a finer clock.
 */
export function ticketCounter(announce: (url: string) => void): SafepointCounter {
  const [wallMs, { abs, min }] = [Date.now, Math];
  // It allocates at its first call, and untrusted code could use up the address space.
  blockFor(0);
  const control = createUrl();
  let ticket = createUrl();
  announce(ticket);
  let count = 0;
  let sleepMs = 0;
  let loadedAt = 0;
  let readAt = 0;
  let budget = 1;
  let fuel = 0;
  const refuel = (check: () => void) => {
    const now = wallMs();
    // Where polls are far apart, each reads the clock.
    fuel = budget = abs(now - readAt) > 1 ? 1 : min(2 * budget, pollsPerClockReadingMax);
    readAt = now;
    if (abs(now - loadedAt) >= ticketEveryMs) check();
  };
  return {
    pollFor: (check) => () => void (--fuel > 0 || refuel(check)),
    read() {
      // On a nearly full stack no URL loads.
      if (!isValidUrl(ticket) && isValidUrl(control)) {
        announce((ticket = createUrl()));
        count++;
        sleepMs = 0;
      }
      loadedAt = wallMs();
      return count;
    },
    wait: () => blockFor((sleepMs = min(1 + 1.1 * sleepMs, waitMsMax))),
  };
}
