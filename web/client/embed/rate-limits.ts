// Rate and concurrency limits for one embedding page, so that it cannot exhaust the user's browser.
import type { Rate } from '../../kernel/lib/async/token-bucket.ts';

export interface EmbedLimits {
  /**
   * Messages of any kind. A page that sends more is disconnected, because each one has to be
   * parsed.
   */
  readonly messages: Rate;
  /** Calls and pulls. Excess calls are delayed. */
  readonly calls: Rate;
  /** Calls that contact other tabs or store data: start, find, standing, put, get. */
  readonly costly: Rate;
  readonly callsAtOnceMax: number;
  readonly putsAtOnceMax: number;
  readonly streamsAtOnceMax: number;
  readonly watchedMax: number;
  /** Lists in transit, and the total number of their values. */
  readonly listsAtOnceMax: number;
  readonly listValuesMax: number;
}

export const defaultEmbedLimits: EmbedLimits = {
  messages: { perSecond: 4_000, burst: 20_000 },
  calls: { perSecond: 1_000, burst: 5_000 },
  costly: { perSecond: 50, burst: 500 },
  callsAtOnceMax: 256,
  putsAtOnceMax: 8,
  streamsAtOnceMax: 256,
  watchedMax: 256,
  listsAtOnceMax: 64,
  listValuesMax: 10_000_000,
};
