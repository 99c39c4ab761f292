// A job's lifecycle in separate profiles: submission through the form, a reload and a server crash.
import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import {
  waitForCommitted,
  expect,
  extendRange,
  finishRange,
  sharedGroup,
  submitOpenRange,
  test,
  waitingCode,
} from '../../harness/cluster.ts';
import { waitForMembers } from '../../harness/profile.ts';
import { expectWordBars } from '../../harness/word-bars.ts';
import { plainCounts } from '../../harness/word-counts.ts';
import type { WordCounts } from '../../../web/dashboard/samples/word-count.ts';

const text = fileURLToPath(
  new URL('../../../public/samples/genesis-to-samuel.txt', import.meta.url),
);

test.describe('two donors and a submitter', { tag: '@quick' }, () => {
  const group = sharedGroup(2, { headless: false });

  test('a word count over 1 MB, submitted through the form, runs in other browsers and equals a plain count', async () => {
    const { page } = group.submitter;
    await page.getByRole('link', { name: 'Jobs', exact: true }).click();
    await page
      .getByRole('link', { name: 'New job' })
      .or(page.getByRole('button', { name: 'New job' }))
      .first()
      .click();
    await page.getByRole('button', { name: /^Word count/ }).click();
    await page.getByLabel('Name').fill('Words of a long text');
    await page.getByLabel('Input file').setInputFiles(text);
    const pressOnDonors = (name: string) =>
      Promise.all(group.donors.map((donor) => donor.page.getByRole('button', { name }).click()));
    // The hint disappears when the job ends, which may be before its page has loaded.
    await pressOnDonors('Pause for an hour');
    await page.getByRole('button', { name: 'Submit job' }).click();
    await expect(page.getByText('You can close this tab')).toBeVisible();
    await pressOnDonors('Resume now');

    await expect(page.getByRole('status').filter({ hasText: 'done' }).first()).toBeVisible({
      timeout: 120_000,
    });

    const answer = await page.evaluate(async () => {
      const [job] = globalThis.lull.jobs();
      return {
        counts: (await job!.reduced()) as WordCounts,
        contributors: (await job!.overview()).contributors,
        progress: job!.progress,
      };
    });
    const plain = plainCounts(await readFile(text, 'utf8'));
    expect(Object.fromEntries(answer.counts.words)).toEqual(Object.fromEntries(plain.words));
    expect(answer.counts.distinctPhrases).toBe(plain.phrases.size);
    for (const [phrase, times] of answer.counts.phrases)
      expect(plain.phrases.get(phrase)).toBe(times);
    await expectWordBars(page, await readFile(text, 'utf8'));
    expect(answer.progress.committed).toBe(answer.progress.items);
    // The submitter computed nothing: others ran the job, and the page names them.
    const names = await Promise.all(
      group.donors.map(({ page: donor }) => donor.evaluate(() => globalThis.lull.self.name)),
    );
    expect(answer.contributors.length).toBeGreaterThan(0);
    for (const { name } of answer.contributors) {
      expect(names).toContain(name);
      await expect(page.getByText(name).first()).toBeVisible();
    }
    const timeline = page.getByRole('region', { name: 'Timeline' });
    await expect(timeline).toContainText(/× speed-up \d/);
    await timeline
      .getByRole('application', { name: `Work of ${answer.contributors.length} donor` })
      .press('ArrowRight');
    await expect(timeline).toContainText(/items? from item \d/);
    console.log(
      `who ran what: ${answer.contributors.map(({ name, items }) => `${name} ${items}`).join(', ')}`,
    );

    const download = page.waitForEvent('download');
    await page.getByRole('button', { name: 'Download JSON' }).click();
    const saved = JSON.parse(await readFile((await (await download).path())!, 'utf8')) as {
      results: unknown[];
      reduced: WordCounts;
    };
    expect(saved.results).toHaveLength(answer.progress.items);
    expect(saved.reduced.words).toEqual(answer.counts.words);
  });

  test("every item reads the job's shared files: a text, and a range of a file too large to send at once", async () => {
    const answer = await group.submitter.page.evaluate(async () => {
      const large = new Uint8Array(9_000_000).map((_, i) => i % 251);
      const job = globalThis.lull.map(
        async (n: number, task) => {
          const names = (await task.text('names.csv')).split('\n');
          const whole = await task.read('data/large.bin');
          const chunk = await task.read('data/large.bin', 8_000_000 + n, 8_000_002 + n);
          const missing = await task.text('nothing').catch((error: Error) => error.message);
          return [names[n], whole.length, whole[8_000_000 + n], [...chunk], missing];
        },
        [0, 1, 2],
        {
          name: 'shared files',
          shared: { 'names.csv': 'ada\ngrace\nradia', 'data/large.bin': large },
        },
      );
      return job.values();
    });
    const of = (n: number) => (8_000_000 + n) % 251;
    const missing = 'The job has no shared file "nothing": it has "names.csv", "data/large.bin".';
    expect(answer).toEqual(
      ['ada', 'grace', 'radia'].map((name, n) => [
        name,
        9_000_000,
        of(n),
        [of(n), of(n + 1)],
        missing,
      ]),
    );
  });

  test('a reloaded tab rejoins its group with the same store', async () => {
    const { page } = group.donors[1]!;
    const mine = () => page.evaluate(() => globalThis.lull.peers().find((peer) => peer.self)!);
    const before = await mine();
    const groupBefore = await page.evaluate(() => globalThis.lull.self.group);
    await page.reload();
    await page.evaluate(() => globalThis.lull.ready);
    await waitForMembers(page, 3);
    const after = await mine();
    expect(after.store).toBe(before.store);
    expect(after.store).not.toBeNull();
    expect(after.identity).toBe(before.identity);
    expect(after.peer).not.toBe(before.peer);
    expect(await page.evaluate(() => globalThis.lull.self.group)).toBe(groupBefore);
    await group.submitter.page.waitForFunction(
      (peer) => globalThis.lull.peers().some((member) => member.peer === peer),
      after.peer,
    );
  });

  test('a job continues while the signaling server is down, and a new tab joins once it is back', async () => {
    const {
      cluster,
      submitter: { page },
    } = group;
    const job = await submitOpenRange(page, 'Without a server', waitingCode(10), 50);
    await waitForCommitted(page, job, 50);
    await cluster.server.kill();
    await waitForCommitted(page, job, await extendRange(page, job, 100));
    await cluster.server.restart();
    await finishRange(page, job);
    await waitForMembers((await cluster.join()).page, 4);
  });
});
