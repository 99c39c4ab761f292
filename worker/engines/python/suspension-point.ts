// A WebAssembly function that suspends its caller's stack (JSPI), but only when asked to. An import
// alone cannot do that: it would suspend at every call.

export interface Jspi {
  readonly Suspending: new (wait: () => Promise<void>) => WebAssembly.ImportValue;
  promising<Args extends unknown[]>(
    exported: (...args: Args) => unknown,
  ): (...args: Args) => Promise<unknown>;
}

/** Undefined if the browser does not support it. */
export const jspi = 'Suspending' in WebAssembly ? (WebAssembly as unknown as Jspi) : undefined;

const sized = (...bytes: number[]) => [bytes.length, ...bytes];
const name = (text: string) => sized(...new TextEncoder().encode(text));

const body = [
  [0x10, 0, 0x04, 0x40], // if (call $isDue)
  [0x1f, 0x40, 1, 0x02, 0], //   try_table (catch_all 0)
  [0x10, 1, 0x0b, 0x0b], //     call $wait
  [0x41, 0, 0x0b], // i32.const 0
].flat();

const binary = [
  [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0],
  [1, ...sized(2, 0x60, 0, 1, 0x7f, 0x60, 0, 0)], // types: () -> i32, () -> ()
  [2, ...sized(2, ...name('js'), ...name('isDue'), 0, 0, ...name('js'), ...name('wait'), 0, 1)],
  [3, ...sized(1, 0)],
  [7, ...sized(1, ...name('poll'), 0, 2)],
  [10, ...sized(1, ...sized(0, ...body))],
].flat();

/** The function returns 0. A stack with JavaScript frames cannot be suspended, and just goes on. */
export function suspensionPoint(
  isDue: () => boolean,
  wait: () => Promise<void>,
): WebAssembly.ExportValue {
  const module = new WebAssembly.Module(Uint8Array.from(binary));
  const js = { isDue, wait: new jspi!.Suspending(wait) };
  return new WebAssembly.Instance(module, { js }).exports['poll']!;
}
