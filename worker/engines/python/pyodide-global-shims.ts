// Temporary shims for the globals that Pyodide probes on import and at start-up
// (`WorkerGlobalScope`, `location`, `fetch`), which the sandbox has removed. They reach only the
// files passed in here, and are removed before any untrusted code runs.
import { withClockHook, withTimeZoneHook } from './redirect-time-and-entropy.ts';
import { rewindableRegistry } from './restore-point.ts';

/** The base URL of the files. It is never requested over a network. */
export const filesUrl = 'https://files.invalid/';

const files = new Map<string, Uint8Array<ArrayBuffer>>();
/** Pyodide only logs a module that the browser refuses, and then waits for ever. */
let onRefused: ((error: unknown) => void) | undefined;

async function fetch(url: unknown) {
  const bytes = files.get(String(url).slice(filesUrl.length));
  return { ok: bytes !== undefined, bytes, arrayBuffer: async () => bytes!.buffer };
}

const shims = [
  // Pyodide checks whether `self` is an instance of this.
  [globalThis, 'WorkerGlobalScope', { [Symbol.hasInstance]: () => true, prototype: {} }],
  [globalThis, 'location', new URL(filesUrl)],
  [globalThis, 'fetch', fetch],
  [globalThis, 'FinalizationRegistry', rewindableRegistry(FinalizationRegistry)],
  [
    WebAssembly,
    'instantiateStreaming',
    async (response: ReturnType<typeof fetch>, imports: WebAssembly.Imports) => {
      try {
        const { bytes } = await response;
        return await WebAssembly.instantiate(bytes!, withTimeZoneHook(withClockHook(imports)));
      } catch (error) {
        onRefused?.(error);
        throw error;
      }
    },
  ],
] as const;

function installShims(): () => void {
  const before = shims.map(([owner, name]) => Object.getOwnPropertyDescriptor(owner, name));
  for (const [owner, name, value] of shims)
    Object.defineProperty(owner, name, { value, configurable: true, writable: true });
  return () => {
    for (const [at, [owner, name]] of shims.entries()) {
      const old = before[at];
      if (old === undefined) Reflect.deleteProperty(owner, name);
      else Object.defineProperty(owner, name, old);
    }
  };
}

/** Call once Pyodide's script has been evaluated. */
export const removeShims = installShims();

/** Runs `load`, which can fetch these files under `filesUrl` and nothing else. */
export async function withShimmedFetch<T>(
  sharedFiles: Readonly<Record<string, Uint8Array<ArrayBuffer>>>,
  load: () => Promise<T>,
): Promise<T> {
  for (const [name, bytes] of Object.entries(sharedFiles)) files.set(name, bytes);
  const uninstall = installShims();
  try {
    return await new Promise<T>((resolve, reject) => {
      onRefused = reject;
      load().then(resolve, reject);
    });
  } finally {
    uninstall();
    files.clear();
  }
}
