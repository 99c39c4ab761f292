// Runs a task on a store's database in a child process. LMDB maps its file into memory, so damage
// can raise SIGSEGV or SIGBUS, which only a process boundary contains.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { LullError } from '../../sdk/errors.ts';
import { builtFile } from '../built-files.ts';
import { storesIn } from './store-folder.ts';
import type { StoreEvent, StoreFailure, StoreTask } from './store-messages.ts';
import { StoreError } from './store-status.ts';

const stopMsMax = 10_000;
/** Windows has exit codes instead: an access violation, and an in-page error. */
const crashes = new Set([
  'SIGSEGV',
  'SIGBUS',
  'SIGABRT',
  'SIGFPE',
  'SIGILL',
  'SIGTRAP',
  0xc0000005,
  0xc0000006,
]);

/** LMDB's C code prints every failed write, without a line break. The store reports them itself. */
export const withoutWriteErrors = (text: string): string =>
  text.replaceAll(/Write error: .*? position \d+, size \d+/g, '');

/**
 * Resolves when the process has ended, because the task is done or `signal` was aborted.
 * @throws StoreError, or LullError if the task is refused
 */
export async function runStoreProcess(
  task: StoreTask,
  signal?: AbortSignal,
  onEvent: (event: StoreEvent) => void = () => undefined,
): Promise<void> {
  if (signal?.aborted) return;
  const child = fork(builtFile('terminal/store.js'), {
    // The user's own options, such as --inspect, may not suit a second process.
    execArgv: [],
    stdio: ['ignore', 'inherit', 'pipe', 'ipc'],
  });
  child.stderr!.setEncoding('utf8').on('data', (text: string) => {
    process.stderr.write(withoutWriteErrors(text));
  });
  const seen = new Set<StoreEvent['kind']>();
  let failure: StoreFailure | undefined;
  child.on('message', (message: StoreEvent | StoreFailure) => {
    if (message.kind === 'refused' || message.kind === 'failed') failure = message;
    else {
      seen.add(message.kind);
      onEvent(message);
    }
  });
  // A send fails only if the process has ended, which is handled below.
  const send = (message: StoreTask | 'stop') => child.send(message, () => undefined);
  const stop = () => {
    send('stop');
    // Commits are atomic, so only a member of a group has anything to finish.
    setTimeout(() => child.kill('SIGKILL'), seen.has('joined') ? stopMsMax : 0).unref();
  };
  send(task);
  signal?.addEventListener('abort', stop);
  await once(child, 'close').finally(() => signal?.removeEventListener('abort', stop));

  if (signal?.aborted) return;
  if (failure?.kind === 'refused') throw new LullError(failure.code, failure.message);
  if (failure !== undefined) throw new StoreError(failure.state, failure.reason);
  const ending = child.signalCode ?? child.exitCode!;
  if (ending === 0) return;
  throw crashes.has(ending) && !seen.has('opened')
    ? new StoreError('damaged', `reading its database crashed (${ending})`)
    : new StoreError('down', `its process ended (${ending})`);
}

/** @throws LullError if a store is using `folder` or its private folder */
export async function ensureStopped(folder: string): Promise<void> {
  for (const each of storesIn(folder))
    await runStoreProcess({ kind: 'probe', folder: each }).catch((error: unknown) => {
      // No store can run on a lock that is damaged.
      if (!(error instanceof StoreError)) throw error;
    });
}

export const isRunning = (folder: string): Promise<boolean> =>
  ensureStopped(folder).then(
    () => false,
    () => true,
  );
