import { expect, test } from 'vitest';
import { TestNetwork } from '../../../client/sdk/testing/test-network.ts';
import type { JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import { scriptedSandbox, type Scripted } from '../../../kernel/testing/scripted-sandbox.ts';
import { openPage } from '../../testing/test-page.ts';
import { describeDownload, describePartial } from './partial-result-text.ts';

const drawing = '<svg xmlns="http://www.w3.org/2000/svg"></svg>';

/** The visitor does not donate, so its sandbox runs only the reduce step. */
async function visitOpenJob(step: () => Scripted, value: unknown = 1) {
  const net = await TestNetwork.open('partial result', {
    groups: 1,
    size: 3,
    script: () => ({ ms: 20, value }),
  });
  const job = await net.map(4, { reduce: 'export default best', open: true });
  await net.eventually(() => job.progress.committed === 4);
  const sandbox = scriptedSandbox(net.clock, step);
  const visitor = await net.join('visitor', false, { sandbox });
  const card = openPage(net, visitor, `/jobs/${job.id}`).part('region', 'Reduced result');
  return { net, job, visitor, sandbox, card };
}

test('a result so far is computed on request, marked, refreshed, and gone once the job is done', async () => {
  let best = 7;
  const { net, job, visitor, sandbox, card } = await visitOpenJob(() => ({
    ms: 2_000,
    value: { best, drawing },
  }));
  await card.shows(/^Result so far.*the submitter’s code/);
  expect(sandbox.opened).toEqual([]);
  await card.click('Run the reduce step here');
  await card.shows(/Partial: it covers the first 4 of 4 items so far\.best7/);
  await card.find('img');
  expect(card.text).not.toContain('Save as SVG');

  best = 8;
  await net.settle(job.append([4, 5]));
  await net.eventually(() => visitor.lull.job(job.id)?.progress.committed === 6);
  await card.click('Refresh');
  await card.shows(/Running ….*first 4 of.*best7/);
  await card.shows(/first 6 of 6 items so far\.best8/);

  await net.settle(job.close());
  await card.shows(/^Reduced result/);
  expect(card.text).not.toContain('best');
  await card.click('Run the reduce step here');
  await card.shows(/best8.*Save as SVG/);
});

test('a visitor is told of a large download, can stop the step, and sees that a cancelled job has no final result', async () => {
  const { net, job, sandbox, card } = await visitOpenJob(() => 'hang', 'x'.repeat(1_500_000));
  await card.shows(/It may download about [56](\.\d)?\sMB of results/);
  await card.click('Run the reduce step here');
  await card.eventually(() => expect(sandbox.spans).toHaveLength(1));
  await card.click('Stop');
  await card.eventually(() => expect(sandbox.alive()).toBe(0));
  await net.settle(job.cancel());
  await card.shows(
    /^Partial result.*no final result: it needs every item, and the job has stopped/,
  );
});

test('the text names the results that are left out, and what else is downloaded', () => {
  const job = { open: false, progress: { items: 90, committed: 50 } };
  expect(describePartial({ items: 6, gap: 'failed' }, job)).toBe(
    'Partial: it covers the first 6 of 90 items. It leaves out 44 later results, because item #6 has failed.',
  );
  expect(describePartial({ items: 0, gap: 'unconfirmed' }, job)).toMatch(/#0 is not confirmed yet/);
  expect(describeDownload({ runtime: 'js' } as JobManifest, 1_000)).toBe('');
  const python = { runtime: 'python', shared: [{ bytes: 2 ** 30 }] } as unknown as JobManifest;
  expect(describeDownload(python, 0)).toMatch(/GB of the job’s files and Python/);
});
