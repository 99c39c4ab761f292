import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { IdentityId } from '../../lib/ids.ts';
import { fakeOffer } from '../../kernel/testing/fake-resources.ts';
import { deferred } from '../sdk/lib/deferred.ts';
import { LocalDonors } from './local-donors.ts';
import { parseSiteUrl } from './site.ts';

// Node exits at Chromium's switches, as a broken browser would.
beforeEach(() => void vi.stubEnv('CHROMIUM', process.execPath));
afterEach(() => void vi.unstubAllEnvs());

const localDonors = () =>
  new LocalDonors(parseSiteUrl('http://localhost:1'), 'a'.repeat(64) as IdentityId, '');

test('waits for the first donor if no peer offers a core', async () => {
  const peers = [{ offer: null }, { offer: fakeOffer({ workersAllowed: 0 }) }];
  await expect(localDonors().start(peers, expect.unreachable)).rejects.toMatchObject({
    code: 'unreachable',
  });
});

test('lets jobs begin on the cores of peers, and reports a donor that fails to start', async () => {
  const notice = deferred<string>();
  await localDonors().start([{ offer: fakeOffer() }], notice.resolve);
  expect(await notice.promise).toMatch(/cores stay unused\. Could not start a donor/);
});
