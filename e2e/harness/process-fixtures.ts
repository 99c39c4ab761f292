// For Vitest's tests of the built programs. Each fixture ends with its test.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { startServer } from './server.ts';
import { Shell } from './user-shell.ts';

export async function openShell(): Promise<Shell> {
  const shell = new Shell(await mkdtemp(join(tmpdir(), 'lull-shell-')));
  onTestFinished(async () => {
    await shell.close();
    await rm(shell.folder, { recursive: true, maxRetries: 3 });
  });
  return shell;
}

/** Returns its address. */
export async function startSite(env?: Record<string, string>): Promise<string> {
  const server = await startServer(env);
  onTestFinished(() => server.kill());
  return server.url;
}
