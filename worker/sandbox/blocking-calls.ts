// How a Worker waits for its relay without yielding. Neither function calls a built-in that
// untrusted code could have replaced.
const importScript = (globalThis as unknown as WorkerGlobalScope).importScripts.bind(globalThis);

/** Whether the blob URL of an empty script still loads. */
export function isValidUrl(url: string): boolean {
  try {
    importScript(url);
    return true;
  } catch {
    return false;
  }
}

export const blockFor = blockingSleep();

function blockingSleep(): (ms: number) => void {
  if (typeof WebAssembly === 'undefined') return () => undefined;
  const [{ wait }, { apply }, { Memory }, Cell] = [Atomics, Reflect, WebAssembly, Int32Array];
  const bufferOf = Object.getOwnPropertyDescriptor(Memory.prototype, 'buffer')!.get!;
  const onePage = { __proto__: null, initial: 1, maximum: 1, shared: true };
  let cell: Int32Array | undefined;
  return (ms) => {
    try {
      // On demand, because even a small memory reserves gigabytes of address space.
      cell ??= new Cell(apply(bufferOf, new Memory(onePage), []) as SharedArrayBuffer);
      wait(cell, 0, 0, ms);
    } catch {
      // Without shared memory, polling uses the core that the item holds anyway.
    }
  };
}
