// Bundles a small project, and runs it in a thread that has only the sandbox's globals.
import { once } from 'node:events';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { onTestFinished } from 'vitest';
import { donorGlobals } from '../../../data/values/allowed-globals.ts';
import { failOnUncaughtMark } from '../../../data/values/uncaught-errors.ts';
import type { Engine, Files } from './engines.ts';

const inSandbox = `
const failed = new Promise((_, fail) => process.on('uncaughtException', (error) => failsOnUncaught && fail(error)));
const { parentPort, workerData: { kept, url, shared, failsOnUncaught } } = require('node:worker_threads');
// Node loads these on first use, and needs its other globals for that.
for (const name of kept) void globalThis[name];
for (const name of Reflect.ownKeys(globalThis)) if (typeof name === 'string' && !kept.has(name)) delete globalThis[name];
globalThis.self = globalThis;
// One of the ways in which Chromium's parser differs from Node's.
globalThis.URL = class URL extends globalThis.URL { constructor(text, base) { super(String(text).replaceAll('|', '%7C'), base); } };
globalThis[Symbol.for('lull.setTimeZone')] = (zone) => (globalThis.chosenZone = zone);
if (shared) globalThis[Symbol.for('lull.readSharedFile')] = (path) => shared[path] && Promise.resolve(shared[path]);
import(url).then((module) => Promise.race([failed, module.default()])).catch(String).then((value) => parentPort.postMessage(value));`;

/** `job` is src/job.mjs. `run` calls its function once, and gives its value or its error's text. */
export async function bundleProject(
  engine: Engine,
  job: string,
  files: Files = {},
  shared: Files = {},
) {
  const folder = await mkdtemp(join(tmpdir(), 'lull-assets-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  for (const [name, content] of Object.entries({ ...files, 'src/job.mjs': job })) {
    await mkdir(dirname(join(folder, name)), { recursive: true });
    await writeFile(join(folder, name), content);
  }
  const { code, assets } = await engine.bundleIn(folder, 'src/job.mjs', shared);
  const contents = Object.entries(shared).map(([path, content]) => [path, Buffer.from(content)]);
  for (const [path, file] of Object.entries(assets))
    contents.push([
      path,
      typeof file === 'string' ? await readFile(file) : Buffer.from(await file.arrayBuffer()),
    ]);
  async function run(isOldDonor = false): Promise<unknown> {
    const url = `data:text/javascript,${encodeURIComponent(code)}`;
    const worker = new Worker(inSandbox, {
      eval: true,
      workerData: {
        kept: donorGlobals,
        url,
        failsOnUncaught: code.includes(failOnUncaughtMark),
        shared: !isOldDonor && Object.fromEntries(contents),
      },
    });
    onTestFinished(async () => void (await worker.terminate()));
    return (await once(worker, 'message'))[0];
  }
  return { code, paths: Object.keys(assets).toSorted(), run };
}

export async function runInNode(job: string): Promise<unknown> {
  const url = `data:text/javascript,${encodeURIComponent(job)}`;
  const inNode = (await import(/* @vite-ignore */ url)) as { default: () => unknown };
  return inNode.default();
}
