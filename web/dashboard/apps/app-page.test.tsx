import { fireEvent, within } from '@testing-library/dom';
import { expect, onTestFinished, test, vi } from 'vitest';
import { listSandbox } from '../../kernel/testing/list-app-sandbox.ts';
import { TestNetwork } from '../../client/sdk/testing/test-network.ts';
import { openPage, pageSnapshots, publicProfile } from '../testing/test-page.ts';

test('the link to an app works for a visitor in the neighbouring group, until the app ends', async () => {
  const net = await TestNetwork.open('visitor', { groups: 0, size: 2 });
  const owner = await net.join('owner', true, { sandbox: listSandbox(net.clock) });
  await net.join('member', false);
  const app = await net.settle(owner.lull.host('first', { name: 'A list', access: 'anybody' }));
  const page = openPage(net, await net.join('visitor', false), `/apps/${app.id}`);
  await page.part('region', 'Keepers').shows('in another group');
  const calls = page.part('region', 'Calls');
  await calls.enter('"tea"');
  await calls.enter('"all"');
  await calls.shows(/\[\s*"tea"\s*\]/);
  await net.settle(app.end());
  await page.find('heading', '“A list” has ended');
});

async function keepers(seed: string, donors: number) {
  const net = await TestNetwork.open(seed, { groups: 0, size: 3 });
  for (let n = 0; n < 3; n++)
    await net.join(`tab ${n}`, n < donors, { sandbox: listSandbox(net.clock) });
  return { net, owner: net.tabs[0]! };
}

test('an app is hosted, configured, upgraded, moved and ended from its pages', async () => {
  const { net, owner } = await keepers('owner', 3);
  const page = openPage(net, owner, '/apps');
  await page.click(/^Your own code/);
  await page.holds({ Name: '', Copies: '3', 'Call timeout (seconds)': '10' });
  const settings = { Name: 'Votes', Copies: '2', 'Call timeout (seconds)': '4', Arguments: '[7]' };
  await page.fillAll(settings);
  await page.write('Code', 'first');
  await page.chooseFiles('Files', new File(['x'], 'wrong.txt'), new File(['A'], 'right.txt'));
  await page.click('Remove wrong.txt');
  await page.click('Host app');
  await page.find('heading', 'Votes');
  const app = owner.lull.app(location.pathname.replace('/apps/', ''));
  expect(app.info).toMatchObject({ replicas: 2, callMs: 4_000, access: 'invited' });
  expect(await net.settle(app.call('code'))).toEqual(['first', [7]]);

  const calls = page.part('region', 'Calls');
  await calls.fill('Your call', '{"read":0}');
  await calls.click('Send');
  await calls.shows('ms65');
  await calls.holds({ 'Your call': '' });
  fireEvent.keyDown(await calls.field('Your call'), { key: 'ArrowUp' });
  await calls.holds({ 'Your call': '{"read":0}' });

  await page.expand('Settings');
  await page.holds(settings);
  await page.fillAll({ Name: 'Poll', Arguments: '[8]' });
  await page.toggle('Only people I invite may call this app');
  await page.click('Save');
  await page.shows('Saved.');
  await openPage(net, owner, `/apps/${app.id}`).expand('Settings');
  await page.holds({
    ...settings,
    Name: 'Poll',
    Arguments: '[8]',
    'Only people I invite may call this app': false,
  });
  await page.toggle('Only people I invite may call this app');
  await page.click('Save');
  await page.expand('Allowed callers');
  await page.fillAll({ Invitee: 'Ada', 'Public key': net.tabs[1]!.lull.self.identity });
  await page.click('Invite');
  await page.click('Revoke Ada');
  await page.click('Revoke invitation');
  await page.shows('you and 0 others');
  await page.find('heading', 'Poll');
  await page.expand('Code and upgrades');
  await page.write('Code', 'unloadable');
  await page.click('Upgrade');
  await page.part('alert').shows('SyntaxError');
  await page.write('Code', 'second');
  await page.click('Upgrade');
  await page.shows(/Version \d is running/);
  expect(await net.settle(app.call('code'))).toEqual(['second', [8]]);

  const [primary] = app.info!.members;
  await page.click('Switch primary');
  await page.eventually(() => expect(app.info!.members[0]).not.toBe(primary));
  await page.click('End');
  await page.click('End app');
  await page.find('heading', '“Poll” has ended');
});

test('a lone visitor can donate to run an app, and block that app later', async () => {
  const { net, owner } = await keepers('lone', 0);
  const resources = () => pageSnapshots().getState().resources?.value;
  let page = openPage(net, owner, '/apps/new?from=program');
  await page.fillAll({ Name: 'Shell', 'Command line': 'sh' });
  await page.click('Host app');
  await page.shows('Choose the program first');
  await page.click('Donate while I use this machine');
  await page.eventually(() =>
    expect(resources()).toMatchObject({
      donating: true,
      limits: { coresInUse: 1, onBattery: true },
    }),
  );

  const app = await net.settle(owner.lull.host('first', { name: 'A list', replicas: 1 }));
  page = openPage(net, owner, '/');
  await page.part('region', 'Apps running here').shows('A listrunningyou1 of 1');
  await page.click('Never run A list');
  await page.eventually(() => expect(resources()?.limits.never).toEqual([app.id]));
  await page.find('button', 'Allow again: A list');
});

test("an app's page reports when its responses change", async () => {
  const { net, owner } = await keepers('anomalies', 1);
  const app = await net.settle(owner.lull.host('first', { args: 'x'.repeat(1_000) }));
  await net.settle(app.call('x'.repeat(9_000)));
  // Each call of `findings` takes one sample.
  for (let n = 0; n < 30; n++)
    await net.settle(app.call(n < 25 ? 'code' : 'all').then(app.findings));
  await openPage(net, owner, `/apps/${app.id}`)
    .part('region', 'Anomalies')
    .shows('give nine times as much output as before');
});

test("an invitation's link admits a guest until it is revoked, and the guest sees the keeper go", async () => {
  const { net, owner } = await keepers('invitation', 1);
  const app = await net.settle(owner.lull.host('first'));
  const page = openPage(net, owner, `/apps/${app.id}`);
  await page.click('Share');
  await page.shows('lets nobody call it');
  await page.click('Close');
  await page.expand('Allowed callers');
  await page.fillAll({ Invitee: 'Guest' });
  await page.click('Invite');
  const link = await page.eventually(
    () => within(document.body).getByText(/#credential=/).textContent,
  );

  const calls = page.part('region', 'Calls');
  openPage(net, net.tabs[1]!, `/apps/${app.id}`);
  await calls.enter('"code"');
  await calls.shows('Ask the owner for a credential');
  openPage(net, net.tabs[1]!, link);
  await calls.enter('"code"');
  await calls.shows('"first"');
  await net.settle(app.revoke('Guest'));
  await calls.enter('"code"');
  await calls.shows('revoked');
  await net.kill([owner]);
  await page.shows('unhealthy');
});

test('the form hosts no second app while the page of the first is loading', async () => {
  const { net, owner } = await keepers('twice', 1);
  const page = openPage(net, owner, '/apps/new');
  await page.fill('Name', 'Once');
  await page.write('Code', 'first');
  const leave = vi.spyOn(history, 'replaceState').mockReturnValue();
  onTestFinished(() => leave.mockRestore());
  await page.click('Host app');
  await page.shows('The app is hosted');
  expect(await page.find('button', 'Host app')).toHaveProperty('disabled', true);
});

test('the list of apps does not count the copy of a keeper that has left', async () => {
  const { net, owner } = await keepers('copies', 3);
  await net.settle(owner.lull.host('first'));
  const page = openPage(net, owner, '/apps');
  await page.shows('3 of 3');
  await net.kill([net.tabs[2]!]);
  await page.shows('2 of 3');
});

test('an app that cannot be saved still shows its primary', async () => {
  const { net, owner } = await keepers('unsaved', 1);
  const app = await net.settle(owner.lull.host('unsaveable'));
  await net.settle(app.call(1));
  await net.clock.until(() => app.info!.problem !== '', 120_000);
  const page = openPage(net, owner, `/apps/${app.id}`);
  await page.shows('cannot be saved');
  await page.part('region', 'Keepers').shows('primary');
});

test("in a private network, a guest's link says that it opens only for members", async () => {
  const { net, owner } = await keepers('private guest', 1);
  const app = await net.settle(owner.lull.host('first'));
  const network = { key: 'ab'.repeat(32), name: 'Lab', network: 'lab' };
  const profile = { ...publicProfile(owner), network };
  const page = openPage(net, owner, `/apps/${app.id}`, { profile });
  await page.expand('Allowed callers');
  await page.fillAll({ Invitee: 'Guest' });
  await page.click('Invite');
  await page.shows('opens only for members of Lab');
});
