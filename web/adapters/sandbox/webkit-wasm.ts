// Tracks whether a page in WebKit runs WebAssembly: the outcome of the self-test, and the donor's
// choice in each network.
import { publicNetwork } from '../../lib/identity/network-key-derivation.ts';
import type { Clock } from '../../platform/ports.ts';
import { isWebKit } from '../browser/is-webkit.ts';
import type { TextStorage } from '../profile/network-store.ts';
import { localStorageIfAllowed } from '../storage/site-data.ts';
import type { StopMethod, WasmPolicy } from './stoppable-code.ts';

const storageKeyOf = (network: string) => `lull-webassembly~${network}`;

/**
 * Returns undefined in browsers other than WebKit, which stop WebAssembly as they stop JavaScript.
 */
export function webKitWasm(
  clock: Clock,
  network: string,
  isMobile: boolean,
): WebKitWasm | undefined {
  const selfTest = async () => {
    const { findStopMethod, stopsInTime } = await import('./stop-test.ts');
    return findStopMethod((withPolls, trial) => stopsInTime(clock, withPolls, trial));
  };
  return isWebKit() ? new WebKitWasm(selfTest, network, isMobile) : undefined;
}

export class WebKitWasm implements WasmPolicy {
  readonly #listeners = new Set<() => void>();
  readonly #choiceListeners: (() => void)[] = [];
  #testing: Promise<StopMethod> | undefined;
  #method: StopMethod | undefined;
  /** The choice in this page's network, which holds even if it cannot be stored. */
  #choice: boolean | undefined;

  constructor(
    private readonly selfTest: () => Promise<StopMethod>,
    private readonly network: string,
    private readonly isMobile: boolean,
    private readonly storage: TextStorage | undefined = localStorageIfAllowed(),
    page: EventTarget = window,
  ) {
    this.#choice = this.#storedChoice(network);
    page.addEventListener('storage', (event) => {
      const { key, newValue } = event as StorageEvent;
      if (key === storageKeyOf(network) && newValue !== null) this.#apply(newValue === 'true');
    });
  }

  stopMethod(): Promise<StopMethod> {
    return (this.#testing ??= this.#test());
  }

  knownStopMethod(): StopMethod | undefined {
    return this.#method;
  }

  /**
   * Whether the donor allows WebAssembly in a network. The default is cautious, because the polls
   * have not yet run on an Apple device.
   */
  isAllowed(network = this.network): boolean {
    const choice = network === this.network ? this.#choice : this.#storedChoice(network);
    return choice ?? (network !== publicNetwork && !this.isMobile);
  }

  /** Sets the donor's choice for this network, in all tabs of the profile. */
  allow(on: boolean): void {
    try {
      this.storage?.setItem(storageKeyOf(this.network), String(on));
    } catch {
      // Storage is full: the choice still applies to this page.
    }
    this.#apply(on);
  }

  /** Calls the listener whenever the donor's choice or the known stop method has changed. */
  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  onChoice(listener: () => void): void {
    this.#choiceListeners.push(listener);
  }

  async #test(): Promise<StopMethod> {
    const method = await this.selfTest().catch((): StopMethod => 'none');
    this.#method = method;
    for (const listener of this.#listeners) listener();
    return method;
  }

  #storedChoice(network: string): boolean | undefined {
    const stored = this.storage?.getItem(storageKeyOf(network)) ?? null;
    return stored === null ? undefined : stored === 'true';
  }

  #apply(on: boolean): void {
    const changes = on !== this.isAllowed();
    this.#choice = on;
    // The test may have failed only because the machine was busy, or its script did not load.
    if (changes && this.#method === 'none') this.#testing = this.#method = undefined;
    if (changes) for (const listener of [...this.#listeners, ...this.#choiceListeners]) listener();
  }
}
