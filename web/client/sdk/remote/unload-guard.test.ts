import { expect, test, vi } from 'vitest';
import type { SoleCopies } from './sole-copies.ts';
import { guardUnload } from './unload-guard.ts';

test('a page that has the only copy asks before it is left, and warns when it disconnects', () => {
  const warn = vi.spyOn(console, 'warn').mockImplementationOnce(() => undefined);
  const page = new EventTarget();
  const mayLeave = () => page.dispatchEvent(new Event('beforeunload', { cancelable: true }));
  const jobs: string[] = [];
  const end = guardUnload(page, { ids: { jobs, files: [] } } as unknown as SoleCopies);
  expect(mayLeave()).toBe(true);
  jobs.push('abc');
  expect(mayLeave()).toBe(false);
  end();
  expect(warn).toHaveBeenCalledWith(expect.stringContaining('only this browser had job abc'));
  expect(mayLeave()).toBe(true);
});
