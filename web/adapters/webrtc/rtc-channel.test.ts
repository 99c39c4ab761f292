import { expect, test, vi } from 'vitest';
import { RtcChannel } from './rtc-channel.ts';

/**
 * Like libdatachannel, which drains on another thread and signals only crossings of the threshold.
 * This one drains at the worst moment: just before a new threshold takes effect.
 */
class RacingChannel extends EventTarget {
  bufferedAmount = 0;
  sentBytes = 0;
  #threshold = 0;

  send({ length }: Uint8Array): void {
    this.bufferedAmount += length;
    this.sentBytes += length;
  }

  set bufferedAmountLowThreshold(bytes: number) {
    if (bytes > this.#threshold) this.bufferedAmount = Math.min(this.bufferedAmount, bytes);
    this.#threshold = bytes;
  }
}

function channelWith(messages: number) {
  const native = new RacingChannel();
  const channel = new RtcChannel(native as unknown as RTCDataChannel, () => undefined);
  for (let i = 0; i < messages; i++) channel.send(new Uint8Array(2 ** 18));
  return { native, channel };
}

test('a sender is woken although the buffer drained while the threshold was being set', async () => {
  const wake = vi.fn<() => void>();
  channelWith(2).channel.whenBelow(1_000, wake);
  await Promise.resolve();
  expect(wake).toHaveBeenCalledOnce();
});

test('a queued message is sent although the buffer drained while the threshold was being set', () => {
  expect(channelWith(17).native.sentBytes).toBe(17 * 2 ** 18);
});
