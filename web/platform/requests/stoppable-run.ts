import type { Bus } from '../service.ts';
import { executorContract } from '../../protocol/contracts/executor.ts';

/** This is the part of an AbortSignal that is used. */
interface StopSignal {
  throwIfAborted(): void;
  addEventListener(type: 'abort', listener: () => void): void;
  removeEventListener(type: 'abort', listener: () => void): void;
}

let runsStarted = 0;

/** `ask` starts a trial or an evaluation under the given id. An abort stops it, and throws. */
export async function stoppable<T>(
  bus: Bus,
  signal: StopSignal | undefined,
  ask: (id: string) => Promise<T>,
): Promise<T> {
  signal?.throwIfAborted();
  const id = String(++runsStarted);
  const stop = () => void bus.ask(executorContract.stopLocalRun, { id });
  signal?.addEventListener('abort', stop);
  try {
    return await ask(id);
  } finally {
    signal?.removeEventListener('abort', stop);
    signal?.throwIfAborted();
  }
}
