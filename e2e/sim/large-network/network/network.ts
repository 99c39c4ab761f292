// The in-memory network of a large-scale run: it carries frames by reference, and links tabs that
// are in different threads.
import { hexOf } from '../../../../web/lib/bytes/bytes.ts';
import type { PeerId } from '../../../../web/lib/ids.ts';
import type { Link, Random } from '../../../../web/platform/ports.ts';
import type { Frame } from '../../../../web/protocol/transport/frame.ts';
import type { LinkEnd, LinkPayload, Plane } from '../../../../web/kernel/testing/memory-link.ts';
import {
  MemoryNetwork,
  type DialResult,
  type MemoryNetworkOptions,
} from '../../../../web/kernel/testing/memory-transport.ts';
import type { VirtualClock } from '../../../../web/kernel/testing/virtual-clock.ts';
import { tokenBytes, type ObjectBinding } from './object-binding.ts';
import type { TrafficMeter } from './traffic-meter.ts';

export interface ScaleNetworkOptions extends MemoryNetworkOptions {
  /** The minimum delay to another thread. A longer one lets threads synchronise less often. */
  readonly crossingMs?: number;
  /** Holds the frames whose tokens are in flight. */
  readonly frames: ObjectBinding;
  /** This thread's index, and the number of threads. */
  readonly thread?: number;
  readonly threads?: number;
}

/** An event for another thread, due at time `at`. A link is known by its binding. */
export type CrossThreadEvent = { readonly at: number } & Readonly<
  | { t: 'listens' | 'left' | 'crashed'; peer: PeerId }
  | { t: 'dial'; from: PeerId; to: PeerId; binding: Uint8Array }
  | { t: 'dialled'; link: string; result: DialReply }
  | { t: 'payload'; link: string; plane: Plane; payload: LinkPayload }
  | { t: 'frame'; link: string; frame: Frame }
>;
type DialReply = 'up' | 'absent' | 'cut';

const idOf = (binding: Uint8Array) => hexOf(binding.subarray(0, 8));
/** On the control plane, a frame is a zero byte and its token. */
const isToken = (payload: Uint8Array, plane: Plane) =>
  plane === 'control' && payload.length === 1 + tokenBytes;

export class ScaleNetwork extends MemoryNetwork {
  readonly #threadOf = new Map<PeerId, number>();
  readonly #outboxes: CrossThreadEvent[][];
  /** Links to other threads, and pending dials to them. */
  readonly #links = new Map<string, LinkEnd>();
  readonly #dials = new Map<string, (reply: DialReply) => void>();

  constructor(
    clock: VirtualClock,
    random: Random,
    traffic: TrafficMeter,
    private readonly options: ScaleNetworkOptions,
  ) {
    super(clock, random, options);
    this.#outboxes = Array.from({ length: options.threads ?? 0 }, () => []);
    this.intercept = (message, _link, plane) => {
      if (!isToken(message, plane)) traffic.raw(message.length);
      return message;
    };
  }

  /** Drains the events queued for `thread`. */
  takeCrossings(thread: number): readonly CrossThreadEvent[] {
    return this.#outboxes[thread]!.splice(0);
  }

  /** Schedules the events received from `thread`. */
  receiveCrossings(thread: number, events: readonly CrossThreadEvent[]): void {
    for (const event of events) this.clock.at(event.at, () => this.#arrive(thread, event));
  }

  override discard(payload: LinkPayload): void {
    if (payload !== 'end') this.options.frames.drop(payload.subarray(1));
  }

  override forget(end: LinkEnd): void {
    super.forget(end);
    this.#links.delete(idOf(end.binding));
  }

  protected override listen(peer: PeerId, onLink: ((link: Link) => void) | undefined): void {
    super.listen(peer, onLink);
    this.#broadcast({ t: onLink === undefined ? 'left' : 'listens', at: 0, peer });
  }

  protected override noticeCrash(peer: PeerId, at: number): void {
    super.noticeCrash(peer, at);
    this.#broadcast({ t: 'crashed', at, peer });
  }

  protected override async connect(from: PeerId, to: PeerId): Promise<DialResult> {
    // The news of a tab that has only just started may still be on its way.
    if (this.#outboxes.length > 1 && !this.listening.has(to)) await this.clock.sleep(this.delay());
    const thread = this.#threadOf.get(to);
    if (thread === undefined || !this.listening.has(from)) return super.connect(from, to);
    const binding = this.random.bytes(32);
    this.#outboxes[thread]!.push({ t: 'dial', at: this.#arrivalTime(), from, to, binding });
    const reply = await new Promise<DialReply>((done) => this.#dials.set(idOf(binding), done));
    this.#dials.delete(idOf(binding));
    if (reply !== 'up') return reply;
    const end = this.#attach(this.openEnd(from, to, true, binding), thread, 0);
    if (this.listening.has(from)) return end;
    end.close();
    return 'absent';
  }

  #arrive(thread: number, event: CrossThreadEvent): void {
    switch (event.t) {
      case 'listens':
        return void this.#threadOf.set(event.peer, thread);
      case 'left':
        return void this.#threadOf.delete(event.peer);
      case 'crashed':
        return super.noticeCrash(event.peer, event.at);
      case 'dial': {
        const { from, to, binding } = event;
        const at = this.#arrivalTime();
        const result = this.obstacle(from, to) ?? 'up';
        this.#outboxes[thread]!.push({ t: 'dialled', at, link: idOf(binding), result });
        if (result === 'up')
          this.listening.get(to)!(this.#attach(this.openEnd(to, from, false, binding), thread, at));
        return;
      }
      case 'dialled':
        return this.#dials.get(event.link)?.(event.result);
      case 'payload':
        return this.#links.get(event.link)?.[event.plane].arrive(event.payload);
      case 'frame':
        this.#links
          .get(event.link)
          ?.control.arrive(Uint8Array.of(0, ...this.options.frames.put(event.frame)));
    }
  }

  /** Connects `end` to its other end in `thread`, which exists from `openAt` on. */
  #attach(end: LinkEnd, thread: number, openAt: number): LinkEnd {
    const link = idOf(end.binding);
    this.#links.set(link, end);
    end.far = (plane, payload, notBefore) => {
      const at = Math.max(openAt, notBefore, this.#arrivalTime());
      // A token is meaningless in another thread, so the frame itself is sent.
      const frame =
        payload !== 'end' &&
        isToken(payload, plane) &&
        this.options.frames.decode(payload.subarray(1));
      this.#outboxes[thread]!.push(
        frame ? { t: 'frame', at, link, frame } : { t: 'payload', at, link, plane, payload },
      );
      return at;
    };
    return end;
  }

  #arrivalTime(): number {
    const extraMs = Math.max(0, (this.options.crossingMs ?? 0) - this.settings.delayMs);
    return Math.ceil(this.clock.now() + this.delay() + extraMs);
  }

  #broadcast(event: CrossThreadEvent): void {
    for (const [thread, outbox] of this.#outboxes.entries())
      if (thread !== this.options.thread) outbox.push(event);
  }
}
