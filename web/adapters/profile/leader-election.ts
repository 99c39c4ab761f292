// Elects the leader tab of a browser profile, which owns the profile's store. The other tabs wait
// for its lock, and one takes over when it closes, or steals the lock when it is suspended.
import type { Cancel, Clock } from '../../platform/ports.ts';
import { tabChannel, tabLocks } from '../storage/site-data.ts';
import { answerPings, watchLeader } from './leader-heartbeat.ts';

export interface Election {
  /** Resigns, or stops waiting for the lock. */
  stop(): void;
}

export interface ElectionListener {
  /**
   * This tab has become the leader. If it `hasStolen` the lock, the previous leader may wake up, and
   * go on writing until it notices.
   */
  onElected(hasStolen: boolean): void;
  /** Another tab is the leader. Called once, and only if this one has to wait. */
  onWaiting?(): void;
  /** This tab has lost leadership without a call to `stop`. The election is over. */
  onLost?(): void;
}

/**
 * Elects with a Web Lock, which the browser releases when the tab ends, however it ends. Without
 * locks, every tab is elected.
 * @param clock if given, this tab takes over from a suspended leader, and must handle `onLost`
 */
export function electLeaderTab(name: string, listener: ElectionListener, clock?: Clock): Election {
  const locks = tabLocks();
  if (locks === undefined) {
    queueMicrotask(() => listener.onElected(false));
    return { stop: () => undefined };
  }
  const heartbeat = clock && tabChannel(`${name}-heartbeat`);
  /** Held by each leader that answers pings, and gives way to a thief. */
  const yieldingName = `${name}-yielding`;
  const queued = new AbortController();
  let state: 'waiting' | 'stealing' | 'leading' | 'ended' = 'waiting';
  let stopHeartbeat: Cancel | undefined;
  let release: () => void = () => undefined;
  const held = new Promise<void>((resolve) => (release = resolve));
  const stop = () => {
    state = 'ended';
    stopHeartbeat?.();
    heartbeat?.close();
    queued.abort();
    release();
  };
  const hold = async () => {
    if (state === 'ended') return;
    const hasStolen = state === 'stealing';
    state = 'leading';
    stopHeartbeat?.();
    if (heartbeat !== undefined) {
      stopHeartbeat = answerPings(heartbeat);
      locks.request(yieldingName, { mode: 'shared' }, () => held).catch(() => undefined);
    }
    listener.onElected(hasStolen);
    await held;
  };
  const failed = () => {
    // Locks are refused if site data is blocked. Then the tabs share nothing anyway.
    if (state === 'waiting') void hold();
    else if (state !== 'ended') {
      stop();
      listener.onLost?.();
    }
  };
  const steal = async () => {
    const holders = (await locks.query()).held ?? [];
    const leader = holders.find((lock) => lock.name === name);
    const yields = holders.some(
      (lock) => lock.name === yieldingName && lock.clientId === leader?.clientId,
    );
    if (!yields || state !== 'waiting') return;
    state = 'stealing';
    queued.abort();
    await locks.request(name, { steal: true }, hold).catch(failed);
  };
  const wait = async () => {
    listener.onWaiting?.();
    if (clock && heartbeat)
      stopHeartbeat = watchLeader(heartbeat, clock, () => void steal().catch(() => undefined));
    let isGranted = false;
    await locks
      .request(name, { signal: queued.signal }, () => {
        // A lock that arrives too late goes to this tab's own theft.
        isGranted = state === 'waiting';
        return isGranted ? hold() : undefined;
      })
      .catch(() => (isGranted || !queued.signal.aborted) && failed());
  };
  void locks
    .request(name, { ifAvailable: true }, async (lock) => {
      if (lock !== null) await hold();
      return lock !== null;
    })
    .then((served) => (served || state === 'ended' ? undefined : wait()), failed);
  return { stop };
}
