// Implements `node:assert` with the package `assert` and the deep equality of comparisons.ts (see
// polyfills.ts).
import assert from 'assert/build/assert.js';

// In today's Node, unlike in the package, NaN is loosely equal to itself.
for (const name of ['equal', 'notEqual'] as const) {
  const [loose, strict] = [assert[name], assert.strict[name]] as ((...args: unknown[]) => void)[];
  assert[name] = (...args: unknown[]) => (Object.is(args[0], args[1]) ? strict : loose)!(...args);
}

export default assert;
