// A job's lifecycle in separate browsers: submission through the form, killed donors, a departing
// submitter and a server crash.
import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import type { Locator } from '@playwright/test';
import {
  busyCode,
  collectJobResults,
  waitForCommitted,
  expect,
  waitUntilClosable,
  openCluster,
  submitRange,
  test,
  waitingCode,
  type Cluster,
  type Peer,
} from './harness/cluster.ts';
import { donate, waitForMembers } from './harness/profile.ts';
import { storedEvents } from './harness/stored-events.ts';
import { plainCounts } from './harness/word-counts.ts';
import type { WordCounts } from '../web/samples/word-count.ts';

test.use({ browsers: 'shared' });

/** Builds trees from sequences; compiled by the build. */
const sampleProgram = fileURLToPath(new URL('../dist/site/samples/nj.wasm', import.meta.url));
const text = fileURLToPath(new URL('../public/samples/genesis-to-samuel.txt', import.meta.url));

const doubles = (items: number) =>
  Array.from({ length: items }, (_, index) => ({ index, value: index * 2 }));

// These tests share one group, and each leaves it unchanged.
test.describe('three donors and a submitter', { tag: '@quick' }, () => {
  let cluster: Cluster;
  let close: () => Promise<void>;
  let submitter: Peer;
  /** The first has its own browser, so that it can be killed. */
  let donors: readonly Peer[];

  test.beforeAll(async () => {
    ({ cluster, close } = await openCluster({}, 'shared'));
    ({ submitter, donors } = await cluster.donorsAndSubmitter(3, { submitter: true, donors: 1 }));
  });
  test.afterAll(() => close());

  test('a word count over 1 MB, submitted through the form, runs in three other browsers and equals a plain count', async () => {
    const { page } = submitter;
    await page.getByRole('link', { name: 'Jobs', exact: true }).click();
    await page
      .getByRole('link', { name: 'New job' })
      .or(page.getByRole('button', { name: 'New job' }))
      .first()
      .click();
    await page.getByRole('button', { name: /^Word count/ }).click();
    await page.getByLabel('Name').fill('Words of a long text');
    await page.getByLabel('Input file').setInputFiles(text);
    await page.getByRole('button', { name: 'Submit job' }).click();
    await expect(page.getByText('You can close this tab')).toBeVisible();

    // The progress bar shows several intermediate values, and disappears when the job is done.
    const bar = page.getByRole('progressbar', { name: 'Items done' });
    const seen = new Set<string>();
    await expect(async () => {
      for (const each of await bar.all())
        seen.add(
          (await each.getAttribute('aria-valuenow', { timeout: 50 }).catch(() => null)) ?? '',
        );
      await expect(page.getByRole('status').filter({ hasText: 'done' }).first()).toBeVisible({
        timeout: 50,
      });
    }).toPass({ timeout: 120_000, intervals: [50] });
    console.log(`the bar was seen at ${seen.size} places`);
    expect(seen.size).toBeGreaterThan(2);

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
    expect(answer.progress.committed).toBe(answer.progress.items);
    // The submitter computed nothing: others ran the job, and the page names them.
    const names = await Promise.all(
      donors.map(({ page: donor }) => donor.evaluate(() => globalThis.lull.self.name)),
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

  test('JavaScript, Python and a program are submitted with the keyboard alone', async () => {
    const { page } = submitter;
    /**
     * In the editor, Tab indents unless Escape precedes it. The first Escape only closes the
     * completions.
     */
    const tabTo = async (field: Locator) => {
      for (let tabs = 0; tabs < 80; tabs++) {
        if (
          await field.evaluate(
            (element) => element === (element.getRootNode() as Document).activeElement,
          )
        )
          return;
        for (const key of ['Escape', 'Escape', 'Tab']) await page.keyboard.press(key);
      }
      throw new Error(`Tab does not lead to ${String(field)}`);
    };
    const write = async (label: string, text: string) => {
      await tabTo(page.getByLabel(label, { exact: true }));
      await page.keyboard.press('ControlOrMeta+a');
      await page.keyboard.type(text);
    };
    /** The button opens the browser's native file dialog. */
    const choose = async (
      button: string,
      files: string,
      file: Parameters<Locator['setInputFiles']>[0],
    ) => {
      await tabTo(page.getByRole('button', { name: button }));
      await page.getByLabel(files, { exact: true }).setInputFiles(file);
    };
    const submit = async (runtime: string, input: string, fill: () => Promise<void>) => {
      await page.evaluate(() => {
        history.pushState(null, '', '/jobs/new');
        dispatchEvent(new PopStateEvent('popstate'));
      });
      await write('Name', `With keys: ${runtime}`);
      await tabTo(page.getByRole('radio', { checked: true }));
      while (!(await page.getByRole('radio', { name: runtime }).isChecked()))
        await page.keyboard.press('ArrowRight');
      await fill();
      await write('Input', input);
      await tabTo(page.getByRole('button', { name: 'Submit job' }));
      await page.keyboard.press('Enter');
      await page.waitForURL(/\/jobs\/[0-9a-f]{64}$/);
      await expect(page.getByRole('heading', { name: `With keys: ${runtime}` })).toBeVisible();
      return page.getByRole('table', { name: 'Results' });
    };

    const lengths = await submit('JavaScript', 'one\nthree', () =>
      write('Code', 'export default (line) => line.length * 111'),
    );
    await expect(lengths).toContainText('555', { timeout: 60_000 });

    const words = await submit('Python', 'one\nthree', () =>
      write('Code', 'def run(item, task): return item.title() * 2'),
    );
    await expect(words).toContainText('ThreeThree', { timeout: 60_000 });

    // A tree of four sequences, from a bootstrap sample of their columns. The item is the seed.
    const trees = await submit('Program', '1\n2', async () => {
      await choose('Choose a program', 'Programs', sampleProgram);
      await write('Command line', 'nj --bootstrap {} seqs.fa');
      await tabTo(page.locator('summary', { hasText: 'Shared files' }));
      await page.keyboard.press('Enter');
      const sequences = ['ACGTACGTAC', 'ACGTACGAAC', 'TCGAACGAAC', 'TCGAACGTTC']
        .map((bases, n) => `>s${n}\n${bases}\n`)
        .join('');
      await choose('Choose files', 'Shared files', {
        name: 'seqs.fa',
        mimeType: '',
        buffer: Buffer.from(sequences),
      });
    });
    await expect(trees).toContainText(/\(.*s3.*\);/, { timeout: 60_000 });
  });

  test("every item reads the job's shared files: a text, and a range of a file too large to send at once", async () => {
    const answer = await submitter.page.evaluate(async () => {
      const large = new Uint8Array(9_000_000).map((_, i) => i % 251);
      const job = globalThis.lull.map(
        async (n: number, task) => {
          const names = (await task.text('names.csv')).split('\n');
          const whole = await task.read('data/large.bin');
          const piece = await task.read('data/large.bin', 8_000_000 + n, 8_000_002 + n);
          const missing = await task.text('nothing').catch((error: Error) => error.message);
          return [names[n], whole.length, whole[8_000_000 + n], [...piece], missing];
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

  test('a job completes with every item once when a donor is killed', async () => {
    const donor = donors[0]!;
    const items = 400;
    const job = await submitRange(submitter.page, 'Survives a crash', waitingCode(30), items);
    await waitForCommitted(submitter.page, job, 40);
    await donor.profile.kill();
    const killedAt = Date.now();
    const { state, results } = await collectJobResults(submitter.page, job);
    console.log(`ended ${((Date.now() - killedAt) / 1000).toFixed(1)} s after the kill`);
    expect(state).toBe('done');
    expect(
      results.map(({ index, ...rest }) => ({
        index,
        value: 'value' in rest ? rest.value : 'failed',
      })),
    ).toEqual(doubles(items));
    await donor.profile.reopen();
    donor.page = await donor.profile.tab(cluster.server.url);
    await donate(donor.page);
  });

  test('a reloaded tab rejoins its group with the same store', async () => {
    const { page } = donors[1]!;
    const mine = () => page.evaluate(() => globalThis.lull.peers().find((peer) => peer.self)!);
    const before = await mine();
    const groupBefore = await page.evaluate(() => globalThis.lull.self.group);
    await page.reload();
    await page.evaluate(() => globalThis.lull.ready);
    await waitForMembers(page, 4);
    const after = await mine();
    expect(after.store).toBe(before.store);
    expect(after.store).not.toBeNull();
    expect(after.identity).toBe(before.identity);
    expect(after.peer).not.toBe(before.peer);
    expect(await page.evaluate(() => globalThis.lull.self.group)).toBe(groupBefore);
    await submitter.page.waitForFunction(
      (peer) => globalThis.lull.peers().some((member) => member.peer === peer),
      after.peer,
    );
  });

  test('a job continues after its submitter leaves, and the submitter collects it on return', async () => {
    const items = 240;
    const job = await submitRange(submitter.page, 'Left alone', waitingCode(30), items);
    await waitUntilClosable(submitter.page, job);
    await submitter.profile.kill();
    const { page } = donors[1]!;
    await waitForCommitted(page, job, items);
    await submitter.profile.reopen();
    const again = (submitter.page = await submitter.profile.tab(
      `${cluster.server.url}/jobs/${job}`,
    ));
    const { state, results } = await collectJobResults(again, job);
    expect(state).toBe('done');
    expect(results.map((result) => ('value' in result ? result.value : 'failed'))).toEqual(
      doubles(items).map(({ value }) => value),
    );
    await expect(again.getByRole('status').filter({ hasText: 'done' }).first()).toBeVisible();
  });

  test('a job continues through a restart of the signaling server, and a new tab joins afterwards', async () => {
    const items = 500;
    const job = await submitRange(submitter.page, 'Without a server', waitingCode(30), items);
    await waitForCommitted(submitter.page, job, 40);
    await cluster.server.kill();
    const atKill = await submitter.page.evaluate(
      (id) => globalThis.lull.job(id)!.progress.committed,
      job,
    );
    await waitForCommitted(submitter.page, job, Math.min(items, atKill + 150));
    await cluster.server.restart();
    const { state, results } = await collectJobResults(submitter.page, job);
    expect(state).toBe('done');
    expect(results.map((result) => ('value' in result ? result.value : 'failed'))).toEqual(
      doubles(items).map(({ value }) => value),
    );
    const late = await cluster.join();
    await waitForMembers(late.page, 5, 40_000);
  });
});

test('cancelling warns that the results last only as long as the tab, and they are gone afterwards', async ({
  cluster,
}) => {
  const { submitter } = await cluster.donorsAndSubmitter(1);
  const { page } = submitter;
  const job = await submitRange(page, 'Called off', waitingCode(50), 2_000);
  await page.goto(`${cluster.server.url}/jobs/${job}`);
  await waitForCommitted(page, job, 5);
  await page.getByRole('button', { name: 'Cancel' }).click();
  await expect(page.getByText('Download them before you leave or reload the page.')).toBeVisible();
  // The other events are deleted in the background, and a reload would abort that. Only the
  // cancellation stays.
  await expect.poll(() => storedEvents(page)).toBe(1);
  await page.reload();
  await expect(page.getByText('and no results are kept.')).toBeVisible();
  await expect(page.getByText('The results of a cancelled job are deleted.')).toBeVisible();
});

test(
  'typing in a donating tab stops its workers within 100 ms; they resume after the quiet time',
  { tag: '@alone' },
  async ({ cluster }) => {
    const donor = await cluster.join('/', { browser: 'own' });
    const submitter = await cluster.join('/', { browser: 'own' });
    await donate(donor.page, { cores: 2, idleAfterSeconds: 1, whenBusy: 'yield' });
    await waitForMembers(submitter.page, 2);
    const items = 100_000;
    const job = await submitRange(submitter.page, 'Polite', busyCode(10), items);
    const { page } = donor;
    const tookMs: number[] = [];
    for (let round = 0; tookMs.length < 5 && round < 20; round++) {
      // Wait until items are really being computed: a sandbox that is still opening holds no
      // untrusted code yet.
      await page.waitForFunction(
        () => {
          const computing = globalThis.lull
            .metrics()
            .running.filter((run) => run.phase === 'running');
          return computing.length > 0 && computing.every((run) => run.finished > 0);
        },
        undefined,
        { timeout: 30_000 },
      );
      const running = await page.evaluate(() => {
        // Removing a frame terminates its Worker. That happens too fast for a key listener of this
        // test to start timing, so removals are observed in advance and measured from the key
        // event's timestamp.
        const times = { pressed: 0, removed: [] as number[] };
        Object.assign(globalThis, { times });
        window.addEventListener('keydown', (event) => (times.pressed ||= event.timeStamp), {
          capture: true,
          once: true,
        });
        new MutationObserver((records) => {
          for (const node of records.flatMap((record) => [...record.removedNodes]))
            if (node instanceof HTMLIFrameElement) times.removed.push(performance.now());
        }).observe(document, { childList: true, subtree: true });
        return globalThis.lull.metrics().running.filter((run) => run.phase === 'running').length;
      });
      await page.keyboard.press('a');
      await page.waitForFunction(
        () => !globalThis.lull.metrics().running.some((run) => run.phase === 'running'),
      );
      const { pressed, removed } = await page.evaluate(
        () => (globalThis as unknown as { times: { pressed: number; removed: number[] } }).times,
      );
      const after = removed.filter((at) => at >= pressed);
      // The work may have ended just before the key press, by finishing or by yielding to another
      // program. Then there was nothing to stop.
      const left = running - (removed.length - after.length);
      if (left <= 0 && after.length === 0) continue;
      expect(after.length).toBeGreaterThanOrEqual(left);
      tookMs.push(Math.max(...after) - pressed);
    }
    expect(tookMs).toHaveLength(5);
    console.log(`input to workers gone: ${tookMs.map((ms) => `${ms.toFixed(1)} ms`).join(', ')}`);
    expect(Math.max(...tookMs)).toBeLessThan(100);
    await page.waitForFunction(
      () => globalThis.lull.metrics().running.some((run) => run.phase === 'running'),
      undefined,
      {
        timeout: 30_000,
      },
    );
    await submitter.page.evaluate((id) => globalThis.lull.job(id)!.cancel(), job);
  },
);
