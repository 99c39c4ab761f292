import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { serverUnderTest } from '../../../signaling/testing/server-under-test.ts';
import { findNetworkFolder, labelFolder } from './network-folder.ts';
import { fetchSiteId, signHostnames } from './site-identity.ts';
import { parseSiteUrl } from './site.ts';

let parent: string;
beforeEach(async () => {
  parent = await mkdtemp(join(tmpdir(), 'lull-folders-'));
  return () => rm(parent, { recursive: true });
});

async function use(url: string, siteId?: string, { isBusy = false } = {}): Promise<string> {
  const address = parseSiteUrl(url);
  const folder = await findNetworkFolder(parent, address, siteId, async () => isBusy);
  await labelFolder(folder, address, siteId);
  return basename(folder);
}

test("an earlier release's folder is found, and then follows only its own site", async () => {
  await mkdir(join(parent, 'a.test-8443'));
  expect(await use('https://a.test:8443', 'lab')).toBe('a.test-8443');
  expect(await use('https://b.test', 'lab')).toBe('a.test-8443');
  expect(await use('https://c.test', 'school')).toBe('c.test');
  expect([await use('https://d.test'), await use('https://e.test')]).toEqual(['d.test', 'e.test']);
});

test("a private network's folder follows its key, and serves no other network", async () => {
  const [key, other] = ['ab'.repeat(32), 'cd'.repeat(32)];
  const folder = await use(`https://a.test/#join=${key}`, 'lab');
  expect(await use('https://b.test', 'lab')).toBe('b.test');
  expect(await use(`https://a.test/#join=${other}`, 'lab')).not.toBe(folder);
  expect(await use(`https://b.test/#join=${key}`)).toBe(folder);
});

test('a busy folder stays with the address that is using it', async () => {
  await use('https://a.test', 'lab');
  await use('https://b.test', 'lab');
  expect(await use('https://b.test', 'lab', { isBusy: true })).toBe('a.test');
  expect(await use('https://c.test', 'lab', { isBusy: true })).toBe('c.test');
});

test.each([
  ['127.0.0.1', true],
  ['lab.test', false],
])('an identity signed for %s counts at 127.0.0.1: %s', async (hostname, counts) => {
  const identity = await signHostnames('ab'.repeat(32), [hostname]);
  const server = await serverUnderTest({}, { identity });
  onTestFinished(() => server.close());
  const id = await fetchSiteId(parseSiteUrl(`http://127.0.0.1:${server.port}`));
  expect(id).toBe(counts ? identity.id : undefined);
});
