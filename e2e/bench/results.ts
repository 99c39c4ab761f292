// Measures results from one donor into Python, into files by `lull map --out`, and into copies of
// input files: the rate and the CPU time from the first result to the last, against a raw data
// channel between two tabs before and after, and each side's memory. MIB sets the total size, and
// INTO picks one case.
import { spawn, type ChildProcessByStdio } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { donate, Profile } from '../harness/profile.ts';
import { startServer } from '../harness/server.ts';
import { browserCpuSeconds, processCpuSeconds } from './browser-cpu-time.ts';
import { browserMiB, residentMiB } from './process-memory.ts';
import { rawChannelCost, type TransferCost } from './raw-channel.ts';

const items = Number(process.env['MIB'] ?? 1_024);
const rawMiB = 32;
const printEveryItems = 128;
const sampleEveryItems = 16;
const commandLine = 'web/terminal/lull.mjs';
const fileCode = `export default (item) => ({
  stdout: item + '\\n',
  files: { block: new File([new Uint32Array(2 ** 18).fill(item)], 'block') },
});`;
const copyCode = `export default (file) => ({ stdout: file.name + '\\n', files: { copy: file } });`;

type Child = ChildProcessByStdio<null, Readable, null>;
/** Returns its processes by name. The first prints a line for each result. */
type Submitter = (
  start: (...command: [string, ...string[]]) => Child,
  folder: string,
) => Promise<Record<string, Child>>;

const submitters: Record<string, Submitter> = {
  async python(start) {
    const gateway = start(process.execPath, commandLine, 'gateway');
    await once(gateway.stdout, 'readable');
    return { Python: start('python3', 'e2e/bench/results_work.py', String(items)), gateway };
  },
  async files(start, folder) {
    const module = join(folder, 'block.mjs');
    await writeFile(module, fileCode);
    const flags = ['--range', `0..${items}`, '--stdout', '--out', join(folder, 'out'), '--quiet'];
    return { 'lull map': start(process.execPath, commandLine, 'map', module, ...flags) };
  },
  async copies(start, folder) {
    const module = join(folder, 'copy.mjs');
    await writeFile(module, copyCode);
    const paths = Array.from({ length: items }, (_, item) => join(folder, `input-${item}`));
    for (const path of paths) await writeFile(path, randomBytes(2 ** 20));
    const flags = ['--stdout', '--out', join(folder, 'out'), '--quiet', '--files', ...paths];
    return { 'lull map': start(process.execPath, commandLine, 'map', module, ...flags) };
  },
};

export async function results(): Promise<void> {
  let before = await rawChannelCost(rawMiB);
  for (const [name, submitter] of Object.entries(submitters)) {
    if (name !== (process.env['INTO'] ?? name)) continue;
    console.log(`${items} results of 1 MiB into ${name}`);
    const { rate, cpuSecondsPerMiB } = await withDonor(submitter);
    const after = await rawChannelCost(rawMiB);
    console.log(
      `  ${((2 * rate) / (before.rate + after.rate)).toFixed(2)} of a raw channel, which had ${before.rate.toFixed(1)} MiB/s before and ${after.rate.toFixed(1)} after`,
    );
    const rawSecondsPerMiB = (before.cpuSecondsPerMiB + after.cpuSecondsPerMiB) / 2;
    console.log(
      `  ${(rawMiB * cpuSecondsPerMiB).toFixed(1)} s of CPU time for ${rawMiB} MiB, ${(cpuSecondsPerMiB / rawSecondsPerMiB).toFixed(2)} times that of a raw channel`,
    );
    before = after;
  }
}

async function withDonor(submitter: Submitter) {
  const server = await startServer();
  const folder = await mkdtemp(join(tmpdir(), 'lull-bench-'));
  // A browser of its own: a shared one keeps its store in memory.
  const donor = await Profile.open();
  const children: Child[] = [];
  const env = {
    ...process.env,
    LULL_URL: server.url,
    XDG_CONFIG_HOME: folder,
    PYTHONPATH: 'web/python',
  };
  try {
    const page = await donor.tab(server.url);
    await donate(page, { storageMiB: 4 * items, uploadMiBPerDay: 4 * items });
    const processes = await submitter((command, ...args) => {
      const child = spawn(command, args, { env, stdio: ['ignore', 'pipe', 'inherit'] });
      children.push(child);
      return child;
    }, folder);
    return await measure(processes, donor);
  } finally {
    for (const child of children) if (child.kill()) await once(child, 'exit');
    await donor.close();
    await server.stop();
    await rm(folder, { recursive: true });
  }
}

/** Prints as it goes, each time with the peak memory since the line before. */
async function measure(processes: Record<string, Child>, donor: Profile): Promise<TransferCost> {
  const peaks = new Map<string, number>();
  const record = (who: string, mebibytes: number) =>
    peaks.set(who, Math.max(peaks.get(who) ?? 0, Math.round(mebibytes)));
  const arrivals: number[] = [];
  const rate = () => (1_000 * (arrivals.length - 1)) / (arrivals.at(-1)! - arrivals[0]!);
  const cpuSeconds = async () =>
    Object.values(processes).reduce((sum, { pid }) => sum + processCpuSeconds(pid!), 0) +
    (await browserCpuSeconds(donor.context));
  const cpuSamples: number[] = [];
  for await (const _ of createInterface(Object.values(processes)[0]!.stdout)) {
    const count = arrivals.push(performance.now());
    if (count % sampleEveryItems === 1) cpuSamples.push(await cpuSeconds());
    for (const [who, { pid }] of Object.entries(processes)) record(who, residentMiB(pid!));
    if (count % sampleEveryItems === 1) record('donor', await browserMiB(donor.context));
    if (count % printEveryItems !== 0 && count < items) continue;
    const memory = [...peaks].map(([who, mebibytes]) => `${who} ${mebibytes} MiB`);
    console.log(`  ${count}: ${rate().toFixed(1)} MiB/s; ${memory.join(', ')}`);
    peaks.clear();
  }
  if (arrivals.length !== items) throw new Error(`${arrivals.length} of ${items} results came.`);
  const sampledItems = sampleEveryItems * (cpuSamples.length - 1);
  return { rate: rate(), cpuSecondsPerMiB: (cpuSamples.at(-1)! - cpuSamples[0]!) / sampledItems };
}
