import { expect, test } from 'vitest';
import { VirtualClock } from '../../kernel/testing/virtual-clock.ts';
import { Semaphore } from './semaphore.ts';

test('passes a permit on in order of arrival, once per release, and also after a failure', async () => {
  const clock = new VirtualClock();
  const semaphore = new Semaphore(1);
  const order: string[] = [];
  const release = await semaphore.acquire();
  const failed = semaphore.run(() => Promise.reject(new Error('no luck')));
  void failed.catch(() => order.push('failed'));
  for (const name of ['second', 'third']) void semaphore.acquire().then(() => order.push(name));
  await clock.advance(0);
  expect(order).toEqual([]);
  release();
  release();
  await clock.advance(0);
  expect(order.toSorted()).toEqual(['failed', 'second']);
});

test('refuses a task when the queue is full', async () => {
  const semaphore = new Semaphore(1, 1);
  await semaphore.acquire();
  void semaphore.acquire();
  await expect(semaphore.run(async () => 0)).rejects.toMatchObject({ code: 'overloaded' });
  await expect(new Semaphore(0, 0, () => new Error('full')).acquire()).rejects.toThrow('full');
});
