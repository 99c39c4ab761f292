import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { LullError } from '../../client/sdk/errors.ts';
import type { Job, Result } from '../../client/api/types.ts';
import type { CommandContext } from '../command-context.ts';
import type { CheckPackagesCommand } from '../commands/check-packages.ts';
import { parseArguments } from '../parse-arguments.ts';
import { fakeNet, valueAt } from '../testing/fake-net.ts';
import { checkPackages } from './check-packages.ts';

const folder = await mkdtemp(join(tmpdir(), 'lull-check-'));
afterAll(() => rm(folder, { recursive: true }));

/** Each job ends with the next of `outcomes`. */
async function check(
  words: string[],
  outcomes: Job['results'][],
  signal = new AbortController().signal,
) {
  const { net, calls, submitted } = fakeNet(() => [], { results: () => outcomes.shift()!() });
  let out = '';
  const code = await checkPackages(
    parseArguments(['check-packages', ...words], {
      XDG_CONFIG_HOME: folder,
    }) as CheckPackagesCommand,
    {
      stdout: { write: (text: string) => (out += text) },
      signal,
      connect: () => net,
    } as unknown as CommandContext,
  );
  return { code, out: out.replaceAll(/ \(\d+ s\)/g, ''), calls, submitted };
}

const returning = (value: unknown) => async () => [valueAt(0, value)];
const passing = returning(['1.8', { 'the sum': [[-0], [0]] }]);

test('a package with the right answers passes, and its version is shown', async () => {
  expect(await check(['Scikit-Learn'], [passing])).toMatchObject({
    code: 0,
    out: 'scikit-learn 1.8: ok\n',
    submitted: [{ runtime: 'python', code: expect.stringContaining('import sklearn') as string }],
  });
});

test('each failure is explained, and the other packages are still checked', async () => {
  const { code, out } = await check(
    [],
    [
      returning(['2.4', { 'the sum': [NaN, 3], 'the mean': [1, 1] }]),
      () => Promise.reject(new LullError('bad-input', 'This site does not have it.')),
      async () => [{ index: 0, error: { stack: 'Traceback\nOSError: \u001B[2J' } } as Result],
      returning(null),
      passing,
    ],
  );
  expect(code).toBe(1);
  expect(out).toBe(`numpy 2.4: FAILED
  the sum is NaN, but should be 3
pandas: FAILED
  This site does not have it.
scipy: FAILED
  Traceback
  OSError: \uFFFD[2J
scikit-learn: FAILED
  The donor sent a malformed result.
matplotlib 1.8: ok
`);
});

test('neither a lost site nor an unknown name counts as a broken package', async () => {
  const lost = new LullError('unreachable', 'The site is gone.');
  await expect(check([], [() => Promise.reject(lost)])).rejects.toBe(lost);
  await expect(check(['torch'], [])).rejects.toThrow('There is no check for "torch".');
});

test('Ctrl-C cancels the running check and starts no other', async () => {
  const interrupt = new AbortController();
  const endless = () => new Promise<never>(() => interrupt.abort(130));
  const { code, calls, submitted } = await check([], [endless], interrupt.signal);
  expect([code, calls, submitted.length]).toEqual([130, [['cancel']], 1]);
});
