// The manual's examples, run in real tabs: on a page of another origin, in Node, in a
// shell. sdk-examples.test.ts runs those that need no browser.
import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { Page } from '@playwright/test';
import { expect, openCluster, test, type Cluster } from '../../harness/cluster.ts';
import { examplesOf, documentedOutputOf } from '../../harness/markdown-examples.ts';
import { embeddedExamples, needsBrowser, sdkExamples } from '../../harness/sdk-examples.ts';
import { installOnDebian } from '../../../web/client/node/chromium/browser.mjs';
import {
  startCrossOriginServer,
  type CrossOriginServer,
} from '../../harness/cross-origin-server.ts';
import { waitForMembers, embeddedStorageArgs, type Profile } from '../../harness/profile.ts';

/** Shell commands, and the files that they use. */
const guides = ['terminal', 'programs', 'apps'].flatMap((page) =>
  examplesOf(new URL(`../../../docs/guides/${page}.md`, import.meta.url)),
);
const program = fileURLToPath(new URL('../../../web/terminal/lull.mjs', import.meta.url));
/** The site's address in the manual. */
const named = 'https://lull.example';

let cluster: Cluster;
let closeCluster: () => Promise<void>;
let profile: Profile;
let site: CrossOriginServer;
/** A page of another origin that runs the modules in sequence, like notebook cells. */
let elsewhere: Page;

test.beforeAll(async () => {
  ({ cluster, close: closeCluster } = await openCluster());
  const [visitor, ...donors] = await Promise.all([
    cluster.profile({ extraArgs: embeddedStorageArgs }),
    cluster.donor(),
    cluster.donor(),
  ]);
  profile = visitor;
  await Promise.all(donors.map(({ page }) => waitForMembers(page, 2)));
  site = await startCrossOriginServer();
  elsewhere = await profile.context.newPage();
  await elsewhere.goto(`${site.origin}/`);
  await listen(elsewhere);
});

test.afterAll(async () => {
  await closeCluster();
  await site.close();
});

const here = (text: string) => text.replaceAll(named, cluster.server.url);
/** The output, with the site's address replaced by the one in the manual. */
const told = (lines: readonly string[]) =>
  lines.map((line) => line.replaceAll(cluster.server.url, named));

/**
 * From here on, `printed` collects the page's console output: strings verbatim, other values as
 * JSON.
 */
async function listen(page: Page): Promise<void> {
  await page.evaluate(() => {
    const lines: string[] = [];
    Object.assign(globalThis, { printed: lines });
    console.log = (...parts: unknown[]) =>
      void lines.push(
        parts.map((part) => (typeof part === 'string' ? part : JSON.stringify(part))).join(' '),
      );
  });
}
const linesOf = (page: Page) =>
  page.evaluate(() => (globalThis as unknown as { printed: string[] }).printed.splice(0));

test('the standalone page example runs', async () => {
  const [first] = sdkExamples.filter(({ language }) => language === 'html');
  const alone = await startCrossOriginServer({ '/': here(first!.code) });
  try {
    const page = await profile.context.newPage();
    await page.goto(`${alone.origin}/`);
    // Covers a cold start: loading the SDK, joining the network and the donors' first job.
    await expect(page.locator('#squares')).toHaveText('1 4 9 16', { timeout: 60_000 });
  } finally {
    await alone.close();
  }
});

for (const example of embeddedExamples.filter(needsBrowser)) {
  test(`on a page of another origin: ${example.place}`, async () => {
    const failure = await elsewhere.evaluate(async (code) => {
      const url = URL.createObjectURL(new Blob([code], { type: 'text/javascript' }));
      const { importFrom } = globalThis as unknown as { importFrom(url: string): Promise<unknown> };
      return importFrom(url).then(
        () => '',
        (error: unknown) => String(error),
      );
    }, here(example.runnable));
    expect(failure).toBe('');
    expect(told(await linesOf(elsewhere))).toEqual(documentedOutputOf(example.code));
    // Every example documents some output.
    expect(documentedOutputOf(example.code).length).toBeGreaterThan(0);
  });
}

test('the Node examples run', async () => {
  // Inside the repository, 'lull' resolves to the package itself.
  const file = test.info().outputPath('example.mjs');
  const env = {
    ...process.env,
    LULL_URL: cluster.server.url,
    LULL_IDENTITY: test.info().outputPath('identity'),
    FORCE_COLOR: '0',
  };
  for (const { info, code } of sdkExamples)
    if (info.startsWith('file='))
      await writeFile(test.info().outputPath(info.slice('file='.length)), code);
  for (const example of sdkExamples.filter(({ info }) => info === 'node')) {
    await writeFile(file, example.runnable);
    const { stdout } = await promisify(execFile)(process.execPath, [file], { env });
    expect(stdout.trimEnd().split('\n'), example.place).toEqual(documentedOutputOf(example.code));
  }
});

test('the shell examples run', async () => {
  test.setTimeout(360_000);
  const folder = await mkdtemp(join(tmpdir(), 'lull-examples-'));
  let end: () => void = () => undefined;
  let ended: Promise<unknown> | undefined;
  try {
    // Emulates how npx finds the command inside the repository.
    await writeFile(
      join(folder, 'npx'),
      `#!/bin/sh\nshift\nexec "${process.execPath}" "${program}" "$@"\n`,
    );
    await chmod(join(folder, 'npx'), 0o755);
    if (spawnSync('Rscript', ['--version']).error !== undefined) installOnDebian('r-base-core');
    const env = {
      ...process.env,
      HOME: folder,
      XDG_CONFIG_HOME: join(folder, '.config'),
      PATH: `${folder}${delimiter}${process.env['PATH']}`,
      LULL_URL: cluster.server.url,
      LULL_IDENTITY: join(folder, 'identity'),
    };
    const all = [...sdkExamples, ...guides];
    for (const { info, code } of all)
      if (info.startsWith('file=')) await writeFile(join(folder, info.slice('file='.length)), code);
    const gateway = spawn(process.execPath, [program, 'gateway'], {
      env,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    ended = once(gateway, 'exit');
    end = () => gateway.kill();
    expect(String(await once(gateway.stdout, 'data'))).toContain('The gateway is at');
    // One at a time, as a reader runs them: two download the same file, and together they starve
    // the donors of a small machine.
    for (const { code, output = '' } of all.filter(({ language }) => language === 'sh')) {
      const { stdout } = await promisify(execFile)('sh', ['-ec', here(code)], { cwd: folder, env });
      expect(stdout, code).toBe(output);
    }
  } finally {
    end();
    await ended;
    await rm(folder, { recursive: true });
  }
});
