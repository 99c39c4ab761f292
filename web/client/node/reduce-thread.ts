// The entry point of the thread that runs a reduce step. It provides the Web Worker globals that
// the browser's script expects.
import { parentPort } from 'node:worker_threads';
import { refuseUnsendable } from '../sdk/inputs/unsendable-item.ts';
import { reduceWorkerScript } from '../sdk/remote/reduce-worker.ts';
import { messageReader, messageWriter } from './message-codec.ts';
import { ImageData } from './shims/image-data.ts';

const port = parentPort!;
const postMessage = messageWriter(
  async (frame) => port.postMessage(frame),
  (error) => postMessage({ ok: false, message: String(error) }),
);
const scope = Object.assign(globalThis, {
  self: globalThis,
  ImageData,
  postMessage(response: { readonly value?: unknown }) {
    refuseUnsendable(response.value, 'The result');
    postMessage(response);
  },
  onmessage: null as ((event: { data: unknown }) => void) | null,
});
// Standard output belongs to the results.
console.log = console.info = console.debug = console.error;
await import(/* @vite-ignore */ `data:text/javascript,${encodeURIComponent(reduceWorkerScript)}`);
port.on(
  'message',
  messageReader((data) => scope.onmessage!({ data })),
);
