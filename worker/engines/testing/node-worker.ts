/// <reference types="node" />
// Runs the engine script that the site serves in a Node Worker that mimics a browser's, which
// starts fast enough for unit tests.
import { Worker } from 'node:worker_threads';
import { gunzipSync } from 'node:zlib';
import { concatBytes } from '../../../web/lib/bytes/bytes.ts';
import { encodeValue } from '../../../web/lib/encoding/value-codec.ts';
import { decodeValue } from '../../../web/data/values/decode-value.ts';
import type { SharedFile } from '../../../web/protocol/jobs/job-manifest.ts';
import type { Semantics } from '../../../web/protocol/sandbox/sandbox-types.ts';
import { bundleEngineScript } from '../../../web/dev/build/engines-plugin.ts';

export interface TestEngineJob {
  readonly code: string;
  readonly shared: readonly (Pick<SharedFile, 'path' | 'role' | 'modified'> & {
    readonly content: Uint8Array<ArrayBuffer>;
  })[];
  readonly args?: Uint8Array;
  readonly semantics?: Partial<Semantics>;
  readonly isRewindable?: boolean;
  readonly assets: Readonly<Record<string, Uint8Array>>;
}
export interface EngineRequest {
  readonly id: number;
  readonly name: 'open' | 'run' | 'rewind' | 'swapCheckpoint';
  readonly payload: unknown;
}
export interface HostPort {
  on(event: 'message', listen: (message: EngineRequest) => void): void;
  postMessage(message: unknown): void;
}
interface EngineResponse {
  readonly id: number;
  readonly logs: readonly string[];
  readonly compiled: readonly Uint8Array[];
  readonly value?: Uint8Array;
  readonly thrown?: { readonly name: string; readonly message: string; readonly stack: string };
}

const start = `
const { parentPort: port, workerData } = require('node:worker_threads');
const url = (script) => 'data:text/javascript;base64,' + Buffer.from(script).toString('base64');
globalThis.host = { port, engine: url(workerData.engine), codeCache: workerData.codeCache };
const host = url(workerData.host);
Object.assign(globalThis, { self: globalThis });
for (const name of ['process', 'fetch', 'require', 'navigator']) delete globalThis[name];
import(host);
`;

/** Shared memory is not copied with each request. */
function inSharedMemory(bytes: Uint8Array): Uint8Array {
  const shared = new Uint8Array(new SharedArrayBuffer(bytes.length));
  shared.set(bytes);
  return shared;
}

/** The engine's files as they reach the sandbox. */
export const unpacked = (assets: Readonly<Record<string, Uint8Array>>): TestEngineJob['assets'] =>
  Object.fromEntries(
    Object.entries(assets).map(([name, bytes]) => [
      name.replace(/\.gz$/, ''),
      inSharedMemory(name.endsWith('.gz') ? gunzipSync(bytes) : bytes),
    ]),
  );

const bundles = new Map<string, Promise<Uint8Array>>();
function bundled(entry: string): Promise<Uint8Array> {
  if (!bundles.has(entry)) bundles.set(entry, bundleEngineScript(entry));
  return bundles.get(entry)!;
}

/** The bytecode of earlier Workers' packages, without which large ones take seconds to import. */
export interface CodeCacheEntries {
  all(): readonly Uint8Array[];
  add(entry: Uint8Array): void;
}

const entries: Uint8Array[] = [];
const inMemory: CodeCacheEntries = { all: () => entries, add: (entry) => void entries.push(entry) };

export class EngineInNode {
  #worker: Worker;
  readonly #codeCache: CodeCacheEntries;
  #nextId = 0;
  readonly #waiting = new Map<number, (response: EngineResponse) => void>();
  /** The log lines of the last call. */
  logs: readonly string[] = [];

  private constructor(worker: Worker, codeCache: CodeCacheEntries) {
    this.#worker = worker;
    this.#codeCache = codeCache;
    worker.on('message', (response: EngineResponse) => this.#waiting.get(response.id)?.(response));
  }

  static async start(engine: string, codeCache = inMemory): Promise<EngineInNode> {
    const workerData = {
      engine: await bundled(engine),
      host: await bundled('engines/testing/host.ts'),
      codeCache: concatBytes(codeCache.all()).buffer,
    };
    const worker = new Worker(start, { eval: true, workerData });
    await new Promise((resolve, reject) => worker.once('message', resolve).once('error', reject));
    return new EngineInNode(worker, codeCache);
  }

  async open(job: Omit<TestEngineJob, 'args'> & { readonly args?: unknown }): Promise<void> {
    await this.#request('open', { ...job, args: encodeValue(job.args) });
  }

  async run(item: unknown, index = 0): Promise<unknown> {
    return decodeValue(await this.runEncoded(encodeValue(item), index));
  }

  async runEncoded(item: Uint8Array, index = 0): Promise<Uint8Array> {
    return (await this.#request('run', { index, item }))!;
  }

  async rewind(): Promise<boolean> {
    return decodeValue((await this.#request('rewind', undefined))!) as boolean;
  }

  /** Returns the latest checkpoint. The next item resumes from `next` instead. */
  swapCheckpoint(next?: Uint8Array): Promise<Uint8Array | undefined> {
    return this.#request('swapCheckpoint', next);
  }

  async end(): Promise<void> {
    await this.#worker.terminate();
  }

  async #request(name: EngineRequest['name'], payload: unknown): Promise<Uint8Array | undefined> {
    const id = this.#nextId++;
    const response = await new Promise<EngineResponse>((resolve) => {
      this.#waiting.set(id, resolve);
      this.#worker.postMessage({ id, name, payload });
    });
    this.#waiting.delete(id);
    this.logs = response.logs;
    for (const entry of response.compiled) this.#codeCache.add(entry);
    if (response.thrown !== undefined)
      throw Object.assign(new Error(response.thrown.message), response.thrown);
    return response.value;
  }
}
