// Loads a module with only the sandbox's globals, so that a package that needs the DOM fails here
// rather than on a donor.
import { Worker } from 'node:worker_threads';
import { allowedGlobals } from '../../../data/values/allowed-globals.ts';

/** The sandbox's time limit for loading code. */
const loadMsMax = 4_000;

const workerScript = `
import { parentPort, workerData } from 'node:worker_threads';
for (const name of Reflect.ownKeys(globalThis)) if (typeof name === 'string' && !workerData.kept.has(name)) Reflect.deleteProperty(globalThis, name);
globalThis.self = globalThis;
Error.stackTraceLimit = 1;
let thrown;
try {
  await import(workerData.url);
} catch (error) {
  thrown = { message: String(error?.message), stack: String(error?.stack) };
}
parentPort.postMessage(thrown);`;

const asUrl = (code: string) => `data:text/javascript,${encodeURIComponent(code)}`;

export interface ModuleLoadError {
  readonly message: string;
  /** The position in the bundled code. */
  readonly line: number;
  readonly column: number;
}

/** The error that the module throws while loading; undefined if it loads or times out. */
export async function trialLoad(code: string): Promise<ModuleLoadError | undefined> {
  // Captures the module's output, so that it does not mix with the results.
  const worker = new Worker(new URL(asUrl(workerScript)), {
    stdout: true,
    stderr: true,
    workerData: { kept: allowedGlobals, url: asUrl(code) },
  });
  const timer = setTimeout(() => void worker.terminate(), loadMsMax);
  const thrown = await new Promise<{ message: string; stack: string } | undefined>((resolve) => {
    worker.once('message', resolve);
    worker.once('error', () => resolve(undefined));
    worker.once('exit', () => resolve(undefined));
  });
  clearTimeout(timer);
  await worker.terminate();
  if (thrown === undefined) return undefined;
  const [, line = 1, column = 1] = /:(\d+):(\d+)\)?$/m.exec(thrown.stack) ?? [];
  return { message: thrown.message, line: Number(line), column: Number(column) };
}
