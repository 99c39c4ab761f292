import { expect, test } from 'vitest';
import { VirtualClock } from '../../kernel/testing/virtual-clock.ts';
import { EngineHealth, engineRetryMs } from './engine-health.ts';

const python = { runtime: 'python' } as const;
const error = { index: 0, name: 'CompileError', message: 'Invalid module.', stack: '' };
const engineFailed = { type: 'failed', error, isEngine: true } as const;

test('a runtime whose engine does not start is refused for a while, and no other', async () => {
  const clock = new VirtualClock();
  const health = new EngineHealth(clock);
  expect(health.review(python, engineFailed)).toMatchObject({ isEngine: true });
  expect(health.refusalOf('python')).toMatchObject({
    fault: { code: 'not-found', message: expect.stringContaining('Invalid module.') },
  });
  expect(health.refusalOf('js')).toBeUndefined();
  await clock.advance(engineRetryMs);
  expect(health.refusalOf('python')).toBeUndefined();
});

test('no job can turn a runtime off: not by its code or its memory limit, nor once it has run', () => {
  const health = new EngineHealth(new VirtualClock());
  const jobFailed = { type: 'failed', error } as const;
  expect(health.review(python, jobFailed)).toEqual(jobFailed);
  expect(health.review({ ...python, memoryMiB: 1 }, engineFailed)).toEqual(jobFailed);
  health.review(python, { type: 'ready' });
  expect(health.review(python, engineFailed)).toEqual(jobFailed);
  expect(health.refusalOf('python')).toBeUndefined();
});
