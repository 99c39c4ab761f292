import { expect, test, vi } from 'vitest';
import { serve } from './serve.ts';
import { checkSettingNames } from './setting-names.ts';

test("a misspelt setting gets a warning, but other programs' variables do not", () => {
  const warn = vi.fn<(message: string) => void>();
  const names = 'REDIS_URI HOME HOSTNAME LANG PATH PYTHON PYTHONPATH SSL_CERT PORT PORT2'.split(
    ' ',
  );
  checkSettingNames(Object.fromEntries(names.map((name) => [name, '1'])), warn);
  expect(warn.mock.calls).toEqual([['Unknown setting "REDIS_URI". Did you mean "REDIS_URL"?']]);
});

test('a slip that would drop the access list aborts the start', async () => {
  const environment = { PORT: '0', OPERATOR_DIR: 'lists' };
  await expect(serve({ environment, lan: false }, 'dist')).rejects.toThrow('"OPERATOR_DIRECTORY"?');
});
