// Opens a secret link in the user's browser. Other users can see a program's arguments, so the
// browser gets a private file that redirects to the link, as with Jupyter.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Environment } from '../../client/node/folders.ts';

/** A launcher that still runs by then has become the browser. */
const launchMs = 2_000;
/** Long enough for a browser's first start. */
const fileLifeMs = 60_000;

/** False if there is no browser. */
export async function openInBrowser(link: string, env: Environment): Promise<boolean> {
  const [program, ...args] = launcherOf(env);
  if (program === undefined) return false;
  // A browser from a snap reads neither /tmp nor hidden folders.
  const folder = await mkdtemp(join(existsSync('/snap/bin') ? homedir() : tmpdir(), 'lull-open-'));
  const file = join(folder, 'open.html');
  const target = link.replaceAll('&', '&amp;').replaceAll('"', '%22');
  await writeFile(file, `<!doctype html><meta http-equiv="refresh" content="0;url=${target}">\n`, {
    mode: 0o600,
  });
  const isOpened = await Promise.race([
    once(startDetached(program, [...args, file]), 'exit').then(
      ([code]) => code === 0,
      () => false,
    ),
    sleep(launchMs, true),
  ]);
  if (isOpened) removeLater(folder);
  else await rm(folder, { recursive: true });
  return isOpened;
}

function launcherOf(env: Environment): string[] {
  if (env['BROWSER']) return [env['BROWSER']];
  if (env['SSH_CONNECTION']) return [];
  if (process.platform === 'darwin') return ['open'];
  if (process.platform === 'win32') return ['rundll32', 'url.dll,FileProtocolHandler'];
  return env['DISPLAY'] || env['WAYLAND_DISPLAY'] ? ['xdg-open'] : [];
}

/** In a process of its own, so that the command need not wait. */
function removeLater(folder: string): void {
  const script = `setTimeout(() => fs.rmSync(process.argv.at(-1), { recursive: true }), ${fileLifeMs})`;
  startDetached(process.execPath, ['-e', script, folder]);
}

function startDetached(program: string, args: readonly string[]) {
  const child = spawn(program, args, { detached: true, stdio: 'ignore' });
  child.unref();
  return child;
}
