// Runs a reduce step in a worker thread. The thread is not sandboxed, so only the user's own code
// is ever run.
import { Worker } from 'node:worker_threads';
import { LullError } from '../sdk/errors.ts';
import { reducedValue, type ReduceResponse } from '../sdk/remote/reduce-worker.ts';
import type { ReduceRunner } from '../sdk/remote/remote-job.ts';
import { builtFile } from './built-files.ts';
import { messageReader, messageWriter } from './message-codec.ts';

export const reduceRunner =
  (identity: () => string): ReduceRunner =>
  async ({ submitter, args }, code, values, semantics) => {
    if (submitter !== identity())
      throw new LullError(
        'refused',
        'The reduce step belongs to another identity, so it can run only in a browser. Open the job on the site.',
      );
    const worker = new Worker(builtFile('terminal/reduce-thread.js'), { execArgv: [] });
    return reducedValue((respond, reject) => {
      const receive = messageReader((response) => respond(response as ReduceResponse));
      worker
        .on('message', receive)
        .once('error', ({ message }) => respond({ ok: false, message }))
        .once('exit', () => respond({ ok: false, message: 'its thread exited without a result.' }));
      const send = messageWriter(async (frame) => worker.postMessage(frame), reject);
      send({ code: `data:text/javascript,${encodeURIComponent(code)}`, values, args, semantics });
    }).finally(() => void worker.terminate());
  };
