import { backoffMs } from '../../lib/async/backoff.ts';
import type { Scope } from './scope.ts';

export interface Backoff {
  /** The pause after a failure doubles from `retryMs` up to `retryMsMax`. */
  readonly retryMs: number;
  readonly retryMsMax: number;
}

/** Runs `work` until it resolves to true. False if the attempts run out, or the scope closes. */
export async function retry(
  scope: Scope,
  { retryMs, retryMsMax, attemptsMax }: Backoff & { readonly attemptsMax: number },
  work: () => Promise<boolean>,
): Promise<boolean> {
  for (let failures = 1; !(await work()); failures++)
    if (failures >= attemptsMax || !(await scope.sleep(backoffMs(failures, retryMs, retryMsMax))))
      return false;
  return true;
}
