// Asks the test runners what CI's steps select, and compares that with the files on disk.
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { full, playwright, quick, soak, vitest } from './suites.mjs';

const root = resolve(import.meta.dirname, '../../..');
const files = ['web', 'worker', 'signaling', 'e2e']
  .flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((file) =>
      join(root, folder, file),
    ),
  )
  .toSorted();

const outputOf = ([program, ...args]: readonly string[]) =>
  execFileSync(program!, args, { cwd: root, encoding: 'utf8', stdio: 'pipe' });

/** The projects that CI's steps select from a runner, once for each time that they run. */
function projectsInCi(runner: string): string[] {
  const commands = [...quick, ...full]
    .map(({ command }) => command)
    .filter((command) => command.includes(runner));
  const options = commands.flatMap((command) => command.slice(command.indexOf(runner) + 2));
  const valuesOf = (...names: string[]) =>
    options.filter((_, at) => names.includes(options[at - 1] ?? ''));
  // Any other option might filter tests.
  expect(2 * valuesOf('--project', '--config', '--workers', '--maxWorkers').length).toBe(
    options.length,
  );
  return valuesOf('--project').toSorted();
}

/** Each match has a browser test's project, its place and title, and its file. */
const browserTests = [
  ...outputOf([...playwright, '--list']).matchAll(/\[(\S+)\] › ((\S+\.spec\.ts):.*)/g),
];

test('CI runs at most 190 browser tests', () => {
  const inCi = browserTests.filter(([, project]) => project !== 'soak-only');
  expect(inCi.length, 'contributing.md says where else a test can go').toBeLessThanOrEqual(190);
});

test('CI runs every browser test once, except those for the soak alone', () => {
  const distinct = (group: number) =>
    [...new Set(browserTests.map((match) => match[group]!))].toSorted();
  expect(distinct(1).filter((project) => project !== 'soak-only')).toEqual(
    projectsInCi('playwright'),
  );
  expect(distinct(2)).toHaveLength(browserTests.length);
  expect(distinct(3).map((file) => join(root, 'e2e', file))).toEqual(
    files.filter((file) => /\.spec\.\w+$/.test(file)),
  );
});

test('CI runs every unit test file once', () => {
  const listed = JSON.parse(outputOf([...vitest, 'list', '--filesOnly', '--json'])) as {
    file: string;
    projectName: string;
  }[];
  expect([...new Set(listed.map(({ projectName }) => projectName))].toSorted()).toEqual(
    projectsInCi('vitest'),
  );
  expect(listed.map(({ file }) => resolve(file)).toSorted()).toEqual(
    files.filter((file) => /\.test\.\w+$/.test(file)),
  );
});

test.each([
  ['ci.yml', 'quick', quick],
  ['ci.yml', 'full', full],
  ['soak.yml', 'soak', soak],
])('the workflow %s runs every step of the suite %s', (file, suite, steps) => {
  const all = steps.map(({ name }) => name);
  const workflow = readFileSync(join(root, '.github/workflows', file), 'utf8');
  const named = [...workflow.matchAll(new RegExp(`^ +- ${suite}(?: (.+))?$`, 'gm'))].flatMap(
    ([, names]) => names?.split(' ') ?? all,
  );
  expect(new Set(named)).toEqual(new Set(all));
});
