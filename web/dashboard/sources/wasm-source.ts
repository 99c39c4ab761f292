// The dashboard's interface to WebAssembly in WebKit, which Python and compiled programs need.

export interface WasmSource {
  /** Whether the donor allows it in that network, by default the current one. */
  isAllowed(network?: string): boolean;
  allow(on: boolean): void;
  /** Runs the self-test on the first call. */
  stopMethod(): Promise<unknown>;
  /** Undefined until the self-test has ended. */
  knownStopMethod(): 'native' | 'polls' | 'none' | undefined;
  subscribe(listener: () => void): () => void;
}
