// Starts a run's threads. Each has a port to every other, and counts its exchanges in shared
// memory.
import {
  MessageChannel,
  receiveMessageOnPort,
  Worker,
  type MessagePort,
} from 'node:worker_threads';
import type { SimThreads } from '../world/thread-partition.ts';

/** Garbage collection may pause a thread for seconds. One that is silent for this long has hung. */
const silenceMsMax = 300_000;

/** A thread's workerData. */
export interface SimThreadData {
  readonly index: number;
  /** Undefined at the thread's own index. */
  readonly ports: readonly (MessagePort | undefined)[];
  readonly exchanges: Int32Array;
}

export interface SimThreadOptions {
  readonly program: URL;
  readonly count: number;
  /** Per thread. */
  readonly heapMiB: number;
  readonly youngMiB: number;
  readonly data: unknown;
}

/**
 * Starts each thread with `{ seat, data }`, and forwards the first thread's messages. If one
 * fails, terminates the others and rejects.
 */
export function runInThreads(
  { program, count, heapMiB, youngMiB, data }: SimThreadOptions,
  onMessage: (what: unknown) => void,
): Promise<void> {
  const exchanges = new Int32Array(new SharedArrayBuffer(4 * count));
  const ports: (MessagePort | undefined)[][] = Array.from({ length: count }, () =>
    Array.from({ length: count }, () => undefined),
  );
  for (let a = 0; a < count; a++) {
    for (let b = a + 1; b < count; b++) {
      const { port1, port2 } = new MessageChannel();
      ports[a]![b] = port1;
      ports[b]![a] = port2;
    }
  }
  const threads = ports.map((own, index) => {
    const seat: SimThreadData = { index, ports: own, exchanges };
    return new Worker(program, {
      workerData: { seat, data },
      transferList: own.filter((port) => port !== undefined),
      resourceLimits: { maxOldGenerationSizeMb: heapMiB, maxYoungGenerationSizeMb: youngMiB },
    });
  });
  threads[0]!.on('message', onMessage);
  const ends = threads.map(
    (thread) =>
      new Promise<void>((resolve, reject) => {
        thread.on('error', reject);
        thread.on('exit', (code) =>
          code === 0 ? resolve() : reject(new Error(`a thread ended with ${code}`)),
        );
      }),
  );
  return Promise.all(ends).then(
    () => undefined,
    async (error: unknown) => {
      await Promise.all(threads.map((thread) => thread.terminate()));
      throw error;
    },
  );
}

export function connectThreads({ index, ports, exchanges }: SimThreadData): SimThreads {
  let round = 0;
  const receiveFrom = (from: number): Uint8Array => {
    for (
      let seen = Atomics.load(exchanges, from);
      seen < round;
      seen = Atomics.load(exchanges, from)
    ) {
      if (Atomics.wait(exchanges, from, seen, silenceMsMax) === 'timed-out')
        throw new Error(`thread ${from} timed out`);
    }
    const received = receiveMessageOnPort(ports[from]!) as
      | { readonly message: Uint8Array }
      | undefined;
    if (received === undefined)
      throw new Error(`thread ${from} signalled an exchange but sent no message`);
    return received.message;
  };
  return {
    index,
    count: ports.length,
    exchange: (mine) => {
      round++;
      for (const port of ports) port?.postMessage(mine);
      Atomics.add(exchanges, index, 1);
      Atomics.notify(exchanges, index);
      return ports.map((_, from) => (from === index ? mine : receiveFrom(from)));
    },
  };
}
