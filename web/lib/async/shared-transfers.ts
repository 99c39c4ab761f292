// Transfers that are needed once and awaited by many, each of whom follows their progress.
import { evictOldest } from '../collections/evict-oldest.ts';

type Listener<Progress> = (progress: Progress) => void;

interface Entry<Value, Progress> {
  readonly result: Promise<Value>;
  readonly listeners: Set<Listener<Progress>>;
  /** Holds the latest progress until the transfer has ended. */
  readonly state: { progress?: Progress };
}

export class SharedTransfers<Key, Value, Progress> {
  readonly #entries = new Map<Key, Entry<Value, Progress>>();

  /** `sizeMax` is the number of results that are remembered. A rejection is never remembered. */
  constructor(private readonly sizeMax: number) {}

  /** Starts `transfer`, unless one for `key` is under way or has succeeded. */
  async get(
    key: Key,
    transfer: (report: Listener<Progress>) => Promise<Value>,
    listener: Listener<Progress>,
  ): Promise<Value> {
    const { result, listeners, state } = this.#entries.get(key) ?? this.#start(key, transfer);
    if (state.progress !== undefined) listener(state.progress);
    listeners.add(listener);
    return result.finally(() => listeners.delete(listener));
  }

  /** Forgets the results. Transfers under way are still shared. */
  clear(): void {
    for (const [key, { listeners }] of this.#entries)
      if (listeners.size === 0) this.#entries.delete(key);
  }

  #start(
    key: Key,
    transfer: (report: Listener<Progress>) => Promise<Value>,
  ): Entry<Value, Progress> {
    const listeners = new Set<Listener<Progress>>();
    const state: Entry<Value, Progress>['state'] = {};
    const result = transfer((progress) => {
      state.progress = progress;
      for (const listener of listeners) listener(progress);
    }).finally(() => delete state.progress);
    result.catch(() => this.#entries.delete(key));
    const entry = { result, listeners, state };
    evictOldest(this.#entries.set(key, entry), this.sizeMax);
    return entry;
  }
}
