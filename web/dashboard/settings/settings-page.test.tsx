import { expect, test } from 'vitest';
import { nameOf } from '../../lib/identity/generated-names.ts';
import { inviteFragment, privateSiteMessage } from '../../lib/identity/invite-link.ts';
import { someIdentity } from '../../kernel/testing/fake-jobs.ts';
import { TestNetwork } from '../../client/sdk/testing/test-network.ts';
import { openPage, pageSnapshots, publicProfile } from '../testing/test-page.ts';
import { identityFileOf } from '../../data/text/identity/identity-file.ts';
import type { ControlRequest, ProfileSource } from '../sources/profile-source.ts';
import { phraseOf } from '../../data/text/identity/recovery-phrase.ts';

const lab = { name: 'Lab', key: 'a'.repeat(64), network: 'lab' };
const club = { name: 'Club', key: 'b'.repeat(64), network: 'club' };
const [ownSeed, otherSeed] = [new Uint8Array(32).fill(1), new Uint8Array(32).fill(2)];
const other = someIdentity(2);

/** A real profile reloads the page with each change, so this one only records what it is asked. */
async function openSettings(seed: string, state: Partial<ProfileSource> = {}) {
  const net = await TestNetwork.open(seed, { groups: 1, size: 1 });
  const tab = net.tabs[0]!;
  const { identity } = tab.lull.self;
  const asked: unknown[][] = [];
  const record =
    (method: string) =>
    async (...args: unknown[]) =>
      void asked.push([method, ...args]);
  const profile: ProfileSource = {
    ...publicProfile(tab),
    identity: async () => ({ identity, persistent: true, others: [other] }),
    secret: async () => ownSeed,
    identityOf: async ([first]) => (first === ownSeed[0] ? identity : other),
    make: async (name) => ({ ...club, name }),
    moveTo: record('moveTo'),
    forget: record('forget'),
    bringIn: record('bringIn'),
    become: record('become'),
    remove: record('remove'),
    ...state,
  };
  const page = openPage(net, tab, '/settings', { profile });
  /** Confirms the open dialog, and resolves with what the profile was asked. */
  const confirm = async (action: string) => {
    await page.part('dialog').click(action);
    await page.eventually(() => expect(asked).toHaveLength(1));
    return asked.pop();
  };
  return { page, identity, confirm };
}

test('an identity is named, exported, brought in, switched and removed', async () => {
  const { page, identity, confirm } = await openSettings('identity');
  await page.fillAll({ 'Display name': 'Ada' });
  await page.click('Save');
  await page.eventually(() => expect(pageSnapshots().getState().ownNames[identity]).toBe('Ada'));
  await page.click('Show the phrase');
  await page.part('list', 'The phrase').shows(phraseOf(ownSeed).join(''));
  await page.click('Hide the phrase');
  await page.stopsShowing(phraseOf(ownSeed).join(''));
  const saved = await page.download('Save as a file');
  await page.chooseFiles('Identity file', new File([saved], 'me.json'));
  await page.shows('You are already using this identity');
  await page.chooseFiles(
    'Identity file',
    new File([identityFileOf(otherSeed, identity).text], 'x.json'),
  );
  await page.shows('its phrase does not match its key');

  await page.fillAll({ Phrase: phraseOf(otherSeed).join(' ') });
  await page.click('Bring in');
  expect(await confirm(`Become ${nameOf(other)}`)).toEqual(['bringIn', otherSeed]);
  await page.click('Not now');
  await page.click(`Become ${nameOf(other)}`);
  expect(await confirm(`Become ${nameOf(other)}`)).toEqual(['become', other]);
  await page.click(`Remove ${nameOf(other)}`);
  expect(await confirm('Remove')).toEqual(['remove', other]);
});

test('a network is created, left and forgotten only after a confirmation', async () => {
  const { page, confirm } = await openSettings('networks', {
    network: lab,
    networks: () => [lab, club],
    linkOf: (network, _, options) => inviteFragment(network, options),
  });
  const card = page.part('region', 'Networks');
  await card.shows(/Lab\s*you are here/);
  await card.click('Invite');
  await page.fillAll({ 'Your name': 'Ada', 'What you need help with': 'Bed nets' });
  await page.part('dialog').shows('&name=Lab&from=Ada&for=Bed%20nets');
  await page.click('Close');
  await page.stopsShowing('Copy invite link');
  await card.click('Invite');
  await page.holds({ 'What you need help with': 'Bed nets' });
  await card.click('Forget');
  expect(await confirm('Forget')).toEqual(['forget', club]);
  await card.click('Leave for the public network');
  expect(await confirm('Leave')).toEqual(['moveTo', null]);
  await card.click('Not now');
  await card.fillAll({ 'Create a private network': 'Class' });
  await card.click('Create');
  expect(await confirm('Create and switch')).toEqual(['moveTo', { ...club, name: 'Class' }]);
});

const controlOf = (request: ControlRequest): ProfileSource['control'] => ({
  state: () => request,
  subscribe: () => () => undefined,
  dismiss: () => undefined,
});

test('a link of `lull open` asks before it changes the identity and the network', async () => {
  const control = controlOf({ seed: otherSeed, network: lab });
  const { page, identity, confirm } = await openSettings('control', { control });
  await page.part('dialog').shows('moves from the public network to Lab');
  await page.part('dialog').shows(`The key of ${nameOf(identity)} stays in this browser`);
  expect(await confirm(`Become ${nameOf(other)}`)).toEqual(['bringIn', otherSeed, lab]);
});

test('a link of `lull open` also asks on a private site, which has refused the browser', async () => {
  const control = controlOf({ seed: otherSeed, network: lab });
  const { page, confirm } = await openSettings('refused', { control });
  pageSnapshots().setState({ siteRefusal: privateSiteMessage });
  await page.shows('You need an invitation');
  expect(await confirm(`Become ${nameOf(other)}`)).toEqual(['bringIn', otherSeed, lab]);
});

test('a link of `lull open` with the current identity asks only about the network', async () => {
  const control = controlOf({ seed: ownSeed, network: lab });
  const { confirm } = await openSettings('same identity', { control });
  expect((await confirm('Switch'))!.slice(0, 2)).toEqual(['moveTo', lab]);
});
