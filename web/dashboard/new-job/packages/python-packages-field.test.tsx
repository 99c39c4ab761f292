// Tests Python's packages in the form, with a real site in front of a mock index.
import type { Window } from 'happy-dom';
import { expect, test, vi } from 'vitest';
import { pythonPackages } from '../../../client/sdk/runtimes/python-packages.ts';
import { fakeWheel } from '../../../client/sdk/testing/fake-wheel.ts';
import { release, siteWithIndex } from '../../../client/sdk/testing/site-with-index.ts';
import { TestNetwork } from '../../../client/sdk/testing/test-network.ts';
import { openPage } from '../../testing/test-page.ts';
import { draftFromText, draftToText } from '../draft/draft-serialization.ts';
import { draftStore } from '../draft/draft-store.ts';
import { emptyDraft } from '../draft/draft.ts';
import { indexCache } from '../submit/resolve-files.ts';

const python = 'import pypdf, fast\ndef run(item):\n    return item\n';

async function openForm(env?: Record<string, string>) {
  const { mock, request } = await siteWithIndex([release('pypdf 1.0')], env);
  // happy-dom's page has another origin than the site.
  (globalThis as unknown as Window).happyDOM.settings.fetch.disableSameOriginPolicy = true;
  const net = await TestNetwork.open('python packages', { groups: 0, size: 2 });
  const tab = await net.join('submitter', false);
  indexCache.clear();
  draftStore.change({ ...emptyDraft, runtime: 'python', code: { ...emptyDraft.code, python } });
  const packages = vi.fn<typeof pythonPackages>((code, wheels, shared, sources) =>
    pythonPackages(code, wheels, shared, { ...sources, request }),
  );
  const page = openPage(net, tab, '/jobs/new', { packages });
  /** The site answers in real time, which the page's virtual time must not outrun. */
  const resolves = async (action: () => unknown, text: string) => {
    packages.mockClear();
    await action();
    await page.eventually(() => expect(packages).toHaveBeenCalled());
    await packages.mock.results[0]!.value;
    await page.shows(text);
  };
  await resolves(() => undefined, 'The code imports pypdf, which is not part of Python.');
  return { mock, page, resolves };
}

test('one press names a package, and a saved job keeps its version until it is updated', async () => {
  const { mock, page, resolves } = await openForm();
  expect(mock.requests).toEqual([]);
  await resolves(() => page.click('Add pypdf from PyPI'), 'pypdf 1.0fast 1.0six 1.0');
  const saved = draftFromText(draftToText(draftStore.current().draft));
  expect(saved.code.python).toBe(`# /// script\n# dependencies = ["pypdf"]\n# ///\n${python}`);

  await mock.publish({ pypi: [release('pypdf 2.0')] });
  await resolves(() => page.click('Update versions'), 'pypdf 2.0');
  await resolves(() => draftStore.change(saved), 'pypdf 1.0');
  expect(page.text).not.toContain('pypdf 2.0');
});

test('the form says that the index is off, and takes a wheel instead', async () => {
  const { page, resolves } = await openForm({ REGISTRY_PYPI: 'off' });
  await resolves(() => page.click('Add pypdf from PyPI'), 'does not pass on packages from PyPI');
  const wheel = fakeWheel('pypdf-3.0-py3-none-any.whl', { 'pypdf.py': '' });
  await resolves(() => page.chooseFiles('Shared files', wheel), 'fast 1.0');
  expect(page.text).not.toContain('does not pass on');
});
