// Notices a leader tab that the browser has suspended. Such a tab keeps its lock, but answers no
// message.
import type { Cancel, Clock } from '../../platform/ports.ts';

export const pingEveryMs = 2_000;
/** Pings are counted instead of time, because a machine that sleeps suspends all its tabs. */
export const missedPingsMax = 4;

/** Subset of BroadcastChannel. Tabs of different builds share it. */
export interface HeartbeatChannel {
  onmessage: ((event: MessageEvent<unknown>) => void) | null;
  postMessage(message: 'ping' | 'pong'): void;
}

export function answerPings(channel: HeartbeatChannel): Cancel {
  channel.onmessage = ({ data }) => data === 'ping' && channel.postMessage('pong');
  // Other followers may be about to give up on the previous leader.
  channel.postMessage('pong');
  return () => void (channel.onmessage = null);
}

/** Calls `onSilence` whenever the leader has missed several pings in a row. */
export function watchLeader(
  channel: HeartbeatChannel,
  clock: Clock,
  onSilence: () => void,
): Cancel {
  let missed = 0;
  let cancel: Cancel;
  const ping = () => {
    cancel = clock.after(pingEveryMs, ping);
    if (missed++ < missedPingsMax) return channel.postMessage('ping');
    missed = 0;
    onSilence();
  };
  channel.onmessage = ({ data }) => data === 'pong' && (missed = 0);
  ping();
  return () => {
    channel.onmessage = null;
    cancel();
  };
}
