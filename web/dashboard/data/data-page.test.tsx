import { fireEvent } from '@testing-library/dom';
import { expect, test, vi } from 'vitest';
import { durableStorage } from '../../adapters/storage/persistence-request.ts';
import { TestNetwork, type Tab } from '../../client/sdk/testing/test-network.ts';
import { FakeOperatorClient, signedList } from '../../kernel/testing/fake-operator.ts';
import { copiedBy, showsRows } from '../testing/page-content.ts';
import { openPage } from '../testing/test-page.ts';

const openTab = async (seed: string) => {
  const net = await TestNetwork.open(seed, { groups: 1, size: 1 });
  return { net, page: openPage(net, net.tabs[0]!, '/data') };
};

test('a small text is previewed as text, and an empty file is a valid object', async () => {
  const { page } = await openTab('preview');
  const text = 'The tide came in at six. <b>Not bold.</b>';
  await page.chooseFiles(
    'Upload a file',
    new File([text], 'hello.txt', { type: 'text/plain' }),
    new File([], 'empty.dat'),
  );
  const table = page.part('table', 'My objects');
  expect(await table.part('row', /hello\.txt/).download('Save')).toBe(text);
  await page.part('figure', /hello/).shows('<b>Not bold.</b>');
  expect(await table.part('row', /empty\.dat/).download('Save')).toBe('');
});

test('the selected files are deleted, except one that a job uses', async () => {
  const { net, page } = await openTab('delete');
  const put = (name: string) => net.settle(net.tabs[0]!.lull.put(name, { name }));
  await net.settle(net.tabs[0]!.lull.put('0', { name: 'spare.mjs', type: 'text/javascript' }));
  await put('input');
  await net.map(1, { name: 'Reader', shared: { 'a.txt': await put('used.txt') } });
  for (const name of ['spare.mjs', 'input', 'used.txt'])
    await page.click(`Select ${name}`, 'checkbox');
  await page.click('Delete 3 files');
  await page.part('dialog').click('Delete');
  await page.shows('The file "used.txt" is used by the job "Reader"');
  await page.stopsShowing(/spare\.mjs|input(?! of)/);
});

test('a denied file downloads nowhere while its uploader is online, who is told why', async () => {
  const operator = new FakeOperatorClient();
  const net = await TestNetwork.open('denied', { groups: 1, size: 2, start: () => ({ operator }) });
  const [uploader, donor] = net.tabs as [Tab, Tab];
  const file = await net.settle(uploader.lull.put('Stolen text', { name: 'a.txt' }));
  operator.list = await signedList(1, [{ what: 'content', id: file.object, reason: 'Stolen.' }]);
  await net.clock.advance(500_000);
  const denial = 'The operator of this site has denied this content: Stolen.';
  await expect(net.settle(donor.lull.get(file))).rejects.toThrow(denial);
  const ignorant = await net.join('without the list', false);
  await net.clock.advance(10_000);
  await expect(net.settle(ignorant.lull.get(file))).rejects.toThrow('No online peer has');
  const page = openPage(net, uploader, '/data');
  await page.part('table', 'My objects').shows(denial);
  await page.click('a.txt', 'link');
  await page.find('heading', 'This file is denied');
});

test('the page of a deleted file says so, whether it was open or not', async () => {
  const net = await TestNetwork.open('deleted', { groups: 1, size: 3 });
  const [owner, donor] = net.tabs as [Tab, Tab];
  const file = await net.settle(owner.lull.put('text', { name: 'a.txt' }));
  const path = `/data/${file.object}`;
  const page = openPage(net, await net.join('visitor', false), path);
  await page.shows('are online');
  await net.settle(owner.lull.deleteFile(file));
  await page.shows(`It was deleted by ${owner.lull.self.name}.`);
  await openPage(net, donor, path).find('heading', 'This file was deleted');
  await openPage(net, owner, path).shows('It was deleted by you.');
});

test('a missing object is reported', async () => {
  const { page } = await openTab('missing');
  await page.fill('Open a reference', 'ab'.repeat(32));
  await page.click('Open');
  await page.find('heading', 'Object not found');
});

test('a file over the storage limit is rejected before anything is stored', async () => {
  const { net, page } = await openTab('limit');
  await net.setLimits(net.tabs, { storageMiB: 4 });
  await page.shows('of 4 MB allowed');
  await page.chooseFiles('Upload a file', new File([new Uint8Array(6 << 20)], 'too much.bin'));
  await page
    .part('alert')
    .shows(
      'too much.bin is 6 MB, more than the 4 MB this browser is allowed to use: allow more on the Donate page, or upload a smaller file.',
    );
  expect(await net.tabs[0]!.storage.keys('slices', '')).toMatchObject({ value: [] });
});

test('a dropped file gets a link, under which somebody else sees and saves it', async () => {
  const net = await TestNetwork.open('link', { groups: 1, size: 3 });
  const [owner, donor] = [net.tabs[0]!, net.tabs[1]!];
  const text = 'tide '.repeat(100);
  let page = openPage(net, owner, '/data');
  const uploads = page.part('region', 'Upload and open');
  await page.shows('This tab stores nothing for others while it is not donating.');
  const files = [new File([text], 'tides.txt', { type: 'text/plain' })];
  fireEvent.drop(document, { dataTransfer: { types: ['Files'], files } });
  const life = 'for 14 days, then while there is room';
  const name = expect.stringMatching(/^tides\.txt/);
  await showsRows(page, 'My objects', [[name, '500 B', expect.anything(), `kept ${life}`]]);
  await page.part('region', 'Space').find('img', /^[5-9]\d\d B, of 230 MB allowed/);
  const link = (await copiedBy(page.part('table', 'My objects'), 'Copy link'))!;
  expect(await uploads.find('link', 'tides.txt')).toHaveProperty('href', link);
  await uploads.click('Clear finished');
  await uploads.stopsShowing('tides.txt');

  page = openPage(net, donor, '/data');
  await showsRows(page, 'Stored for others', [[owner.lull.self.name, '1', '500 B']]);
  expect(page.part('region', 'Stored for others').text).not.toMatch(/tides|Save/);
  await page.shows('1 object of 1 person, 500 B in this browser');
  await page.fill('Open a reference', link.slice(0, -1));
  await page.click('Open');
  await page.shows('No reference found.');
  await page.fill('Open a reference', link);
  await page.click('Open');
  await page.shows(`500 B, uploaded by ${owner.lull.self.name}, kept ${life}`);
  expect(await copiedBy(page, 'Copy link')).toBe(link);
  expect(await copiedBy(page, 'Copy reference')).toBe(link.slice(-64));
  expect(await page.download('Save')).toBe(text);
  await page.click('Hide');
  await page.stopsShowing('The file was saved.');
});

test("a donor drops one user's data, which repair does not bring back", async () => {
  const net = await TestNetwork.open('drop', { groups: 1, size: 3 });
  const [owner, donor, other] = [net.tabs[0]!, net.tabs[1]!, net.tabs[2]!];
  await net.settle(owner.lull.put('tide', { name: 'a.txt' }));
  await net.settle(other.lull.put('ebb', { name: 'b.txt' }));
  const page = openPage(net, donor, '/data');
  await page.shows('2 objects of 2 people');
  await page.click(`Drop the data of ${owner.lull.self.name}`);
  await page.part('dialog').click('Drop');
  await page.shows('1 object of 1 person');
  await net.clock.advance(120_000);
  await showsRows(page, 'Stored for others', [[other.lull.self.name, '1', '3 B']]);
});

test("the results of one's own job do not count as stored for others", async () => {
  const net = await TestNetwork.open('own results', { groups: 1, size: 3 });
  await net.map(6);
  await net.clock.advance(60_000);
  const page = openPage(net, net.tabs[0]!, '/data');
  await page.shows('This tab stores nothing for others while it is not donating.');
});

test('files are listed ten to a page, the last to expire first, and apart from job code', async () => {
  const net = await TestNetwork.open('pages', { groups: 1, size: 1 });
  for (let n = 0; n < 11; n++) {
    const expiresAt = new Date(net.clock.wall() + (14 - n) * 86_400_000);
    await net.settle(net.tabs[0]!.lull.put(Uint8Array.of(n), { name: `file ${n}.`, expiresAt }));
  }
  await net.settle(
    net.tabs[0]!.lull.map('export default (n) => n;', [1], { name: 'triple' }).ready,
  );
  const page = openPage(net, net.tabs[0]!, '/data');
  const table = page.part('table', 'My objects');
  await page.shows('1 – 10 of 11');
  expect(table.text.match(/file \d+/g)).toEqual(Array.from({ length: 10 }, (_, n) => `file ${n}`));
  await page.click('Next');
  await page.shows('11 – 11 of 11');
  expect(table.text.match(/file \d+/g)).toEqual(['file 10']);
  await page.part('table', 'Code and input of my jobs').shows('triple.mjs');

  fireEvent.pointerMove(await table.find('link', 'file 10.'));
  await table.shows('file 10.');
  const expiresAt = new Date(net.clock.wall() + 15 * 86_400_000);
  await net.settle(net.tabs[0]!.lull.put(Uint8Array.of(11), { name: 'file 11.', expiresAt }));
  await page.shows('11 – 12 of 12');
  // Without the pointer, the new file would come first and push the others down.
  expect(table.text.match(/file \d+/g)).toEqual(['file 10', 'file 11']);
});

test('the code of a job that is named after its file has one extension', async () => {
  const net = await TestNetwork.open('names', { groups: 1, size: 1 });
  const job = net.tabs[0]!.lull.map('export default (n) => n;', [1], {
    name: 'gen.mjs',
    reduce: 'export default (values) => values;',
  });
  await net.settle(job.ready);
  const table = openPage(net, net.tabs[0]!, '/data').part('table', 'Code and input of my jobs');
  await table.find('link', 'gen.mjs');
  await table.find('link', 'gen.reduce.mjs');
});

test('persistent storage is requested on the first upload or donation, not before', async () => {
  const net = await TestNetwork.open('persistence', { groups: 1, size: 1 });
  const persist = vi
    .fn<() => Promise<boolean>>()
    .mockResolvedValueOnce(false)
    .mockResolvedValue(true);
  const load = (path: string) =>
    openPage(net, net.tabs[0]!, path, {
      durable: durableStorage({ persisted: async () => false, persist }),
    });
  const page = load('/data');
  await page.shows('The browser may clear this when space runs short.');
  expect(persist).not.toHaveBeenCalled();
  await page.chooseFiles('Upload a file', new File(['a'], 'a.txt'));
  await page.shows('it declined to keep the data permanently');
  expect(persist).toHaveBeenCalledOnce();
  await page.click('Ask again');
  await page.shows('Kept until you remove it.');

  persist.mockClear();
  const home = load('/');
  await home.find('button', 'Start donating');
  expect(persist).not.toHaveBeenCalled();
  await home.click('Start donating');
  await home.eventually(() => expect(persist).toHaveBeenCalledOnce());
});
