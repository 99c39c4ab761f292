// Rate and concurrency limits for one embedding page, so that it cannot exhaust the user's browser.

export const defaultEmbedLimits = {
  /** Of any kind. A page that sends more is disconnected, because each one has to be parsed. */
  messages: { perSecond: 4_000, burst: 20_000 },
  /** Calls and pulls. Excess calls are delayed. */
  calls: { perSecond: 1_000, burst: 5_000 },
  /** Calls that contact other tabs or store data: start, find, status, put, get. */
  costly: { perSecond: 50, burst: 500 },
  callsAtOnceMax: 256,
  putsAtOnceMax: 8,
  streamsAtOnceMax: 256,
  watchedMax: 256,
  /** Lists in transit, and the total number of their values. */
  listsAtOnceMax: 64,
  listValuesMax: 10_000_000,
};

export type EmbedLimits = Readonly<typeof defaultEmbedLimits>;
