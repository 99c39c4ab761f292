// In CI, sharded.test.ts cuts and heals groups in virtual time.
import { fileURLToPath } from 'node:url';
import { expect } from '@playwright/test';
import { test } from '../../harness/shell.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));

test(
  'the demo has the right answer after a donor is killed and the groups are cut apart',
  { tag: '@soak-only' },
  async ({ shell }) => {
    const demo = shell.start(['npm', '--prefix', root, 'run', 'demo']);
    demo.child.stdin.end('kchfq');
    const { code, stdout } = await demo.ended;
    expect(stdout).toMatch(/Killed.*Both groups now write.*one home again.*A sieve confirms/s);
    expect(code).toBe(0);
  },
);
