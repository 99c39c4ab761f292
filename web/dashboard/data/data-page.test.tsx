import { expect, test } from 'vitest';
import { TestNetwork } from '../../sdk/testing/test-network.ts';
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
