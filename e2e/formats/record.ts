// `node web/dev/runners/run.mjs e2e/formats/record.ts 7` builds the commit of a storage format,
// uses its site in a real browser, and saves what was stored. A dump is recorded once, when its
// format is new.
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from 'playwright';
import { hexOf } from '../../web/lib/bytes/bytes.ts';
import { recentJobsMax } from '../../web/protocol/limits.ts';
import type { JobSpec, ObjectRef } from '../../web/client/api/types.ts';
import { notesProgram } from '../../worker/engines/testing/line-programs.ts';
import { appMembersOf, callApp } from '../harness/app-load.ts';
import {
  expect,
  openProfile,
  submitOpenRange,
  waitForCommitted,
  waitingCode,
} from '../harness/cluster.ts';
import { goTo } from '../harness/navigation.ts';
import { putText } from '../harness/objects.ts';
import { builtRelease } from '../harness/past-releases.ts';
import { donate, waitForMembers, type Profile } from '../harness/profile.ts';
import { startServer } from '../harness/server.ts';
import { Shell } from '../harness/shell.ts';
import { hostCommandApp, hostListApp } from '../harness/test-apps.ts';
import { dumpBrowser } from './browser-dump.ts';
import {
  errorFields,
  farDonorName,
  fileText,
  formats,
  readJob,
  saveDump,
  since,
  storedValue,
  type Dump,
  type JobContents,
} from './dumps.ts';
import { clockProgram, interruptJobs } from './interrupted-jobs.ts';
import { clockAt, recordedAt } from './shifted-clock.ts';
import { leaveDraft, leavePinnedDraft } from './stored-draft.ts';

const format = Number(process.argv[2]);
const commit = formats.get(format);
if (commit === undefined) throw new Error('Name a format that e2e/formats/dumps.ts lists.');
const has = (feature: keyof typeof since) => format >= since[feature];

const release = await builtRelease(commit);
const clock = clockAt(recordedAt);
// The browser and its store node fill a group, so that further peers make jobs sharded.
const GROUP_PEERS_MAX = has('storeNodes') ? '2' : '1';
const server = await startServer({ ...clock.env, GROUP_PEERS_MAX }, 0, release.server);
const shell = new Shell(await mkdtemp(join(tmpdir(), 'lull-record-')));
Object.assign(shell.env, clock.env, {
  LULL_URL: server.url,
  LULL_DEBUG: '1',
  PYTHONPATH: release.site,
});
const lull = (...args: string[]) => [process.execPath, release.cli, ...args];
const storeFolder = join(shell.folder, 'store');
const profiles: Profile[] = [];
try {
  saveDump(format, await record());
  console.log(`Recorded format ${format} with commit ${commit}.`);
} finally {
  await Promise.all([shell.close(), server.stop(), ...profiles.map((profile) => profile.close())]);
  await rm(shell.folder, { recursive: true });
}
// A shared browser ends only with this process, and would keep it alive.
process.exit();

async function record(): Promise<Dump> {
  const store = has('storeNodes')
    ? shell.start(lull('store', '--directory', storeFolder))
    : undefined;
  await store?.prints(' keeps ');
  const page = await openDonor();
  await waitForMembers(page, Number(GROUP_PEERS_MAX));
  const identity = await page.evaluate(() => globalThis.lull.self.identity);
  const file = await putText(page, fileText);
  if (has('storedValues'))
    await page.evaluate(
      ({ uri, value }) => globalThis.lull.request(uri, 'replace', value),
      storedValue,
    );
  if (has('drafts')) await leaveDraft(page);
  if (has('packageLocks')) await leavePinnedDraft(page);
  const apps = has('apps') && { apps: await hostApps(page) };
  const checkpoints = has('checkpoints') && (await recordCheckpoints(page));
  const cancelled = await cancelJob(page);
  const finished = await finishJobs(page);
  for (const id of Object.keys(finished)) await store?.prints(`${id} is stored in full`);
  const deleted = has('releases') && { deleted: await ageJobs(page) };
  // Before Raft logs, an app's state was safe only once the app slept.
  if (has('apps'))
    await page.waitForFunction(
      () => globalThis.lull.apps().every(({ asleep }) => asleep),
      undefined,
      { polling: 200, timeout: 180_000 },
    );
  const unfinished = await leaveUnfinished(page, has('retention') ? { file } : {});
  const extended = has('retention') && { extendedTo: await extend(page, unfinished) };
  await page.close();
  store?.child.kill();
  await store?.ended;
  return {
    browser: await dumpBrowser(page.context(), server.url),
    ...(store !== undefined && { storeNode: await filesOf(storeFolder) }),
    identity,
    file,
    finished,
    cancelled,
    unfinished,
    ...deleted,
    ...extended,
    ...apps,
    ...checkpoints,
  };
}

async function openDonor(): Promise<Page> {
  const profile = await openProfile();
  profiles.push(profile);
  await profile.context.addInitScript(clock.script);
  const page = await profile.tab(server.url);
  await donate(page);
  return page;
}

async function hostApps(page: Page): Promise<NonNullable<Dump['apps']>> {
  const apps = {
    list: await hostListApp(page),
    notes: await hostCommandApp(page, 'notes', { notes: await notesProgram() }),
  };
  for (const app of Object.values(apps)) {
    await callApp(page, app, 'before');
    await expect
      .poll(() => appMembersOf(page, app), { timeout: 60_000 })
      .toHaveLength(Number(GROUP_PEERS_MAX));
  }
  if (has('forks')) {
    await page.evaluate((id) => globalThis.lull.app(id).restart(), apps.list);
    expect(await callApp(page, apps.list, 'all')).toEqual(['before']);
  }
  return apps;
}

async function recordCheckpoints(page: Page): Promise<Pick<Dump, 'interrupted' | 'prepared'>> {
  await shell.write({ 'clock.wasm': await clockProgram() });
  expect(await shell.run(lull('prepare', 'clock.wasm', 'prepared.wasm'))).toMatchObject({
    code: 0,
  });
  const program = new Uint8Array(await readFile(join(shell.folder, 'prepared.wasm')));
  return {
    prepared: await page.evaluate((bytes) => globalThis.lull.put(bytes), program),
    interrupted: await interruptJobs(page, program),
  };
}

async function cancelJob(page: Page): Promise<Dump['cancelled']> {
  const id = await submitOpenRange(page, 'Cancelled', waitingCode(1), 5);
  await waitForCommitted(page, id, 5);
  await page.evaluate((job) => globalThis.lull.job(job)!.cancel(), id);
  if (!has('statements')) return { id };
  return {
    id,
    calls: (await page.evaluate((of) => globalThis.lull.usage({ of }), id)).total.calls!,
  };
}

/** Runs so many jobs that the earlier ones are archived. Deletes one more, and returns its id. */
function ageJobs(page: Page): Promise<string> {
  return page.evaluate(async (count) => {
    const jobs = Array.from({ length: count + 1 }, () =>
      globalThis.lull.map('export default (n) => n;', { range: [0, 1] }),
    );
    await Promise.all(jobs.map((job) => job.values()));
    await jobs[0]!.delete();
    return jobs[0]!.id;
  }, recentJobsMax);
}

async function finishJobs(page: Page): Promise<Record<string, JobContents>> {
  const finished: Record<string, JobContents> = {};
  const read = async (id: string) => (finished[id] = await readJob(page, id));
  const run = async (spec: JobSpec) =>
    read(
      await page.evaluate(
        async (job: object) => (await globalThis.lull.submit(job as JobSpec)).id,
        spec as object,
      ),
    );
  await run({
    name: 'With a failure',
    code: 'export default (item) => { if (item === 3) throw new Error("Not three."); return [item, new Uint8Array([7])]; };',
    inputs: { items: [1, 'zwei', 3, { vier: [4.5] }] },
  });
  if (has('errorFields'))
    await run({
      name: errorFields.job,
      code: 'export default ({ code, cause }) => { throw Object.assign(new Error("No data.", { cause: new Error(cause) }), { code }); };',
      inputs: { items: [errorFields] },
    });
  if (has('valueGraphs'))
    await run({
      name: 'Shared values',
      code: 'export default (item) => { const bytes = Uint8Array.of(1, 2, 3); return [item, item, undefined, bytes, bytes.subarray(1)]; };',
      inputs: { items: [{ absent: undefined }] },
    });
  if (has('localSettings'))
    await run({
      name: 'In Berlin',
      code: 'export default (ms) => new Date(ms).toLocaleString();',
      inputs: { items: [0] },
      timeZone: 'Europe/Berlin',
      locale: 'de-DE',
    });
  if (has('fileDates')) await read(await shareDatedFile(page));
  if (has('attachedJobs')) {
    const id = await submitOpenRange(page, 'Attached', waitingCode(1), 2);
    await page.evaluate(async (job) => {
      await globalThis.lull.job(job)!.attach();
      await globalThis.lull.job(job)!.close();
    }, id);
    await read(id);
  }
  if (has('withdrawals')) await read(await withdrawItems(page));
  if (has('reruns'))
    await run({
      name: 'Rerun',
      code: 'export default (item, task) => [item, task.index];',
      inputs: { job: Object.keys(finished)[0]!, failed: true },
    });
  if (has('layerModules'))
    await run({
      name: 'With a layer module',
      runtime: 'wasi',
      code: 'notes',
      programs: { notes: await notesProgram() },
      layers: [
        { kind: 'module', path: 'pass.js', code: 'export default (call, next) => next(call);' },
      ],
      inputs: { items: ['a line'] },
      checkpoints: false,
    });
  if (has('transientJobs'))
    await run({
      name: 'Transient',
      code: 'export default (n) => n + 1;',
      inputs: { items: [1, 2] },
      transient: true,
    });
  if (has('pythonCalls')) await read(await callFromPython(page));
  if (has('keptFiles'))
    await run({
      name: 'With kept files',
      runtime: 'python',
      code: 'import pathlib\ndef run(item, task): return pathlib.Path("tide.txt").write_text(item)',
      inputs: { items: ['ebb'] },
      keepFiles: true,
    });
  if (has('shards')) {
    const table = await putText(page, 'gene,dose\nTP53,1.10\nBRCA1,2\n');
    await run({
      name: 'A table',
      code: 'export default (row) => 2 * row.dose;',
      inputs: { table },
    });
    await page.evaluate(() => globalThis.lull.donate(false));
    const far = await openDonor();
    await run({
      name: 'Sharded',
      code: 'export default (n, task) => task.random();',
      inputs: { range: [0, 30] },
      seed: 1,
    });
    if (has('roster')) await learnName(page, far);
    if (has('thirdVotingRules')) {
      const second = await openDonor();
      await run({
        name: 'Checked',
        code: 'export default (n) => Math.sin(n) * Math.random();',
        inputs: { range: [0, 3] },
        redundancy: 2,
      });
      await second.close();
    }
    await far.close();
    await donate(page);
  }
  return finished;
}

function shareDatedFile(page: Page): Promise<string> {
  return page.evaluate(async () => {
    const job = await globalThis.lull.submit({
      name: 'With a dated file',
      code: 'export default (name, task) => task.text(name);',
      inputs: { items: ['tide'] },
      shared: { tide: new File(['six'], 'tide', { lastModified: 1e12 }) },
    });
    return job.id;
  });
}

async function learnName(page: Page, donor: Page): Promise<void> {
  await goTo(donor, '/settings');
  await donor.getByLabel('Display name').fill(farDonorName);
  await donor.getByRole('button', { name: 'Save', exact: true }).click();
  await goTo(page, '/network');
  await expect(page.getByRole('region', { name: 'Peers' })).toContainText(farDonorName);
  await goTo(page, '/');
}

function withdrawItems(page: Page): Promise<string> {
  return page.evaluate(async (reports) => {
    const job = await globalThis.lull.submit({
      name: 'Partly withdrawn',
      code: 'export default (n) => n;',
      inputs: { range: [0, 6] },
      open: true,
    });
    await job.withdraw({ ranges: [[2, 5]], computedLocally: 10 });
    if (reports) await job.withdraw({ ranges: [], reused: 7, resumedFrom: 'ab'.repeat(32) });
    await job.close();
    return job.id;
  }, has('reusedResults'));
}

/** Returns the id of the job that holds the calls. It has the browser's identity. */
async function callFromPython(page: Page): Promise<string> {
  const { databases } = await dumpBrowser(page.context(), server.url);
  const [[, seed]] = databases.find(({ name }) => name === 'lull-identity')!.tables['seeds'] as [
    [string, Uint8Array],
  ];
  // Without one, the calls would be released.
  const expiry = await page.evaluate(() => new Date(Date.now() + 14 * 86_400_000).toISOString());
  const raises = has('raisedCalls') ? '\n    pool.submit(pow, 0, -1).exception()' : '';
  const shares = has('itemPieces')
    ? '\n    assert list(pool.map(lambda text: len(text), ["tide" * 5000] * 2)) == [20000] * 2'
    : '';
  await shell.write({
    identity: hexOf(seed),
    'calls.py': `import lull\nwith lull.Executor(name="Calls", expiresAt="${expiry}") as pool:\n    print(list(pool.map(pow, [2, 3], [5, 2])))${raises}${shares}`,
  });
  const env = { LULL_IDENTITY: join(shell.folder, 'identity') };
  const gateway = shell.start(lull('gateway'), env);
  await gateway.prints('The gateway is at');
  expect(await shell.run(['python3', '-B', 'calls.py'], env)).toMatchObject({
    stdout: '[32, 9]\n',
  });
  const id = await page.evaluate(
    async () => (await globalThis.lull.findJobs()).find(({ name }) => name === 'Calls')!.id,
  );
  await readJob(page, id);
  gateway.child.kill();
  await gateway.ended;
  return id;
}

async function extend(page: Page, id: string): Promise<number> {
  const until = recordedAt + 60 * 86_400_000;
  await page.evaluate(([job, date]) => globalThis.lull.job(job)!.extend(date), [
    id,
    until,
  ] as const);
  return until;
}

async function leaveUnfinished(page: Page, stored: Record<string, ObjectRef>): Promise<string> {
  const id = await (has('packs')
    ? submitWithPack(page, stored)
    : submitOpenRange(page, 'Unfinished', waitingCode(1), 10));
  await waitForCommitted(page, id, 10);
  await page.evaluate(async (of) => {
    await globalThis.lull.donate(false);
    const job = globalThis.lull.job(of)!;
    await job.append({ range: [10, 20] });
    await job.close();
  }, id);
  return id;
}

/** Looks up each item's double in a packed folder. */
function submitWithPack(page: Page, stored: Record<string, ObjectRef>): Promise<string> {
  return page.evaluate(async (more) => {
    const files = Array.from({ length: 600 }, (_, n) => [`doubles/${n}`, `${2 * n}`] as const);
    const job = await globalThis.lull.submit({
      name: 'Unfinished',
      code: 'export default async (n, task) => Number(await task.text("doubles/" + n));',
      inputs: { range: [0, 10] },
      shared: { ...Object.fromEntries(files), ...more },
      open: true,
    });
    return job.id;
  }, stored);
}

async function filesOf(folder: string): Promise<Record<string, Uint8Array>> {
  const files: Record<string, Uint8Array> = {};
  for (const name of await readdir(folder))
    files[name] = new Uint8Array(await readFile(join(folder, name)));
  return files;
}
