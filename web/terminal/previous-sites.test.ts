import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { makeSite, serverUnderTest } from '../../signaling/testing/server-under-test.ts';
import { archiveSite } from './previous-sites.mjs';

test('after rebuilds the server still serves the hashed files of the last three sites, and nothing else of them', async () => {
  const site = await makeSite({});
  onTestFinished(() => site.remove());
  const dist = dirname(site.directory);
  const builds = [1, 2, 3, 4, 5];
  for (const build of builds) {
    await archiveSite(dist, build);
    await mkdir(join(site.directory, 'assets'), { recursive: true });
    for (const path of ['index.html', `plain${build}.js`, `assets/part-0000000${build}.js`])
      await writeFile(join(site.directory, path), String(build));
  }
  const server = await serverUnderTest(
    {},
    { siteDirectory: site.directory, previousSitesDirectory: join(dist, 'previous') },
  );
  onTestFinished(() => server.close());
  const get = (path: string) =>
    server
      .get(path)
      .then(async (response) => (response.ok ? await response.text() : response.status));
  expect(await Promise.all(builds.map((build) => get(`/assets/part-0000000${build}.js`)))).toEqual([
    404,
    '2',
    '3',
    '4',
    '5',
  ]);
  expect([await get('/'), await get('/plain4.js')]).toEqual(['5', 404]);
});
