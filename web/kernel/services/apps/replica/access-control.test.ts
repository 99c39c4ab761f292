import { expect, it } from 'vitest';
import type { AppManifest } from '../../../protocol/app-schemas.ts';
import { someIdentity } from '../../../testing/fake-jobs.ts';
import { whyCallerRefused } from './access-control.ts';

it('admits only the owner, listed users and listed credentials to an app for invited callers', () => {
  const [owner, guest, stranger] = [someIdentity(0), someIdentity(1), someIdentity(2)];
  const open = { owner, callers: [{ name: 'guest', key: guest }] } as AppManifest;
  const app: AppManifest = { ...open, access: 'invited' };
  expect(whyCallerRefused(open, stranger)).toBeUndefined();
  expect(whyCallerRefused(app, owner)).toBeUndefined();
  expect(whyCallerRefused(app, guest)).toBeUndefined();
  expect(whyCallerRefused(app, stranger, guest)).toBeUndefined();
  expect(whyCallerRefused(app, stranger)).toContain('only invited');
  expect(whyCallerRefused({ ...app, callers: undefined }, stranger, guest)).toContain('revoked');
});
