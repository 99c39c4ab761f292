import { expect, test, vi } from 'vitest';
import { VirtualClock } from '../../kernel/testing/virtual-clock.ts';
import {
  answerPings,
  missedPingsMax,
  pingEveryMs,
  watchLeader,
  type HeartbeatChannel,
} from './leader-heartbeat.ts';

test('a follower gives up on its leader only after several unanswered pings', async () => {
  const clock = new VirtualClock();
  const end = (other: () => HeartbeatChannel): HeartbeatChannel => ({
    onmessage: null,
    postMessage: (data) =>
      void clock.after(1, () => other().onmessage?.(new MessageEvent('message', { data }))),
  });
  const leader: HeartbeatChannel = end(() => follower);
  const follower: HeartbeatChannel = end(() => leader);
  const onSilence = vi.fn<() => void>();
  const suspend = answerPings(leader);
  watchLeader(follower, clock, onSilence);
  await clock.advance(100 * pingEveryMs + 10);
  suspend();
  await clock.advance(missedPingsMax * pingEveryMs);
  expect(onSilence).not.toHaveBeenCalled();
  await clock.advance(pingEveryMs);
  expect(onSilence).toHaveBeenCalledOnce();
});
