// Checks whether a history of concurrent operations on one object is linearizable (Herlihy and Wing
// 1990). Uses the search of Wing and Gong (1993) with Lowe's memoisation (2017): each pair of a set
// of completed operations and the resulting state is visited once.

export interface HistoryOperation<Op> {
  readonly op: Op;
  /** The logical time of the invocation, in the order of all calls and returns. */
  readonly call: number;
  /**
   * Infinity if there was no response: the operation may take effect at any later time, or never.
   */
  readonly returned: number;
}

export interface SequentialModel<Op, State> {
  readonly initial: State;
  /**
   * The state after `op` (`state` itself if unchanged), or undefined if the response of `op` is
   * impossible in `state`.
   */
  step(state: State, op: Op): State | undefined;
  /** Whether `op` leaves every state unchanged. */
  isReadOnly(op: Op): boolean;
  /** Equal for equal states. */
  key(state: State): string;
}

export type LinearizabilityVerdict<Op> =
  | { readonly kind: 'linearizable' }
  /** `explained` is the longest linearizable prefix; none of `stuck` can follow it. */
  | { readonly kind: 'violated'; readonly explained: readonly Op[]; readonly stuck: readonly Op[] }
  /** The search was abandoned because too many operations overlap. */
  | { readonly kind: 'unknown' };

/**
 * Extra search budget per operation. An operation that overlaps no other needs one configuration.
 */
export const configurationsPerOperation = 10;
export const configurationsMax = 20_000;

const none = -1;

/** Exponential at worst in the number of operations that overlap, linear in those that do not. */
export function checkLinearizable<Op, State>(
  model: SequentialModel<Op, State>,
  history: readonly HistoryOperation<Op>[],
): LinearizabilityVerdict<Op> {
  const answered = history
    .filter(({ returned }) => returned !== Infinity)
    .toSorted((a, b) => a.call - b.call);
  const unanswered = unansweredOf(history);
  const pending = new PendingOperations(answered.length);
  const seen = new Set<string>();
  const order: Op[] = [];
  let best: readonly Op[] = [];
  let stuck: readonly Op[] = answered.map(({ op }) => op);
  const budget = configurationsMax + configurationsPerOperation * history.length;

  /**
   * The operations that may come next (invoked before any pending one returned), with their
   * resulting states. Empty if this configuration was already visited.
   */
  const steps = (state: State): Step<Op, State>[] => {
    const key = `${pending.key} ${unanswered.map(({ taken }) => taken).join()} ${model.key(state)}`;
    if (seen.has(key)) return [];
    seen.add(key);
    const found: Step<Op, State>[] = [];
    let firstReturn = Infinity;
    for (let i = pending.first; i !== none; i = pending.after(i)) {
      const { op, call, returned } = answered[i]!;
      if (call > firstReturn) break;
      firstReturn = Math.min(firstReturn, returned);
      const next = model.step(state, op);
      if (next === undefined) continue;
      const step = { op, next, i, of: undefined };
      // A read-only operation that is valid here can be linearized now without loss of generality.
      if (model.isReadOnly(op)) return [step];
      found.push(step);
    }
    for (const of of unanswered) {
      const call = of.calls[of.taken];
      if (call === undefined || call > firstReturn) continue;
      const next = model.step(state, of.op);
      // An unanswered operation without effect can be skipped.
      if (next !== undefined && next !== state) found.push({ op: of.op, next, i: none, of });
    }
    return found;
  };
  const take = ({ op, i, of }: Step<Op, State>) => {
    if (of === undefined) pending.take(i);
    else of.taken++;
    order.push(op);
  };
  const undo = ({ i, of }: Step<Op, State>) => {
    if (order.length > best.length)
      [best, stuck] = [order.slice(), pending.remaining().map((left) => answered[left]!.op)];
    order.pop();
    if (of === undefined) pending.putBack(i);
    else of.taken--;
  };

  // An explicit stack, because a long history would overflow the call stack.
  const frames: { readonly steps: readonly Step<Op, State>[]; at: number }[] = [
    { steps: steps(model.initial), at: 0 },
  ];
  while (pending.first !== none) {
    const frame = frames.at(-1);
    if (frame === undefined) return { kind: 'violated', explained: best, stuck };
    if (frame.at > 0) undo(frame.steps[frame.at - 1]!);
    const step = frame.steps[frame.at++];
    if (step === undefined) {
      frames.pop();
      continue;
    }
    take(step);
    if (seen.size >= budget) return { kind: 'unknown' };
    frames.push({ steps: steps(step.next), at: 0 });
  }
  return { kind: 'linearizable' };
}

interface Step<Op, State> {
  readonly op: Op;
  readonly next: State;
  /** The index of an answered operation. For an unanswered one, `of` is its group. */
  readonly i: number;
  readonly of: Unanswered<Op> | undefined;
}

/** Identical unanswered requests. They are interchangeable, so the earliest goes first. */
interface Unanswered<Op> {
  readonly op: Op;
  readonly calls: readonly number[];
  taken: number;
}

function unansweredOf<Op>(history: readonly HistoryOperation<Op>[]): Unanswered<Op>[] {
  const groups = new Map<string, { op: Op; calls: number[]; taken: number }>();
  for (const { op, call, returned } of history) {
    if (returned !== Infinity) continue;
    const key = JSON.stringify(op);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, { op, calls: [call], taken: 0 });
    else group.calls.push(call);
  }
  return [...groups.values()].map((group) => ({
    ...group,
    calls: group.calls.toSorted((a, b) => a - b),
  }));
}

/**
 * The operations not yet linearized, in order: a linked list with constant-time removal and undo.
 */
class PendingOperations {
  /** Indexed by operation index plus one; 0 is the sentinel. */
  readonly #next: Int32Array;
  readonly #before: Int32Array;
  /**
   * Zobrist hash (1970) of the removed operations. Different sets collide with probability 2^-64.
   */
  #high = 0;
  #low = 0;

  constructor(count: number) {
    this.#next = Int32Array.from({ length: count + 1 }, (_, slot) => (slot + 1) % (count + 1));
    this.#before = Int32Array.from(
      { length: count + 1 },
      (_, slot) => (slot + count) % (count + 1),
    );
  }

  /** Equal for equal sets. */
  get key(): string {
    return `${this.#high},${this.#low}`;
  }

  get first(): number {
    return this.after(none);
  }

  after(i: number): number {
    return this.#next[i + 1]! - 1;
  }

  take(i: number): void {
    const [before, next] = [this.#before[i + 1]!, this.#next[i + 1]!];
    this.#next[before] = next;
    this.#before[next] = before;
    this.#toggleHash(i);
  }

  /** Valid only for the most recently removed operation, whose neighbours are unchanged. */
  putBack(i: number): void {
    this.#next[this.#before[i + 1]!] = i + 1;
    this.#before[this.#next[i + 1]!] = i + 1;
    this.#toggleHash(i);
  }

  remaining(): number[] {
    const found: number[] = [];
    for (let i = this.first; i !== none; i = this.after(i)) found.push(i);
    return found;
  }

  #toggleHash(i: number): void {
    this.#high ^= mix32(i + 1);
    this.#low ^= mix32(~i);
  }
}

/** The 32-bit finaliser of MurmurHash3. */
function mix32(value: number): number {
  let bits = Math.imul(value, 0x9e3779b1);
  bits = Math.imul(bits ^ (bits >>> 16), 0x85ebca6b);
  bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35);
  return bits ^ (bits >>> 16);
}
