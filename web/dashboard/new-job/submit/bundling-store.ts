// Tracks the bundling of a draft outside the form, because a submission outlasts navigation.
import { useStore } from 'zustand';
import { createStore } from 'zustand/vanilla';

interface Bundling {
  /** Identifies the draft. */
  readonly key: string;
  readonly progress: string;
  readonly stop: () => void;
}

export interface BundlingRun {
  readonly signal: AbortSignal;
  readonly onProgress: (progress: string) => void;
}

const store = createStore<Bundling | null>(() => null);
let queue: Promise<unknown> = Promise.resolve();

/**
 * Runs one bundling at a time, so that a submission can use the bundle of a trial that is under way.
 * @throws Error with a user-facing message if the user stops it
 */
export function runBundling<T>(
  key: string,
  outer: AbortSignal,
  bundle: (run: BundlingRun) => Promise<T>,
): Promise<T> {
  const own = new AbortController();
  const signal = AbortSignal.any([outer, own.signal]);
  const stop = () => own.abort(new Error('Bundling was stopped.'));
  const onProgress = (progress: string) => {
    if (!signal.aborted) store.setState({ key, progress, stop }, true);
  };
  const result = queue.then(async () => {
    try {
      signal.throwIfAborted();
      return await bundle({ signal, onProgress });
    } catch (error) {
      throw signal.aborted ? signal.reason : error;
    } finally {
      own.abort();
      store.setState(null, true);
    }
  });
  queue = result.catch(() => undefined);
  return result;
}

export const useBundling = (): Bundling | null => useStore(store);
