// The scientific packages on a donor, against one core of this machine. packages_work.py has the work.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export async function packages(site: string): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'lull-bench-'));
  const env = {
    ...process.env,
    LULL_URL: site,
    XDG_CONFIG_HOME: folder,
    PYTHONPATH: 'web/python',
    OPENBLAS_NUM_THREADS: '1',
  };
  const python = spawn('python3', ['e2e/bench/packages_work.py'], { env, stdio: 'inherit' });
  const [code] = await once(python, 'exit');
  await rm(folder, { recursive: true });
  if (code !== 0) process.exitCode = 1;
}
