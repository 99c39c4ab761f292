// Charges a kernel processor time for each message, so that a busy tab falls behind as a real one
// does.
import { success, type Outcome } from '../../lib/outcome.ts';
import type { Channel, Clock, Link, Transport } from '../../platform/ports.ts';

export class MainThread {
  busyMs = 0;
  #freeAt = 0;

  constructor(
    private readonly clock: Clock,
    private readonly messageMs: number,
  ) {}

  wrap(transport: Transport): Transport {
    const dialled = (outcome: Outcome<Link>) =>
      outcome.ok ? success(this.#link(outcome.value)) : outcome;
    return {
      ...transport,
      start: (self, onLink) => transport.start(self, (link) => onLink(this.#link(link))),
      dial: (peer) => transport.dial(peer).then(dialled),
      dialThrough: (peer, carry) => transport.dialThrough(peer, carry).then(dialled),
    };
  }

  /** Runs tasks in order, each when its time has been spent. */
  #enqueue(ms: number, task: () => void): void {
    this.busyMs += ms;
    this.#freeAt = Math.max(this.#freeAt, this.clock.now()) + ms;
    this.clock.after(this.#freeAt - this.clock.now(), task);
  }

  #link(link: Link): Link {
    const { remote, dialled, binding } = link;
    return {
      remote,
      dialled,
      binding,
      control: this.#channel(link.control),
      data: this.#channel(link.data),
      close: () => link.close(),
      onClose: (run) => link.onClose((...how) => this.#enqueue(0, () => run(...how))),
    };
  }

  #channel(channel: Channel): Channel {
    return {
      messageBytesMax: channel.messageBytesMax,
      send: (message) => channel.send(message),
      bufferedBytes: () => channel.bufferedBytes(),
      whenBelow: (low, run) => channel.whenBelow(low, run),
      onMessage: (listen) =>
        channel.onMessage((message) => this.#enqueue(this.messageMs, () => listen(message))),
    };
  }
}
