// Apps from external clients: the command line, and Python through the gateway.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { notesProgram } from '../../../worker/engines/testing/line-programs.ts';
import { expect, sharedDonors, test as base } from '../../harness/cluster.ts';

const program = fileURLToPath(new URL('../../../web/terminal/lull.mjs', import.meta.url));
const PYTHONPATH = fileURLToPath(new URL('../../../public', import.meta.url));
const run = promisify(execFile);

const site = sharedDonors(1);

/** `home`: a folder with notes.wasm, and an environment that points to the site. */
const test = base.extend<{ home: { cwd: string; env: NodeJS.ProcessEnv } }>({
  // oxlint-disable-next-line no-empty-pattern -- Playwright reads the pattern to learn what a fixture needs
  home: async ({}, use) => {
    const cwd = await mkdtemp(join(tmpdir(), 'lull-apps-'));
    await writeFile(join(cwd, 'notes.wasm'), await notesProgram());
    await use({
      cwd,
      env: { ...process.env, XDG_CONFIG_HOME: cwd, LULL_URL: site.cluster.server.url, PYTHONPATH },
    });
    await rm(cwd, { recursive: true });
  },
});

test('a terminal hosts a compiled program, invites a caller, upgrades it and lists it', async ({
  home,
}) => {
  const script = `
    lull() { "${process.execPath}" "${program}" "$@"; }
    app=$(lull host notes --invited)
    lull call "$app" hello --identity guest || echo "exit $?"
    export LULL_CREDENTIAL=$(lull apps grant "$app" Guest)
    seq 600 | lull call "$app" --identity guest | tail -n 1
    lull host 'notes --new' --upgrade "$app" > /dev/null
    lull call "$app" hello
    lull apps
    lull apps end "$app" > /dev/null`;
  const { stdout, stderr } = await run('sh', ['-ec', script], home);
  const lines = stdout.trim().split('\n');
  expect(lines.slice(0, -1)).toEqual(['exit 1', '600', '601']);
  expect(JSON.parse(lines.at(-1)!)).toMatchObject({
    name: 'notes',
    version: 2,
    callers: ['Guest'],
  });
  expect(stderr).toContain('Ask the owner for a credential');
});

const client = `
import lull
app = lull.host("export const onCall = (call) => call", name="Echo")
assert app.call({"é": b"1", "n": 2**70}) == {"é": b"1", "n": 2**70}
app.configure(access="invited")
print(lull.app(app.id, app.grant("Guest")).call(None), app.info()["callers"])
app.revoke("Guest")
print(app.upgrade("export function onCall() { throw new Error('never') }"))
try:
    app.call(1)
except lull.LullError as error:
    print(error.code, error)
app.end()
print(lull.host("notes", programs=["notes.wasm"]).call("a"), [one["name"] for one in lull.apps()])
`;

test('Python hosts, calls and manages apps through the gateway', async ({ home }) => {
  const gateway = spawn(process.execPath, [program, 'gateway'], {
    ...home,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = once(gateway, 'exit');
  try {
    await once(gateway.stdout, 'data');
    expect((await run('python3', ['-Bc', client], home)).stdout).toBe(
      "None ['Guest']\n2\nrefused Error: never\n1 ['notes']\n",
    );
  } finally {
    gateway.kill();
    await ended;
  }
});
