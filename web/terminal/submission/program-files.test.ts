// What `lull run` and `lull results` do with the files and the reports of donors, who may lie.
import { chmod, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { expect, test, vi } from 'vitest';
import type { FileAccess } from '../../data/values/wasi/file-access.ts';
import { emptyProgram } from '../testing/empty-program.ts';
import { fakeNet, jobId, valueAt } from '../testing/fake-net.ts';
import { TestTerminal } from '../testing/test-terminal.ts';

interface Reply extends Partial<FileAccess> {
  readonly files?: Readonly<Record<string, string>>;
}

/** `~` is a new folder, in the words, the replies and `stderr`. Donors answer each item with its reply. */
async function ran(words: readonly string[], ...replies: Reply[]) {
  const fileOf = ([path, text]: [string, string]) =>
    [path.replace('~', terminal.folder.slice(1)), new File([text], path)] as const;
  const valueOf = ({ files = {}, ...access }: Reply) => ({
    stdout: 'printed\n',
    files: Object.fromEntries(Object.entries(files).map(fileOf)),
    exitCode: 0,
    ...(Object.keys(access).length > 0 && {
      fileAccess: { missing: [], listed: [], removed: [], ...access },
    }),
  });
  const acknowledge = vi.fn<() => Promise<void>>(async () => undefined);
  const { net } = fakeNet(() => replies.map((reply, index) => valueAt(index, valueOf(reply))), {
    acknowledge,
    progress: { items: replies.length } as never,
    source: async () => ({ runtime: 'wasi', code: 'tool {} > {.}.nwk', reduce: null }),
    inputs: async () => [new File([], terminal.pathOf('data/a.fa'))],
  });
  const terminal: TestTerminal = await TestTerminal.open(async () => net, {
    'tool.wasm': emptyProgram,
    'rows.csv': 'name,rate\nx,0.50\ny,2\n',
  });
  const inputs = [
    'data/a.fa',
    'data/a.fa.cal',
    'data/b.fa',
    'data/b.nwk',
    'data/b.sh',
    'data/.git/x',
  ];
  for (const path of inputs.map((name) => terminal.pathOf(name))) {
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, 'mine');
  }
  await mkdir(terminal.pathOf('data/empty'));
  await chmod(terminal.pathOf('data/b.sh'), 0o755);
  const flags = words[0] === 'run' ? ['--program', 'tool.wasm'] : [];
  const [name, ...rest] = words.map((word) => word.replaceAll('~', terminal.folder));
  const { stderr, ...ended } = await terminal.run([name!, ...flags, ...rest]);
  const changed: Record<string, string> = {};
  for (const path of await readdir(terminal.pathOf('data'), { recursive: true })) {
    const text = await readFile(terminal.pathOf(`data/${path}`), 'utf8').catch(() => 'mine');
    if (text !== 'mine') changed[path] = text;
  }
  const isKept = acknowledge.mock.calls.length === 0;
  return { ...ended, stderr: stderr.replaceAll(terminal.folder, '~'), changed, isKept };
}
const run = (command: string, ...rest: string[]) => ['run', command, ...rest];
const [a, both] = [
  [':::', '~/data/a.fa'],
  [':::', '~/data/a.fa', '~/data/b.fa'],
];
const failure = (message: string) => ({
  exitCode: 1,
  stdout: '',
  stderr: expect.stringContaining(message),
  changed: {},
  isKept: true,
});

test('redirected output is saved where a shell would save it, or else under --out', async () => {
  const replies = [{ files: { 'a.nwk': 'A' } }, { files: { 'b.nwk': 'B' } }];
  expect(await ran(run('tool {} > {.}.nwk', ...both), ...replies)).toMatchObject({
    exitCode: 0,
    changed: { 'a.nwk': 'A', 'b.nwk': 'B' },
    isKept: false,
  });
  const elsewhere = await ran(run('tool {} > {.}.nwk', '--out', '~/data/r', ...both), ...replies);
  expect(elsewhere.changed).toEqual({ 'r/a.fa/a.nwk': 'A', 'r/b.fa/b.nwk': 'B' });
});

test('items append to one file, but do not replace each other', async () => {
  const replies = [{ files: { 'a.all': '1' } }, { files: { 'a.all': '2' } }];
  const lists = [...a, ':::', 'x', 'y'];
  const appended = await ran(run('tool {2} >> {1.}.all', ...lists), ...replies);
  expect([appended.exitCode, appended.changed]).toEqual([0, { 'a.all': '12' }]);
  const replaced = await ran(run('tool {2} > {1.}.all', ...lists), ...replies);
  expect([replaced.exitCode, replaced.changed]).toEqual([1, { 'a.all': '1' }]);
  expect(replaced.stderr).toContain('the output of another item');
});

test.each<[command: string, file: string, message: string]>([
  ['tool {}', 'b.fa', 'The command wrote b.fa. Add --out'],
  ['tool {} > {.}.nwk', '../a.fa', 'The command wrote ../a.fa'],
  ['tool {} > {}', 'b.fa', '~/data/b.fa is an input of this item'],
  ['tool {} > {.}.sh', 'b.sh', 'could be run or loaded here'],
  ['tool {} > {//}/package.json', 'package.json', 'could be run or loaded here'],
  ['tool {} > {//}/empty', 'empty', 'is not a regular file'],
])('%s does not save %s, and fails', async (command, file, message) => {
  const ended = await ran(run(command, ':::', '~/data/b.fa'), { files: { [file]: 'theirs' } });
  expect(ended).toMatchObject(failure(message));
  expect(ended.changed).toEqual({});
  expect(ended.stderr).toContain(`lull results ${jobId} --out`);
});

test('files that are printed as JSON are not lost', async () => {
  const { exitCode, stdout } = await ran(run('tool {}', '--json', ...a), {
    files: { log: 'x' },
    missing: ['absent'],
  });
  const value = JSON.parse(stdout) as { files: object };
  expect([exitCode, Object.keys(value), Object.keys(value.files)]).toEqual([
    0,
    ['stdout', 'files', 'exitCode'],
    ['log'],
  ]);
});

test.each<[Reply, string]>([
  [{ missing: ['absent', 'a.fa.cal'] }, '--shared ~/data/a.fa.cal=a.fa.cal'],
  [{ missing: ['../rows.csv'] }, '--shared ~/rows.csv=rows.csv'],
  [{ missing: ['docs'] }, 'add --shared docs.'],
  [{ listed: [['docs/start', ['install.md']]] }, 'Add --shared docs/start to send it all.'],
  [{ listed: [['docs/start', 2]] }, 'all of its files'],
  [{ removed: ['a.fa'] }, 'removed or renamed ~/data/a.fa'],
  [{ missing: [7 as never] }, 'is invalid'],
])('the report %j fails its item', async (report, message) => {
  const ended = await ran(run('tool {} > {.}.nwk', ...a), { ...report, files: { 'a.nwk': 'A' } });
  expect(ended).toMatchObject(failure(message));
  expect(ended.changed).toEqual({});
});

test('a report about what is not here passes, and donors cannot tell that from the job', async () => {
  const report: Reply = {
    missing: ['absent', 'etc/passwd', 'a\0b'],
    listed: [['../data', ['a.fa', 'a.fa.cal', 'b.fa', 'b.nwk', 'b.sh']]],
    removed: ['scratch'],
  };
  expect(await ran(run('tool {}', ...a), report)).toMatchObject({
    exitCode: 0,
    stdout: 'printed\n',
    isKept: true,
  });
});

test('lull results checks reports too, and writes only under --out', async () => {
  const results = ['results', jobId, '--stdout'];
  expect(await ran(results, { missing: ['a.fa.cal'] })).toMatchObject(failure('a.fa.cal'));
  const unsaved = await ran(results, { files: { 'a.nwk': 'A' } });
  expect([unsaved.exitCode, unsaved.changed]).toEqual([1, {}]);
});

test("a table's cells name the redirected files as they are written", async () => {
  const replies = ['0.50', '2'].map((rate) => ({ files: { [`~/data/${rate}.txt`]: rate } }));
  const ended = await ran(run('tool > ~/data/{rate}.txt', '--table', 'rows.csv'), ...replies);
  expect(ended.changed).toEqual({ '0.50.txt': '0.50', '2.txt': '2' });
});
