// A Worker that wakes a page on time, because a Worker's timers are not throttled in a hidden tab.
// Each request replaces the previous one.

/** Milliseconds until the wake-up. */
export type TickerRequest = number;

let timer: ReturnType<typeof setTimeout> | undefined;

self.addEventListener('message', ({ data }: MessageEvent<TickerRequest>) => {
  clearTimeout(timer);
  timer = setTimeout(() => self.postMessage(0), data);
});
