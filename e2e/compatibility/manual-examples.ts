// Runs the JavaScript and shell examples of a released manual on today's site, and compares their output.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import type { Page } from '@playwright/test';
import { startCrossOriginServer } from '../harness/cross-origin-server.ts';
import { openCluster, type Cluster } from '../harness/cluster.ts';
import {
  documentedOutputOf,
  examplesOf,
  type MarkdownExample,
} from '../harness/markdown-examples.ts';
import { embeddedStorageArgs, waitForMembers } from '../harness/profile.ts';

interface Example extends MarkdownExample {
  readonly title: string;
}

interface Outcome {
  readonly title: string;
  readonly ms: number;
  readonly failure?: string;
}

/** The site's address in the manual. */
const named = 'https://lull.example';
const root = fileURLToPath(new URL('../..', import.meta.url));
const lull = join(root, 'web/terminal/lull.mjs');
const withTsx = ['--import', import.meta.resolve('tsx')];
const timeoutMs = 180_000;

const isScript = ({ language, code }: Example): boolean =>
  language === 'js' && documentedOutputOf(code).length > 0;
const importsSdk = ({ code }: Example): boolean => code.includes(`${named}/sdk.js`);
/** Whether the example is a shell command to run. The other shell examples install programs. */
const isCommand = ({ language, code, output }: Example): boolean =>
  language === 'sh' && (output !== undefined || code.includes(named));

/** `folder` has the release's `docs`, and becomes the working folder of the examples. */
export async function runManual(folder: string): Promise<Outcome[]> {
  const examples = examplesIn(join(folder, 'docs'));
  const inBrowser = examples.filter((one) => isScript(one) && one.info !== 'node');
  return withDonors(async (cluster) => [
    ...(await runInBrowser(cluster, inBrowser)),
    ...(await runInShell(cluster.server.url, examples, folder)),
  ]);
}

const examplesIn = (docs: string): Example[] =>
  readdirSync(docs, { recursive: true, encoding: 'utf8' })
    .filter((page) => /^(?!operating).*\.md$/.test(page))
    .toSorted()
    .flatMap((page) =>
      examplesOf(pathToFileURL(join(docs, page))).map((example) => ({
        ...example,
        title: `${page} > line ${example.line}`,
      })),
    );

async function withDonors<T>(work: (cluster: Cluster) => Promise<T>): Promise<T> {
  const opened = await openCluster();
  try {
    const donors = await Promise.all([opened.cluster.donor(), opened.cluster.donor()]);
    await Promise.all(donors.map(({ page }) => waitForMembers(page, 2)));
    return await work(opened.cluster);
  } finally {
    await opened.close();
  }
}

/** Checks the examples one at a time, as a reader runs them. */
async function outcomesOf(
  examples: readonly Example[],
  check: (example: Example) => Promise<void>,
): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  for (const example of examples) {
    const startedAt = Date.now();
    const failed = await check(example).then(
      () => ({}),
      (error: unknown) => ({ failure: String(error) }),
    );
    outcomes.push({ title: example.title, ms: Date.now() - startedAt, ...failed });
  }
  return outcomes;
}

async function runInBrowser(cluster: Cluster, examples: readonly Example[]): Promise<Outcome[]> {
  const { url } = cluster.server;
  const { context } = await cluster.profile({ extraArgs: embeddedStorageArgs });
  const other = await startCrossOriginServer();
  try {
    const [elsewhere, onSite] = [await context.newPage(), await context.newPage()];
    await elsewhere.goto(other.origin);
    return await outcomesOf(examples, async (example) => {
      const code = example.code.replaceAll(named, url);
      const expected = documentedOutputOf(code);
      if (importsSdk(example))
        return assert.deepEqual(await printedBy(elsewhere, moduleOf(code)), expected);
      await onSite.goto(url);
      assert.deepEqual(await printedBy(onSite, code), expected);
      await onSite.goto('about:blank');
    });
  } finally {
    await context.close();
    await other.close();
  }
}

const moduleOf = (code: string): string =>
  `await importFrom(URL.createObjectURL(new Blob([${JSON.stringify(code)}], { type: 'text/javascript' })));`;

/**
 * Runs code in the page, and returns what it prints as the manual shows it: strings verbatim, and
 * other values as JSON.
 */
const printedBy = (page: Page, code: string): Promise<string[]> =>
  page.evaluate(`new Promise((resolve, reject) => {
    const printed = [];
    const shown = (part) => (typeof part === 'string' ? part : JSON.stringify(part));
    console.log = (...parts) => printed.push(parts.map(shown).join(' '));
    setTimeout(() => reject(new Error('It has not ended, and printed: ' + printed)), ${timeoutMs});
    (async () => { ${code}\n})().then(() => resolve(printed), reject);
  })`);

async function runInShell(
  url: string,
  examples: readonly Example[],
  cwd: string,
): Promise<Outcome[]> {
  // The folder is set up like a project that has installed the package.
  await mkdir(join(cwd, 'node_modules'));
  await symlink(root, join(cwd, 'node_modules/lull'));
  const npx = `#!/bin/sh\nshift\nexec "${process.execPath}" "${lull}" "$@"\n`;
  await writeFile(join(cwd, 'npx'), npx, { mode: 0o755 });
  for (const { info, code } of examples)
    if (info.startsWith('file=')) await writeFile(join(cwd, info.slice('file='.length)), code);
  const env = {
    ...process.env,
    HOME: cwd,
    XDG_CONFIG_HOME: join(cwd, '.config'),
    PATH: `${cwd}${delimiter}${process.env['PATH']}`,
    LULL_URL: url,
    LULL_IDENTITY: join(cwd, 'identity'),
    FORCE_COLOR: '0',
  };
  const outputOf = async (program: string, ...args: string[]) =>
    (await promisify(execFile)(program, args, { cwd, env, timeout: timeoutMs })).stdout;
  const gateway = spawn(process.execPath, [lull, 'gateway'], {
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = once(gateway, 'exit');
  try {
    assert.match(
      String(await Promise.race([once(gateway.stdout, 'data'), ended])),
      /gateway is at/,
    );
    const chosen = examples.filter((one) => isCommand(one) || one.info === 'node');
    return await outcomesOf(chosen, async ({ language, code, output = '' }) => {
      const here = code.replaceAll(named, url);
      if (language === 'sh') return assert.equal(await outputOf('sh', '-ec', here), output);
      const [file, flags] = language === 'ts' ? ['example.mts', withTsx] : ['example.mjs', []];
      await writeFile(join(cwd, file), here);
      const printed = await outputOf(process.execPath, ...flags, file);
      assert.deepEqual(printed.trimEnd().split('\n'), documentedOutputOf(here));
    });
  } finally {
    gateway.kill();
    await ended;
  }
}
