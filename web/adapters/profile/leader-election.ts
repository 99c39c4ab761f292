// Elects the leader tab of a browser profile, which owns the profile's store. The other tabs wait
// for its lock, and one takes over when it closes.
import { tabLocks } from '../storage/site-data.ts';

export interface Election {
  /** Resigns, or stops waiting for the lock. */
  stop(): void;
}

export interface ElectionListener {
  /** This tab has become the leader. */
  onElected(): void;
  /** Another tab is the leader. Called once, and only if this one has to wait. */
  onWaiting?(): void;
  /** This tab has lost leadership without a call to `stop`. */
  onLost?(): void;
}

/**
 * Elects with a Web Lock, which the browser releases when the tab ends, however it ends. Without
 * locks, every tab is elected.
 */
export function electLeaderTab(name: string, listener: ElectionListener): Election {
  const locks = tabLocks();
  if (locks === undefined) {
    queueMicrotask(() => listener.onElected());
    return { stop: () => undefined };
  }
  const ended = new AbortController();
  let resign: () => void = () => undefined;
  let waiting = true;
  let stopped = false;
  const hold = () => {
    waiting = false;
    if (stopped) return Promise.resolve();
    const held = new Promise<void>((resolve) => (resign = resolve));
    listener.onElected();
    return held;
  };
  const failed = () => {
    if (stopped) return;
    // Locks are refused if site data is blocked. Then the tabs share nothing anyway.
    if (waiting) void hold();
    else listener.onLost?.();
  };
  void locks
    .request(name, { ifAvailable: true }, async (lock) => {
      if (lock !== null) await hold();
      return lock !== null;
    })
    .then((served) => {
      if (served || stopped) return undefined;
      listener.onWaiting?.();
      return locks.request(name, { signal: ended.signal }, hold);
    })
    .catch(failed);
  return {
    stop: () => {
      stopped = true;
      if (waiting) ended.abort();
      else resign();
    },
  };
}
