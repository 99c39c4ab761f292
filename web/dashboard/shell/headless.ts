// A headless donor draws no pages, because they would take CPU time from its items.
import { headlessMark } from '../../client/api/headless-mark.ts';

export const isHeadless = (): boolean => headlessMark in globalThis;

/** A program marks its tab late if it first has to answer an invite. */
export const onceHeadless = (listener: () => void): void =>
  addEventListener(headlessMark, listener, { once: true });
