// The gateway with a third-party SOAP client, and its shutdown. sdk-examples.spec.ts covers the
// rest through the manual's examples.
import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { installOnDebian } from '../../../web/client/node/chromium/browser.mjs';
import { expect, test } from '../../harness/cluster.ts';
import { donate } from '../../harness/profile.ts';

const program = fileURLToPath(new URL('../../../web/terminal/lull.mjs', import.meta.url));

const client = `
import os, requests, zeep
address = os.environ["LULL_GATEWAY"]
jobs = zeep.Client(address + "/soap?wsdl").service
print(jobs.map(code="export default (n) => n * 2 + ' é<'", item=["1", "2"]))
stored = requests.post(address + "/objects", data=b"12").json()
code = "export default async (n, task) => n * Number(await task.text('by.txt'))"
print(jobs.map(code=code, item=["3"], shared=[{"path": "by.txt", "object": stored["object"]}]))
try:
    jobs.map(code="export default () => { throw new Error('never') }", item=["1"])
except zeep.exceptions.Fault as fault:
    print(fault.code, fault.message)
`;

test('zeep runs jobs, passes data by reference, and reads faults', async ({ cluster }) => {
  if (spawnSync('/usr/bin/python3', ['-c', 'import zeep']).status !== 0)
    installOnDebian('python3-zeep');
  await cluster.donor();
  const folder = await mkdtemp(join(tmpdir(), 'lull-gateway-'));
  const env = {
    ...process.env,
    XDG_CONFIG_HOME: folder,
    LULL_URL: cluster.server.url,
    LULL_IDENTITY: join(folder, 'identity'),
  };
  const gateway = spawn(process.execPath, [program, 'gateway'], {
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = once(gateway, 'exit');
  try {
    expect(String(await once(gateway.stdout, 'data'))).toContain('The gateway is at');
    const [, address] = /^LULL_GATEWAY=(.*)$/m.exec(
      await readFile(join(folder, 'lull', 'gateway'), 'utf8'),
    )!;
    await writeFile(join(folder, 'client.py'), client);
    // Debian's packages are installed only for its own Python.
    const { stdout } = await promisify(execFile)('/usr/bin/python3', [join(folder, 'client.py')], {
      env: { ...env, LULL_GATEWAY: address, PYTHONIOENCODING: 'utf-8' },
    });
    expect(stdout).toBe(`['"2 é<"', '"4 é<"']\n['36']\nenv:Sender Item 0: never\n`);
  } finally {
    gateway.kill();
    await ended;
    await rm(folder, { recursive: true });
  }
});

test('an attached gateway finishes open requests after its parent has gone, then exits', async ({
  cluster,
}) => {
  const { page } = await cluster.join();
  const folder = await mkdtemp(join(tmpdir(), 'lull-gateway-'));
  const addressFile = join(folder, 'lull', 'gateway');
  const env = {
    ...process.env,
    XDG_CONFIG_HOME: folder,
    LULL_URL: cluster.server.url,
    LULL_IDENTITY: join(folder, 'identity'),
  };
  const gateway = spawn(process.execPath, [program, 'gateway', '--attached'], {
    env,
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const ended = once(gateway, 'exit');
  try {
    await once(gateway.stdout, 'data');
    expect((await stat(addressFile)).mode & 0o077, 'others’ access to the token').toBe(0);
    const { origin, password } = new URL(
      /^LULL_GATEWAY=(.*)$/m.exec(await readFile(addressFile, 'utf8'))![1]!,
    );
    const headers = {
      authorization: `Bearer ${password}`,
      'content-type': 'application/json',
      connection: 'close',
    };
    const body = JSON.stringify({ code: 'export default (n) => n * 2', inputs: [1, 2] });
    const response = fetch(`${origin}/jobs?form=json`, { method: 'POST', headers, body });
    await expect
      .poll(async () => (await fetch(`${origin}/jobs`, { headers })).json())
      .toHaveLength(1);
    gateway.stdin.end();
    await expect.poll(() => existsSync(addressFile)).toBe(false);
    await donate(page);
    expect(await (await response).text()).toBe('2\n4\n');
    expect(await ended).toEqual([0, null]);
  } finally {
    gateway.kill();
    await ended;
    await rm(folder, { recursive: true });
  }
});
