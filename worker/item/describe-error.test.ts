import { expect, test } from 'vitest';
import { generatedCodeRefusal } from '../../web/data/values/allowed-globals.ts';
import { describeThrown } from './describe-error.ts';

test.each([
  "Evaluating a string as JavaScript violates the following Content Security Policy directive because 'unsafe-eval' is not an allowed source of script.\n",
  "Refused to evaluate a string as JavaScript because 'unsafe-eval' is not an allowed source of script.\n",
  'call to Function() blocked by CSP',
])("a browser's refusal to generate code is replaced by the remedy: %#", (message) => {
  const stack = `EvalError: ${message}\n    at blob:a:1:2`;
  expect(describeThrown({ name: 'EvalError', message, stack }, 0, 'blob:a')).toMatchObject({
    message: generatedCodeRefusal,
    stack: `EvalError: ${generatedCodeRefusal}\n    at code:1:2`,
  });
});
