// A page's connections are shared, so that a notebook cell that runs again, or a second component,
// does not start a second peer. `close()` ends one for all its users, and disposal only for the
// last.
import type { ConnectOptions, Net } from '../../api/connection-types.ts';
import type { LullError } from '../errors.ts';
import { asyncDispose } from '../lib/disposal.ts';
import { establish } from './establish.ts';
import type { Connection } from './remote-net.ts';

export interface OpenedConnection {
  readonly connection: Connection;
  describeTimeout(): string;
}

interface SharedConnection extends OpenedConnection {
  users: number;
  /** How many of the users have not received the connection yet. */
  waiting: number;
}

export class SharedConnections {
  readonly #byKey = new Map<string, SharedConnection>();

  /**
   * Resolves when the connection of this key is up. The signal and the timeout apply to this caller
   * alone.
   * @param open opens the connection if there is none, and calls `evict` once it is closing
   */
  async acquire(
    key: string,
    options: ConnectOptions,
    open: (evict: () => void) => OpenedConnection,
  ): Promise<Net> {
    const shared = this.#byKey.get(key) ?? this.#add(key, open);
    const { connection } = shared;
    shared.users++;
    const giveUp = (error: LullError) => {
      if (--shared.users === 0) connection.end(error);
    };
    shared.waiting++;
    try {
      await establish({ up: connection.up, end: giveUp }, options, shared.describeTimeout);
      // If an earlier caller closes the connection at once, as in React's StrictMode, this caller
      // is still waiting.
      await nextTask();
      return connection.net;
    } finally {
      shared.waiting--;
    }
  }

  #add(key: string, open: (evict: () => void) => OpenedConnection): SharedConnection {
    const evict = () => {
      if (this.#byKey.get(key) === shared) this.#byKey.delete(key);
    };
    const shared: SharedConnection = { ...open(evict), users: 0, waiting: 0 };
    const { net } = shared.connection;
    const { close } = net;
    net.close = () => {
      if (--shared.users <= 0 || shared.waiting === 0) close();
    };
    net[asyncDispose] = async () => {
      if (--shared.users <= 0) close();
    };
    this.#byKey.set(key, shared);
    return shared;
  }
}

/** Waits for the next task by a message, which unlike a timer is not delayed in a hidden tab. */
function nextTask(): Promise<void> {
  const { port1, port2 } = new MessageChannel();
  return new Promise((resolve) => {
    port1.addEventListener('message', () => resolve(port1.close()));
    port1.start();
    port2.postMessage(null);
  });
}
