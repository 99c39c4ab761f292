import { expect, test, vi } from 'vitest';
import { spentByUncaught } from '../../web/protocol/jobs/interpreter-crash.ts';
import { ExitOnUncaught } from './exit-on-uncaught.ts';

const error = new RangeError('no such row');
const spent = { name: spentByUncaught, message: 'RangeError: no such row' };
const never = new Promise<never>(() => undefined);

test('an uncaught error fails the first item, and sends later ones to a new sandbox', async () => {
  const exit = new ExitOnUncaught();
  exit.beginItem();
  const item = exit.unlessExited(never);
  exit.report(error, 'uncaughtException');
  await expect(item).rejects.toBe(error);
  expect(() => exit.beginItem()).toThrow(expect.objectContaining(spent));
});

test('an item is not blamed for what an earlier one may have left behind', async () => {
  const exit = new ExitOnUncaught();
  exit.beginItem();
  exit.beginItem();
  exit.report(error, 'unhandledRejection');
  await expect(exit.unlessExited(never)).rejects.toEqual(spent);
});

test('a listener for exceptions also gets the rejections that have none', async () => {
  const exit = new ExitOnUncaught();
  const listener = vi.fn<() => void>();
  exit.listeners.uncaughtException.add(listener);
  exit.report(error, 'unhandledRejection');
  expect(listener).toHaveBeenCalledExactlyOnceWith(error, 'unhandledRejection');
  expect(await exit.unlessExited(Promise.resolve(1))).toBe(1);
});

test('a listener that throws has handled nothing', () => {
  const exit = new ExitOnUncaught();
  exit.listeners.unhandledRejection.add((reason) => {
    throw reason;
  });
  exit.report(error, 'unhandledRejection');
  expect(() => exit.beginItem()).toThrow(error);
});
