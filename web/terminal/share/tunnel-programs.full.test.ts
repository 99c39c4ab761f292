// Tests the two known programs with shell scripts that print their arguments and their documented
// output.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { cloudflaredOutput, tailscaleOutput } from '../testing/tunnel-output.ts';
import { runTunnelProcess } from './tunnel-process.ts';
import { chooseTunnels, cloudflared, originsIn, tunnelCommand } from './tunnel-programs.ts';

const standIns = {
  tailscale: `printf '%s\\n' '${tailscaleOutput.serving.join("' '")}'`,
  cloudflared: `printf '%s\\n' '${cloudflaredOutput.created.join("' '")}' >&2`,
};

async function withPrograms(...names: (keyof typeof standIns)[]) {
  const folder = await mkdtemp(join(tmpdir(), 'lull-tunnels-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  for (const name of names)
    await writeFile(join(folder, name), `#!/bin/sh\necho "$@"\n${standIns[name]}`, { mode: 0o755 });
  return { PATH: folder };
}

test.each([
  { asked: undefined, args: 'funnel {port}', ...tailscaleOutput },
  { asked: ['cloudflared'], args: '--url http://127.0.0.1:{port}', ...cloudflaredOutput },
])('with both installed, $asked runs with "$args"', async ({ asked, args, origin }) => {
  const env = await withPrograms('tailscale', 'cloudflared');
  const program = chooseTunnels(asked, env)[0]!;
  const lines: string[] = [];
  await runTunnelProcess(
    program.words,
    env,
    (line) => lines.push(line),
    new AbortController().signal,
  );
  expect(lines).toContainEqual(expect.stringContaining(args));
  expect(lines.flatMap(originsIn).filter((each) => program.origin!.test(each))).toEqual([origin]);
});

test("cloudflared gets none of the user's settings, which could publish another service", async () => {
  const { PATH: folder } = await withPrograms();
  const { words, env } = await tunnelCommand(cloudflared, 80, folder, { TUNNEL_NAME: 'a', B: 'b' });
  expect(await readFile(words[words.indexOf('--config') + 1]!, 'utf8')).toBe('{}\n');
  expect([words.at(-1), env]).toEqual(['http://127.0.0.1:80', { B: 'b' }]);
});

test('the tunnel ends when Lull is killed', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const tunnel = `require('net').connect(${(server.address() as AddressInfo).port}, '127.0.0.1')`;
  const script = `
    const { runTunnelProcess } = await import('${new URL('tunnel-process.ts', import.meta.url).href}');
    const words = ${JSON.stringify([process.execPath, '-e', tunnel])};
    await runTunnelProcess(words, {}, () => {}, new AbortController().signal);`;
  const lull = spawn(process.execPath, ['--import', 'tsx', '--input-type=module', '-e', script]);
  const [socket] = (await once(server, 'connection')) as [Socket];
  lull.kill('SIGKILL');
  await once(socket.resume(), 'close');
  expect(socket.destroyed).toBe(true);
});

test('without a program, names the command that installs one, and offers --lan', async () => {
  const [none, other] = [await withPrograms(), await withPrograms('cloudflared')];
  expect(() => chooseTunnels(undefined, none, 'win32')).toThrow(/winget install[^]*share --lan/);
  expect(chooseTunnels(undefined, other).map(({ name }) => name)).toEqual(['cloudflared']);
  expect(() => chooseTunnels(['tailscale'], other)).toThrow('tailscale is not installed');
  await expect(
    runTunnelProcess(['ssh', 'service'], none, () => {}, new AbortController().signal),
  ).rejects.toThrow('"ssh" is not installed');
});
