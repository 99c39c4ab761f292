// A Python pool that works in rounds, on tabs that donate more cores than the machine has.
import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { Page } from 'playwright';
import type { Cluster } from './cluster.ts';
import { donate } from './profile.ts';

export interface Round {
  readonly seconds: number;
  readonly gatewayMsPerCall: number;
}

const pathOf = (relative: string) => fileURLToPath(new URL(relative, import.meta.url));

export async function openDonorWith(cores: number, cluster: Cluster): Promise<Page> {
  const profile = await cluster.profile({ headless: true });
  await profile.context.addInitScript((value) => {
    Object.defineProperty(navigator, 'hardwareConcurrency', { value });
  }, cores + 1);
  const page = await profile.tab(cluster.server.url);
  await donate(page, { cores });
  return page;
}

/**
 * Runs a pool in rounds such as '5x2', which is five calls that sleep for 2 s. The script checks
 * their values.
 */
export async function runRounds(site: string, rounds: readonly string[]): Promise<Round[]> {
  const folder = await mkdtemp(join(tmpdir(), 'lull-rounds-'));
  const PYTHONPATH = pathOf('../../web/python');
  const env = { ...process.env, LULL_URL: site, XDG_CONFIG_HOME: folder, PYTHONPATH };
  try {
    const args = [pathOf('pool_rounds.py'), ...rounds];
    return JSON.parse((await promisify(execFile)('python3', args, { env })).stdout) as Round[];
  } finally {
    await rm(folder, { recursive: true });
  }
}
