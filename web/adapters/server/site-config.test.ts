import { expect, onTestFinished, test } from 'vitest';
import { optionsFromEnvironment } from '../../../signaling/options-from-environment.ts';
import { serverUnderTest } from '../../../signaling/testing/server-under-test.ts';
import { unwrap } from '../../lib/outcome.ts';
import { loadSite } from './site-config.ts';

test.each([
  [{}, null],
  [
    { SITE_NAME: 'Ada’s lab', SITE_CONTACT: 'ada@lab.test' },
    { name: 'Ada’s lab', purpose: '', contact: 'ada@lab.test' },
  ],
])('with the settings %o, tabs get the description %o', async (environment, expected) => {
  const { description } = optionsFromEnvironment(environment);
  const server = await serverUnderTest({}, { description });
  onTestFinished(() => server.close());
  const site = unwrap(
    await loadSite({ url: new URL(server.url), fetch: (path) => server.get(path) }),
  );
  expect(site.description).toEqual(expected);
});
