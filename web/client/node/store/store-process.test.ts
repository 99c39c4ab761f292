import { expect, test } from 'vitest';
import { withoutWriteErrors } from './store-process.ts';

test("a store's output is passed on without LMDB's own reports of failed writes", () => {
  const report = 'Write error: No space left on device position 3473408, size 8192';
  expect(withoutWriteErrors(`${report}${report}Warning: size 3\n${report}`)).toBe(
    'Warning: size 3\n',
  );
});
