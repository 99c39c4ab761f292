import { expect, test } from 'vitest';
import { success } from '../../../../lib/outcome.ts';
import { saveFailureMessage } from '../../../../protocol/app-schemas.ts';
import { PrimaryRouter } from './primary-router.ts';

/** Asks a keeper that never takes the request, and gives `problem` as its reason. */
function requestUntilTimeout(problem: string) {
  let nowMs = 0;
  const scope = { now: () => nowMs, sleep: async () => void (nowMs += 10_000) };
  const registry = {
    requireLive: () => ({ standing: { primary: 'keeper', members: [] } }),
    get: () => undefined,
    isAlive: () => true,
    lacksMajority: () => false,
    errorOf: () => problem,
  };
  return new PrimaryRouter(scope as never, registry as never).request(
    'app' as never,
    async () => success({ body: { primary: null, why: problem } } as never),
    () => false,
  );
}

test('a timeout is blamed only on a problem that can stop calls', async () => {
  await expect(requestUntilTimeout('The keepers are busy.')).rejects.toThrow('are busy');
  await expect(requestUntilTimeout(`${saveFailureMessage} It is too large.`)).rejects.toThrow(
    'did not respond in time',
  );
});
