import { expect, test } from 'vitest';
import { identityId } from '../../lib/ids.ts';
import { TestNetwork, tripleIn, type Tab } from '../../client/sdk/testing/test-network.ts';
import { navigate } from '../shell/router.tsx';
import { openPage, pageSnapshots } from '../testing/test-page.ts';

const othersLabel = 'Help other projects too';
const resourcesNow = () => pageSnapshots().getState().resources?.value;
const identityOf = ({ lull }: Tab) => identityId(lull.self.identity);

async function openProject(seed: string, size = 24) {
  const net = await TestNetwork.open(seed, { groups: 0, size, script: tripleIn(2_000) });
  const owner = await net.join('owner', false);
  return { net, owner };
}

test('a stranger helps after a consent, sees their own and their team’s share, and stops', async () => {
  const { net, owner } = await openProject('stranger');
  const [other, visitor] = [await net.join('other', false), await net.join('visitor', false)];
  const unrelated = await net.map(50, {}, other);
  const job = await net.map(9_000, { purpose: { text: 'Finds <b>triples</b>' } });
  const page = openPage(net, visitor, '/usage');
  await page.fill('Create a team', 'Otters');
  await page.click('Create');
  navigate(`/jobs/${job.id}`);
  await page.shows(/Finds <b>triples<\/b>.*which Lull cannot check/);
  const button = await page.find('button', 'Help this project');
  await page.click('Help this project');
  const dialog = page.part('dialog');
  await dialog.shows(/While you leave this tab alone.*IP address/);
  await dialog.holds({ [othersLabel]: false });
  expect(resourcesNow()?.consent).toBeNull();
  await dialog.fill(/^Your name/, 'Ada');
  await dialog.click('Start helping');
  const helpers = page.part('region', 'Who has helped');
  await helpers.shows(/You computed \d items?, <\s0.1\s% of the job.*“Ada” \(you\)/);
  await helpers.shows('Donors choose the names in quotation marks');
  await helpers.shows(/Your team, .*Otters.*, computed [1-9]/);
  expect(resourcesNow()?.limits).toMatchObject({ jobs: 'followed', follow: [identityOf(owner)] });
  expect(unrelated.progress.committed).toBe(0);
  await page.toggle(othersLabel);
  await page.eventually(() => expect(unrelated.progress.committed).toBeGreaterThan(0));
  expect(await page.find('button', 'Stop donating')).toBe(button);
  await page.click('Stop donating');
  await page.eventually(() => expect(resourcesNow()?.donating).toBe(false));
  await page.expand('Details');
  await page.find('region', 'Items in order');
});

test('a donor keeps their limits and those whom they follow, and a block stays', async () => {
  const { net, owner } = await openProject('donor');
  const donor = await net.join('donor', true);
  const friend = identityId('f'.repeat(64));
  await net.setLimits([donor], { jobs: 'followed', follow: [friend], whenBusy: 'ignore' });
  const job = await net.map(1_000);
  const page = openPage(net, donor, `/jobs/${job.id}`);
  await page.click('Help this project');
  await page.part('dialog').shows(/Also while you use this device.*1 other whom you follow/);
  await page.click('Start helping');
  await page.shows('Thank you for helping');
  const follow = [friend, identityOf(owner)];
  expect(resourcesNow()?.limits).toMatchObject({ jobs: 'followed', follow });
  await page.click('Stop helping');
  await page.find('button', 'Help this project');
  expect(resourcesNow()).toMatchObject({ donating: true, limits: { follow: [friend] } });
  await net.setLimits([donor], { never: [job.id] });
  await page.shows('You have blocked this job');
  expect(page.text).not.toContain('Help this project');
});

test('a visitor helps with a job of another group, and its end withdraws the offer', async () => {
  const { net } = await openProject('far', 2);
  await net.join('at home', true);
  const visitor = await net.join('visitor', false);
  expect(visitor.kernel.self.group()).not.toBe(net.tabs[0]!.kernel.self.group());
  const job = await net.map(2_000);
  const page = openPage(net, visitor, `/jobs/${job.id}`);
  await page.click('Help this project');
  await page.click('Start helping');
  await page.shows('You computed');
  await page.stopsShowing('Another group of machines');
  await net.settle(job.cancel());
  await page.shows('This job has ended. Your tab still donates');
  await page.click('Stop donating');
  await page.stopsShowing(/Stop donating|Help this project/);
});

test('a helper learns why a small job of another group gives them no work', async () => {
  const { net } = await openProject('small and far', 2);
  await net.join('at home', true);
  const visitor = await net.join('visitor', true);
  const job = await net.map(1);
  const page = openPage(net, visitor, `/jobs/${job.id}`);
  await page.shows(/Thank you for helping.*Another group of machines has this job/);
});

test('a checked job does not pass off a helper’s credit as all that they computed', async () => {
  const { net } = await openProject('checked');
  const visitor = await net.join('visitor', true);
  await net.join('second', true);
  const job = await net.map(20, { redundancy: 2 });
  await net.settle(job.done);
  const helpers = openPage(net, visitor, `/jobs/${job.id}`).part('region', 'Who has helped');
  await helpers.shows(/You are credited with \d+ item.*each item counts for only one of them/);
  expect(helpers.text).not.toContain('quotation marks');
});
