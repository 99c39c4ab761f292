// `node web/dev/runners/run.mjs e2e/tools/screenshots.ts`: takes the screenshots for README.md and
// the manual on a real site with working donors, into docs/images/.
import { mkdir } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import type { Page } from 'playwright';
import { compileModule } from '../../web/data/text/code/lazy-compiler.ts';
import { fractal, type FractalArgs } from '../../web/dashboard/samples/fractal.ts';
import { monteCarlo } from '../../web/dashboard/samples/monte-carlo.ts';
import type { Sample } from '../../web/dashboard/samples/sample.ts';
import { goTo } from '../harness/navigation.ts';
import { donate, Profile, waitForMembers, type ProfileOptions } from '../harness/profile.ts';
import { startServer } from '../harness/server.ts';

const folder = fileURLToPath(new URL('../../docs/images/', import.meta.url));
const donorCount = 3;
const desk: ProfileOptions = { viewport: { width: 1360, height: 800 } };
const phone: ProfileOptions = { viewport: { width: 390, height: 760 } };
const panel = { width: 430, height: 620 };

await mkdir(folder, { recursive: true });
const server = await startServer();
const profiles: Profile[] = [];
const open = async (options: ProfileOptions) => {
  const profile = await Profile.open(options);
  profiles.push(profile);
  return profile.tab(server.url);
};
let failed = false;
try {
  const donors = await Promise.all([open(desk), open(desk), open(phone)]);
  await Promise.all(donors.map((page) => donate(page)));
  const submitter = await open({ ...desk, colorScheme: 'dark' });
  await Promise.all([submitter, ...donors].map((page) => waitForMembers(page, donorCount + 1)));
  const long = await submit(
    submitter,
    { ...monteCarlo, input: { kind: 'range', range: [0, 100_000] } },
    'Shows how fast an estimate of pi gets better.',
  );
  await hasCommitted(submitter, long, 60);
  await take(submitter, 'network-dark', '/network', 'main h1');
  const monitorPanel = await takePanel(submitter, '/network', '.card:has(h2:text("Machines"))');
  const donatePanel = await takePanel(donors[0]!, '/', 'body:has(h1)');
  await take(donors[0]!, 'donate', '/', 'main h1');
  await take(donors[2]!, 'donate-phone', '/', 'main h1');
  await submitter.evaluate((job) => globalThis.lull.job(job)!.cancel(), long);

  await submitter.emulateMedia({ colorScheme: 'light' });
  await goTo(submitter, '/jobs/new');
  await submitter.getByRole('button', { name: 'Word count' }).click();
  await take(submitter, 'new-job', '/jobs/new', 'main h1');

  // More work per tile, so that the job is still running when the screenshot is taken.
  const picture = await submit(submitter, {
    ...fractal,
    args: { ...(fractal.args as FractalArgs), iterations: 10_000 },
  });
  await goTo(submitter, `/jobs/${picture}`);
  await hasCommitted(submitter, picture, 60);
  await take(submitter, 'job-running', `/jobs/${picture}`, 'main canvas');
  const submitPanel = await takePanel(submitter, `/jobs/${picture}`, 'body:has(main canvas)');
  await savePanels(submitter, { Donate: donatePanel, Submit: submitPanel, Monitor: monitorPanel });
  await submitter.evaluate(async () => {
    for (const [file, bytes] of [
      ['measurements.csv', 3_000_000],
      ['photo.raw', 5_000_000],
    ] as const)
      await globalThis.lull.put(new Uint8Array(bytes), { name: file });
  });
  await take(submitter, 'data', '/data', 'main table');
} catch (error) {
  failed = true;
  console.error(error);
} finally {
  await Promise.allSettled(profiles.map((profile) => profile.close()));
  await server.stop();
}
process.exit(failed ? 1 : 0);

async function submit(
  page: Page,
  { name, code, args, input }: Sample,
  purpose?: string,
): Promise<string> {
  if (input.kind !== 'range') throw new Error(`${name} maps over no range`);
  const spec = {
    name,
    code: await compileModule(code),
    args,
    inputs: { range: input.range },
    ...(purpose !== undefined && { purpose: { text: purpose } }),
  };
  return page.evaluate(async (job) => (await globalThis.lull.submit(job)).id, spec);
}

async function hasCommitted(page: Page, id: string, items: number): Promise<void> {
  await page.waitForFunction(
    ([job, count]) => globalThis.lull.job(job)!.progress.committed >= count,
    [id, items] as const,
    {
      timeout: 60_000,
      polling: 50,
    },
  );
}

async function show(page: Page, path: string, shown: string): Promise<void> {
  if (new URL(page.url()).pathname !== path) await goTo(page, path);
  await page.bringToFront();
  await page.locator(shown).first().waitFor();
  // Waits for the responses to the page's first requests.
  await page.waitForTimeout(1_000);
}

/** Returns a narrow screenshot in light colours, which begins just above `shown`. */
async function takePanel(page: Page, path: string, shown: string): Promise<Buffer> {
  const size = page.viewportSize()!;
  await page.emulateMedia({ colorScheme: 'light' });
  await page.setViewportSize(panel);
  await show(page, path, shown);
  const { y } = (await page.locator(shown).first().boundingBox())!;
  await page.evaluate((top) => scrollBy(0, top), y - 12);
  const image = await page.screenshot({ animations: 'disabled' });
  await page.setViewportSize(size);
  return image;
}

/** Saves the panels side by side, each below its caption. */
async function savePanels(beside: Page, panels: Record<string, Buffer>): Promise<void> {
  const figures = Object.entries(panels).map(
    ([caption, image]) =>
      `<div>${caption}<img src="data:image/png;base64,${image.toString('base64')}"></div>`,
  );
  const page = await beside.context().newPage();
  await page.setContent(`<style>
    main { display: flex; gap: 20px; width: max-content; padding: 16px 20px 20px; }
    main { background: #0f766a; color: white; font: bold 26px sans-serif; text-align: center; }
    img { display: block; margin-top: 12px; border-radius: 10px; }
  </style><main>${figures.join('')}</main>`);
  await page.locator('main').screenshot({ path: `${folder}three-uses.png` });
  await page.close();
}

/** Takes a screenshot of `path`, shortly after `shown` appears. */
async function take(page: Page, name: string, path: string, shown: string): Promise<void> {
  await show(page, path, shown);
  await page.screenshot({ path: `${folder}${name}.png`, animations: 'disabled' });
  console.log(`docs/images/${name}.png`);
}
