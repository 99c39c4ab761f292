import { expect, test, vi } from 'vitest';
import type { NodeNet } from '../../client/node/connect.ts';
import { identityIdIn } from '../../client/node/identity-file.ts';
import { watchDueRenewals, type DueJob } from '../../client/node/store/due-renewals.ts';
import { hostOf } from '../../client/sdk/testing/lull-of.ts';
import { TestNetwork } from '../../client/sdk/testing/test-network.ts';
import { TestTerminal } from '../testing/test-terminal.ts';
import { extendOwnJobs } from './extend-own-jobs.ts';

const dayMs = 86_400_000;

test('a store reports a running job that nears its date, unless that date was chosen', async () => {
  const net = await TestNetwork.open('due', { groups: 1, size: 1 });
  const store = await net.join('store', false, { profileRole: 'store' });
  const job = await net.map(3);
  await net.map(3, { expiresAt: new Date(net.clock.wall() + 14 * dayMs) });
  await net.clock.advance(10_000);
  await net.kill([net.tabs[0]!]);
  const check = async (days: number) => {
    net.clock.skip(days * dayMs);
    const due: DueJob[] = [];
    watchDueRenewals(hostOf(net, store), (jobs) => due.push(...jobs));
    await net.clock.advance(61_000);
    return due;
  };
  expect(await check(6)).toEqual([]);
  expect(await check(2)).toEqual([{ id: job.id, submitter: job.submitter }]);
});

test('the command connects only for jobs of its own identity, and survives a failure', async () => {
  const extended: string[] = [];
  const find = async (id: string) => {
    if (id === 'lost') throw new Error('Not found.');
    return { extend: async () => extended.push(id) };
  };
  const close = vi.fn<() => void>();
  const connect = vi.fn<() => Promise<NodeNet>>(async () => ({ find, close }) as never);
  const { env } = await TestTerminal.open(connect, { identity: 'ab'.repeat(32) });
  const identity = (await identityIdIn(env['LULL_IDENTITY']!))!;
  const write = vi.fn<(text: string) => void>();
  const context = {
    connect,
    env,
    signal: new AbortController().signal,
    stderr: { write } as never,
  };
  const foreign = { id: 'foreign', submitter: 'a stranger' };
  await extendOwnJobs('', [foreign], context);
  expect(connect).not.toHaveBeenCalled();
  const own = ['lost', 'own'].map((id) => ({ id, submitter: identity }));
  await extendOwnJobs('', [foreign, ...own], context);
  expect(extended).toEqual(['own']);
  expect(write).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('Not found.'));
  expect(close).toHaveBeenCalledOnce();
});
