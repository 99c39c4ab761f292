import { spawnSync } from 'node:child_process';
import { expect, test, vi } from 'vitest';
import { assert } from './assert.ts';
import { VirtualClock } from '../kernel/testing/virtual-clock.ts';

/** In another process, because a failure would fail this test run. */
function assertAndCatch(condition: boolean) {
  const script = `let firstFailure; try { (${String(assert)})(${condition}, 'it holds'); } catch { console.log('caught'); }`;
  return spawnSync(process.execPath, ['--eval', script], { encoding: 'utf8' });
}

test('an assertion that holds does nothing', () => {
  expect(assertAndCatch(true)).toMatchObject({ status: 0, stdout: '' });
});

test('a failed assertion throws, and fails the process even if it is caught', () => {
  const { status, stdout, stderr } = assertAndCatch(false);
  expect({ status, stdout }).toEqual({ status: 1, stdout: 'caught\n' });
  expect(stderr).toContain('Assertion failed: it holds');
});

test('a failed assertion stops a virtual clock even if it is caught', async () => {
  const clock = new VirtualClock();
  clock.after(10, () => {
    const reject = vi.spyOn(Promise, 'reject').mockReturnValueOnce(Promise.resolve());
    expect(() => assert(false, 'it holds')).toThrow('it holds');
    reject.mockRestore();
  });
  await expect(clock.advance(20)).rejects.toThrow('Assertion failed: it holds');
});
