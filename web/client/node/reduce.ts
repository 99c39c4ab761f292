// Runs a reduce step in a worker thread. The thread is not sandboxed, so only the user's own code
// is ever run.
import { Worker } from 'node:worker_threads';
import { badInput, LullError } from '../sdk/errors.ts';
import { reduceMsMax } from '../sdk/remote/reduce-worker.ts';
import type { ReduceRunner } from '../sdk/remote/remote-job.ts';
import { builtFile } from './built-files.ts';
import { messageReader, messageWriter } from './message-codec.ts';

type ReduceResponse =
  | { readonly ok: true; readonly value: unknown }
  | { readonly ok: false; readonly message: string };

export const reduceRunner =
  (identity: () => string): ReduceRunner =>
  async ({ submitter, args }, code, values, seed) => {
    if (submitter !== identity())
      throw new LullError(
        'refused',
        'The reduce step belongs to another identity, so it can run only in a browser. Open the job on the site.',
      );
    const worker = new Worker(builtFile('terminal/reduce-thread.js'), { execArgv: [] });
    let timer: NodeJS.Timeout | undefined;
    try {
      return await new Promise((resolve, reject) => {
        const fail = (reason: string) => reject(badInput(`The reduce step failed: ${reason}`));
        timer = setTimeout(
          () => reject(new LullError('too-late', 'The reduce step took longer than ten minutes.')),
          reduceMsMax,
        );
        worker
          .once('error', (error) => fail(error.message))
          .once('exit', () => fail('its thread exited without a result.'));
        const settle = (response: ReduceResponse) =>
          response.ok ? resolve(response.value) : fail(response.message);
        worker.on(
          'message',
          messageReader((response) => settle(response as ReduceResponse)),
        );
        const send = messageWriter(async (frame) => worker.postMessage(frame), reject);
        send({ code: `data:text/javascript,${encodeURIComponent(code)}`, values, args, seed });
      });
    } finally {
      clearTimeout(timer);
      void worker.terminate();
    }
  };
