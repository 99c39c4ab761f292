import { expect, test } from 'vitest';
import { listSandbox } from '../../kernel/testing/list-app-sandbox.ts';
import { upTo } from '../sdk/testing/hosted-app.ts';
import { RunningNetwork } from './testing/running-network.ts';

test("another site's page hosts an app, and calls beyond the concurrency limit stay in order", async () => {
  const network = await RunningNetwork.open('apps', 1, listSandbox);
  const [net, stranger] = await Promise.all(network.tabs.map((tab) => network.throughFrame(tab)));
  const app = await net!.host('first', { name: 'Counter', access: 'anybody' });
  const calls = upTo(2_000);
  expect(await Promise.all(calls.map((n) => app.call(n)))).toEqual(calls);

  const streamed: unknown[] = [];
  for await (const count of stranger!.app(app.id).stream([1, 2])) streamed.push(count);
  expect(streamed).toEqual([2_001, 2_002]);
  await expect(stranger!.app(app.id).end()).rejects.toThrow('owner');
  expect(net!.apps().map(({ name }) => name)).toEqual(['Counter']);
  await app.end();
  expect(app.info?.ended).toBe(true);
});
