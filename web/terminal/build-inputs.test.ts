import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { inputsHash } from './build-inputs.mjs';

const root = mkdtempSync(join(tmpdir(), 'lull-inputs-'));
afterAll(() => rmSync(root, { recursive: true }));
for (const folder of ['web/dev/build/licenses', 'worker', 'signaling', 'public'])
  mkdirSync(join(root, folder), { recursive: true });

function changesHash(path: string, text: string): boolean {
  const before = inputsHash(root);
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
  return inputsHash(root) !== before;
}

test.each([
  'results.csv',
  'job.py',
  'job.ts',
  'jobs/job.mjs',
  'web/results.csv',
  'web/a.test.ts',
  'public/lull.py',
  'docs/start/first-job.md',
])('%s causes no build', (path) => expect(changesHash(path, 'new')).toBe(false));

test.each([
  'web/main.tsx',
  'worker/a/b.py',
  'signaling/main.ts',
  'public/samples/a.csv',
  'package-lock.json',
  'docs/reference/sdk.md',
])('%s causes a build when its content changes', (path) => {
  expect(changesHash(path, 'new')).toBe(true);
  expect(changesHash(path, 'new')).toBe(false);
  expect(changesHash(path, 'newer')).toBe(true);
});
