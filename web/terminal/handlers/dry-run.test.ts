// What `lull run` does where GNU parallel is no guide: files, tables and refusals.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { parseArguments } from '../parse-arguments.ts';
import { dryRun } from '../testing/dry-run.ts';
import { emptyProgram } from '../testing/empty-program.ts';

const folder = mkdtempSync(join(tmpdir(), 'lull-dry-run-'));
afterAll(() => rmSync(folder, { recursive: true }));
mkdirSync(join(folder, 'other'));
writeFileSync(join(folder, 'args.wasm'), emptyProgram);
writeFileSync(join(folder, 's1.tar.gz'), 'x');
writeFileSync(join(folder, 'other/s1.tar.gz'), 'xy');
writeFileSync(join(folder, 'table.csv'), '#,.,no.,no,path\n7,8,0.50,9,d/a.b\n');

/** `~` in `rest` is the folder. */
const run = (command: string, rest: string) =>
  dryRun(folder, [command, ...rest.split(' ').map((word) => word.replace('~', folder))]);

test.each([
  ['args {1/.} {2}', '::: ~/s1.tar.gz ::: 1', 'args s1.tar 1'],
  ['args < {} > {/.}.out', '::: ~/s1.tar.gz', 'args < s1.tar.gz > s1.tar.out'],
  ['args >> "{//}/{.} {#}"', '::: a.b', "args >> './a 1'"],
  ['args > {.}.out', '::: d/a.b', 'args > d/a.out'],
  ['args > result{#}.txt', '::: a', 'args > result1.txt'],
  ['args {.} {//}/x', '::: ~/s1.tar.gz', 'args s1.tar ./x'],
  ['args {}', '::: a ::: b', 'args a b'],
  [String.raw`args \{} 'a{2}' 'f({})' {}`, '::: a', "args '{}' 'a{2}' 'f({})' a"],
  ['args {} ./docs . /tmp', '--shared docs/changelog.md ::: LICENSE', 'args LICENSE ./docs . /tmp'],
  ['args > out/{.}', '::: a.b', 'args > out/a'],
  ['args {.} > /dev/null', '::: a.b', 'args a > /dev/null'],
  ['args {#} {.} {no.} {path/.}', '--table ~/table.csv --header 1', 'args 7 8 0.50 a'],
  ['args {#} {1}', '--range 5..7 --dryrun --keep-order -P 2 -j+0', 'args 1 5\nargs 2 6'],
  ['args | args', '::: a ~/s1.tar.gz', 'echo a | args | args\nargs < s1.tar.gz | args'],
])('%s %s', async (command, rest, printed) => {
  expect(await run(command, rest)).toEqual({ exitCode: 0, stdout: `${printed}\n`, stderr: '' });
});

test.each([
  ...['{%}', '{= s/a/b/; $_++ =}', '{1=uc=}', '{..}', '{+/}', '{##}'].map(
    (name): [string, string, string] => [
      `args ${name}`,
      '::: a',
      `${name}, but this replacement string of GNU parallel is not supported`,
    ],
  ),
  ['args {2}', '::: a', '{2}, but the item is a single argument'],
  ['args {name}', '--range 0..2', '{name}, but the item is a single argument'],
  ['args {3/}', '::: a ::: b', '{3/}, but the columns are 1, 2'],
  ['args {2}', '-C ; ::: a,b', '{2}, but the columns are 1.'],
  ['args {/}', '--table ~/table.csv --header 1', '{/}, but the columns are #'],
  ['args {1} {2}', '::: ~/s1.tar.gz :::+ ~/other/s1.tar.gz', 'Two files of the item'],
  ['args {//}', '::: ~/s1.tar.gz', '{//} would be "."'],
  ["args '{}'", '::: a', 'For a placeholder, use double quotes'],
  ["args {} 'out/{.}.txt'", '::: a', 'For a placeholder, use double quotes'],
  ['args {} >> all', '--resume ::: a', '">>" would repeat it'],
  ['args', '::: m\uFFFDnchen.raw', 'not valid UTF-8'],
  ['args m\uFFFDnchen.raw', '::: a', 'not valid UTF-8'],
  ['args {}', '--header : ::: a b', '--header is not supported'],
  ['args {}', '-N2 ::: a b', '-N or --max-replace-args is not supported'],
  ['args {}', '-0', '-0 or --null is not supported'],
  ['args {}', '--tag ::: a', '--tag is not supported'],
  ['args', '-f {} ::: a', 'put the whole command in quotes'],
  ['args {}', '--pipe', "Unknown option '--pipe'"],
  ['args {}', '-C | ::: a|b', '--colsep must be'],
  ['args {}', '-C [[:space:]] ::: a', '--colsep must be'],
  ['args {}', '-C , --range 0..2', '--colsep cannot be used'],
])('%s %s is refused', async (command, rest, message) => {
  await expect(run(command, rest)).rejects.toThrow(message);
});

test('other commands do not ignore --dry-run', () => {
  expect(() => parseArguments(['map', 'job.mjs', '--dry-run'], {})).toThrow('Unknown option');
});
