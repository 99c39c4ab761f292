// Jobs are written, submitted and downloaded with the keyboard alone.
import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import type { Locator, Page } from 'playwright';
import { expect, sharedGroup, test } from '../../harness/cluster.ts';
import { goTo } from '../../harness/navigation.ts';

/**
 * The name of the focused element, looking through shadow roots, and whether it is the editor,
 * where Tab indents.
 */
const focused = (page: Page) =>
  page.evaluate(() => {
    let element = document.activeElement;
    while (element?.shadowRoot?.activeElement) element = element.shadowRoot.activeElement;
    const labels =
      element instanceof HTMLInputElement || element instanceof HTMLSelectElement
        ? [...(element.labels ?? [])]
        : [];
    const name =
      element?.getAttribute('aria-label') ?? labels.map((label) => label.textContent).join(' ');
    return {
      name: (name || (element?.textContent ?? '')).trim(),
      editor: element?.classList.contains('cm-content') === true,
    };
  });

/** Presses Tab, as a user would, until `name` has the focus. */
async function tabTo(page: Page, name: RegExp): Promise<void> {
  const passed: string[] = [];
  for (let presses = 0; presses < 90; presses++) {
    const at = await focused(page);
    if (name.test(at.name)) return;
    passed.push(at.name.slice(0, 30));
    // In the editor, Tab indents unless Escape precedes it.
    if (at.editor) await page.keyboard.press('Escape');
    await page.keyboard.press('Tab');
  }
  throw new Error(`${String(name)} cannot be reached with Tab: passed ${passed.join(' | ')}`);
}

async function press(page: Page, name: RegExp): Promise<void> {
  await tabTo(page, name);
  await page.keyboard.press('Enter');
}

/** Builds trees from sequences; compiled by the build. */
const sampleProgram = fileURLToPath(new URL('../../../dist/site/samples/nj.wasm', import.meta.url));
const group = sharedGroup(1);

test('a new user maps 10 000 lines and downloads a CSV with the keyboard alone', async () => {
  const { page } = group.submitter;
  const refused: string[] = [];
  page.on('console', (message) => {
    if (/Content Security Policy/.test(message.text())) refused.push(message.text());
  });
  await press(page, /^Jobs/);
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('You have no jobs yet');
  await expect(page.getByRole('link', { name: 'All samples' })).toHaveAttribute('href', '/samples');
  await press(page, /^New job$/);
  await expect(page.getByRole('heading', { level: 1 })).toHaveText(
    'What should the others compute?',
  );
  await press(page, /^Map over lines$/);

  // The editor accepts typed code, and does not trap the focus.
  await expect(page.getByLabel('Code', { exact: true })).toHaveAttribute('contenteditable', 'true');
  await tabTo(page, /^Name$/);
  await page.keyboard.press('Control+a');
  await page.keyboard.type('Lengths');
  await tabTo(page, /^Code$/);
  await page.keyboard.press('Control+a');
  await page.keyboard.type(
    'export default (line) => ({ letters: line.length, twice: line + line });',
  );
  await tabTo(page, /^Input type$/);
  await page.keyboard.type('File');
  const choosing = page.waitForEvent('filechooser');
  await press(page, /^Input file$/);
  const lines = Array.from(
    { length: 10_000 },
    (_, i) => `line ${i}${i % 7 === 0 ? ', "quoted"' : ''}`,
  );
  await (
    await choosing
  ).setFiles({
    name: 'lines.txt',
    mimeType: 'text/plain',
    buffer: Buffer.from(`${lines.join('\n')}\n`),
  });

  await press(page, /^Try on three items here$/);
  await expect(
    page.getByRole('region', { name: 'Trial run' }).getByText(/All 10.000 items would take/),
  ).toBeVisible();
  await press(page, /^Submit job$/);
  await expect(page.getByRole('status').filter({ hasText: 'done' }).first()).toBeVisible({
    timeout: 60_000,
  });

  const downloading = page.waitForEvent('download');
  await press(page, /^Download CSV$/);
  const csv = await readFile((await (await downloading).path())!, 'utf8');
  const rows = csv.trimEnd().split('\r\n');
  expect(rows).toHaveLength(10_001);
  expect(rows[0]).toBe('index,item,letters,twice,error,by,took_ms');
  expect(rows[2]).toMatch(/^1,line 1,6,line 1line 1,,/);
  expect(rows[8]).toMatch(/^7,"line 7, ""quoted""",16,"line 7, ""quoted""line 7, ""quoted""",,/);

  // The keyboard also scrolls the table, to its last row. The table may lag behind the job's state.
  await expect(page.getByRole('table', { name: 'Results' })).toHaveAttribute(
    'aria-rowcount',
    '10001',
  );
  await tabTo(page, /^Rows of results$/);
  await page.keyboard.press('End');
  await expect(page.getByRole('row').filter({ hasText: 'line 9999' }).first()).toBeVisible();

  // It sorts and searches too, on a screen as narrow as a phone's.
  const size = page.viewportSize()!;
  await page.setViewportSize({ width: 390, height: 800 });
  await press(page, /^twice$/);
  await page.keyboard.press('Enter');
  const firstRow = page.getByRole('table', { name: 'Results' }).getByRole('row').nth(1);
  await expect(firstRow).toContainText('line 9999line 9999');
  await page.getByLabel('Search the results').pressSequentially('QUOTED');
  await expect(firstRow).toContainText('line 9996, "quoted"');
  await page.setViewportSize(size);
  expect(refused).toEqual([]);
});

test('JavaScript, Python and a program are submitted with the keyboard alone', async () => {
  const { page } = group.submitter;
  /** In the editor, Tab indents unless Escape precedes it. */
  const focus = async (field: Locator) => {
    for (let tabs = 0; tabs < 80; tabs++) {
      if (
        await field.evaluate(
          (element) => element === (element.getRootNode() as Document).activeElement,
        )
      )
        return;
      for (const key of ['Escape', 'Tab']) await page.keyboard.press(key);
    }
    throw new Error(`Tab does not lead to ${String(field)}`);
  };
  const write = async (label: string, text: string) => {
    await focus(page.getByLabel(label, { exact: true }));
    await page.keyboard.press('ControlOrMeta+a');
    await page.keyboard.type(text);
  };
  /** The button opens the browser's native file dialog. */
  const choose = async (
    button: string,
    files: string,
    file: Parameters<Locator['setInputFiles']>[0],
  ) => {
    await focus(page.getByRole('button', { name: button }));
    await page.getByLabel(files, { exact: true }).setInputFiles(file);
  };
  const submit = async (runtime: string, input: string, fill: () => Promise<void>) => {
    await goTo(page, '/jobs/new');
    await write('Name', `With keys: ${runtime}`);
    await focus(page.getByRole('radio', { checked: true }));
    while (!(await page.getByRole('radio', { name: runtime }).isChecked()))
      await page.keyboard.press('ArrowRight');
    await fill();
    await write('Input', input);
    await focus(page.getByRole('button', { name: 'Submit job' }));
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
    write('Code', 'def run(item, task): open("a.txt", "w").close(); return item.title() * 2'),
  );
  await expect(words).toContainText('ThreeThree', { timeout: 60_000 });
  // Only a job that has written files has this button outside the menu.
  await expect(page.getByRole('button', { name: 'Download ZIP' })).toBeVisible();

  // A tree of four sequences, from a bootstrap sample of their columns. The item is the seed.
  const trees = await submit('Program', '1\n2', async () => {
    await choose('Choose a program', 'Programs', sampleProgram);
    await write('Command line', 'nj --bootstrap {} seqs.fa');
    await focus(page.locator('summary', { hasText: 'Shared files' }));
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
