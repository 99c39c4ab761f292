// Needs redis-server on the PATH.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import { ownAddress } from '../../e2e/harness/own-address.ts';
import { redisBroker } from './redis-broker.ts';
import { join, testPeer } from '../testing/client.ts';
import { serverUnderTest } from '../testing/server-under-test.ts';

test('servers notice a Redis that is connected but silent, keep each other’s tabs, and resynchronize when it responds again', async () => {
  const port = 16_380;
  const redis = spawn(
    'redis-server',
    ['--port', String(port), '--bind', ownAddress, '--save', ''],
    { stdio: 'ignore' },
  );
  onTestFinished(() => void redis.kill('SIGKILL'));
  await once(redis, 'spawn');
  const start = async () => {
    const server = await serverUnderTest(
      {},
      { broker: redisBroker(`redis://${ownAddress}:${port}`) },
    );
    onTestFinished(() => server.close());
    return server;
  };
  const [one, two] = await Promise.all([start(), start()]);
  const metric = (name: string) =>
    expect.poll(() => Promise.all([one.metric(name), two.metric(name)]), { interval: 200 });
  await join(one.wsUrl, testPeer());
  await metric('lull_peers').toEqual([1, 1]);

  redis.kill('SIGSTOP');
  await metric('lull_broker_up').toEqual([0, 0]);
  expect(one.reports.at(-1)).toContain('no response for 6 s');
  await join(two.wsUrl, testPeer());
  await metric('lull_peers').toEqual([1, 2]);

  redis.kill('SIGCONT');
  await metric('lull_broker_up').toEqual([1, 1]);
  await metric('lull_peers').toEqual([2, 2]);
  expect([...one.reports, ...two.reports].join()).not.toContain('has stopped');
});
