import { expect, test } from 'vitest';
import { isApprovable, type Code } from './code-policy.ts';

const plain: Code = { codeHash: 'a'.repeat(64), runtime: 'js', shared: [{ role: 'data' }] };

test.each<Partial<Code>>([
  { runtime: 'python' },
  { runtime: 'wasi' },
  { shared: [{ role: 'package' }] },
  { comparator: 'export default () => true' },
  { layers: [{ kind: 'module', path: 'layer.js' }] },
])('an approved hash does not cover %j', (more) => {
  expect([isApprovable(plain), isApprovable({ ...plain, ...more })]).toEqual([true, false]);
});
