// The dashboard's interface to WebAssembly in WebKit, which Python and compiled programs need.

export interface WasmSource {
  /** Whether the donor allows WebAssembly in that network, by default the current one. */
  isAllowed(network?: string): boolean;
  allow(on: boolean): void;
  /** Resolves with the outcome of the self-test, which the first call starts. */
  stopMethod(): Promise<unknown>;
  /** Returns the outcome of the self-test, or undefined until it has ended. */
  knownStopMethod(): 'native' | 'polls' | 'none' | undefined;
  subscribe(listener: () => void): () => void;
}
