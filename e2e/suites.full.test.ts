// Asks the test runners what CI's steps select, and compares that with the files on disk.
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { full, playwright, quick, vitest } from './suites.mjs';

const root = resolve(import.meta.dirname, '..');
const files = ['web', 'worker', 'signaling', 'e2e']
  .flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((file) =>
      join(root, folder, file),
    ),
  )
  .toSorted();

const commandsOf = (runner: string) =>
  [...quick, ...full].map(({ command }) => command).filter((command) => command.includes(runner));
const outputOf = ([program, ...args]: readonly string[]) =>
  execFileSync(program!, args, { cwd: root, encoding: 'utf8', stdio: 'pipe' });

/** Lines of the form "file:line:column › title". */
const browserTestsOf = (command: readonly string[]) =>
  outputOf([...command, '--list']).match(/\S+\.spec\.ts:\d+:\d+ › .*/g) ?? [];

test('CI runs every browser test of every spec file once', () => {
  const selected = commandsOf('playwright').flatMap(browserTestsOf).toSorted();
  expect(selected).toEqual([...new Set(browserTestsOf(playwright))].toSorted());
  const covered = new Set(selected.map((line) => join(root, 'e2e', line.split(':')[0]!)));
  expect([...covered].toSorted()).toEqual(files.filter((file) => /\.spec\.\w+$/.test(file)));
}, 180_000);

test('CI runs every unit test file once', () => {
  const selected = commandsOf('vitest').flatMap((command) => {
    const options = command.slice(command.indexOf('run') + 1);
    return JSON.parse(outputOf([...vitest, 'list', ...options, '--filesOnly', '--json'])) as {
      file: string;
    }[];
  });
  expect(selected.map(({ file }) => resolve(file)).toSorted()).toEqual(
    files.filter((file) => /\.test\.\w+$/.test(file)),
  );
});
