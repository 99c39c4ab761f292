/// <reference types="node" />
// Runs the engine script that the site serves in a Node Worker that mimics a browser's, which starts fast enough for unit tests.
import { Worker } from 'node:worker_threads';
import { gunzipSync } from 'node:zlib';
import { decodeValue, encodeValue } from '../../../web/kernel/lib/value-codec.ts';
import type { SharedFile } from '../../../web/kernel/protocol/job-manifest.ts';
import type { Semantics } from '../../../web/kernel/protocol/sandbox.ts';
import { scriptOf } from '../../engines-plugin.ts';

export interface Opened {
  readonly code: string;
  readonly shared: readonly (Pick<SharedFile, 'path' | 'role'> & { readonly content: Uint8Array<ArrayBuffer> })[];
  readonly args?: Uint8Array;
  readonly semantics?: Partial<Semantics>;
  readonly prestart?: boolean;
  readonly assets: Readonly<Record<string, Uint8Array>>;
}
export interface Asked {
  readonly id: number;
  readonly name: 'open' | 'run';
  readonly given: unknown;
}
export interface HostPort {
  on(event: 'message', listen: (message: Asked) => void): void;
  postMessage(message: unknown): void;
}
interface Answered {
  readonly id: number;
  readonly logs: readonly string[];
  readonly value?: Uint8Array;
  readonly thrown?: { readonly name: string; readonly message: string; readonly stack: string };
}

const start = `
const { parentPort: port, workerData } = require('node:worker_threads');
const url = (script) => 'data:text/javascript;base64,' + Buffer.from(script).toString('base64');
globalThis.host = { port, engine: url(workerData.engine) };
const host = url(workerData.host);
Object.assign(globalThis, { self: globalThis });
for (const name of ['process', 'fetch', 'require', 'navigator']) delete globalThis[name];
import(host);
`;

/** The engine's files as they reach the sandbox. */
export const unpacked = (assets: Readonly<Record<string, Uint8Array>>): Opened['assets'] =>
  Object.fromEntries(
    Object.entries(assets).map(([name, bytes]) => (name.endsWith('.gz') ? [name.slice(0, -3), gunzipSync(bytes)] : [name, bytes])),
  );

export class EngineInNode {
  #worker: Worker;
  #nextId = 0;
  readonly #waiting = new Map<number, (answer: Answered) => void>();
  /** The log lines of the last call. */
  logs: readonly string[] = [];

  private constructor(worker: Worker) {
    this.#worker = worker;
    worker.on('message', (answer: Answered) => this.#waiting.get(answer.id)?.(answer));
  }

  static async start(engine: string): Promise<EngineInNode> {
    const workerData = { engine: await scriptOf(engine), host: await scriptOf('engines/testing/host.ts') };
    const worker = new Worker(start, { eval: true, workerData });
    await new Promise((resolve, reject) => worker.once('message', resolve).once('error', reject));
    return new EngineInNode(worker);
  }

  async open(job: Omit<Opened, 'args'> & { readonly args?: unknown }): Promise<void> {
    await this.#ask('open', { ...job, args: encodeValue(job.args) });
  }

  async run(item: unknown, index = 0): Promise<unknown> {
    return decodeValue(await this.runEncoded(encodeValue(item), index));
  }

  async runEncoded(item: Uint8Array, index = 0): Promise<Uint8Array> {
    return (await this.#ask('run', { index, item }))!;
  }

  async end(): Promise<void> {
    await this.#worker.terminate();
  }

  async #ask(name: Asked['name'], given: unknown): Promise<Uint8Array | undefined> {
    const id = this.#nextId++;
    const answer = await new Promise<Answered>((resolve) => {
      this.#waiting.set(id, resolve);
      this.#worker.postMessage({ id, name, given });
    });
    this.#waiting.delete(id);
    this.logs = answer.logs;
    if (answer.thrown !== undefined) throw Object.assign(new Error(answer.thrown.message), answer.thrown);
    return answer.value;
  }
}
