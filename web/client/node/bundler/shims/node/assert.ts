// `node:assert`: the package `assert`, with the deep equality of comparisons.ts (see polyfills.ts).
import assert from 'assert/build/assert.js';

// NaN has since become loosely equal to itself.
for (const name of ['equal', 'notEqual'] as const) {
  const [loose, strict] = [assert[name], assert.strict[name]] as ((...args: unknown[]) => void)[];
  assert[name] = (...args: unknown[]) => (Object.is(args[0], args[1]) ? strict : loose)!(...args);
}

export default assert;
