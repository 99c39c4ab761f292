import { fireEvent } from '@testing-library/dom';
import { expect, onTestFinished, test, vi } from 'vitest';
import { createNameStore } from '../../adapters/profile/name-store.ts';
import { TestNetwork } from '../../client/sdk/testing/test-network.ts';
import type { Invitation, ProfileSource } from '../sources/profile-source.ts';
import { openPage, publicProfile } from '../testing/test-page.ts';

const cause = { from: 'Ada', purpose: '<img src=x> Bed nets' };
const network = { name: 'Lab', key: 'a'.repeat(64), network: 'lab', cause };
const replacedKey = 'b'.repeat(64);
const isInviteReplaced = async (key: string) => key === replacedKey;
const laptop = { userAgent: 'Chrome', getBattery: {} };

async function openInvitation(changes: Partial<Invitation> = {}, device: object = laptop) {
  vi.stubGlobal('navigator', device);
  onTestFinished(() => void vi.unstubAllGlobals());
  const net = await TestNetwork.open('invitation', { groups: 1, size: 1 });
  const tab = net.tabs[0]!;
  const invitation: Invitation = {
    kind: 'invite',
    network,
    known: false,
    inUse: false,
    isNewcomer: true,
    machine: { cores: 8, memoryMiB: 8_192 },
    ...changes,
  };
  const base = publicProfile(tab);
  const moveTo = vi.fn<ProfileSource['moveTo']>().mockResolvedValue();
  const profile = { ...base, moveTo, invite: { ...base.invite, state: () => invitation } };
  const page = openPage(net, tab, '/', { profile, isInviteReplaced });
  await page.find('heading', 'You are invited to help with “Lab”');
  return { page, moveTo };
}

test('a newcomer reads who asks, what for and at what cost, and gets no warning', async () => {
  const { page } = await openInvitation();
  await page.shows('<img src=x> Bed netsFrom “Ada”. The sender’s own words');
  await page.shows('Up to 7 of 8 cores, 2 GB of memory and 1 GB of storage.');
  await page.shows(/not on battery.*10 GB down.*Python, about 24 MB/);
  expect(page.text).not.toMatch(/This browser leaves|replaced/);
});

test('a name is optional, and is saved with the answer, for that network alone', async () => {
  const { page, moveTo } = await openInvitation();
  await page.fill(/^Your name/, ' Amira ');
  expect(createNameStore().own('lab')).toBeNull();
  // Enter submits the field's form.
  fireEvent.submit((await page.field(/^Your name/)).form!);
  await page.eventually(() => expect(moveTo).toHaveBeenCalledOnce());
  expect(createNameStore().own('lab')?.name).toBe('Amira');
  expect(createNameStore().own('public')).toBeNull();
});

test('a replaced link is named before the visitor accepts it', async () => {
  const { page } = await openInvitation({ network: { ...network, key: replacedKey } });
  await page.shows('The invite link has been replaced.');
});

test('a phone that reports neither battery nor connection is promised neither', async () => {
  const { page } = await openInvitation({}, { userAgent: 'iPhone Mobile' });
  await page.shows(/even on battery.*That includes mobile data/);
});

test('a former member is warned about leaving, and is not promised the default limits', async () => {
  const { page } = await openInvitation({ known: true, isNewcomer: false });
  await page.shows(/the limits you had there apply.*This browser leaves the public network/);
  expect(page.text).not.toContain('of storage');
});

test.each([
  ['Accept and donate', {}, 'idle'],
  ['Accept and donate while I work', { inUse: true }, 'in-use'],
  ['Donate only while I am away', { inUse: true }, 'away'],
  ['Join without donating', {}, undefined],
  ['Join without donating', { known: true }, 'never'],
])('%s, given %j, answers %s', async (button, changes, answer) => {
  const { page, moveTo } = await openInvitation(changes);
  await page.click(button);
  expect(moveTo.mock.calls).toEqual([[network, answer]]);
});
