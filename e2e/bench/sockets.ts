// Measures the server load of 10 000 tabs: real loopback sockets from child processes, to two
// servers that share Redis.
import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { openMultiServerSite } from '../harness/multi-server-site.ts';
import type { Server } from '../harness/server.ts';
import { median } from './statistics.ts';

const servers = 2;
const tabsEach = 5_000;
const crowd = fileURLToPath(new URL('./socket-clients.ts', import.meta.url));

export async function sockets(): Promise<void> {
  const site = await openMultiServerSite(servers, {
    SOCKETS_MAX: `${4 * tabsEach}`,
    SOCKETS_PER_ADDRESS_MAX: `${4 * tabsEach}`,
  });
  const crowds = site.servers.map(({ port }) => {
    const args = [
      '--import',
      import.meta.resolve('tsx'),
      crowd,
      `ws://127.0.0.1:${port}`,
      `${tabsEach}`,
    ];
    return spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  });
  try {
    const before = await Promise.all(site.servers.map(costs));
    const beganAt = performance.now();
    const tookMs = (await Promise.all(crowds.map(({ stdout }) => firstLine(stdout)))).flatMap(
      (line) => JSON.parse(line) as number[],
    );
    const seconds = (performance.now() - beganAt) / 1_000;
    const after = await Promise.all(site.servers.map(costs));
    const tabs = tookMs.length;
    const grown = (what: keyof Costs) =>
      after.reduce((sum, cost, at) => sum + cost[what] - before[at]![what], 0);
    const slowest = tookMs.toSorted((a, b) => a - b)[Math.floor(tabs * 0.99)]!;
    console.log(
      `        ${tabs.toLocaleString('en')} tabs, two sockets each, on ${servers} servers: ${Math.round(tabs / seconds)} joins a second, ` +
        `${median(tookMs).toFixed(0)} ms each (99 % within ${slowest.toFixed(0)}); ` +
        `${(grown('memory') / tabs / 2 / 1_024).toFixed(1)} KiB of memory a socket; ${((1_000 * grown('cpu')) / tabs).toFixed(2)} ms of processor time a join`,
    );
  } finally {
    for (const { stdin } of crowds) stdin.end();
    await site.close();
  }
}

interface Costs {
  readonly memory: number;
  /** Seconds. */
  readonly cpu: number;
}

async function costs({ port }: Server): Promise<Costs> {
  const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  const value = (name: string) => Number(new RegExp(`^${name} (.+)$`, 'm').exec(text)![1]);
  return {
    memory: value('process_resident_memory_bytes'),
    cpu: value('process_cpu_seconds_total'),
  };
}

async function firstLine(from: NodeJS.ReadableStream): Promise<string> {
  let text = '';
  for await (const chunk of from) {
    text += String(chunk);
    if (text.includes('\n')) return text;
  }
  throw new Error('The crowd ended before all had joined.');
}
