// Measures what an import costs in the New job form, and what a page without one loads.
import type { Page } from 'playwright';
import { startMockRegistry, type MockNpmPackage } from '../../signaling/testing/mock-registry.ts';
import { writeCode } from '../harness/code-editor.ts';
import { builtRelease } from '../harness/past-releases.ts';
import { Profile } from '../harness/profile.ts';
import { startServer, type Server } from '../harness/server.ts';
import { SiteLine } from '../harness/site-line.ts';
import { intervalText, report } from './report.ts';
import { bootstrapMedian } from './statistics.ts';

/** The last commit whose form could not import packages. */
const baseline = 'e5f105ac';
const pairs = 7;
const firstTryMsMax = 3_000;
/** The aim is none. A user would not notice less than this. */
const addedMsMax = 100;

/** It has the shape of simple-statistics: an index, and 100 modules of 2 kB with one function each. */
const names = Array.from({ length: 100 }, (_, n) => `times${n}`);
const smallPackage: MockNpmPackage = {
  name: 'small',
  version: '1.0.0',
  manifest: { type: 'module', exports: './index.js' },
  files: Object.fromEntries([
    ['index.js', names.map((name) => `export { ${name} } from './${name}.js';`).join('\n')],
    ...names.map((name, n) => [
      `${name}.js`,
      `export function ${name}(x) {\n${'  if (Number.isNaN(x)) throw new Error("Not a number.");\n'.repeat(35)}  return ${n} * x;\n}`,
    ]),
  ]),
};
const importing = "import { times7 } from 'small';\nexport default () => times7(111);";
const plain = 'export default () => 7 * 111;';

export async function formImports(): Promise<void> {
  const mock = await startMockRegistry({ npm: [smallPackage] });
  const before = await startServer({}, 0, (await builtRelease(baseline)).server);
  const server = await startServer(mock.env);
  try {
    // This fills the site's cache.
    await timeForm(server, importing);
    const runs: Record<'withImport' | 'without', Timing>[] = [];
    for (let pair = 0; pair < pairs; pair++)
      runs.push({
        withImport: await timeForm(server, importing),
        without: await timeForm(server, plain),
      });
    const medianOf = (of: (run: (typeof runs)[number]) => number) => bootstrapMedian(runs.map(of));
    report(
      'a first Try with a small package, ms',
      medianOf(({ withImport }) => withImport.tryMs),
      firstTryMsMax,
      `without an import ${intervalText(medianOf(({ without }) => without.tryMs))}`,
      'at most',
    );
    report(
      'what the import adds to Submit after it, ms',
      medianOf(({ withImport, without }) => withImport.submitMs - without.submitMs),
      addedMsMax,
      '',
      'at most',
    );
    const [now, then] = [await loadedBytes(server), await loadedBytes(before)];
    for (const [key, what] of [
      ['page', 'the form, up to a Try without imports'],
      ['all', 'the same with the copy of the site for use offline'],
    ] as const)
      console.log(
        `${now[key] <= then[key] ? 'met    ' : 'NOT met'}  ${what}: ${kB(now[key])} as sent, target ${kB(then[key])} as at ${baseline}`,
      );
  } finally {
    await Promise.all([server.stop(), before.stop(), mock.close()]);
  }
}

const kB = (bytes: number) => `${(bytes / 1_000).toFixed(1)} kB`;

interface Timing {
  readonly tryMs: number;
  readonly submitMs: number;
}

/** Opens the form in a new profile, whose browser has cached nothing, and fills in all but the code. */
async function withForm<T>(url: string, use: (page: Page) => Promise<T>, init = ''): Promise<T> {
  const profile = await Profile.open();
  try {
    await profile.context.addInitScript(init);
    const page = await profile.tab(`${url}/jobs/new`);
    await page.getByLabel('Name', { exact: true }).fill('Imports');
    await page.getByLabel('Input', { exact: true }).fill('a\nb\nc');
    return await use(page);
  } finally {
    await profile.close();
  }
}

/** The milliseconds from a click on the button until `text` is inside `selector`. */
async function timeClick(page: Page, name: string, selector: string, text: string) {
  const began = performance.now();
  await page.getByRole('button', { name }).click();
  await page.waitForFunction(
    ([where, wanted]) => document.querySelector(where)?.textContent.includes(wanted),
    [selector, text] as const,
    { polling: 10, timeout: 120_000 },
  );
  return performance.now() - began;
}

/** The click follows the code at once, so that no bundling can have begun ahead of it. */
async function timeTry(page: Page, code: string): Promise<number> {
  await writeCode(page, code);
  return timeClick(page, 'Try on three items here', '.try-outcome', '777');
}

const timeForm = (server: Server, code: string): Promise<Timing> =>
  withForm(server.url, async (page) => ({
    tryMs: await timeTry(page, code),
    submitMs: await timeClick(page, 'Submit job', 'main', 'Clone and edit'),
  }));

/** A proxy counts the bytes, so that those of Workers are included. */
async function loadedBytes({ port }: Server): Promise<Record<'page' | 'all', number>> {
  const line = await SiteLine.open(port);
  const load = async (page: Page) => {
    await timeTry(page, plain);
    const pageBytes = line.carriedBytes;
    await page.evaluate(async () => {
      const { serviceWorker } = navigator;
      await ServiceWorkerContainer.prototype.register.call(serviceWorker, '/sw.js');
      await serviceWorker.ready;
    });
    return { page: pageBytes, all: line.carriedBytes };
  };
  // The page must not begin to copy the site while it is being measured.
  const withoutCopy = 'navigator.serviceWorker.register = () => new Promise(() => {});';
  return withForm(
    line.url,
    load,
    `if (window === top && origin !== 'null') ${withoutCopy}`,
  ).finally(() => line.close());
}
