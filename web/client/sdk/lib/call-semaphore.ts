import { Semaphore } from '../../../platform/runtime/semaphore.ts';
import { LullError } from '../errors.ts';

const waitingMax = 100_000;

/** A semaphore for API calls, which throws LullError 'overloaded' if its queue is full. */
export const callSemaphore = (permits: number): Semaphore =>
  new Semaphore(
    permits,
    waitingMax,
    () => new LullError('overloaded', `Over ${waitingMax} calls are queued.`),
  );
