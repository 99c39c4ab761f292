// Vector clocks made of intervals (rule 9). For each actor they hold the numbers seen, normally one
// interval from 1. A lost message leaves a gap, which closes when the message arrives after all.
import { RangeSet, type Span } from '../collections/range-map.ts';

/** The form that is sent: per actor, inclusive [from, to] pairs, ascending and not touching. */
export type ClockRecord = {
  readonly [actor: string]: readonly (readonly [number, number])[] | undefined;
};
export type ClockRelation = 'equal' | 'behind' | 'ahead' | 'concurrent';

export class IntervalClock {
  readonly #held = new Map<string, RangeSet>();

  /**
   * Accepts intervals from outside that overlap or are out of order; the clock holds everything
   * they cover.
   */
  static from(record: ClockRecord): IntervalClock {
    const clock = new IntervalClock();
    for (const actor of Object.keys(record))
      for (const [from, to] of record[actor] ?? []) clock.#add(actor, from, to + 1);
    return clock;
  }

  /** Returns false if the number was already held. */
  add(actor: string, n: number): boolean {
    if (this.has(actor, n)) return false;
    this.#add(actor, n, n + 1);
    return true;
  }

  has(actor: string, n: number): boolean {
    return this.#held.get(actor)?.has(n) ?? false;
  }

  hasAny(actor: string): boolean {
    return this.#held.has(actor);
  }

  merge(other: IntervalClock): void {
    for (const [actor, held] of other.#held)
      for (const [first, end] of held.spans()) this.#add(actor, first, end);
  }

  actors(): Iterable<string> {
    return this.#held.keys();
  }

  get actorCount(): number {
    return this.#held.size;
  }

  /** How many numbers are held, over all actors. */
  get size(): number {
    let size = 0;
    for (const held of this.#held.values()) size += held.size;
    return size;
  }

  /** The largest p for which all of 1..p are held; 0 if 1 is missing. */
  prefix(actor: string): number {
    for (const [first, end] of this.#held.get(actor)?.spans() ?? [])
      return first === 1 ? end - 1 : 0;
    return 0;
  }

  /** The largest number held; 0 if there is none. */
  highest(actor: string): number {
    let highest = 0;
    for (const [, end] of this.#held.get(actor)?.spans() ?? []) highest = end - 1;
    return highest;
  }

  /** What is held here but not in `other`, as half-open runs, ascending within each actor. */
  *missingFrom(other: IntervalClock): Generator<{ readonly actor: string; readonly span: Span }> {
    for (const [actor, held] of this.#held) {
      const theirs = other.#held.get(actor);
      for (const [first, end] of held.spans()) {
        if (theirs === undefined) yield { actor, span: [first, end] };
        else for (const span of theirs.gaps(first, end)) yield { actor, span };
      }
    }
  }

  /** How this clock compares to `other`. */
  relation(other: IntervalClock): ClockRelation {
    const ahead = !this.missingFrom(other).next().done;
    const behind = !other.missingFrom(this).next().done;
    if (ahead) return behind ? 'concurrent' : 'ahead';
    return behind ? 'behind' : 'equal';
  }

  /** For all actors, or only for those given. */
  toRecord(actors: Iterable<string> = this.#held.keys()): Record<string, [number, number][]> {
    const record: Record<string, [number, number][]> = {};
    for (const actor of [...actors].toSorted()) {
      record[actor] = [...(this.#held.get(actor)?.spans() ?? [])].map(([first, end]) => [
        first,
        end - 1,
      ]);
    }
    return record;
  }

  /** For each actor in `record`, replaces what was held with what `record` says. */
  replace(record: ClockRecord): void {
    for (const actor of Object.keys(record)) {
      this.#held.delete(actor);
      for (const [from, to] of record[actor] ?? []) this.#add(actor, from, to + 1);
    }
  }

  #add(actor: string, first: number, end: number): void {
    if (first >= end) return;
    let held = this.#held.get(actor);
    if (held === undefined) this.#held.set(actor, (held = new RangeSet()));
    held.add(first, end);
  }
}
