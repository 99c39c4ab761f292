// A user's way through the form and the results, for the browsers that Playwright cannot drive.
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { expect, test } from '@playwright/test';

/** Real input to a tab. An element is named by its XPath, and an action fails if it is missing. */
export interface Controls {
  pointAndClick(path: string): Promise<void>;
  /** Types key by key. A line break is Enter. */
  type(text: string): Promise<void>;
  /** Presses Control and this key. */
  shortcut(key: 'a'): Promise<void>;
  chooseFile(path: string, file: string): Promise<void>;
  reload(): Promise<void>;
  evaluate<Value>(run: () => Value | Promise<Value>): Promise<Value>;
}

const named = (name: string) =>
  `//*[self::a or self::button or self::input or self::select][@aria-label="${name}" or normalize-space()="${name}"]`;

/** Submits a job over a table from a reloaded draft, then sorts, filters and saves its results. */
export async function useFormAndResults(tab: Controls): Promise<void> {
  const patiently = (action: () => Promise<void>) => expect(action).toPass({ timeout: 30_000 });
  const click = (path: string) => patiently(() => tab.pointAndClick(path));
  const shows = (text: string | RegExp) =>
    expect.poll(() => tab.evaluate(() => document.body.textContent)).toMatch(text);
  const file = test.info().outputPath('pets.csv');
  await mkdir(dirname(file), { recursive: true });
  await writeFile(file, 'pet,kg\ncat,4\ndog,30\ncow,600\n');

  await click('//nav//a[starts-with(normalize-space(), "Jobs")]');
  await click(named('New job'));
  await click('//label[starts-with(normalize-space(), "Name")]');
  await tab.type('Pets');
  await click('//*[@class="code-editor tall"]');
  await tab.shortcut('a');
  await tab.type('export default (row) => {\nconst { kg } = row\nreturn kg * 11');
  await click('//label[.="Input type"]');
  await tab.type('Table');
  await patiently(() => tab.chooseFile('//input[@aria-label="Table file"]', file));
  await shows('That is 3 items.');
  // The page objects to being left until the draft is stored.
  await expect
    .poll(() => tab.evaluate(() => dispatchEvent(new Event('beforeunload', { cancelable: true }))))
    .toBe(true);
  await rm(file);
  await tab.reload();
  await shows('That is 3 items.');
  await click(named('Try on three items here'));
  await shows(/6.?600/);
  await click(named('Submit job'));

  // The table moves up when the job ends, and the drivers do not wait for an element to be still.
  await shows(/took \d.*cow600.*3 rows\./);
  await click('//*[@role="columnheader"][@title="kg"]/button');
  await click(named('Search the results'));
  await tab.type('c');
  await shows('2 of 3 rows match');
  await tab.evaluate(() => {
    // The drivers do not report downloads, so the file is read where the page hands it over.
    HTMLAnchorElement.prototype.click = function (this: HTMLAnchorElement) {};
    const createUrl = URL.createObjectURL.bind(URL);
    URL.createObjectURL = (blob) => {
      URL.createObjectURL = createUrl;
      void (blob as Blob).text().then((text) => document.body.append(text));
      return createUrl(blob);
    };
  });
  await click(`${named('Download these rows as CSV')}[not(@disabled)]`);
  await shows(/cow,600,6600,\s+cat,4,44,/);
  await click(named('Plot'));
  await click('//*[@role="img"][contains(@aria-label, ": 2 points")][.//canvas]');
}
