// Runs before each file of unit tests: a test that fails prints what its schedulers decided last.
import { afterEach } from 'vitest';
import { takeDecisions } from './decision-trail.ts';

afterEach(({ task }) => {
  const decisions = takeDecisions();
  if (task.result?.state === 'fail' && decisions.length > 0)
    console.error(['The latest scheduling decisions:', ...decisions].join('\n  '));
});
