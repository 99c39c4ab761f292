// The Link port on an encrypted connection through the server. Each payload is one sealed record:
//
//   0, 1: a message of the control or data plane
//   2, 3: an acknowledgement of that many bytes (4, big-endian) of the control or data plane
import { concatBytes } from '../../lib/bytes/bytes.ts';
import type { PeerId } from '../../lib/ids.ts';
import type { Link } from '../../platform/ports.ts';
import type { LinkRoute } from '../../protocol/contracts/network.ts';
import type { LinkCiphers } from './key-exchange.ts';
import type { RelayConnection } from './relay-connection.ts';
import { WindowedChannel } from './windowed-channel.ts';

const planes = 2;
const dataPlane = 1;

export class RelayLink implements Link {
  readonly isFallback = true;
  readonly binding: Uint8Array;
  readonly control = this.#channel(0);
  readonly data = this.#channel(dataPlane);
  #closed = false;
  /** Resolves when all records so far have been sent. */
  #sent: Promise<void> = Promise.resolve();
  readonly #listeners: (() => void)[] = [];

  constructor(
    private readonly connection: RelayConnection,
    private readonly ciphers: LinkCiphers,
    readonly remote: PeerId,
    readonly dialled: boolean,
  ) {
    this.binding = ciphers.binding;
    void this.#read();
  }

  async route(): Promise<LinkRoute> {
    return 'server';
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.control.finish();
    this.data.finish();
    void this.#sent.then(() =>
      this.connection.end({ code: 'unreachable', message: 'The link was closed.' }),
    );
    for (const run of this.#listeners.splice(0)) queueMicrotask(run);
  }

  onClose(run: () => void): void {
    if (this.#closed) queueMicrotask(run);
    else this.#listeners.push(run);
  }

  #channel(plane: number): WindowedChannel {
    return new WindowedChannel({
      message: (message) => this.#write(plane, message),
      acknowledge: (bytes) => {
        const count = new Uint8Array(4);
        new DataView(count.buffer).setUint32(0, bytes);
        this.#write(planes + plane, count);
      },
      overflow: () => this.close(),
    });
  }

  #write(type: number, body: Uint8Array): void {
    const record = concatBytes([Uint8Array.of(type), body]);
    const kind = type === dataPlane ? 'bulk' : 'data';
    this.#sent = this.#sent
      .then(async () => this.connection.send(await this.ciphers[kind].seal(record), kind))
      .catch(() => this.close());
  }

  async #read(): Promise<void> {
    while (!this.#closed) {
      // A record that does not open was altered, replayed or reordered, or follows a lost one.
      const record = await this.connection
        .receive()
        .then(({ payload, kind }) => this.ciphers[kind].open(payload))
        .catch(() => new Uint8Array(0));
      const [type = Infinity] = record;
      const channel = type % planes === 0 ? this.control : this.data;
      if (type < planes) channel.receive(record.subarray(1));
      else if (type < 2 * planes && record.length === 5)
        channel.onAcknowledged(new DataView(record.buffer, record.byteOffset).getUint32(1));
      else this.close();
    }
  }
}
