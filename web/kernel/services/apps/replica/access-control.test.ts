import { expect, it } from 'vitest';
import type { AppManifest } from '../../../../protocol/app-schemas.ts';
import { someIdentity } from '../../../testing/fake-jobs.ts';
import { callerRefusal } from './access-control.ts';

it('admits only the owner, listed users and listed credentials to an app for invited callers', () => {
  const [owner, guest, stranger] = [someIdentity(0), someIdentity(1), someIdentity(2)];
  const open = { owner, callers: [{ name: 'guest', key: guest }] } as AppManifest;
  const app: AppManifest = { ...open, access: 'invited' };
  expect(callerRefusal(open, stranger)).toBeUndefined();
  expect(callerRefusal(app, owner)).toBeUndefined();
  expect(callerRefusal(app, guest)).toBeUndefined();
  expect(callerRefusal(app, stranger, guest)).toBeUndefined();
  expect(callerRefusal(app, stranger)).toContain('only invited');
  expect(callerRefusal({ ...app, callers: undefined }, stranger, guest)).toContain('revoked');
});
