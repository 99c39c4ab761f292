// Senses the page's own health: whether it is frozen (Page Lifecycle), low on memory, or slow to
// render (long animation frames).
import type { Sensor } from './sensor.ts';

/** `freeze` is the last event before the page is suspended, so its workers must stop then. */
export function frozenSensor(
  changed: () => void,
  page: Pick<Document, 'addEventListener' | 'removeEventListener'> = document,
): Sensor<boolean> {
  let frozen = false;
  const onFreeze = () => {
    frozen = true;
    changed();
  };
  const onResume = () => {
    if (!frozen) return;
    frozen = false;
    changed();
  };
  page.addEventListener('freeze', onFreeze);
  page.addEventListener('resume', onResume);
  return {
    read: () => frozen,
    stop: () => {
      page.removeEventListener('freeze', onFreeze);
      page.removeEventListener('resume', onResume);
    },
  };
}

/** Subset of Chromium's performance.memory. */
interface Heap {
  readonly memory?: { readonly usedJSHeapSize: number; readonly jsHeapSizeLimit: number };
}

/** How much of its memory limit this page uses, 0 to 1. */
export function heapShare(host: Heap = performance as unknown as Heap): number | null {
  const { memory } = host;
  return memory === undefined || memory.jsHeapSizeLimit === 0
    ? null
    : memory.usedJSHeapSize / memory.jsHeapSizeLimit;
}

interface LongFrame extends PerformanceEntry {
  /** How long the frame blocked other tasks. */
  readonly blockingDuration?: number;
}

/** Reports each long animation frame. Returns a function that stops observing. */
export function watchLongFrames(slow: (ms: number) => void): () => void {
  if (
    typeof PerformanceObserver === 'undefined' ||
    !PerformanceObserver.supportedEntryTypes.includes('long-animation-frame')
  )
    return () => undefined;
  const observer = new PerformanceObserver((list) => {
    for (const entry of list.getEntries() as LongFrame[])
      slow(entry.blockingDuration ?? entry.duration);
  });
  observer.observe({ type: 'long-animation-frame' });
  return () => observer.disconnect();
}
