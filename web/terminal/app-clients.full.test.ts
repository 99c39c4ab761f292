// Apps from the command line, and from Python through the gateway, in virtual time. Every app
// behaves as a list. sdk-examples.spec.ts uses both clients with a real sandbox.
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { notesProgram } from '../../worker/engines/testing/line-programs.ts';
import { RunningNetwork } from '../client/node/testing/running-network.ts';
import { upTo } from '../client/sdk/testing/hosted-app.ts';
import { listSandbox } from '../kernel/testing/list-app-sandbox.ts';
import { runAppCommand } from './handlers/apps.ts';
import { TestTerminal } from './testing/test-terminal.ts';

const files = { 'notes.wasm': await notesProgram() };

test('a terminal hosts a compiled program, invites a caller, upgrades it and lists it', async () => {
  const network = await RunningNetwork.open('terminal apps', 1, listSandbox);
  const owner = await TestTerminal.open(() => network.inNode(), files);
  const guest = await TestTerminal.open(() => network.inNode(network.tabs[1]));
  const lull = async (...args: string[]) => (await owner.run(args, runAppCommand)).stdout.trim();
  const app = await lull('host', 'notes', '--program', 'notes.wasm');
  expect(await guest.run(['call', app, 'hello'], runAppCommand)).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('Ask the owner for a credential'),
  });

  guest.env['LULL_CREDENTIAL'] = await lull('apps', 'grant', app, 'Guest');
  const lines = `${upTo(600).join('\n')}\n`;
  expect(await guest.run(['call', app], runAppCommand, lines)).toMatchObject({
    exitCode: 0,
    stdout: lines,
  });

  const open = ['--upgrade', app, '--access', 'anybody'];
  await lull('host', 'notes --new', '--program', 'notes.wasm', ...open);
  expect(await lull('call', app, 'code')).toContain('notes --new');
  expect(await lull('call', app, 'hello')).toBe('601');
  expect(JSON.parse(await lull('apps'))).toMatchObject({
    name: 'notes',
    runtime: 'wasi',
    version: 2,
    access: 'anybody',
    callers: ['Guest'],
  });
  await lull('apps', 'end', app);
  expect(await lull('apps')).toBe('');
});

const client = `
import lull
app = lull.host("first", name="List", args={"é": b"1"})
app.call(2**70)
print(app.call("code") == ["first", {"é": b"1"}], app.call("all") == [2**70])
app.configure(replicas=1)
print(lull.app(app.id, app.grant("Guest")).call("size"), app.info()["access"], app.info()["callers"])
app.revoke("Guest")
print(app.upgrade("second"), app.info()["callers"])
try:
    app.call("throw")
except lull.LullError as error:
    print(error.code, error)
app.end()
print(lull.host("notes", programs=["notes.wasm"]).call("a"), [one["name"] for one in lull.apps()])
`;

test('Python hosts, calls and manages apps through the gateway', async () => {
  const network = await RunningNetwork.open('python apps', 1, listSandbox);
  const terminal = await TestTerminal.open(() => network.inNode(), files);
  const { address } = await terminal.startGateway();
  const PYTHONPATH = fileURLToPath(new URL('../python', import.meta.url));
  const { stdout } = await promisify(execFile)('python3', ['-Bc', client], {
    cwd: terminal.folder,
    env: { ...process.env, PYTHONPATH, LULL_GATEWAY: address },
  });
  expect(stdout.trim().split('\n')).toEqual([
    'True True',
    "1 invited ['Guest']",
    '2 []',
    'refused Error: Out of order.',
    "1 ['notes']",
  ]);
});
