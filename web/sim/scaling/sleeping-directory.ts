// The server socket of a machine that can be suspended. Frames wait until it wakes, and the server
// drops a socket that stays silent.
import type { Directory, DirectoryListener, TrackerListener } from '../../kernel/platform.ts';
import type { GroupId } from '../../kernel/lib/ids.ts';
import type { TabClock } from '../../kernel/testing/tab-clock.ts';

type Tracker = NonNullable<Directory['tracker']>;

export class SleepingDirectory implements Directory {
  #socket: Directory | undefined;
  #started: Parameters<Directory['start']> | undefined;
  #trackerListener: TrackerListener | undefined;
  readonly tracker: Tracker = {
    listen: (listener) => {
      this.#trackerListener = listener && this.#deferred(listener);
      this.#socket?.tracker?.listen(this.#trackerListener);
    },
    send: (request) => this.#socket?.tracker?.send(request),
  };

  constructor(
    private readonly clock: TabClock,
    private readonly connect: () => Directory,
  ) {}

  start(join: Parameters<Directory['start']>[0], listener: DirectoryListener): void {
    this.#started = [join, listener];
    this.#socket = this.connect();
    this.#socket.tracker?.listen(this.#trackerListener);
    this.#socket.start(join, this.#deferred(listener));
  }

  stop(): void {
    this.#socket?.stop();
    this.#socket = undefined;
  }

  /** Opens the socket again if it was dropped. */
  reconnect(lastGroup: GroupId): void {
    if (this.#socket !== undefined || this.#started === undefined) return;
    const [join, listener] = this.#started;
    listener.state('down', 'The server is unreachable.');
    this.#trackerListener?.state(false);
    this.start({ ...join, lastGroup }, listener);
  }

  #deferred<Listener extends object>(listener: Listener): Listener {
    return new Proxy(listener, {
      get: (target, name) => {
        const method: unknown = Reflect.get(target, name);
        return typeof method === 'function'
          ? (...args: unknown[]) => this.clock.after(0, () => method.apply(target, args))
          : method;
      },
    });
  }
}
