// An instance that is made before the machine that will use it. Most of the time of a restore goes
// to the page faults of a new memory, and these can be taken while the item still runs elsewhere.
import { hiddenPages } from '../../web/data/values/wasi/stoppable-format.ts';

type HostFunction = (...args: unknown[]) => unknown;

export class SpareInstance {
  readonly #exports: WebAssembly.Exports;
  readonly #memory: WebAssembly.Memory;
  #imports: WebAssembly.Imports = {};
  #touchedBytes = 0;

  /** `module` imports only functions, and has no start function. */
  constructor(private readonly module: WebAssembly.Module) {
    const forwarders: Record<string, Record<string, HostFunction>> = {};
    for (const { module: from, name } of WebAssembly.Module.imports(module))
      forwarders[from] = {
        ...forwarders[from],
        [name]: (...args) => (this.#imports[from]![name] as HostFunction)(...args),
      };
    this.#exports = new WebAssembly.Instance(module, forwarders).exports;
    this.#memory = this.#exports['memory'] as WebAssembly.Memory;
  }

  /** Whether a memory of this size can be restored into this instance. Memories cannot shrink. */
  fits(module: WebAssembly.Module, visibleBytes: number): boolean {
    return module === this.module && this.#touchedBytes <= visibleBytes;
  }

  /** @throws RangeError if the memory cannot grow that far */
  reserve(visibleBytes: number): void {
    const missing = hiddenPages + (visibleBytes - this.#memory.buffer.byteLength) / 65_536;
    if (missing > 0) this.#memory.grow(missing);
    new Uint8Array(this.#memory.buffer).fill(0, this.#touchedBytes, visibleBytes);
    this.#touchedBytes = visibleBytes;
  }

  bind(imports: WebAssembly.Imports): WebAssembly.Exports {
    this.#imports = imports;
    return this.#exports;
  }
}
