import { expect, test } from 'vitest';
import { tarballOf } from '../../../../signaling/testing/mock-registry.ts';
import type { NpmRegistry, Script } from '../../../client/bundler/page/script-bundle.ts';
import { bundlerInProcess } from '../../../client/bundler/testing/bundler-in-process.ts';
import { evaluatingSandbox } from '../../../client/sdk/testing/evaluating-sandbox.ts';
import { TestNetwork } from '../../../client/sdk/testing/test-network.ts';
import { integrityOf } from '../../../data/packages/integrity.ts';
import { attachMap } from '../../../data/text/code/attached-source.ts';
import { bundleSourceOf } from '../../../data/text/code/bundle-source.ts';
import type { DashboardDeps } from '../../shell/deps.ts';
import { openPage, type TestPage } from '../../testing/test-page.ts';
import { draftFromText, draftToText } from '../draft/draft-serialization.ts';
import { draftStore } from '../draft/draft-store.ts';
import { emptyDraft } from '../draft/draft.ts';

const script = "import version from 'tag';\nexport default (word: string) => word + version;";

/** Every package of the registry exports its version, and has those in `versions`. */
async function openForm(seed: string, bundle?: DashboardDeps['bundler']) {
  const net = await TestNetwork.open(seed, { groups: 0 });
  const tab = await net.join('tab', true, { sandbox: evaluatingSandbox(net.clock) });
  const versions = ['1.0.0'];
  const npmTarball = async (name: string, version: string) =>
    new Uint8Array(
      await tarballOf({ name, version, files: { 'index.js': `module.exports = '${version}';` } }),
    );
  const registry: NpmRegistry = {
    npmTarball,
    async npmPackage(name) {
      const entries = versions.map(async (version) => {
        const integrity = await integrityOf(await npmTarball(name, version));
        return [version, { integrity }] as const;
      });
      const tags = { latest: versions.at(-1)! };
      return { 'dist-tags': tags, versions: Object.fromEntries(await Promise.all(entries)) };
    },
  };
  const inProcess = bundlerInProcess(registry);
  const builds: { readonly script: Script; readonly ended: Promise<unknown> }[] = [];
  const bundler: DashboardDeps['bundler'] = (given) => {
    const built = inProcess(given, { trialLoad: async () => ({}) });
    builds.push({ script: given, ended: built.catch(() => undefined) });
    return built;
  };
  const open = (path: string) => openPage(net, tab, path, { bundler: bundle ?? bundler });
  /** Bundling takes real time, during which virtual time must stand still. */
  const clickAndBundle = async (page: TestPage, button: string, steps = 1) => {
    const end = builds.length + steps;
    await page.click(button);
    for (let at = end - steps; at < end; at++) {
      await page.eventually(() => expect(builds.length).toBeGreaterThan(at));
      await builds[at]!.ended;
    }
  };
  const submitted = async (page: TestPage) => {
    await page.shows('Code and arguments');
    return tab.lull.job(location.pathname.slice('/jobs/'.length))!;
  };
  const page = open('/jobs/new');
  draftStore.change({ ...emptyDraft, name: seed });
  await page.fill('Input', 'a');
  return { net, tab, page, versions, builds, open, clickAndBundle, submitted };
}

test('a package keeps its version from the trial to the job and its clone, until it is updated', async () => {
  const { net, page, versions, builds, open, clickAndBundle, submitted } = await openForm('Locked');
  const reduce = "import v from 'other';\nexport default (all) => all + v;";
  await page.write('Code', script);
  await page.write('Reduce step', reduce);
  await clickAndBundle(page, 'Try on three items here', 2);
  await page.shows(/a1\.0\.0.*a1\.0\.01\.0\.0/);
  await page.part('list', 'Packages').shows(/tag 1\.0\.0.*other 1\.0\.0/);
  await page.stopsShowing('has changed since this trial');
  const { draft } = draftStore.current();
  expect(draftFromText(draftToText(draft))).toEqual(draft);

  versions.push('2.0.0');
  await page.click('Submit job');
  const job = await submitted(page);
  expect([await net.settle(job.values()), builds.length]).toEqual([['a1.0.0'], 2]);

  const clone = open(`/jobs/new?from=${job.id}`);
  await clone.shows('Cloned from Locked');
  const { lock, reduceLock } = draft;
  expect(draftStore.current().draft).toMatchObject({ code: { js: script }, reduce, reduceLock });
  await clone.write('Code', `${script} // edited`);
  await clickAndBundle(clone, 'Try on three items here', 2);
  await clone.shows('a1.0.0');
  expect(builds.at(-2)!.script.lock).toEqual(lock);
  await clickAndBundle(clone, 'Update versions', 2);
  await clone.part('list', 'Packages').shows(/tag 2\.0\.0.*other 2\.0\.0/);
  await clone.write('Code', 'export default (word) => word;');
  await clone.click('Try again');
  await clone.stopsShowing('tag 2.0.0');
});

test('a link that lists another package than its code uses is not submitted unseen', async () => {
  const { tab, page, clickAndBundle, submitted } = await openForm('Forged');
  const integrity = await integrityOf(new Uint8Array());
  draftStore.change({
    lock: { imports: { tag: 'lodash@1.0.0' }, packages: { 'lodash@1.0.0': { integrity } } },
  });
  await page.write('Code', script);
  await clickAndBundle(page, 'Submit job');
  await page.shows('uses tag@1.0.0, which was not among the packages shown');
  await page.stopsShowing('lodash');
  expect(tab.lull.jobs()).toEqual([]);
  await page.click('Submit job');
  await submitted(page);
});

test('opened files stay tabs, and only those that are imported reach the job and its clone', async () => {
  const { net, page, open, clickAndBundle, submitted } = await openForm('Files');
  const main = "import { mark } from './mark';\nexport default (word: string) => word + mark;\n";
  const edited = "export const mark: string = '?';";
  await page.chooseFiles(
    'Code, a program or a saved job',
    new File(["export const mark = '!';"], 'mark.ts'),
    new File([`export const key = '${'secret'.repeat(40_000)}';`], 'unused.ts'),
    new File([main], 'main.js'),
  );
  await page.click('unused.ts', 'tab');
  await page.shows('too long to edit here');
  await page.click('mark.ts', 'tab');
  await page.shows('main.js can import');
  await page.write('Code', 'export const mark = ;');
  await clickAndBundle(page, 'Submit job');
  await page.shows('mark.ts:1:21');
  await page.write('Code', edited);
  await clickAndBundle(page, 'Submit job');
  const job = await submitted(page);
  expect(await net.settle(job.values())).toEqual(['a?']);
  const { code } = await net.settle(job.source());
  expect(bundleSourceOf(code)!.files.map(({ path }) => path)).toEqual(['main.js', 'mark.ts']);
  await page.expand('Code and arguments');
  await page.click('mark.ts', 'tab');
  await page.shows(edited);

  const clone = open(`/jobs/new?from=${job.id}`);
  await clone.shows('Cloned from Files');
  expect(draftStore.current().draft).toMatchObject({
    code: { js: main },
    entryPath: 'main.js',
    modules: [{ path: 'mark.ts', text: edited }],
  });
  await clone.click('mark.ts', 'tab');
  await clone.click('Remove mark.ts');
  expect(draftStore.current().draft.modules).toEqual([]);
});

test('bundling shows its progress, and can be stopped', async () => {
  const { page } = await openForm('Stopped', (_, { signal, onProgress }) => {
    onProgress!('Downloading tag');
    return new Promise((_resolve, reject) => signal!.addEventListener('abort', reject));
  });
  await page.write('Code', `${script} // stopped`);
  await page.click('Submit job');
  await page.shows('Downloading tag');
  await page.click('Stop');
  await page.shows('Bundling was stopped.');
  await page.stopsShowing('Downloading tag');
});

test('a stored job that was linked from files is cloned as those, and any other bundle whole', async () => {
  const { net, tab, open } = await openForm('Stored');
  const files = [
    { path: 'a.js', text: "export { default } from './b.js';" },
    { path: 'b.js', text: 'export default () => 1;' },
  ];
  const [linked, foreign] = ['const files = {\n};', ''].map((start) =>
    attachMap(`${start}export default () => 1;`, files, { mappings: '' }),
  );
  for (const [code, js, modules] of [
    [linked!, files[0]!.text, [files[1]]],
    [foreign!, foreign, []],
  ] as const) {
    const job = tab.lull.map(code, [0]);
    await net.settle(job.done);
    await open(`/jobs/new?from=${job.id}`).shows('Cloned from');
    expect(draftStore.current().draft).toMatchObject({ code: { js }, modules });
  }
});
