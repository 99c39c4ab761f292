// The New job page: the editor's completions, input generators, drafts and packages.
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Page } from '@playwright/test';
import { startMockRegistry, type MockRegistry } from '../../../signaling/testing/mock-registry.ts';
import { expect, test } from '../../harness/cluster.ts';
import { goTo } from '../../harness/navigation.ts';
import { donate } from '../../harness/profile.ts';

test('the editor completes and checks the task API, a generator creates the items, a clone keeps its limits, a rerun its arguments, and typed jobs form a chain', async ({
  cluster,
}) => {
  const { page } = await cluster.join('/jobs/new');
  await donate(page);
  await page.getByLabel('Name', { exact: true }).fill('Pairs');
  const code = page.getByLabel('Code', { exact: true });
  await expect(code).toHaveAttribute('contenteditable', 'true');
  await test.step('the editor follows the keys', () => typeInEditor(page));
  await code.click();
  await page.keyboard.press('ControlOrMeta+a');
  await page.keyboard.type('export default ({ a, b }, it) => it.');
  await expect(page.getByRole('option', { name: /^random/ })).toBeVisible();
  await page.keyboard.type('inde');
  await expect(page.getByRole('option', { name: /^index/ })).toBeVisible();
  await page.keyboard.press('ArrowDown');
  await page.keyboard.press('Enter');
  await page.keyboard.type('(1) + it.foo + a * b;');
  // Both are marked, and explained on hover.
  const wrong = page.locator('.cm-lintRange-error');
  await expect(wrong).toHaveCount(2);
  await wrong.last().hover();
  await expect(page.getByText('task has no foo: it has index, args')).toBeVisible();
  await code.click();
  await page.keyboard.press('ControlOrMeta+a');
  await page.keyboard.type('export default ({ a, b }, it) => it.index + a * b;');
  await expect(wrong).toHaveCount(0);

  await page.getByLabel('Input type').selectOption('Generator');
  const input = page.getByLabel('Input', { exact: true });
  await input.fill(
    'for (let a = 1; a <= args.most; a++) for (let b = 1; b <= a; b++) yield { a, b };',
  );
  await page.getByText('Arguments and reduce step').click();
  await expect(page.getByLabel('Arguments', { exact: true })).toHaveAttribute(
    'contenteditable',
    'true',
  );
  await page.getByLabel('Arguments', { exact: true }).click();
  await page.keyboard.type('{"most": 40');
  await page.getByRole('button', { name: 'Try on three items here' }).click();
  await expect(page.getByLabel('Trial run')).toContainText('#819');
  await page.getByText('Limits, priority, retention').click();
  const limits = [
    page.getByLabel('Item timeout'),
    page.getByLabel('Memory'),
    page.getByLabel('Priority'),
    page.getByLabel('Retention'),
    page.getByLabel('Seed'),
  ];
  for (const [at, value] of ['0', '512', '5', '30', '42'].entries()) await limits[at]!.fill(value);
  await page.getByRole('button', { name: 'Submit job' }).click();
  await expect(limits[0]!).toBeFocused();
  await expect(
    page.getByText('The item timeout must be a positive number of minutes'),
  ).toBeVisible();
  await limits[0]!.fill('2');
  await page.getByRole('button', { name: 'Submit job' }).click();
  await page.waitForURL(/\/jobs\/[0-9a-f]{64}$/);
  await expect(page.getByRole('status').first()).toHaveText(/done/, { timeout: 30_000 });
  const values = await page.evaluate(() => globalThis.lull.jobs()[0]!.values());
  expect([values.length, values[0], values.at(-1)]).toEqual([820, 1, 819 + 40 * 40]);

  await expect(page.getByText('The results expire in 30 days.')).toBeVisible();
  // A clone retains the job's limits.
  await page.getByText('More', { exact: true }).click();
  await page.getByRole('button', { name: 'Clone and edit' }).click();
  await expect(page.getByText('Cloned from Pairs: change what you like.')).toBeVisible();
  for (const [at, value] of ['2', '512', '5', '30', '42'].entries())
    await expect(limits[at]!).toHaveValue(value);

  // The failed item is rerun with one argument edited. JSON can express none of the others.
  const id = await page.evaluate(async () => {
    const source = `export default (n, { args: { fails, cap, zero, big, by, when, data } }) => {
      if (n === fails) throw new Error('no');
      return [Math.min(10 * n, cap), 1 / zero, big + 1n, by.get(1), when.getTime(), data[0]].join();
    }`;
    const [by, when, data] = [new Map([[1, 'a']]), new Date(5), Float64Array.of(Number.NaN)];
    const args = { cap: Infinity, zero: -0, big: 2n ** 64n, by, when, data, fails: 2 };
    const job = globalThis.lull.map(source, [1, 2, 3], { args, failuresMax: 2 });
    await job.done;
    return job.id;
  });
  await page.goto(`${cluster.server.url}/jobs/${id}`);
  await page.getByRole('button', { name: 'Edit and rerun the failed items' }).click();
  await expect(page.getByLabel('Failure limit')).toHaveValue('2');
  await page.reload();
  const args = page.getByLabel('Arguments', { exact: true });
  await expect(args).toHaveAttribute('contenteditable', 'true');
  await args.click();
  for (const key of ['ControlOrMeta+End', 'ArrowLeft', '0']) await page.keyboard.press(key);
  await page.getByRole('button', { name: 'Submit job' }).click();
  await page.waitForURL(/\/jobs\/[0-9a-f]{64}$/);
  expect(
    await page.evaluate(async () =>
      (await globalThis.lull.find(location.pathname.slice(6))).values(),
    ),
  ).toEqual([10, 20, 30].map((n) => `${n},-Infinity,18446744073709551617,a,5,NaN`));

  await test.step('a typed job on a table feeds a second job', () => chainTypedJobs(page));
});

async function typeInEditor(page: Page): Promise<void> {
  const { keyboard } = page;
  const code = page.getByLabel('Code', { exact: true });
  const lines = code.locator('.cm-line');
  const completions = page.getByRole('listbox', { name: 'Completions' });
  const typeUntilCompleted = async (text: string) => {
    await keyboard.type(text);
    await expect(completions).toBeVisible();
  };
  // Enter in a field submits nothing, so nothing is found to be missing.
  await keyboard.press('Enter');
  await page.getByRole('radio', { name: 'Python' }).press('Space');
  await expect(page.locator('[aria-invalid=true]')).toHaveCount(0);
  await keyboard.press('Tab');
  await expect(code).toBeFocused();
  await keyboard.press('Tab');
  await expect(code).not.toBeFocused();

  await code.click();
  await keyboard.press('ControlOrMeta+a');
  const typed = ['import numpy as np', 'import os', 'x = None'];
  for (const line of typed) {
    await typeUntilCompleted(line);
    await keyboard.press('Enter');
  }
  await typeUntilCompleted('enumer');
  for (const key of ['Tab', 'Tab', 'Enter', 'Tab']) await keyboard.press(key);
  await typeUntilCompleted('pri');
  for (const key of ['Escape', 'Tab']) await keyboard.press(key);
  await expect(code).not.toBeFocused();
  expect(await lines.allTextContents()).toEqual([...typed, 'enumerate', '    pri']);

  await code.click();
  await keyboard.type(`${'\n'.repeat(40)}last`);
  // The line is neither outside the editor nor under the submit bar.
  await expect
    .poll(() =>
      lines.last().evaluate((line) => {
        const { x, y, height } = line.getBoundingClientRect();
        return (
          (line.getRootNode() as ShadowRoot).elementFromPoint(x + 200, y + height / 2) === line
        );
      }),
    )
    .toBe(true);
  await page.getByRole('radio', { name: 'JavaScript' }).press('Space');
}

const typedCode = `import type { Task } from 'lull';
enum Size { Small, Large }
interface Row { name: string; kg: number }
export default ({ name, kg }: Row, task: Task): { name: string; size: string } => {
  const grams: number = kg * 1000; if (grams < 0) throw new RangeError('negative');
  return { name, size: Size[grams > 5000 ? Size.Large : Size.Small] };
};`;

async function chainTypedJobs(page: Page): Promise<void> {
  const code = page.getByLabel('Code', { exact: true });
  const write = async (name: string, text: string) => {
    await page.getByLabel('Name', { exact: true }).fill(name);
    await expect(code).toHaveAttribute('contenteditable', 'true');
    await code.press('ControlOrMeta+a');
    await page.keyboard.insertText(text);
  };
  const submit = page.getByRole('button', { name: 'Submit job' });
  // Where `new RangeError` stands in the text as it was written.
  const place = 'code:5:57';

  await goTo(page, '/jobs/new');
  await write('Sizes', typedCode.replace('kg * 1000', 'kg * * 1000'));
  await page.getByLabel('Input type').selectOption('table');
  await page.getByLabel('Input', { exact: true }).fill('name,kg\n@cat,4.5\nghost,-1\ndog,30');
  await submit.click();
  await expect(page.getByRole('alert')).toHaveText('Line 5, column 30: Unexpected token.');
  await write('Sizes', typedCode);
  await page.getByRole('button', { name: 'Try on three items here' }).click();
  await expect(page.getByLabel('Trial run')).toContainText(place);
  await submit.click();
  await expect(page.getByText('1 of 3 items failed').first()).toBeVisible();
  await expect(page.getByRole('main')).toContainText(place);

  await page.reload();
  await page.getByText('Code and arguments').click();
  await expect(code).toHaveText(typedCode);
  await page.getByRole('button', { name: 'Use as input' }).click();
  await expect(page.getByText('2 results of Sizes')).toBeVisible();
  await write(
    'Labels',
    'export default (pet: Record<string, string>) => `${pet.size} ${pet.name}`;',
  );
  await submit.click();
  await expect(page.getByRole('table', { name: 'Results' })).toContainText(/Small @cat.*Large dog/);
}

const draftsOf = (page: Page) => page.getByRole('region', { name: 'Drafts' }).getByRole('listitem');

test('a draft outlives its tab with its files, and is submitted once despite navigation', async ({
  cluster,
}, { outputDir }) => {
  const { page, profile } = await cluster.join('/jobs/new');
  const path = join(outputDir, 'rows.csv');
  await mkdir(outputDir, { recursive: true });
  await writeFile(path, 'n\n1\n2\n3\n');
  await page.getByLabel('Input type').selectOption('table');
  await page.getByLabel('Table file').setInputFiles(path);
  await expect(page.getByText('That is 3 items.')).toBeVisible();
  await page.waitForFunction(() => dispatchEvent(new Event('beforeunload', { cancelable: true })));
  await rm(path);
  const name = page.getByLabel('Name', { exact: true });
  await name.pressSequentially('Written yesterday');
  await page.reload();
  await expect(name).toHaveValue('Written yesterday');
  await page.close();

  const again = await profile.tab(`${cluster.server.url}/jobs/new?sample=fractal`);
  await expect(again.getByText('Filled in: Fractal.')).toBeVisible();
  await draftsOf(again).getByRole('button', { name: 'Written yesterday' }).click();
  await expect(again.getByText('That is 3 items.')).toBeVisible();
  await expect(draftsOf(again)).toHaveCount(1);
  await again.getByLabel('Input type').selectOption('File');
  await again.getByLabel('Input file').setInputFiles({
    name: 'large.txt',
    mimeType: 'text/plain',
    buffer: Buffer.alloc(30_000_000, 'a line\n'),
  });

  const submit = again.getByRole('button', { name: 'Submit job' });
  await submit.click();
  await again.getByRole('navigation').getByRole('link', { name: 'Jobs', exact: true }).click();
  await expect(again.getByText('Written yesterday is uploading.')).toBeVisible();
  await again.goBack();
  await expect(submit).toBeDisabled();
  await again.waitForURL(/\/jobs\/[0-9a-f]{64}$/);
  expect(await again.evaluate(() => globalThis.lull.jobs().map(({ name }) => name))).toEqual([
    'Written yesterday',
  ]);

  const later = await profile.tab(`${cluster.server.url}/jobs/new`);
  await expect(later.getByLabel('Name', { exact: true })).toHaveValue('');
  await expect(draftsOf(later)).toHaveCount(1);
});

const testWithRegistry = test.extend<{ registry: MockRegistry }>({
  // oxlint-disable-next-line no-empty-pattern -- Playwright reads a fixture's needs from this pattern
  registry: async ({}, use) => {
    const npm = Object.entries({
      loud: 'exports.shout = (text) => text.toUpperCase();',
      paged: 'document.title;',
    }).map(([name, text]) => ({ name, version: '1.2.3', files: { 'index.js': text } }));
    const registry = await startMockRegistry({ npm });
    await use(registry);
    await registry.close();
  },
  serverEnv: ({ registry }, use) => use(registry.env),
});

const importingCode = `import { shout } from 'loud';
import { join } from 'node:path';
export default async (word: string, task) => {
  if (word === 'bad') throw new RangeError(word);
  return shout(word + (await task.text(join('inputs', 'deep/rates.bin'))));
};`;

testWithRegistry(
  'a job reads a dropped folder, and imports a package',
  async ({ cluster, registry }, { outputDir }) => {
    const folder = join(outputDir, 'inputs');
    await mkdir(join(folder, 'deep'), { recursive: true });
    await writeFile(join(folder, 'deep', 'rates.bin'), 'abc');
    const { page } = await cluster.join('/jobs/new');
    const card = page.locator('.code-card');
    await card.scrollIntoViewIfNeeded();
    const { x, y } = (await card.boundingBox())!;
    // Only a drag from outside the page carries folders.
    const session = await page.context().newCDPSession(page);
    const data = { items: [], files: [folder], dragOperationsMask: 1 };
    for (const type of ['dragEnter', 'dragOver', 'drop'] as const)
      await session.send('Input.dispatchDragEvent', {
        type,
        x: x + 30,
        y: Math.max(y, 100) + 30,
        data,
      });
    await expect(page.locator('.file-list')).toContainText('inputs/deep/rates.bin');

    const code = page.getByLabel('Code', { exact: true });
    const trial = page.getByLabel('Trial run');
    const tryCode = async (text: string, outcome: string | RegExp) => {
      await code.press('ControlOrMeta+a');
      await page.keyboard.insertText(text);
      await page.getByRole('button', { name: /^Try/ }).click();
      // The bundler is slow on a busy machine, so only the test's own timeout ends this wait.
      await expect(trial).toContainText(outcome, { timeout: 0 });
    };
    await expect(code).toHaveAttribute('contenteditable', 'true');
    await page.getByLabel('Name', { exact: true }).fill('Loud');
    await page.getByLabel('Input', { exact: true }).fill('a\nbad');
    await tryCode(
      "import 'paged';\nexport default () => 1;",
      'job.ts imports "paged", which uses "document" while loading',
    );
    registry.fail('loud', 'wrong-hash');
    await tryCode(importingCode, /loud.*hash/);
    registry.fail('loud', undefined);
    await tryCode(importingCode, 'AABC');
    const place = 'job.ts:4:29';
    await expect(trial).toContainText(place);
    await expect(page.getByRole('list', { name: 'Packages' })).toHaveText('loud 1.2.3');
    await expect(page.locator('.cm-lintRange')).toHaveCount(0);

    const donor = await cluster.donor({ headless: false });
    await page.getByRole('button', { name: 'Submit job' }).click();
    await expect(page.getByLabel('Failed items')).toContainText(place);
    await expect(page.getByRole('table', { name: 'Results' })).toContainText('AABC');
    await donor.page.getByRole('button', { name: 'View Loud' }).click();
    const view = donor.page.getByRole('dialog');
    await expect(view).toContainText(/Lull has not confirmed that.*loud 1\.2\.3/);
    await expect(view.getByLabel('Code', { exact: true })).toHaveText(importingCode);
    await view.getByRole('button', { name: 'Show the JavaScript that runs' }).click();
    await expect(view.getByLabel('Code', { exact: true })).toContainText('text.toUpperCase()');
  },
);
