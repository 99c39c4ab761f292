import { expect, test, vi } from 'vitest';
import { nameOf } from '../../lib/identity/generated-names.ts';
import { encodeWire } from '../../lib/encoding/wire-codec.ts';
import { abuseContract } from '../../protocol/contracts/abuse.ts';
import type { Report } from '../../protocol/operator/deny-list.ts';
import { someIdentity } from '../../kernel/testing/fake-jobs.ts';
import { FakeOperatorClient, operatorKey } from '../../kernel/testing/fake-operator.ts';
import { listSandbox } from '../../kernel/testing/list-app-sandbox.ts';
import { testSigner } from '../../kernel/testing/test-crypto.ts';
import { TestNetwork } from '../../client/sdk/testing/test-network.ts';
import { openPage, pageSnapshots } from '../testing/test-page.ts';
import type { OpenOperator, OperatorSession } from '../sources/operator-session.ts';

test('the console’s changes to the deny list, access and code policy reach the kernel', async () => {
  const operator = new FakeOperatorClient();
  const net = await TestNetwork.open('console', { groups: 0 });
  const tab = await net.join('tab', true, { operator, sandbox: listSandbox(net.clock) });
  const app = await net.settle(tab.lull.host('first', { name: 'A list', replicas: 1 }));
  const [someone, hash] = [someIdentity(1), 'c'.repeat(64)];
  const report = {
    job: 'd'.repeat(64),
    name: 'Miner',
    submitter: someone,
    codeHash: hash,
    reporter: someIdentity(2),
    reason: 'mines',
    words: 'Coins',
    at: 0,
  } as Report;
  // Signs as the real session does, and hands the list to the fake server.
  const session = {
    reports: async () => [report],
    async change(kind, change) {
      const signed = operator[kind.resource];
      const before = signed === null ? kind.empty : kind.read(signed.bytes)!;
      const bytes = encodeWire({ ...before, ...change(before), version: before.version + 1 });
      operator[kind.resource] = {
        bytes,
        signature: await testSigner('the operator').sign(kind.statement(bytes)),
      };
      await tab.kernel.bus.ask(abuseContract.refreshLists, {});
    },
    apps: async () => tab.lull,
    close: vi.fn<() => void>(),
  } satisfies OperatorSession;
  const openOperator = vi.fn<OpenOperator>().mockResolvedValue(session);
  const page = openPage(net, tab, '/operator', { openOperator });
  const dialog = page.part('dialog');
  const kernelHas = (lists: object) =>
    page.eventually(() => expect(pageSnapshots().getState().denied).toMatchObject(lists));
  await page.chooseFiles('Key file', new File(['secret'], 'operator.key'));
  await page.part('region', 'Reports').shows('It makes money with my machine. “Coins”');
  expect(openOperator.mock.calls).toEqual([['secret', operatorKey]]);

  await page.click('Deny Miner');
  await dialog.toggle('Everything with the same code');
  await dialog.click('Add to deny list');
  await dialog.shows('A reason is required.');
  await dialog.fillAll({ Reason: 'Mining' });
  await dialog.click('Add to deny list');
  await page.part('region', 'Reports').shows('1 reportdenied');
  await page
    .part('region', 'Denied')
    .fillAll({ Type: 'identity', 'ID or link': someone, Reason: 'Spam' });
  await page.click('Deny');
  await page.click('Add to deny list');
  const spam = { what: 'identity', id: someone, reason: 'Spam' };
  await kernelHas({ entries: [{ what: 'code', id: hash, reason: 'Mining' }, spam] });
  await page.click('Allow again');
  await page.click('Lift denial');
  await kernelHas({ entries: [spam] });
  const denyLink = async (path: string) => {
    const fields = { Type: 'job', 'ID or link': `https://example.org${path}`, Reason: 'Stolen' };
    await page.part('region', 'Denied').fillAll(fields);
    await page.click('Deny');
  };
  await denyLink(`/#invite=${hash}`);
  await page.shows('This link leads to no job, app or file.');
  await denyLink(`/data/${hash}`);
  await page.click('Not now');
  await page.stopsShowing('Deny it on the whole site?');
  await page.click('Deny');
  await page.click('Add to deny list');
  const stolen = { what: 'content', id: hash, reason: 'Stolen' };
  await kernelHas({ entries: [spam, stolen] });

  await page.click('Code');
  await page.fillAll({
    'Code hash': `Your key is ${someone}, and its hash is ${hash}.`,
    Note: 'Safe',
  });
  await page.click('Approve');
  await page.find('button', 'Withdraw Safe');
  await page.fillAll({ App: `https://example.org/apps/${app.id}`, 'Minimum version': '3' });
  await page.click('Require');
  await kernelHas({
    policy: { approved: [{ hash, note: 'Safe' }], minimumVersions: [{ app: app.id, version: 3 }] },
  });
  await page.shows('A list needs version 3, has 1');
  await page.click('Withdraw Safe');
  await page.click('Withdraw approval');
  await kernelHas({ policy: { approved: [] } });
  await page.click('Clear requirement for A list');
  await kernelHas({ policy: { minimumVersions: [] } });

  await page.click('Access');
  await page.click('Restrict');
  await dialog.fillAll({ 'How to get a credential': 'Ask Ada' });
  await dialog.click('Require credential');
  await page.shows('Only people with a credential may submit jobs');
  await page.fillAll({ 'Public key': someone, Permissions: '2' });
  await page.click('Grant credential');
  await kernelHas({
    access: {
      restricted: ['submit'],
      contact: 'Ask Ada',
      credentials: [{ identity: someone, may: ['host'] }],
    },
  });
  await page.click(`Revoke ${nameOf(someone)}`);
  await dialog.click('Revoke credential');
  await kernelHas({ access: { credentials: [] } });
  await page.click('Open to all');
  await kernelHas({ access: { restricted: [] } });

  await page.part('navigation', 'Console').click('Apps');
  await page.click('Deny A list');
  await dialog.fillAll({ Reason: 'Rude' });
  await dialog.click('Add to deny list');
  await kernelHas({ entries: [spam, stolen, { what: 'job', id: app.id, reason: 'Rude' }] });

  await page.click('Lock');
  await page.shows('The operator’s console is locked');
  expect(session.close).toHaveBeenCalledOnce();
});
