import { expect, test } from 'vitest';
import type { ProgressReport } from '../sdk/remote/port-protocol.ts';
import { progressView } from '../sdk/remote/progress-view.ts';
import { hostOf } from '../sdk/testing/lull-of.ts';
import { TestNetwork, tripleIn } from '../sdk/testing/test-network.ts';
import { reportProgress } from './progress-reports.ts';

async function readerOf(net: TestNetwork, id: string) {
  const tab = await net.join('reader', false, { profileRole: 'second' });
  const reports: ProgressReport[] = [];
  const page = { isVisible: () => true, send: (report: ProgressReport) => reports.push(report) };
  reportProgress(tab.lull, hostOf(net, tab), id, page);
  const reads = (text: RegExp) =>
    net.eventually(() => text.test(progressView(reports.at(-1)).text));
  return { reports, reads };
}

test('a stranger gets only the counts of a job, until it is gone', async () => {
  const net = await TestNetwork.open('progress', { groups: 0, size: 3, script: tripleIn(2_000) });
  await net.join('owner', false);
  await net.join('donor', true);
  const job = await net.map(12);
  const { reports, reads } = await readerOf(net, job.id);
  await reads(/ [1-9] of 12 items done · .* left/);
  await reads(/12 of 12 items done · finished/);
  expect(Object.keys(reports.at(-1)!).join()).toBe('t,state,done,failed,items,etaSeconds');
  await net.settle(job.delete());
  await reads(/This job is gone/);
});

test('an unknown job is told from a network in which nobody is online', async () => {
  const net = await TestNetwork.open('absent', { groups: 0, size: 2 });
  const other = await net.join('other', false);
  const { reports, reads } = await readerOf(net, 'ab'.repeat(32));
  await reads(/Nobody who is online has this job/);
  await net.kill([other]);
  await reads(/Nobody can be reached/);
  expect(reports.map(({ t }) => t)).not.toContain('gone');
});
