import { spawnSync } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { excludeWorkingFolder } from './program-search.ts';

test.each(['.', ':/bin', './:/bin'])(
  'PATH=%s finds nothing in the working folder',
  async (PATH) => {
    const cwd = await mkdtemp(join(tmpdir(), 'lull-search-'));
    onTestFinished(() => rm(cwd, { recursive: true }));
    await writeFile(join(cwd, 'true'), '#!/bin/sh\nexit 7', { mode: 0o755 });
    const env = { PATH };
    expect(spawnSync('true', { cwd, env }).status).toBe(7);
    excludeWorkingFolder(env);
    expect(spawnSync('true', { cwd, env }).status).toBe(0);
  },
);
