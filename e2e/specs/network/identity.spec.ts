// Identities and networks: a submitter returns in another browser, and two networks on one site
// stay isolated.
import type { Page } from 'playwright';
import { expect, waitUntilClosable, test, type Peer } from '../../harness/cluster.ts';
import { createAccessibilityChecker } from '../../harness/accessibility.ts';
import { donate, waitForMembers, type Profile } from '../../harness/profile.ts';
import {
  readStoreContents,
  heldPerSegment,
  manifestIn,
  sliceHashesOf,
} from '../../harness/stored-slices.ts';

test.use({ serverEnv: { SITE_PURPOSE: 'Counting primes' } });

/** The recovery phrase, as a user copies it from the page. */
async function phraseOn(page: Page): Promise<string> {
  await page.getByRole('button', { name: 'Show the phrase' }).click();
  const words = page.getByRole('list', { name: 'The phrase' }).getByRole('listitem');
  await expect(words).toHaveCount(24);
  return (await words.allInnerTexts()).join(' ');
}

/** Switches another browser to the phrase's identity, through the UI. */
async function becomeOn(page: Page, phrase: string, name: string): Promise<void> {
  await page.getByLabel('Phrase', { exact: true }).fill(phrase);
  await page.getByRole('button', { name: 'Bring in' }).click();
  await page
    .getByRole('dialog')
    .getByRole('button', { name: `Become ${name}` })
    .click();
  await expect(page.getByRole('heading', { level: 1, name: `You are ${name}` })).toBeVisible();
  await page.evaluate(() => globalThis.lull.ready);
}

/** The smallest number of copies of any segment of `object` in the stores of `peers`. */
async function fewestCopies(object: string, peers: readonly Peer[]): Promise<number> {
  const contents = await Promise.all(peers.map(({ page }) => readStoreContents(page)));
  const manifest = contents
    .map((one) => manifestIn(one, object))
    .find((found) => found !== undefined);
  return manifest === undefined
    ? 0
    : Math.min(...heldPerSegment(sliceHashesOf(manifest), contents));
}

test('after the submitter and the uploader leave, another browser imports the identity and collects all results in order', async ({
  cluster,
}) => {
  const lines = Array.from({ length: 150 }, (_, i) => `${i} ${'abcdefgh'.repeat(2_100 + (i % 7))}`);
  const code = `export default (line) => [Number(line.split(' ')[0]), line.length]`;
  const [a, b, c, d] = (await Promise.all(
    ['/settings', '/', '/', '/'].map((path) => cluster.join(path)),
  )) as [Peer, Peer, Peer, Peer];
  await Promise.all([a, b, c, d].map(({ page }) => waitForMembers(page, 4)));
  const name = await a.page.evaluate(() => globalThis.lull.self.name);
  const phrase = await phraseOn(a.page);

  // There are no donors yet, so only the uploader stores it.
  const data = await b.page.evaluate(
    (text) => globalThis.lull.put(text, { name: 'lines.txt' }),
    lines.join('\n'),
  );
  expect(await fewestCopies(data.object, [b])).toBe(1);
  expect(await fewestCopies(data.object, [a, c, d])).toBe(0);

  // The donors store data, but compute nothing until the submitter and the uploader have gone.
  await Promise.all([c, d].map(({ page }) => donate(page, { jobs: 'followed' })));
  const job = await a.page.evaluate(
    async (spec) =>
      (
        await globalThis.lull.submit({
          name: 'Left behind',
          code: spec.code,
          inputs: { lines: spec.data },
        })
      ).id,
    { code, data },
  );
  await waitUntilClosable(a.page, job);
  await a.profile.kill();
  await expect.poll(() => fewestCopies(data.object, [c, d]), { timeout: 60_000 }).toBe(2);
  await b.profile.kill();
  const decided = await c.page.evaluate(
    async (id) => (await globalThis.lull.find(id)).progress.committed,
    job,
  );
  expect(decided).toBe(0);
  await Promise.all([c, d].map(({ page }) => donate(page, { jobs: 'all' })));

  const elsewhere = await cluster.join('/settings');
  await becomeOn(elsewhere.page, phrase, name);
  await elsewhere.page.getByRole('link', { name: 'Jobs' }).click();
  await elsewhere.page
    .getByRole('region', { name: 'Your jobs' })
    .getByRole('link', { name: 'Left behind' })
    .click();
  await expect(
    elsewhere.page.getByRole('heading', { level: 1, name: 'Left behind' }),
  ).toBeVisible();
  const collected = await elsewhere.page.evaluate(async (id) => {
    const found = await globalThis.lull.find(id);
    const results = [];
    for await (const result of found) results.push(result);
    return {
      state: await found.done,
      results,
      mine: globalThis.lull.jobs().map((each) => each.id),
    };
  }, job);
  expect(collected.state).toBe('done');
  expect(collected.mine).toEqual([job]);
  expect(collected.results.map((result) => ('value' in result ? result.value : 'failed'))).toEqual(
    lines.map((line, i) => [i, line.length]),
  );
  // The message depends on how many peers were online when each result was stored, and on whether
  // repair has run.
  await expect(elsewhere.page.getByRole('region', { name: 'Result storage' })).toContainText(
    /all can be read|all are fully replicated/,
  );

  // Fetched results stay available, even when all other peers leave.
  await Promise.all([c, d].map(({ profile }) => profile.kill()));
  await elsewhere.page.reload();
  const again = await elsewhere.page.evaluate(async (id) => {
    await globalThis.lull.ready;
    return (await globalThis.lull.find(id)).results();
  }, job);
  expect(again).toEqual(collected.results);
});

/** The invite link, as a user copies it. */
async function inviteLinkOn(page: Page, profile: Profile): Promise<string> {
  await profile.context.grantPermissions(['clipboard-read', 'clipboard-write']);
  await page.getByRole('button', { name: 'Invite' }).click();
  await page.getByLabel('Your name').fill('Ada');
  await page.getByLabel('What you need help with').fill('Where <b>bed nets</b> save lives');
  await expect(page.getByRole('img', { name: 'QR code of the link' })).toBeVisible();
  // The test site is reachable only from this machine.
  await expect(page.getByRole('dialog')).toContainText('Only this machine can open this link');
  await page.getByRole('button', { name: 'Copy invite link' }).click();
  await expect(page.getByText('Copied')).toBeVisible();
  await page.getByRole('button', { name: 'Close' }).click();
  return page.evaluate(() => navigator.clipboard.readText());
}
/** Submits 100 items from the form, returns to Settings, and resolves with the job's id. */
async function submitByClicks(page: Page, name: string): Promise<string> {
  const navigation = page.getByRole('navigation');
  await navigation.getByRole('link', { name: 'Jobs' }).click();
  await page.getByRole('button', { name: 'New job' }).click();
  await page.getByRole('button', { name: 'Map over a range' }).click();
  await page.getByLabel('Name', { exact: true }).fill(name);
  await page.getByLabel('Input', { exact: true }).fill('0..100');
  await page.getByRole('button', { name: 'Submit job' }).click();
  await page.waitForURL(/\/jobs\/[0-9a-f]{64}\b/);
  const id = new URL(page.url()).pathname.slice(-64);
  await navigation.getByRole('link', { name: 'Settings' }).click();
  return id;
}
const peersOn = (page: Page) =>
  page.evaluate(() => globalThis.lull.peers().map(({ peer }) => peer as string));
const selfOn = (page: Page) => page.evaluate(() => globalThis.lull.self.peer as string);

test(
  'a private network is joined by link and isolated; returning to the public one restores its state',
  { tag: '@soak-only' },
  async ({ cluster }) => {
    const [founder, outside, another] = (await Promise.all(
      ['/settings', '/', '/'].map((path) => cluster.join(path)),
    )) as [Peer, Peer, Peer];
    await donate(founder.page);
    await Promise.all([founder, outside, another].map(({ page }) => waitForMembers(page, 3)));
    const second = await founder.profile.tab(`${cluster.server.url}/jobs`);

    await founder.page.getByLabel('Create a private network').fill('Class 10b');
    await founder.page.getByRole('button', { name: 'Create', exact: true }).click();
    const question = founder.page.getByRole('dialog');
    await expect(question).toContainText('This browser stops donating to the public network.');
    await question.getByRole('button', { name: 'Create and switch' }).click();
    await expect(founder.page.getByRole('heading', { level: 1 })).toContainText('in Class 10b');
    await founder.page.evaluate(() => globalThis.lull.ready);
    // The profile's other tab has switched too.
    await expect(second.getByText('private: Class 10b')).toBeVisible();
    await second.close();
    // Consent to donate is requested again.
    expect(
      await founder.page.evaluate(() => globalThis.lull.metrics().resources.consent),
    ).toBeNull();
    const link = await inviteLinkOn(founder.page, founder.profile);

    // A newcomer reads the invitation, which survives a reload, and donates with one click.
    const profile = await cluster.profile();
    let page = await profile.context.newPage();
    // Without its key, the link leads into no network.
    const keyless = link.split('#')[0]!;
    await page.goto(keyless);
    await expect(page.getByRole('alert')).toContainText('its key is missing or damaged');
    await expect(page.evaluate(() => globalThis.lull.map((n) => n, [1]).ready)).rejects.toThrow(
      'its key is missing or damaged',
    );
    await page.goto(link);
    const invitation = page.getByRole('dialog', { name: 'Invitation' });
    await expect(invitation).toContainText('Where <b>bed nets</b> save lives');
    expect(page.url()).toBe(keyless);
    await page.reload();
    await expect(invitation).toContainText('From “Ada”');
    await expect(invitation).not.toContainText('This browser leaves');
    const { look, wrong } = await createAccessibilityChecker(page);
    await look('an invitation');
    expect(wrong).toEqual([]);
    await page.getByRole('button', { name: 'Accept and donate' }).click();
    await expect(page.getByRole('button', { name: 'Stop donating' })).toBeVisible();
    await waitForMembers(founder.page, 2);

    const job = await submitByClicks(founder.page, 'Ours');
    const cause = () => page.getByRole('region', { name: 'Your cause' });
    await expect(async () => {
      // Default settings yield to other tests that keep this machine busy.
      if (await page.getByRole('heading', { name: 'Lull is waiting' }).isVisible())
        await page.getByLabel('Even while I use this machine').click();
      expect(await cause().textContent()).toContain('Finished');
    }).toPass();
    await page.close();
    page = await profile.tab(cluster.server.url);
    await expect(cause()).toContainText(
      /bed nets.*Finished: 100 of 100 items done.*You computed 100 items/,
    );

    const inside = [await selfOn(founder.page), await selfOn(page)].toSorted();
    const publicOnes = [await selfOn(outside.page), await selfOn(another.page)].toSorted();
    for (const each of [founder.page, page]) {
      for (const peer of publicOnes) expect(await peersOn(each)).not.toContain(peer);
      // The founder's closed second tab is listed until its departure is noticed.
      await expect.poll(async () => (await peersOn(each)).toSorted()).toEqual(inside);
    }
    for (const each of [outside.page, another.page]) {
      await expect.poll(async () => (await peersOn(each)).toSorted()).toEqual(publicOnes);
      expect(await each.evaluate((id) => globalThis.lull.job(id) ?? null, job)).toBeNull();
    }
    await outside.page.goto(`${cluster.server.url}/jobs/${job}`);
    await expect(
      outside.page.getByRole('heading', { level: 1, name: 'Job not found' }),
    ).toBeVisible();

    // One link leads to both the network and the job, and asks to compute on machines in use. A
    // member of the network goes straight to the job.
    await page.goto(`${cluster.server.url}/jobs/${job}`);
    await page.locator('summary', { hasText: 'More' }).click();
    await page.getByRole('button', { name: 'Share this job' }).click();
    await page.getByLabel('Ask them to compute while they use their machines').check();
    const toJob = (await page.locator('.share-link').textContent())!;
    await page.goto('about:blank');
    await page.goto(toJob);
    await expect(page.getByRole('heading', { level: 1, name: 'Ours' })).toBeVisible();
    await expect(page.getByRole('dialog')).toBeHidden();

    // Back in the public network: donating as before, with none of the private network's data.
    await founder.page.getByRole('button', { name: 'Leave for the public network' }).click();
    await founder.page.getByRole('dialog').getByRole('button', { name: 'Leave' }).click();
    await expect(founder.page.getByRole('heading', { level: 1 })).toContainText(
      'in the public network',
    );
    await founder.page.evaluate(() => globalThis.lull.ready);
    await waitForMembers(founder.page, 3);
    expect(await founder.page.evaluate(() => globalThis.lull.metrics().resources.consent)).toBe(
      true,
    );
    expect(await founder.page.evaluate(() => globalThis.lull.jobs().length)).toBe(0);
    expect(await peersOn(page)).not.toContain(await selfOn(founder.page));

    // Someone who has used the public network is warned, and may decline. This link is an old one.
    await another.page.goto(link.replace(/&from=.*/, ''));
    await expect(another.page.getByRole('dialog')).toContainText('leaves the public network');
    await another.page.getByRole('button', { name: 'No, thanks' }).click();
    await expect(another.page.getByRole('navigation')).toBeVisible();
    await expect(another.page.getByText('private:')).toBeHidden();

    await outside.page.goto(toJob);
    await expect(outside.page.getByRole('dialog')).toContainText('Counting primes');
    await outside.page.getByRole('button', { name: 'Accept and donate while I work' }).click();
    await expect(outside.page.getByRole('heading', { level: 1, name: 'Ours' })).toBeVisible();
    await expect
      .poll(() =>
        outside.page.evaluate(() =>
          globalThis.lull.ready.then(() => globalThis.lull.metrics().resources),
        ),
      )
      .toMatchObject({ donating: true, limits: { coresInUse: 1, onBattery: true } });
  },
);

test('an identity is exported to a file and imported; an invalid file or phrase is rejected', async ({
  cluster,
}) => {
  const [from, to] = (await Promise.all(
    ['/settings', '/settings'].map((path) => cluster.join(path)),
  )) as [Peer, Peer];
  const [name, own] = await Promise.all(
    [from, to].map(({ page }) => page.evaluate(() => globalThis.lull.self.name)),
  );
  const download = from.page.waitForEvent('download');
  await from.page.getByRole('button', { name: 'Save as a file' }).click();
  const file = await download;
  expect(file.suggestedFilename()).toBe(`lull-${name}.json`);

  const { page } = to;
  await page.getByLabel('Phrase', { exact: true }).fill('zebra abandonn');
  await page.keyboard.press('Tab');
  await page.keyboard.press('Enter');
  await expect(page.getByRole('alert')).toHaveText(
    'Word 2, “abandonn”, is not in the list. Is it “abandon”?',
  );
  const choose = page.getByLabel('Identity file');
  await choose.setInputFiles({
    name: 'picture.png',
    mimeType: 'image/png',
    buffer: Buffer.from('PNG'),
  });
  await expect(page.getByRole('alert')).toHaveText('This is not a Lull identity file.');
  await choose.setInputFiles(await file.path());
  const question = page.getByRole('dialog', { name: `Become ${name}?` });
  await expect(question).toContainText(`The key of ${own} stays in this browser`);
  await question.getByRole('button', { name: `Become ${name}` }).click();
  await expect(page.getByRole('heading', { level: 1, name: `You are ${name}` })).toBeVisible();

  // Switches back to the previous identity, which was retained, and then removes the other
  // permanently.
  await page.getByRole('button', { name: `Become ${own}` }).click();
  await page
    .getByRole('dialog')
    .getByRole('button', { name: `Become ${own}` })
    .click();
  await expect(page.getByRole('heading', { level: 1, name: `You are ${own}` })).toBeVisible();
  const remove = page.getByRole('button', { name: `Remove ${name}` });
  await remove.click();
  await page.keyboard.press('Escape');
  await expect(remove).toBeFocused();
  await remove.click();
  await page.getByRole('dialog').getByRole('button', { name: 'Remove' }).click();
  await expect(page.getByText('Also in this browser')).toBeHidden();
});
