// One tab's transport on the in-memory network. Logs every message, and can corrupt messages or
// mute a link (half-open).
import { success, type Outcome } from '../../kernel/lib/outcome.ts';
import type { PeerId } from '../../kernel/lib/ids.ts';
import type { Channel, Link, Transport } from '../../kernel/platform.ts';

export type SendListener = (to: PeerId, message: Uint8Array) => void;

/** Returns what is sent instead of a message: the message itself, or a corrupt copy. */
export type MessageTransform = (message: Uint8Array) => Uint8Array;

export class TabTransport implements Transport {
  readonly #links = new Set<TabLink>();

  constructor(
    private readonly inner: Transport,
    private readonly onSend: SendListener,
    private readonly transform: MessageTransform,
  ) {}

  start(self: PeerId, onLink: (link: Link) => void): Promise<Outcome<void>> {
    return this.inner.start(self, (link) => onLink(this.#wrap(link)));
  }

  async dial(peer: PeerId): Promise<Outcome<Link>> {
    const dialled = await this.inner.dial(peer);
    return dialled.ok ? success(this.#wrap(dialled.value)) : dialled;
  }

  introduces(): boolean {
    return this.inner.introduces();
  }

  async dialThrough(
    peer: PeerId,
    carry: (offer: string) => Promise<Outcome<string>>,
  ): Promise<Outcome<Link>> {
    const dialled = await this.inner.dialThrough(peer, carry);
    return dialled.ok ? success(this.#wrap(dialled.value)) : dialled;
  }

  answer(peer: PeerId, offer: string): Promise<Outcome<string>> {
    return this.inner.answer(peer, offer);
  }

  stop(): void {
    this.inner.stop();
  }

  /**
   * Silently stops this end of the links to `peer` from sending and receiving. Returns those links.
   */
  mute(peer: PeerId): TabLink[] {
    const links = [...this.#links].filter(({ remote }) => remote === peer);
    for (const link of links) link.mute();
    return links;
  }

  #wrap(link: Link): Link {
    const wrapped = new TabLink(link, this.onSend, this.transform);
    this.#links.add(wrapped);
    link.onClose(() => this.#links.delete(wrapped));
    return wrapped;
  }
}

export class TabLink implements Link {
  readonly control: Channel;
  readonly data: Channel;
  #mute = false;

  constructor(
    private readonly inner: Link,
    onSend: SendListener,
    transform: MessageTransform,
  ) {
    const wrap = (channel: Channel): Channel => ({
      messageBytesMax: channel.messageBytesMax,
      send: (original) => {
        if (this.#mute) return;
        const message = transform(original);
        onSend(inner.remote, message);
        channel.send(message);
      },
      bufferedBytes: () => channel.bufferedBytes(),
      whenBelow: (low, run) => channel.whenBelow(low, run),
      onMessage: (listen) =>
        channel.onMessage((message) => {
          if (!this.#mute) listen(message);
        }),
    });
    this.control = wrap(inner.control);
    this.data = wrap(inner.data);
  }

  get remote(): PeerId {
    return this.inner.remote;
  }

  get dialled(): boolean {
    return this.inner.dialled;
  }

  get binding(): Uint8Array {
    return this.inner.binding;
  }

  mute(): void {
    this.#mute = true;
  }

  close(): void {
    this.inner.close();
  }

  onClose(run: () => void): void {
    this.inner.onClose(run);
  }
}
