import { expect, test } from 'vitest';
import { installAdvice } from './install-advice.mjs';

test.each([
  ['darwin', '', 'brew install --cask google-chrome'],
  ['win32', '', 'winget install Google.Chrome'],
  [
    'linux',
    'VERSION_ID="12"\nID=debian\n',
    'sudo apt-get update && sudo apt-get install -y chromium',
  ],
  ['linux', 'ID_LIKE=debian\nID=ubuntu\n', 'sudo snap install chromium'],
  ['linux', 'ID="opensuse-leap"\nID_LIKE="suse opensuse"\n', 'sudo zypper install -y chromium'],
] as const)('%s %j gets its own command', (platform, osRelease, command) => {
  expect(installAdvice(platform, osRelease, false)).toBe(`install it with "${command}"`);
});

test('root needs no sudo', () => {
  expect(installAdvice('linux', 'ID="rocky"\nID_LIKE="rhel centos fedora"\n', true)).toBe(
    'install it with "dnf install -y epel-release && dnf install -y chromium"',
  );
});

test("an unknown system gets no other system's command", () => {
  expect(installAdvice('linux', 'ID=nixos\n', false)).toBe('install it with your package manager');
});
