// Measures a submitter in Node and a donor in Chromium at the ends of a long line, against TCP and
// a raw data channel. MIB sets the size of the transfers, and LOSS picks one percentage.
import { execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import type { Page } from 'playwright';
import { donate, Profile } from '../harness/profile.ts';
import { addresses, into, Line, scriptPath } from './long-line/line.ts';

const mbitPerSecond = 10;
const roundTripMs = 80;
const lossPercents = process.env['LOSS'] === undefined ? [0, 0.5] : [Number(process.env['LOSS'])];
const bytes = Number(process.env['MIB'] ?? 8) * 2 ** 20;
const port = 8787;
const site = `http://${addresses.far}:${port}`;
const files = 40;
const fileCode = `export default async (file) => {
  await new Promise((resolve) => setTimeout(resolve, 100));
  return (await file.text()).toUpperCase();
};`;
const tsx = [process.execPath, '--import', 'tsx'];

export async function longLine(): Promise<void> {
  for (const lossPercent of lossPercents) {
    console.log(`${mbitPerSecond} Mbit/s, ${roundTripMs} ms, ${lossPercent} % loss each way`);
    const line = new Line();
    const folder = await mkdtemp(join(tmpdir(), 'lull-bench-'));
    let profile: Profile | undefined;
    try {
      await line.open({ mbitPerSecond, roundTripMs, lossShare: lossPercent / 100 });
      await line.start([...into('far'), 'python3', scriptPath('tcp.py'), addresses.far], 'ready');
      const server = { HOST: addresses.far, PORT: String(port) };
      await line.start([...into('far'), process.execPath, 'dist/server/main.js'], site, server);
      profile = await Profile.open({
        into: into('far').join(' '),
        extraArgs: ['--no-proxy-server', `--unsafely-treat-insecure-origin-as-secure=${site}`],
      });
      const page = await profile.tab(`${site}/settings`);
      await donate(page);
      await measure(page, folder);
    } finally {
      await profile?.close();
      line.close();
      await rm(folder, { recursive: true });
    }
  }
}

async function measure(donor: Page, folder: string): Promise<void> {
  const tcp = Number(await near(folder, 'python3', scriptPath('tcp.py'), addresses.far, bytes));
  const show = (what: string, seconds: number) =>
    console.log(
      `  ${what}: ${((8e-6 * bytes) / seconds).toFixed(1)} Mbit/s, ${(tcp / seconds).toFixed(2)} of TCP`,
    );
  show('TCP cubic', tcp);
  const { up, down } = await rawChannelSeconds(donor);
  show('raw data channel, Node to Chromium', up);
  show('raw data channel, Chromium to Node', down);
  const { call, input, results } = JSON.parse(
    await near(folder, ...tsx, scriptPath('submitter.ts'), bytes),
  ) as Record<'call' | 'input' | 'results', number>;
  show('input', input);
  show('results', results);
  const callMs = 1_000 * call;
  console.log(
    `  one call: ${callMs.toFixed(0)} ms, ${(callMs / roundTripMs).toFixed(1)} round trips`,
  );
  console.log(`  ${files} files of 100 kB in and out: ${(await fileSeconds(folder)).toFixed(1)} s`);
  console.log(`  load average: ${loadavg()[0]!.toFixed(1)}`);
}

/** Runs a program at the near end, and returns its output. */
async function near(folder: string, ...command: (string | number)[]): Promise<string> {
  const [program, ...args] = [...into('near'), ...command.map(String)];
  const env = { ...process.env, LULL_URL: site, LULL_IDENTITY: join(folder, 'identity') };
  return (await promisify(execFile)(program!, args, { env, maxBuffer: Infinity })).stdout;
}

async function rawChannelSeconds(page: Page): Promise<{ up: number; down: number }> {
  const [program, ...args] = [...into('near'), ...tsx, scriptPath('raw-sender.ts'), String(bytes)];
  const child = spawn(program!, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const next = async () => JSON.parse((await lines.next()).value as string) as unknown;
  const answer = await page.evaluate(
    async (sdp) => {
      const connection = new RTCPeerConnection();
      const channel = connection.createDataChannel('raw', { negotiated: true, id: 0 });
      // Text requests that many bytes, and is returned after them.
      channel.addEventListener('message', ({ data }: MessageEvent<unknown>) => {
        if (typeof data !== 'string') return;
        const chunk = new Uint8Array(16 * 1024);
        for (let at = 0; at < Number(data); at += chunk.length) channel.send(chunk);
        channel.send(data);
      });
      await connection.setRemoteDescription({ type: 'offer', sdp });
      await connection.setLocalDescription();
      return connection.localDescription!.sdp;
    },
    (await next()) as string,
  );
  child.stdin.write(JSON.stringify(answer));
  return (await next()) as { up: number; down: number };
}

/** Each file takes 0.1 s to compute. The time includes starting the command and connecting. */
async function fileSeconds(folder: string): Promise<number> {
  const texts = Array.from({ length: files }, () => randomBytes(50_000).toString('hex'));
  const paths = texts.map((_, index) => join(folder, `${index}.txt`));
  for (const [index, path] of paths.entries()) await writeFile(path, texts[index]!);
  const module = join(folder, 'upper.mjs');
  await writeFile(module, fileCode);
  const command = [
    'dist/terminal/main.js',
    'map',
    module,
    '--quiet',
    '--redundancy=1',
    '--files',
    ...paths,
  ];
  const began = performance.now();
  const output = await near(folder, process.execPath, ...command);
  if (output !== texts.map((text) => `"${text.toUpperCase()}"\n`).join(''))
    throw new Error('The results differ from those of a loop.');
  return (performance.now() - began) / 1_000;
}
