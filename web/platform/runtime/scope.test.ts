import { expect, test } from 'vitest';
import { VirtualClock } from '../../kernel/testing/virtual-clock.ts';
import { Scope } from './scope.ts';

function setUp() {
  const clock = new VirtualClock();
  const scope = new Scope(clock);
  const began = clock.now();
  const times: number[] = [];
  return { clock, scope, times, record: () => void times.push(scope.now() - began) };
}

test('runs a timer unless it is cancelled or the scope closes first', async () => {
  const { clock, scope, times, record } = setUp();
  scope.after(10, record);
  scope.after(20, record)();
  scope.after(40, record);
  await clock.advance(30);
  await scope.close();
  scope.after(0, record);
  await clock.advance(100);
  expect(times).toEqual([10]);
});

test('lets go of an adopted cleanup that has been called early', async () => {
  const { scope } = setUp();
  const calls: string[] = [];
  scope.adopt(() => void calls.push('early'))();
  scope.adopt(() => void calls.push('at the end'));
  await scope.close();
  expect(calls).toEqual(['early', 'at the end']);
});

test('repeats at intervals that may vary, until the scope closes', async () => {
  const { clock, scope, times, record } = setUp();
  let ms = 0;
  scope.every(() => (ms += 10), record);
  scope.every(45, record);
  await clock.advance(95);
  await scope.close();
  await clock.advance(1_000);
  expect(times).toEqual([10, 30, 45, 60, 90]);
});

test('keeps repeating after a run has thrown', async () => {
  const { clock, scope, times, record } = setUp();
  scope.every(10, () => {
    record();
    if (times.length === 1) throw new Error('no luck');
  });
  await expect(clock.advance(10)).rejects.toThrow('no luck');
  await clock.advance(10);
  expect(times).toEqual([10, 20]);
});

test('a sleep resolves to true when its time is over, and to false on closing', async () => {
  const { clock, scope } = setUp();
  const [short, long] = [scope.sleep(10), scope.sleep(20)];
  await clock.advance(10);
  await scope.close();
  expect(await Promise.all([short, long, scope.sleep(10)])).toEqual([true, false, false]);
});

test('closing calls each cleanup once, synchronously and in reverse order', async () => {
  const { scope } = setUp();
  const order: string[] = [];
  for (const name of ['first', 'second'])
    scope.defer(() => void order.push(`${name} ${scope.isClosed}`));
  void scope.close();
  expect(order).toEqual(['second true', 'first true']);
  await scope.close();
  scope.defer(() => void order.push('late'));
  expect(order).toEqual(['second true', 'first true', 'late']);
});

test('closing waits for an asynchronous cleanup', async () => {
  const { clock, scope, times, record } = setUp();
  scope.defer(() => new Promise((resolve) => void clock.after(50, resolve)));
  await clock.finish(scope.close().then(record));
  expect(times).toEqual([50]);
});

test('a cleanup that throws fails the closing, but the others still run', async () => {
  const { scope, times, record } = setUp();
  scope.defer(record);
  scope.defer(() => {
    throw new Error('no luck');
  });
  await expect(scope.close()).rejects.toThrow('no luck');
  expect(times).toEqual([0]);
});
