// Plants marked secrets on the submitter's machine, and searches all that a job takes to donors.
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { sharedFiles } from '../../client/node/shared-files.ts';
import { RunningNetwork } from '../../client/node/testing/running-network.ts';
import { evaluatingSandbox } from '../../client/sdk/testing/evaluating-sandbox.ts';
import { emptyProgram } from '../testing/empty-program.ts';
import { fakeNet, valueAt } from '../testing/fake-net.ts';
import { TestTerminal } from '../testing/test-terminal.ts';

const files = {
  'settings.json': JSON.stringify({
    db: { name: 'CHOSEN-field', password: 'SECRET-inner-field' },
    key: 'SECRET-field',
  }),
  'config.mjs': `// SECRET-comment
    export const beta = 'CHOSEN-export', token = 'SECRET-export';
    export const connect = () => 'SECRET-function';
    export default { rate: 'CHOSEN-property', password: 'SECRET-property' };`,
  'old.cjs': "module.exports = { gamma: 'CHOSEN-commonjs', token: 'SECRET-commonjs' };",
  'vault.mjs': "export const key = 'SECRET-uncalled', label = 'CHOSEN-method';",
  'model.ts': `import * as vault from './vault.mjs';
    class Base { signIn(key: string = vault.key) { return 'SECRET-source-of-method'; } }
    export class Model extends Base {
      static TOKEN = 'SECRET-static';
      get label() { return this.#read(); }
      #read() { return vault.label; }
      async upload() { return [vault.key, Model.TOKEN, this.signIn()]; }
    }`,
  'vault.py': "KEY = 'SECRET-uncalled'  # SECRET-comment\nLABEL: str = 'CHOSEN-method'\n",
  'job.py': `import vault
TOKEN = {'user': 'SECRET-own-constant'}
class Model:
    PASSWORD = 'SECRET-class'
    def label(self): return vault.LABEL
    def upload(self):
        return vault.KEY, self.PASSWORD
def run(row): return Model().label()
if __name__ == '__main__':
    Model().upload(TOKEN, 'SECRET-main-block')
`,
  'job.mjs': `import { Model } from './model.ts';
    import settings from './settings.json' with { type: 'json' };
    import config, { beta } from './config.mjs';
    import old from './old.cjs';
    const { db: { name } } = settings;
    export default (row) => row.n ? process.env.PLANTED : [name, beta, config.rate, old.gamma, new Model().label];`,
  'data/a.txt': 'CHOSEN-file',
  'data/.env': 'SECRET-hidden-file',
  'data/.git/config': 'SECRET-hidden-folder',
  'login.txt': 'SECRET-named-file',
};
const ofCode = [
  'CHOSEN-field',
  'CHOSEN-export',
  'CHOSEN-property',
  'CHOSEN-commonjs',
  'CHOSEN-method',
];

let folder: string;
const pathOf = (name: string) => join(folder, name);
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lull-sent-'));
  for (const [name, text] of Object.entries(files)) {
    await mkdir(dirname(pathOf(name)), { recursive: true });
    await writeFile(pathOf(name), text);
  }
  await symlink(pathOf('login.txt'), pathOf('data/link'));
  vi.stubEnv('PLANTED', 'SECRET-environment');
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await rm(folder, { recursive: true });
});

async function marksIn(value: unknown): Promise<Set<string>> {
  if (value instanceof Blob) return marksIn(await value.text());
  if (value instanceof Uint8Array) return marksIn(new TextDecoder().decode(value));
  if (typeof value !== 'object' || value === null)
    return new Set(String(value).match(/(?:SECRET|CHOSEN)-[a-z-]+/g));
  const parts = await Promise.all(Object.entries(value).flat().map(marksIn));
  return new Set(parts.flatMap((marks) => [...marks]));
}

async function marksOfCommand(...words: string[]): Promise<Set<string>> {
  const value = { stdout: '', files: {}, exitCode: 0 };
  const { net, submitted } = fakeNet(() => [valueAt(0, value)], { inputs: async () => [{}] });
  const terminal = await TestTerminal.open(async () => net, {
    'tool.wasm': emptyProgram,
    'rows.csv': `n,login\n0,${pathOf('login.txt')}\n`,
    'pairs.txt': `${pathOf('data/a.txt')},${pathOf('login.txt')}\n`,
  });
  await terminal.run(words);
  return marksIn(submitted);
}

test('lull map sends what the module uses, and no file that a cell names', async () => {
  expect(
    await marksOfCommand(
      'map',
      pathOf('job.mjs'),
      '--table',
      'rows.csv',
      '--shared',
      pathOf('data'),
    ),
  ).toEqual(new Set([...ofCode, 'CHOSEN-file']));
});

test('lull map sends what a Python file uses of itself and of its modules', async () => {
  expect(await marksOfCommand('map', pathOf('job.py'), '--table', 'rows.csv')).toEqual(
    new Set(['CHOSEN-method']),
  );
});

test.each([
  ['tool {1}', '--colsep', ',', '::::', 'pairs.txt'],
  ['tool {-2/.} {#}', '--colsep', ',', '::::', 'pairs.txt'],
])('lull run sends only the files that "%s" is run on', async (command, ...input) => {
  expect(await marksOfCommand('run', command, '--program', 'tool.wasm', ...input)).toEqual(
    new Set(['CHOSEN-file']),
  );
});

test("Node's map gives a donor nothing else", async () => {
  const received: unknown[] = [];
  const network = await RunningNetwork.open('what is sent', 1, (clock) => {
    const sandbox = evaluatingSandbox(clock);
    return {
      ...sandbox,
      async open(job, host) {
        received.push(job);
        for (const [file, { bytes }] of (job.shared ?? []).entries())
          received.push(await host.read!({ file, from: 0, end: bytes }));
        return sandbox.open(job, host);
      },
    };
  });
  const net = await network.inNode();
  vi.spyOn(console, 'warn').mockImplementation(() => undefined);
  const job = net.map(pathToFileURL(pathOf('job.mjs')), [{ n: 0, login: pathOf('login.txt') }], {
    shared: await sharedFiles(pathOf('data')),
  });
  expect(await job.values()).toEqual([ofCode]);
  expect(await marksIn([received, await job.inputs(0, 1)])).toEqual(
    new Set([...ofCode, 'CHOSEN-file']),
  );
});
