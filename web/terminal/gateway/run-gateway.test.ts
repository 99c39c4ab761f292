// The gateway's exit while it has the only copy of a job and a file, in virtual time.
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { expect, onTestFinished, test, vi } from 'vitest';
import { RunningNetwork } from '../../client/node/testing/running-network.ts';
import { exitCodes, type CommandContext } from '../command-context.ts';
import type { GatewayCommand } from '../commands/gateway.ts';
import { parseArguments } from '../parse-arguments.ts';
import { runGateway } from './run-gateway.ts';

async function submitAtNight() {
  const network = await RunningNetwork.open('night', 0);
  const folder = await mkdtemp(join(tmpdir(), 'lull-gateway-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const env = { XDG_CONFIG_HOME: folder };
  const [signals, stdin] = [new AbortController(), new PassThrough()];
  const context = { env, signal: signals.signal, connect: () => network.inNode() };
  const command = parseArguments(['gateway', '--attached'], env) as GatewayCommand;
  const exited = runGateway(command, context as unknown as CommandContext, stdin);
  await new Promise((resolve) => vi.spyOn(console, 'log').mockImplementationOnce(resolve));
  const line = await readFile(join(folder, 'lull', 'gateway'), 'utf8');
  const { origin, password } = new URL(line.split('=')[1]!);
  const ask = async <T>(path: string, body?: string) => {
    const headers = { authorization: `Bearer ${password}` };
    const request = { headers, ...(body && { method: 'POST', body }) };
    return (await (await fetch(origin + path, request)).json()) as T;
  };
  const spec = JSON.stringify({ code: 'export default (n) => n * n', inputs: [2, 3] });
  const { id, notes } = await ask<{ id: string; notes: string[] }>('/jobs', spec);
  const { object } = await ask<{ object: string }>('/objects', 'data');
  expect(notes).toEqual([expect.stringMatching(/^Only the gateway has this job/)]);
  expect(await ask('/sole-copies')).toEqual({ jobs: [id], files: [object] });
  return { network, signals, stdin, exited, id, object };
}

test.each(['its script', 'Ctrl-C'])('it outlasts %s until a donor has both', async (ending) => {
  const { network, signals, stdin, exited, id, object } = await submitAtNight();
  if (ending === 'Ctrl-C') signals.abort(exitCodes.interrupted);
  else stdin.end();
  expect(await network.nextNotice()).toContain(`has job ${id}, file ${object}. Waiting`);
  await network.addDonor();
  expect(await exited).toBe(exitCodes.success);
  await network.tabs[0]!.kernel.stop();
  const { lull } = network.tabs[1]!;
  expect(await (await lull.find(id)).values()).toEqual([4, 9]);
  expect(await (await lull.get(object)).text()).toBe('data');
});

test('SIGTERM names what is lost, and fails', async () => {
  const { network, signals, exited, id, object } = await submitAtNight();
  signals.abort(exitCodes.terminated);
  expect(await exited).toBe(exitCodes.failed);
  expect(network.notices.at(-1)).toContain(`job ${id}, file ${object}, which may now be lost`);
});
