import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

test('a clone with the defaults of Git for Windows has LF line ends, so it builds like any other', () => {
  const clone = mkdtempSync(join(tmpdir(), 'lull-clone-'));
  onTestFinished(() => rmSync(clone, { recursive: true }));
  execFileSync(
    'git',
    ['clone', '--config', 'core.autocrlf=true', join(import.meta.dirname, '../..'), clone],
    { stdio: 'pipe' },
  );
  const files = execFileSync('git', ['ls-files', '--eol'], { cwd: clone, encoding: 'utf8' }).split(
    '\n',
  );
  expect(
    new Set(files.filter((line) => line.startsWith('i/lf')).map((line) => line.split(/\s+/)[1])),
  ).toEqual(new Set(['w/lf']));
});
