// Measures how long the results table takes to sort and filter 200 000 rows, and the page's longest
// task while it reads, sorts, filters, plots and downloads them.
import type { Page } from 'playwright';
import { donate, Profile, waitForMembers } from '../harness/profile.ts';
import type { Server } from '../harness/server.ts';
import { longest, traced } from './main-thread-trace.ts';

const items = 200_000;
const responseMsMax = 2_000;
const taskMsMax = 200;
const waitMsMax = 240_000;

const code = `export default (n) => {
  const hash = Math.imul(n + 1, 2654435761) >>> 0;
  return { score: hash / 2 ** 32, name: 'sample ' + hash.toString(36), id: BigInt(hash) ** 3n, even: hash % 2 === 0 };
};`;

export async function resultsTable(server: Server): Promise<void> {
  const [profile, donor] = [await Profile.open(), await Profile.open()];
  try {
    await donate(await donor.tab(server.url));
    const page = await profile.tab(server.url);
    page.setDefaultTimeout(waitMsMax);
    await waitForMembers(page, 2);
    await page.evaluate(
      async (options) => {
        const job = await globalThis.lull.submit(options);
        await job.done;
        history.pushState(null, '', `/jobs/${job.id}`);
        dispatchEvent(new PopStateEvent('popstate'));
      },
      { name: 'Many rows', code, inputs: { range: [0, items] as [number, number] } },
    );
    await measureSteps(profile, page);
  } finally {
    await Promise.allSettled([profile, donor].map((each) => each.close()));
  }
}

async function measureSteps(profile: Profile, page: Page): Promise<void> {
  const measure = async (name: string, act: () => Promise<unknown>, msMax = Infinity) => {
    const stop = await traced(profile);
    const begunAt = performance.now();
    await act();
    const ms = performance.now() - begunAt;
    const tasks = await stop();
    const [byClock, byProcessor] = [longest(tasks, 'dur'), longest(tasks, 'tdur')];
    const processorMs = tasks.reduce((sum, { tdur = 0 }) => sum + tdur / 1_000, 0);
    console.log(
      `${ms < msMax && byClock < taskMsMax ? 'met    ' : 'NOT met'}  ${name}, ${items.toLocaleString('en')} rows: ${ms.toFixed(0)} ms (${processorMs.toFixed(0)} ms of the processor); ` +
        `longest task ${byClock.toFixed(0)} ms by the clock, ${byProcessor.toFixed(0)} ms of the processor; targets ${msMax === Infinity ? '' : `${msMax} ms, `}${taskMsMax} ms a task`,
    );
  };
  const press = (name: string) => page.getByRole('button', { name, exact: true }).click();
  // Polling by frames adds less delay than a locator's retries do.
  const settled = () =>
    page.waitForFunction(() => document.querySelector('.rows-view [aria-busy=false]') !== null);
  const sort = (column: string) => () => press(column).then(settled);
  const fill = (label: string, text: string) => () =>
    page.getByLabel(label, { exact: true }).fill(text).then(settled);
  const download = (button: string) => () =>
    Promise.all([page.waitForEvent('download'), press(button)]);
  const show = (name: string, figure: RegExp) => async () => {
    await page.getByRole('tab', { name }).click();
    await page.getByRole('img', { name: figure }).waitFor();
  };

  await page.getByRole('button', { name: 'score' }).waitFor();
  await measure('reading the results, and the first sort', sort('Took'));
  await measure('sorting by a number', sort('score'), responseMsMax);
  await measure('sorting by a big integer', sort('id'), responseMsMax);
  await measure('sorting by a text', sort('name'), responseMsMax);
  await measure('searching the sorted rows', fill('Search the results', 'sample'), responseMsMax);
  await press('Add condition');
  await measure('filtering them by a range', fill('From', '0.25'), responseMsMax);
  await measure('downloading those as CSV', download('Download these rows as CSV'));
  await press('Clear the filter');
  await measure('downloading CSV', download('Download CSV'));
  await measure('downloading JSON', download('Download JSON'));
  await page.getByText('More', { exact: true }).click();
  await measure('downloading XLSX', download('Download XLSX'));
  await page.keyboard.press('Escape');
  await measure('drawing the histogram', show('Histogram', /^Histogram of score/));
  await measure('drawing the plot', show('Plot', /^score by item/));
}
