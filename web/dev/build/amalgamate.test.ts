import { expect, test } from 'vitest';
import { amalgamate } from './amalgamate.ts';

test("lull.map does not hide the built-in map from the single file's other code", () => {
  const source = amalgamate('lull');
  expect(source).toContain('\nimport builtins\n');
  expect(source).toContain('\ndef map(');
  expect(source.match(/(?<!def)[ (*[]map\(.*/g)).toBeNull();
});
