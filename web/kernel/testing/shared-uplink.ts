// Makes the data channels of one tab share an uplink, and counts what they send.
import { success, type Outcome } from '../../lib/outcome.ts';
import type { Channel, Clock, Link, Transport } from '../../platform/ports.ts';

export class SharedUplink {
  sentBytes = 0;
  #freeAt = 0;
  #stalls = 0;

  constructor(
    private readonly clock: Clock,
    private readonly bytesPerMs: number,
    /** The limit of each channel by itself. */
    private readonly linkBytesPerMs = Infinity,
  ) {}

  /** The links that exist now stay open and receive, but never send again. */
  stall(): void {
    this.#stalls++;
  }

  wrap(transport: Transport): Transport {
    const dialled = (outcome: Outcome<Link>) =>
      outcome.ok ? success(this.#link(outcome.value)) : outcome;
    return {
      start: (self, onLink) => transport.start(self, (link) => onLink(this.#link(link))),
      dial: (peer) => transport.dial(peer).then(dialled),
      dialThrough: (peer, carry) => transport.dialThrough(peer, carry).then(dialled),
      introduces: () => transport.introduces(),
      answer: (peer, offer) => transport.answer(peer, offer),
      stop: () => transport.stop(),
    };
  }

  #link(link: Link): Link {
    const { remote, dialled, binding, control } = link;
    return {
      remote,
      dialled,
      binding,
      control: this.#stallable(control),
      data: this.#stallable(this.#channel(link.data)),
      close: () => link.close(),
      onClose: (run) => link.onClose(run),
    };
  }

  #stallable(channel: Channel): Channel {
    const stalls = this.#stalls;
    let stuckBytes = 0;
    return {
      messageBytesMax: channel.messageBytesMax,
      send: (message) => {
        if (stalls === this.#stalls) channel.send(message);
        else stuckBytes += message.length;
      },
      bufferedBytes: () => stuckBytes + channel.bufferedBytes(),
      whenBelow: (low, run) => {
        if (stuckBytes === 0) channel.whenBelow(low, run);
      },
      onMessage: (listen) => channel.onMessage(listen),
    };
  }

  /** Each channel books the uplink for one message at a time, so channels share it fairly. */
  #channel(channel: Channel): Channel {
    const queue: Uint8Array[] = [];
    const waiters = new Set<{ low: number; run: () => void }>();
    let buffered = 0;
    const wake = () => {
      for (const waiter of [...waiters])
        if (buffered <= waiter.low && waiters.delete(waiter)) waiter.run();
    };
    const transmit = (message: Uint8Array) => {
      this.#freeAt = Math.max(this.#freeAt, this.clock.now()) + message.length / this.bytesPerMs;
      const ms = Math.max(this.#freeAt - this.clock.now(), message.length / this.linkBytesPerMs);
      this.clock.after(ms, () => {
        channel.send(queue.shift()!);
        this.sentBytes += message.length;
        buffered -= message.length;
        if (queue.length > 0) transmit(queue[0]!);
        wake();
      });
    };
    return {
      messageBytesMax: channel.messageBytesMax,
      send: (message) => {
        buffered += message.length;
        if (queue.push(message.slice()) === 1) transmit(queue[0]!);
      },
      bufferedBytes: () => buffered,
      whenBelow: (low, run) => {
        waiters.add({ low, run });
        void Promise.resolve().then(wake);
      },
      onMessage: (listen) => channel.onMessage(listen),
    };
  }
}
