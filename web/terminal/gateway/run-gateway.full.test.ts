// `lull gateway` with a third-party SOAP client, and its shutdown, in virtual time.
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { RunningNetwork } from '../../client/node/testing/running-network.ts';
import { TestTerminal } from '../testing/test-terminal.ts';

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

test('zeep runs jobs, passes data by reference, and reads faults', async () => {
  const network = await RunningNetwork.open('soap', 1);
  const { address } = await (await TestTerminal.open(() => network.inNode())).startGateway();
  // Debian's packages are installed only for its own Python.
  const { stdout } = await promisify(execFile)('/usr/bin/python3', ['-c', client], {
    env: { ...process.env, LULL_GATEWAY: address, PYTHONIOENCODING: 'utf-8' },
  });
  expect(stdout).toBe(`['"2 é<"', '"4 é<"']\n['36']\nenv:Sender Item 0: never\n`);
});

test('an attached gateway finishes open requests after its parent has gone, then exits', async () => {
  const network = await RunningNetwork.open('attached', 1);
  const donor = network.tabs[1]!.lull;
  await donor.donate(false);
  const gateway = await (
    await TestTerminal.open(() => network.inNode())
  ).startGateway('--attached');
  const { address, addressFile } = gateway;
  expect((await stat(addressFile)).mode & 0o077, 'others’ access to the token').toBe(0);
  const { origin, password } = new URL(address);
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
  await donor.donate(true);
  expect(await (await response).text()).toBe('2\n4\n');
  expect(await gateway.ended).toMatchObject({ exitCode: 0 });
});
