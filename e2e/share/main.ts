// Builds and installs the hosting wheel, and runs story.ts in network, mount and process namespaces
// of its own. They have no route out, and all their processes end with it. Needs Linux and root.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildVersion } from '../../web/dev/build/build-version.ts';
import { cachedDeno } from '../harness/deno.ts';
import { pipInstall, root } from '../harness/python-install.ts';

const folder = mkdtempSync(join(tmpdir(), 'lull-share-'));
const run = (cwd: string, ...[program, ...args]: string[]) =>
  execFileSync(program!, args, { cwd, stdio: 'inherit' });

try {
  run(root, 'npm', 'run', '--silent', 'wheels');
  run(folder, 'python3', '-m', 'venv', '--without-pip', 'venv');
  const sources = [join(root, 'dist/wheels'), (await cachedDeno()).wheels];
  run(
    folder,
    ...pipInstall,
    '--quiet',
    ...sources.map((source) => `--find-links=${source}`),
    `lull[deno]==${buildVersion()}.site`,
  );
  const namespaces = ['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];
  const story = [process.execPath, ...process.execArgv, join(import.meta.dirname, 'story.ts')];
  process.exitCode =
    spawnSync('unshare', [...namespaces, ...story, folder], { stdio: 'inherit' }).status ?? 1;
} finally {
  rmSync(folder, { recursive: true });
}
