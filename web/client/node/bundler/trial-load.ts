// Loads a bundle with only the sandbox's globals, so that a package that needs more fails here
// rather than on a donor. No item is run, and nothing that happens here changes the bundle.
import { Worker } from 'node:worker_threads';
import { donorGlobals } from '../../../data/values/allowed-globals.ts';
import { ownExportsName, type Trial } from '../../bundler/trial.ts';

/** The sandbox's time limit for loading code. */
const loadMsMax = 4_000;

const workerScript = `
import process from 'node:process';
import { parentPort, workerData } from 'node:worker_threads';
// Node loads these on first use, and needs its other globals for that.
for (const name of workerData.kept) void globalThis[name];
for (const name of Reflect.ownKeys(globalThis)) if (typeof name === 'string' && !workerData.kept.has(name)) Reflect.deleteProperty(globalThis, name);
const refuse = () => { throw new EvalError(); };
Object.assign(globalThis, { self: globalThis, eval: refuse, Function: new Proxy(Function, { apply: refuse, construct: refuse }) });
Function.prototype.constructor = Function;
for (const kind of [async function () {}, function* () {}, async function* () {}])
  Object.defineProperty(kind.constructor.prototype, 'constructor', { value: new Proxy(kind.constructor, { apply: refuse, construct: refuse }) });

const reads = new Map();
parentPort.on('message', ({ path, bytes }) => {
  for (const resolve of reads.get(path).splice(0)) resolve(bytes.slice());
  if ([...reads.values()].flat().length === 0) parentPort.unref();
}).unref();
globalThis[Symbol.for('lull.readSharedFile')] = (path) => workerData.paths.has(path) ? new Promise((resolve) => {
  reads.set(path, [...(reads.get(path) ?? []), resolve]);
  parentPort.ref();
  parentPort.postMessage({ path });
}) : undefined;

const end = (error, functions) => parentPort.postMessage({ functions, thrown: error && { name: String(error.name), message: String(error.message ?? error), stack: String(error.stack).replaceAll(workerData.url, 'code') } });
// An error in a callback matters only if it leaves the module waiting forever.
let stray;
for (const event of ['unhandledRejection', 'uncaughtException']) process.on(event, (error) => (stray ??= error));
process.once('beforeExit', () => end(stray));
const functionsOf = (exports) => new Map(Object.entries(exports).filter(([, value]) => typeof value === 'function').map(([name, fn]) => [name, Function.prototype.toString.call(fn)]));
import(workerData.url).then((module) => functionsOf(module.${ownExportsName} ?? module)).then((functions) => end(undefined, functions), end);`;

/** Gives nothing for a file that is not worth reading here, which ends the trial. */
export type FileReader = () => Promise<Uint8Array | undefined>;

export async function trialLoad(
  code: string,
  files: ReadonlyMap<string, FileReader>,
): Promise<Trial> {
  // Captures the module's output, so that it does not mix with the results.
  const worker = new Worker(new URL(asUrl(workerScript)), {
    stdout: true,
    stderr: true,
    // The program's own flags may load other code first.
    execArgv: [],
    workerData: {
      kept: donorGlobals,
      paths: new Set(files.keys()),
      url: asUrl(`${code}\n//# sourceURL=code`),
    },
  });
  const timer = setTimeout(() => void worker.terminate(), loadMsMax);
  const outcome = await new Promise<Trial>((resolve) => {
    const giveUp = () => resolve({});
    worker.on('message', ({ path, ...trial }: Trial & { path?: string }) => {
      if (path === undefined) return resolve(trial);
      files.get(path)!().then(
        (bytes) => (bytes ? worker.postMessage({ path, bytes }) : giveUp()),
        giveUp,
      );
    });
    worker.once('error', giveUp).once('exit', giveUp);
  });
  clearTimeout(timer);
  await worker.terminate();
  return outcome;
}

const asUrl = (code: string) =>
  `data:text/javascript;base64,${Buffer.from(code).toString('base64')}`;
