import { expect, test } from 'vitest';
import { installCommands, posixShell } from './install-commands.ts';

const site = { origin: 'https://lab.example', networkKey: null, fingerprint: null };

test('first jobs stay in the private network, whose key reaches neither npm nor pip', () => {
  const networkKey = 'ab'.repeat(32);
  const { install, ...jobs } = installCommands({ ...site, networkKey }, posixShell);
  expect(install).not.toContain(networkKey);
  for (const job of Object.values(jobs))
    expect(job.split('\n').filter((line) => line.includes(networkKey))).toEqual([
      `export LULL_URL='https://lab.example/?private=00753f89#join=${networkKey}'`,
    ]);
});

test('a self-signed site is pinned, and npm and pip do not contact it', () => {
  const { install, ...jobs } = installCommands({ ...site, fingerprint: 'c0ffee' }, posixShell);
  expect(install + jobs.python).not.toContain(`${site.origin}/`);
  for (const job of Object.values(jobs)) expect(job).toContain("LULL_CERTIFICATE='c0ffee'");
});
