import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { preferredBrowser } from './browser.mjs';
import { donorsLocation } from './donors-location.ts';

let home: string;
beforeEach(() => void (home = mkdtempSync(join(tmpdir(), 'lull-snap-'))));
afterEach(() => rmSync(home, { recursive: true }));

function script(name: string, command: string): string {
  writeFileSync(join(home, name), `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o700 });
  return join(home, name);
}

test('the snap and its wrapper are chosen only if there is no other browser', () => {
  const link = join(home, 'chromium');
  symlinkSync(script('snap', 'true'), link);
  const wrapper = script('chromium-browser', '/snap/bin/chromium');
  const chrome = script('google-chrome', '/opt/google/chrome/chrome');
  expect(preferredBrowser([link, wrapper, chrome])).toBe(chrome);
  expect(preferredBrowser([join(home, 'missing'), wrapper])).toBe(wrapper);
});

const usual = '.local/share/lull/donors/site';
const inSnap = 'snap/chromium/common/lull/donors/site';

test.each([
  { isSnap: false, expected: usual },
  { isSnap: true, expected: inSnap },
  { isSnap: true, preferred: 'data/site', expected: 'data/site' },
  { isSnap: false, existing: [inSnap], expected: inSnap },
  { isSnap: false, existing: [usual, inSnap], expected: usual },
  { isSnap: true, existing: [usual], expected: usual, warns: true },
  { isSnap: true, isChosen: true, expected: usual, warns: true },
])(
  'locates profiles: %j',
  ({ isSnap, isChosen = false, preferred = usual, existing = [], expected, warns = false }) => {
    // A failed start leaves a folder without a profile.
    mkdirSync(join(home, preferred, '1'), { recursive: true });
    for (const parent of existing) mkdirSync(join(home, parent, '1/Default'), { recursive: true });
    const { parent, warning } = donorsLocation(join(home, preferred), { isChosen, isSnap, home });
    expect([parent, warning !== undefined]).toEqual([join(home, expected), warns]);
  },
);
