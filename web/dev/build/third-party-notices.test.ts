import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { packageNotice } from './third-party-notices.ts';

function noticeOf(license: string, files: Record<string, string> = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'lull-notice-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(
    join(folder, 'package.json'),
    JSON.stringify({ name: 'thing', version: '1.0.0', license }),
  );
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return packageNotice(folder);
}

test("a notice has the package's own licence files", () => {
  expect(
    noticeOf('Apache-2.0', { 'LICENSE.md': 'Terms', NOTICE: 'Authors', 'README.md': 'Usage' }),
  ).toEqual({
    title: 'thing 1.0.0 (Apache-2.0)',
    text: 'Terms\n\nAuthors',
  });
});

test('a package without a licence file gets the standard text, or fails the build', () => {
  expect(noticeOf('MPL-2.0').text).toContain('Mozilla Public License Version 2.0');
  expect(() => noticeOf('Unheard-1.0')).toThrow('thing has no licence file');
});
