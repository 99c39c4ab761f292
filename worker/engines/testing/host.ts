// Runs inside the Worker of node-worker.ts: loads the engine's script, and passes items as the task
// runtime does.
import { encodeValue } from '../../../web/lib/encoding/value-codec.ts';
import { decodeValue } from '../../../web/data/values/decode-value.ts';
import { heldFiles } from '../../sandbox/in-memory-blobs.ts';
import { PackedFiles } from '../../item/packed-files.ts';
import { itemRandom } from '../../item/random.ts';
import type { Engine, Program } from '../engine.ts';
import type { EngineRequest, HostPort, TestEngineJob } from './node-worker.ts';

const { port, engine, codeCache } = (
  globalThis as unknown as { host: { port: HostPort; engine: string; codeCache: ArrayBuffer } }
).host;
Object.assign(globalThis, heldFiles);

let program: Program;
let logs: string[] = [];
let args: unknown;
let newTask: () => object;
let seed: string;
/** The latest checkpoint, from which the next item resumes. */
let saved: Uint8Array | undefined;
/** What the code cache has gained since the last response. */
const compiled: Uint8Array[] = [];
// As in the sandbox.
console.error = console.warn = (...parts: unknown[]) => void logs.push(parts.map(String).join(' '));

const jobs = {
  async open({ code, shared, args: payload, assets, semantics, isRewindable }: TestEngineJob) {
    const loaded = (await import(/* @vite-ignore */ engine)) as { readonly default: Engine };
    saved = undefined;
    seed = semantics?.seed ?? '5'.repeat(64);
    const asset = async (name: string) => assets[name]!.slice().buffer as ArrayBuffer;
    const log = (line: string) => void logs.push(line);
    const listed = shared.map(({ content, ...file }) => ({ ...file, bytes: content.length }));
    const read = async (file: number, from: number, end: number) =>
      shared[file]!.content.slice(from, end);
    program = await loaded.default.open({
      url: '',
      code,
      shared: listed,
      packed: await PackedFiles.open(listed, read),
      codeCache: {
        entries: codeCache,
        append: (entry) => void compiled.push(entry),
        newer: async () => new ArrayBuffer(0),
      },
      restartItem: () => newTask(),
      read,
      asset,
      log,
      memoryMiB: 1_024,
      epochMs: 0,
      app: false,
      isRewindable: isRewindable === true,
      seed: '0'.repeat(64),
      elapsed: () => performance.now(),
      nextTurn: async () => undefined,
      ...semantics,
    });
    args = payload === undefined ? undefined : (program.decode ?? decodeValue)(payload);
    return undefined;
  },
  rewind: async () => encodeValue(program.rewind!()),
  async swapCheckpoint(next: Uint8Array | undefined) {
    const last = saved;
    saved = next;
    return last;
  },
  async run({ index, item }: { readonly index: number; readonly item: Uint8Array }) {
    const restored = saved;
    newTask = () => {
      let ticks = 0;
      return {
        index,
        args,
        progress: () => undefined,
        now: () => 1_000_000 + ticks++,
        random: itemRandom(seed, index),
        restored: restored === undefined ? undefined : decodeValue(restored),
        checkpoint: async (state: unknown) => void (saved = encodeValue(state)),
      };
    };
    return encodeValue(await program.run((program.decode ?? decodeValue)(item), newTask()));
  },
};

port.on('message', ({ id, name, payload }: EngineRequest) => {
  const answer = (message: object) => {
    port.postMessage({ id, logs, compiled: compiled.splice(0), ...message });
    logs = [];
  };
  (jobs[name] as (payload: unknown) => Promise<Uint8Array | undefined>)(payload).then(
    (value) => answer({ value }),
    (thrown: { name: string; message: string; stack: string }) =>
      answer({ thrown: { name: thrown.name, message: thrown.message, stack: thrown.stack } }),
  );
});
port.postMessage('up');
