// A binary min-heap of timers, ordered by due time and then by creation.
export interface Timer {
  readonly at: number;
  readonly order: number;
  /** Undefined once it has run or was cancelled. Cancelling does not remove it from the heap. */
  run: (() => void) | undefined;
}

const before = (a: Timer, b: Timer) => a.at < b.at || (a.at === b.at && a.order < b.order);

export function pushTimer(heap: Timer[], timer: Timer): void {
  heap.push(timer);
  for (let i = heap.length - 1; i > 0;) {
    const up = (i - 1) >> 1;
    if (!before(heap[i]!, heap[up]!)) return;
    [heap[i], heap[up]] = [heap[up]!, heap[i]!];
    i = up;
  }
}

export function dropCancelledTimers(heap: Timer[]): void {
  for (const timer of heap.splice(0)) if (timer.run !== undefined) pushTimer(heap, timer);
}

/** Removes `heap[0]`. */
export function popTimer(heap: Timer[]): void {
  const last = heap.pop()!;
  if (heap.length === 0) return;
  heap[0] = last;
  for (let i = 0; ;) {
    let smallest = i;
    const left = 2 * i + 1;
    if (left < heap.length && before(heap[left]!, heap[smallest]!)) smallest = left;
    if (left + 1 < heap.length && before(heap[left + 1]!, heap[smallest]!)) smallest = left + 1;
    if (smallest === i) return;
    [heap[i], heap[smallest]] = [heap[smallest]!, heap[i]!];
    i = smallest;
  }
}
