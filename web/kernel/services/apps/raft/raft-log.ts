// The in-memory entries of a Raft log, with the snapshot that precedes them and the configurations
// that they contain.
import type { RaftEntry, MemberId, LogPosition, RaftSnapshot } from './raft-types.ts';

export class RaftLog<T, S> {
  #snapshot: RaftSnapshot<S>;
  #entries: RaftEntry<T>[] = [];
  #configurations: { readonly index: number; readonly members: readonly MemberId[] }[] = [];

  constructor(snapshot: RaftSnapshot<S>, entries: readonly RaftEntry<T>[]) {
    this.#snapshot = snapshot;
    for (const entry of entries) this.push(entry);
  }

  get snapshot(): RaftSnapshot<S> {
    return this.#snapshot;
  }

  get last(): LogPosition {
    return {
      index: this.#snapshot.index + this.#entries.length,
      term: (this.#entries.at(-1) ?? this.#snapshot).term,
    };
  }

  /** The entries after `after`, up to and including `upTo`. */
  slice(after: number, upTo = Infinity): RaftEntry<T>[] {
    return this.#entries.slice(after - this.#snapshot.index, upTo - this.#snapshot.index);
  }

  termAt(index: number): number | undefined {
    return index === this.#snapshot.index
      ? this.#snapshot.term
      : this.#entries[index - this.#snapshot.index - 1]?.term;
  }

  membersAt(index: number): readonly MemberId[] {
    return (
      this.#configurations.findLast((configuration) => configuration.index <= index)?.members ??
      this.#snapshot.members
    );
  }

  push(entry: RaftEntry<T>): void {
    this.#entries.push(entry);
    if (entry.members !== undefined)
      this.#configurations.push({ index: this.last.index, members: entry.members });
  }

  truncateAfter(index: number): void {
    this.#entries.length = index - this.#snapshot.index;
    this.#configurations = this.#configurations.filter(
      (configuration) => configuration.index <= index,
    );
  }

  /**
   * Keeps the entries that follow the snapshot, if this log agrees with it: they may have been
   * acknowledged.
   */
  install(snapshot: RaftSnapshot<S>): void {
    const agrees = this.termAt(snapshot.index) === snapshot.term;
    this.#entries = agrees ? this.slice(snapshot.index) : [];
    this.#configurations = this.#configurations.filter(
      ({ index }) => agrees && index > snapshot.index,
    );
    this.#snapshot = snapshot;
  }
}
