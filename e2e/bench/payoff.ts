// Measures whether a pool with local=True beats the pool that it replaces. payoff_work.py has the
// work.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export async function payoff(site: string): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'lull-bench-'));
  try {
    for (const script of ['payoff_work.py', 'payoff_model.py']) {
      const python = spawn('python3', [`e2e/bench/${script}`], {
        env: { ...process.env, LULL_URL: site, XDG_CONFIG_HOME: folder, PYTHONPATH: 'web/python' },
        stdio: 'inherit',
      });
      if ((await once(python, 'exit'))[0] !== 0) process.exitCode = 1;
    }
  } finally {
    await rm(folder, { recursive: true });
  }
}
