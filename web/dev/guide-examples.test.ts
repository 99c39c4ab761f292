// Checks that some test runs every code block of the README, Start and Guides.
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';

const root = path.resolve(import.meta.dirname, '../..');
const read = (file: string) => readFileSync(path.join(root, file), 'utf8');

const pages = [
  'README.md',
  ...['docs/start', 'docs/guides'].flatMap((folder) =>
    readdirSync(path.join(root, folder)).map((name) => `${folder}/${name}`),
  ),
];

interface Runner {
  /** The test, or the module that collects its examples. It names each of the pages. */
  readonly file: string;
  /** The pages whose blocks it runs. By default, those are all pages. */
  readonly pages?: readonly string[];
  /** Matches the blocks that the test runs, starting at the name of their language. */
  readonly runs: RegExp;
}

const runners: readonly Runner[] = [
  { file: 'web/python/tests/test_guide_examples.py', runs: /^python\n/ },
  {
    file: 'e2e/harness/sdk-examples.ts',
    pages: ['README', 'javascript'],
    runs: /^(html|js|ts|ts node|ts file=\S+)\n/,
  },
  {
    file: 'e2e/specs/clients/sdk-examples.spec.ts',
    pages: ['terminal', 'programs', 'apps'],
    runs: /^(sh|\w+ file=\S+)\n/,
  },
  {
    file: 'e2e/specs/clients/guide-commands.full.test.ts',
    pages: ['inviting', 'programs', 'long-jobs', 'terminal'],
    runs: /^bash\n/,
  },
  { file: 'e2e/specs/apps/apps.spec.ts', pages: ['apps'], runs: /^javascript\n/ },
  // This test runs only in the soak, because it downloads a model.
  { file: 'e2e/specs/jobs/libraries.spec.ts', pages: ['packages'], runs: /^ts file=\S+\n/ },
  // This module supplies python-package.spec.ts and npm-package.full.test.ts.
  {
    file: 'e2e/harness/python-guide.ts',
    pages: ['install'],
    runs: /^bash\n(pip install|export LULL_URL|package=)/,
  },
];

/** The blocks that no test runs, by page and first line, with the reason. */
const notRun = {
  'README.md: git clone <address of this repository> lull && cd lull':
    'The address is a placeholder, and npm test cannot run itself. store.full.test.ts runs npm start.',
};

/**
 * Returns a page's code blocks, without the `text` blocks that are the output of the block before
 * them.
 */
const blocksOf = (page: string) =>
  [...read(page).matchAll(/^ *```([^]*?)^ *```\n(?:\n```text\n[^]*?^```\n)?/gm)].map(
    ([, block]) => block!,
  );

test('every code block is run by a test, or listed with a reason', () => {
  const missed = pages.flatMap((page) => {
    const name = path.basename(page, '.md');
    const own = runners.filter((runner) => runner.pages?.includes(name) ?? true);
    return blocksOf(page)
      .filter((block) => !own.some(({ runs }) => runs.test(block)))
      .map((block) => `${page}: ${block.split('\n')[1]}`);
  });
  expect(missed).toEqual(Object.keys(notRun));
});

test.each(runners)('$file reads its pages', ({ file, pages: names = [] }) => {
  const source = read(file);
  expect(names.filter((name) => !new RegExp(`['/]${name}(\\.md)?'`).test(source))).toEqual([]);
});

test('a command names every file that a page gives', () => {
  const text = pages.map(read).join('');
  const unused = [...text.matchAll(/^```(?!ts)\w+ file=(\S+)$/gm)]
    .map(([, name]) => name!)
    .filter(
      (name) =>
        !pages.flatMap(blocksOf).some((one) => one.startsWith('sh\n') && one.includes(name)),
    );
  expect(unused).toEqual([]);
});
