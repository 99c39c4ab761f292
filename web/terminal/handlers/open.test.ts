import { readFile } from 'node:fs/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { privateMode } from '../../../signaling/testing/file-modes.ts';
import { markedLink } from '../../lib/identity/private-link.ts';
import { exitCodes } from '../command-context.ts';
import { TestTerminal } from '../testing/test-terminal.ts';
import { openDashboard } from './open.ts';

vi.mock('../../client/node/open-site.ts', () => ({
  openSite: (address: unknown) => Promise.resolve({ address }),
}));

const [secret, key, id] = ['ab'.repeat(32), 'cd'.repeat(32), 'ef'.repeat(32)];
const site = 'https://lull.example';
const link = markedLink(`${site}/jobs/${id}#control=${secret}&join=${key}&name=Lab`, key);
/** Makes Node a browser that records its arguments, and the mode and content of its file. */
const browser = `
  const [fs, file] = [require('node:fs'), process.argv[1]];
  if (file.endsWith('.html')) {
    const seen = [process.argv, fs.statSync(file).mode & 0o777, fs.readFileSync(file)];
    fs.writeFileSync(__filename + '.log', seen.join('\\n'));
    process.exit();
  }`;

async function terminalWith(env: Record<string, string> = {}) {
  const connect = () => Promise.reject(new Error('The command needs no peer.'));
  const terminal = await TestTerminal.open(connect, { identity: secret, browser });
  Object.assign(terminal.env, { LULL_URL: `${site}/#join=${key}&name=Lab`, ...env });
  return { terminal, open: (...args: string[]) => terminal.run(['open', ...args], openDashboard) };
}

test('the browser gets the link through a private file, and no output has a secret', async () => {
  const { terminal, open } = await terminalWith();
  terminal.env['BROWSER'] = process.execPath;
  vi.stubEnv('NODE_OPTIONS', `--require ${JSON.stringify(terminal.pathOf('browser'))}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  const { exitCode, stdout, stderr } = await open(`${site}/jobs/${id}`);
  const [args, mode, page] = await vi.waitFor(async () => {
    const log = await readFile(terminal.pathOf('browser.log'), 'utf8');
    expect(log).toContain('refresh');
    return log.split('\n');
  });
  expect([exitCode, Number(mode)]).toEqual([exitCodes.success, privateMode]);
  expect(page).toContain(link.replaceAll('&', '&amp;'));
  expect(args + stdout + stderr).not.toMatch(new RegExp(`${secret}|${key}`));
});

test.each([{ SSH_CONNECTION: 'remote' }, { BROWSER: 'false' }, { BROWSER: 'no-such-browser' }])(
  'with %j, the link goes to a pipe only on request',
  async (env) => {
    const { open } = await terminalWith(env);
    const refusal = {
      exitCode: exitCodes.failed,
      stdout: '',
      stderr: expect.stringContaining('--print'),
    };
    expect(await open(id)).toEqual(refusal);
    expect((await open(id, '--print')).stdout).toBe(`${link}\n`);
  },
);

test("a job's link cannot send the identity to another site", async () => {
  const { open } = await terminalWith();
  expect(() => open(`https://other.example/jobs/${id}`)).toThrow('name it with --url');
});
