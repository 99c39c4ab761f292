import { expect, test } from 'vitest';
import { browserPaths } from './browser-paths.mjs';

test('on Windows: Chrome for all users, for one and on the PATH, and then Edge', () => {
  const paths = browserPaths('win32', {
    ProgramFiles: 'D:\\Programs',
    LOCALAPPDATA: 'D:\\ada\\Local',
    PATH: 'D:\\tools;.',
  });
  const expected = [
    'D:\\Programs\\Google\\Chrome\\Application\\chrome.exe',
    'C:\\Program Files (x86)\\Google\\Chrome\\Application\\chrome.exe',
    'D:\\ada\\Local\\Google\\Chrome\\Application\\chrome.exe',
    'D:\\tools\\chrome.exe',
    'C:\\Program Files (x86)\\Microsoft\\Edge\\Application\\msedge.exe',
  ];
  expect(paths.filter((path) => expected.includes(path))).toEqual(expected);
  expect(paths).not.toContain('chrome.exe');
});

test("on macOS: the user's own applications, and Edge", () => {
  const paths = browserPaths('darwin', { HOME: '/ada' });
  expect(paths).toContain('/ada/Applications/Google Chrome.app/Contents/MacOS/Google Chrome');
  expect(paths).toContain('/Applications/Microsoft Edge.app/Contents/MacOS/Microsoft Edge');
});

test('on Linux: the PATH, but not the current folder', () => {
  const paths = browserPaths('linux', { PATH: '/opt/bin::.' });
  expect(paths).toEqual(
    expect.arrayContaining([
      '/usr/bin/chromium',
      '/opt/bin/google-chrome',
      '/opt/bin/microsoft-edge',
    ]),
  );
  expect(paths.filter((path) => !path.startsWith('/'))).toEqual([]);
});
