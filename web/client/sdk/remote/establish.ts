// The steps of connect() that a page and Node have in common.
import { isHex64 } from '../../../lib/ids.ts';
import type { ConnectOptions } from '../../api/connection-types.ts';
import { checkOptions } from '../argument-checks.ts';
import { badInput, LullError, throwIfAborted, unlessAborted } from '../errors.ts';
import { deferred } from '../lib/deferred.ts';
import type { Connection } from './remote-net.ts';

const timeoutMsDefault = 20_000;

/** @throws LullError 'bad-input' or 'aborted' */
export function checkConnectOptions(options: ConnectOptions | undefined): void {
  checkOptions(options);
  const { identity, signal, timeoutMs = timeoutMsDefault } = options ?? {};
  if (!(timeoutMs > 0)) throw badInput('"timeoutMs" must be a positive number of milliseconds.');
  if (identity !== undefined && identity !== null && !isHex64(identity))
    throw badInput('"identity" must be 64 hex digits.');
  throwIfAborted(signal);
}

/** Calls `end`, once, if the signal aborts or the time runs out before the connection is up. */
export async function establish(
  { up, end }: Pick<Connection, 'up' | 'end'>,
  { signal, timeoutMs = timeoutMsDefault }: ConnectOptions,
  describeTimeout: () => string,
): Promise<void> {
  const timeout = deferred<never>();
  const timer = setTimeout(
    () => timeout.reject(new LullError('unreachable', describeTimeout())),
    timeoutMs,
  );
  try {
    await unlessAborted(Promise.race([up, timeout.promise]), signal);
  } catch (error) {
    end(error as LullError);
    throw error;
  } finally {
    clearTimeout(timer);
  }
}
