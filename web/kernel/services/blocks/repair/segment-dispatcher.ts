// Decides which segment of a staged object is sent next, and to which distributor. Segments go in
// order, but those that a reader waits for go at once. The least busy distributor gets the next one,
// so slow connections get few.
import type { PeerId } from '../../../../lib/ids.ts';
import { segmentBytes } from '../../../../protocol/limits.ts';

/** This is enough to fill an uplink. */
const sendingMax = 8;
const sendingBytesMax = 4 * 1024 * 1024;
/** A distributor with this much left to forward gets no more. */
const backlogBytesMax = 2 * 1024 * 1024;

/** Both steps resolve with whether they succeeded. */
export interface DispatchSteps {
  send(to: PeerId, segment: number): Promise<boolean>;
  forward(by: PeerId, segment: number, backlogBytes: number): Promise<boolean>;
}

export class SegmentDispatcher {
  sentBytes = 0;
  /** Resolves when every segment has been forwarded, or no distributor is left. */
  readonly done: Promise<void>;
  readonly #unsent: Set<number>;
  readonly #locations = new Map<number, PeerId>();
  readonly #readers = new Map<number, ((distributor: PeerId | undefined) => void)[]>();
  /** For each distributor, the segments that it has yet to receive or to forward. */
  readonly #backlogs: Map<PeerId, Set<number>>;
  #finish = () => {};

  constructor(
    private readonly sizes: readonly number[],
    distributors: readonly PeerId[],
    private readonly steps: DispatchSteps,
  ) {
    this.#unsent = new Set(sizes.keys());
    this.#backlogs = new Map(distributors.map((peer) => [peer, new Set()]));
    this.done = new Promise((resolve) => (this.#finish = resolve));
    this.#pump();
  }

  /** Whether readers ask for segments faster than they can be sent. */
  get isBehind(): boolean {
    return this.#readers.size > sendingMax;
  }

  /** Resolves with a distributor once one has the segment; with undefined if none will get it. */
  locate(segment: number): Promise<PeerId | undefined> {
    const location = this.#locations.get(segment);
    const isPending =
      this.#unsent.has(segment) || [...this.#backlogs.values()].some((each) => each.has(segment));
    if (location !== undefined || !isPending) return Promise.resolve(location);
    return new Promise((resolve) => {
      this.#readers.set(segment, [...(this.#readers.get(segment) ?? []), resolve]);
      this.#pump();
    });
  }

  /** Gives a distributor's backlog to the others. */
  remove(distributor: PeerId): void {
    for (const segment of this.#backlogs.get(distributor) ?? []) {
      if (this.#locations.delete(segment)) this.sentBytes -= this.sizes[segment]!;
      this.#unsent.add(segment);
    }
    this.#backlogs.delete(distributor);
    this.#pump();
  }

  stop(): void {
    this.#backlogs.clear();
    this.#unsent.clear();
    for (const segment of this.#readers.keys()) this.#answer(segment, undefined);
    this.#finish();
  }

  #pump(): void {
    for (;;) {
      const pending = [...this.#backlogs.values()].flatMap((backlog) => [...backlog]);
      const [idlest] = [...this.#backlogs].toSorted(
        ([, a], [, b]) => this.#bytesOf(a) - this.#bytesOf(b),
      );
      if (idlest === undefined || pending.length + this.#unsent.size === 0) return this.stop();
      const sending = pending.filter((segment) => !this.#locations.has(segment));
      const next = this.#nextBeside(sending);
      if (next === undefined || this.#bytesOf(idlest[1]) >= backlogBytesMax) return;
      void this.#dispatch(next, ...idlest);
    }
  }

  /**
   * An awaited segment queues only behind other awaited ones, but shares the uplink with the rest.
   * So the rest start slowly, which leaves the uplink to the first reads of a job or an app.
   */
  #nextBeside(sending: readonly number[]): number | undefined {
    const fitsBeside = (others: readonly number[], bytesMax: number) =>
      others.length < sendingMax && this.#bytesOf(others) < Math.min(bytesMax, sendingBytesMax);
    const awaited = [...this.#readers.keys()].find((segment) => this.#unsent.has(segment));
    if (awaited !== undefined) {
      const others = sending.filter((segment) => this.#readers.has(segment));
      return fitsBeside(others, Infinity) ? awaited : undefined;
    }
    const [first] = this.#unsent;
    return fitsBeside(sending, Math.max(segmentBytes, this.sentBytes / 2)) ? first : undefined;
  }

  async #dispatch(segment: number, to: PeerId, backlog: Set<number>): Promise<void> {
    this.#unsent.delete(segment);
    // Moving it to the end makes equally busy distributors take turns.
    this.#backlogs.delete(to);
    this.#backlogs.set(to, backlog.add(segment));
    if (!(await this.steps.send(to, segment)) || !this.#backlogs.has(to)) return this.remove(to);
    this.#locations.set(segment, to);
    this.sentBytes += this.sizes[segment]!;
    this.#answer(segment, to);
    this.#pump();
    if (!(await this.steps.forward(to, segment, this.#bytesOf(backlog)))) return this.remove(to);
    backlog.delete(segment);
    this.#pump();
  }

  #answer(segment: number, distributor: PeerId | undefined): void {
    for (const resolve of this.#readers.get(segment) ?? []) resolve(distributor);
    this.#readers.delete(segment);
  }

  #bytesOf(segments: Iterable<number>): number {
    return [...segments].reduce((sum, segment) => sum + this.sizes[segment]!, 0);
  }
}
