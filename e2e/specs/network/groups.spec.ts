// Two groups of real tabs work on one job through a partition, and reconcile it.
import type { Page } from 'playwright';
import {
  collectJobResults,
  waitForCommitted,
  expect,
  expectDoubles,
  submitRange,
  test,
  waitingCode,
  type Cluster,
} from '../../harness/cluster.ts';
import { goTo } from '../../harness/navigation.ts';
import {
  partitionGroups,
  healPartition,
  enablePartitioning,
} from '../../harness/network-partition.ts';
import { donate, waitForMembers } from '../../harness/profile.ts';

const groupPeersMax = 2;
test.use({ serverEnv: { GROUP_PEERS_MAX: String(groupPeersMax) } });

/** Two tabs on the Network page that fill a group of their own. */
async function openGroup(cluster: Cluster): Promise<[Page, Page]> {
  const open = async () => {
    const profile = await cluster.profile();
    await enablePartitioning(profile);
    const page = await profile.tab(`${cluster.server.url}/network`);
    await waitForMembers(page, groupPeersMax);
    return page;
  };
  return Promise.all([open(), open()]);
}

const neighbours = (page: Page) => page.getByRole('region', { name: 'Neighbouring groups' });

/** Switches another browser to the submitter's identity, through the UI. */
async function becomes(page: Page, submitter: Page): Promise<void> {
  await submitter.getByRole('link', { name: 'Settings' }).first().click();
  await submitter.getByRole('button', { name: 'Show the phrase' }).click();
  const words = submitter.getByRole('list', { name: 'The phrase' }).getByRole('listitem');
  await expect(words).toHaveCount(24);
  const phrase = (await words.allInnerTexts()).join(' ');
  const heading = (of: Page) => of.getByRole('heading', { level: 1, name: /^You are / });
  const name = /^You are ([^,]+)/.exec(await heading(submitter).innerText())![1]!;
  await submitter.getByRole('link', { name: 'Network' }).first().click();
  await page.getByRole('link', { name: 'Settings' }).first().click();
  await page.getByLabel('Phrase', { exact: true }).fill(phrase);
  await page.getByRole('button', { name: 'Bring in' }).click();
  await page
    .getByRole('dialog')
    .getByRole('button', { name: /^Become / })
    .click();
  // The page reloads with the other identity.
  await expect(heading(page)).toContainText(name);
  await page.evaluate(() => globalThis.lull.ready);
  await page.getByRole('link', { name: 'Network' }).first().click();
}

const progressOf = (page: Page, job: string) =>
  page.evaluate((id) => globalThis.lull.job(id)?.progress.committed ?? 0, job);
const stateOf = (page: Page, job: string) =>
  page.evaluate((id) => globalThis.lull.job(id)?.state, job);
const stopDonating = (page: Page) => page.evaluate(() => globalThis.lull.donate(false));

test(
  'both groups work and change settings during a partition, then converge with every item once',
  { tag: '@soak-only' },
  async ({ cluster }) => {
    test.setTimeout(400_000);
    const items = 120;
    const [here, there] = [await openGroup(cluster), await openGroup(cluster)];
    const [[submitter, nearDonor], [twin, farDonor]] = [here, there];
    const donors = [nearDonor, farDonor];
    await becomes(twin, submitter);
    await Promise.all(donors.map((page) => donate(page)));
    for (const page of [submitter, twin])
      await expect(neighbours(page)).toContainText(/reached over \d bridge/, { timeout: 60_000 });

    const job = await submitRange(submitter, 'Between groups', waitingCode(400), items);
    await waitForCommitted(submitter, job, 1);
    await farDonor.waitForFunction(() => globalThis.lull.metrics().running.length > 0, undefined, {
      timeout: 60_000,
    });
    // Donors compute only while a step needs it, so the job outlasts the other steps.
    await Promise.all(donors.map(stopDonating));
    await twin.evaluate(async (id) => void (await globalThis.lull.find(id)), job);
    await submitter.getByRole('button', { name: 'Between groups' }).click({ timeout: 60_000 });
    await expect(submitter.getByRole('group', { name: 'Vector clocks' })).toContainText('equal', {
      timeout: 60_000,
    });

    await partitionGroups([...here, ...there]);
    await submitter.evaluate((id) => globalThis.lull.job(id)!.setPriority(10), job);
    await twin.evaluate((id) => globalThis.lull.job(id)!.pause(), job);
    await expect.poll(() => stateOf(twin, job)).toBe('paused');
    expect(await stateOf(submitter, job)).toBe('running');
    await twin.evaluate((id) => globalThis.lull.job(id)!.resume(), job);
    await expect(neighbours(submitter)).toContainText('cut off', { timeout: 60_000 });
    const advances = async ([reader, donor]: readonly [Page, Page]) => {
      const before = await progressOf(reader, job);
      await donate(donor);
      await waitForCommitted(reader, job, before + 1, 120_000);
      await stopDonating(donor);
    };
    await Promise.all([here, there].map(advances));

    await healPartition([...here, ...there]);
    for (const page of [submitter, twin])
      await expect(page.getByRole('region', { name: 'History' })).toContainText(
        /ledgers were merged.*concurrent.*became unreachable/,
        { timeout: 90_000 },
      );
    await Promise.all(donors.map((page) => donate(page, { cores: 2 })));
    // Both sides have the settings of both: neither overwrote the other's.
    for (const page of [submitter, twin]) {
      await goTo(page, `/jobs/${job}`);
      await expect(page.locator('.menu select')).toHaveValue('10');
    }

    await expectDoubles(submitter, job, items);
    const { results } = await collectJobResults(submitter, job);
    expect((await collectJobResults(twin, job)).results).toEqual(results);
    const identities = await Promise.all(
      donors.map((page) => page.evaluate(() => globalThis.lull.self.identity)),
    );
    expect(new Set(results.flatMap(({ by }) => by))).toEqual(new Set(identities));
  },
);
