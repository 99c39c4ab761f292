import { expect, onTestFinished, test, vi } from 'vitest';
import { namesContract } from '../../protocol/contracts/names.ts';
import { leaseMs } from '../../protocol/limits.ts';
import { FakeOperatorClient } from '../../kernel/testing/fake-operator.ts';
import { scriptedSandbox } from '../../kernel/testing/scripted-sandbox.ts';
import { TestNetwork, tripleIn, type Tab } from '../../client/sdk/testing/test-network.ts';
import { withSlowEngine } from '../../client/sdk/testing/with-slow-engine.ts';
import { kernelSources } from '../../startup/kernel-sources.ts';
import { openPage, pageSnapshots } from '../testing/test-page.ts';

const limits = () => pageSnapshots().getState().resources?.value.limits;

async function donorAtWork(seed: string) {
  const operator = new FakeOperatorClient();
  const net = await TestNetwork.open(seed, {
    groups: 1,
    size: 2,
    script: tripleIn(200),
    start: () => ({ operator }),
  });
  const [submitter, donor] = net.tabs as [Tab, Tab];
  const job = await net.map(100, { name: 'Triples' });
  await net.eventually(() => job.progress.committed > 10);
  const isClaimed = async () =>
    (await net.settle(job.overview())).spans.some(({ state }) => state === 'claimed');
  return { net, submitter, donor, job, operator, isClaimed };
}

test('a visitor sees who runs the site and why, as plain text, before agreeing', async () => {
  const net = await TestNetwork.open('description', { groups: 1, size: 2, viewers: 2 });
  const page = openPage(net, net.tabs[1]!, '/');
  const siteDescription = { name: 'Ada’s lab', purpose: '<b>Proteins</b>', contact: 'a@lab.test' };
  pageSnapshots().setState({ siteDescription });
  await page.find('button', 'Start donating');
  for (const text of Object.values(siteDescription)) await page.shows(text);
});

test('a donor without work is told that the relay has cut it off', async () => {
  const net = await TestNetwork.open('cut off', { groups: 1, size: 2 });
  const donor = net.tabs[1]!;
  const { network } = kernelSources(() => donor.kernel.bus);
  const ways = async () => ({ links: new Map(), unreached: 1, obstacle: 'relay-quota' as const });
  const page = openPage(net, donor, '/', { network: { ...network, ways } });
  await page.shows('relay has used up its quota');
});

test('a donor sees how much of the runtime it has loaded', async () => {
  const net = await TestNetwork.open('loading', { groups: 0, size: 2 });
  await net.join('submitter', false);
  const sandbox = scriptedSandbox(net.clock, (index) => ({ ms: 100, value: index }));
  const donor = await net.join('donor', true, { sandbox: withSlowEngine(sandbox, net.clock, 20) });
  await net.map(1);
  const page = openPage(net, donor, '/');
  await page.shows('This tab is loading the runtime: 5 MB of 20 MB at 1 MB/s');
  expect(page.part('region', 'Now').text).toMatch(/^loading25.0.% of the runtime/);
  await page.shows('loading runtime');
});

test('nothing runs until the visitor presses Start donating', async () => {
  const net = await TestNetwork.open('consent', {
    groups: 1,
    size: 2,
    viewers: 2,
    script: tripleIn(200),
  });
  const visitor = net.tabs[1]!;
  const job = await net.map(5);
  const page = openPage(net, visitor, '/');
  await page.find('button', 'Start donating');
  await net.clock.advance(60_000);
  expect(visitor.started).toEqual([]);
  await page.click('Start donating');
  await page.find('button', 'Stop donating');
  await page.eventually(() => expect(job.state).toBe('done'));
});

test.each([
  ['granted', 'Input in other programs stops it too'],
  ['denied', 'does not tell Lull about input in other programs'],
])(
  'Start donating asks for idle detection, and the page says what %s means',
  async (answer, notice) => {
    const status = Object.assign(new EventTarget(), { state: 'prompt' });
    const requestPermission = () => {
      status.state = answer;
      status.dispatchEvent(new Event('change'));
      return Promise.resolve(answer);
    };
    vi.stubGlobal('IdleDetector', { requestPermission });
    vi.spyOn(navigator.permissions, 'query').mockResolvedValue(status as PermissionStatus);
    onTestFinished(() => void vi.unstubAllGlobals().restoreAllMocks());
    const net = await TestNetwork.open('idle detection', { groups: 1, size: 1 });
    const page = openPage(net, net.tabs[0]!, '/');
    const text = () => document.body.textContent;
    await page.eventually(() =>
      expect(text()).toContain('asks to know when you are using this device'),
    );
    await page.click('Start donating');
    await page.find('button', 'Stop donating');
    await page.eventually(() => expect(text()).toContain(notice));
  },
);

test('Stop donating releases the claims long before their leases end', async () => {
  const { net, donor, isClaimed } = await donorAtWork('stop');
  await net.eventually(isClaimed);
  await openPage(net, donor, '/').click('Stop donating');
  const started = donor.started.length;
  await net.eventually(async () => !(await isClaimed()), leaseMs / 4);
  await net.clock.advance(10_000);
  expect(donor.started).toHaveLength(started);
});

test('a paused part shows its memory and its deadline, until the donor stops', async () => {
  const net = await TestNetwork.open('paused', { groups: 1, size: 1 });
  const sandbox = scriptedSandbox(net.clock, () => ({ ms: 600_000, value: 0 }), {
    isPausable: () => true,
    heapBytes: () => 136 * 2 ** 20,
  });
  const donor = await net.join('donor', true, { sandbox });
  await net.map(1, { limits: { itemMs: 3_600_000 } }, donor);
  let page = openPage(net, donor, '/');
  await page.shows(/started 1\d s ago/);
  await net.setLimits([donor], { uploadMiBPerDay: 0, memoryMiB: 512 });
  await page.shows('paused, 200 MB');
  await page.shows('about 200 MB of the 512 MB');
  await page.shows('dropped in 60 min');
  page = openPage(net, donor, '/network');
  await page.part('region', 'Peers').click(new RegExp(donor.lull.self.name));
  await page.part('region', 'Selected peer').shows('(paused)');
  page = openPage(net, donor, '/');
  await page.click('Stop donating');
  await page.shows('No job is running in this tab.');
  expect(sandbox.alive()).toBe(0);
});

test('finishing first commits every item that has started', async () => {
  const { net, donor, job, isClaimed } = await donorAtWork('finish');
  const page = openPage(net, donor, '/');
  await net.eventually(isClaimed);
  await page.click('Finish current parts, then stop');
  await page.find('button', 'Start donating');
  await net.eventually(async () => !(await isClaimed()), leaseMs / 4);
  await net.eventually(() => job.progress.committed === new Set(donor.started).size);
  expect(job.state).toBe('running');
});

test('a donor can review, block and unblock a job, and has receipts for it', async () => {
  const { net, submitter, donor, job } = await donorAtWork('block');
  const { name, identity } = submitter.lull.self;
  let page = openPage(net, donor, '/');
  await page.click('View Triples');
  const dialog = page.part('dialog');
  await dialog.shows('export default (n) => 3 * n');
  await dialog.click(`Follow ${name}`);
  await dialog.find('button', `Unfollow ${name}`);
  await dialog.click('Never run this job');
  await page.shows('Your settings exclude all waiting jobs');
  expect(donor.lull.metrics().running).toEqual([]);
  expect(JSON.parse(await page.download('Download receipts'))).toMatchObject({
    jobs: [
      {
        job: job.id,
        name: 'Triples',
        submitter: { identity },
        codeHash: expect.stringMatching(/^[0-9a-f]{64}$/),
        cpuSeconds: expect.toSatisfy((seconds: number) => seconds >= 2),
        resultBytes: expect.toSatisfy((bytes: number) => bytes > 0),
      },
    ],
  });

  // The submitter learns that a choice of the donor excludes the job, but not which choice.
  page = openPage(net, submitter, `/jobs/${job.id}`);
  await page.shows(/No donor is working on the job.*their owner chose not to run it/);
  await (await page.expand('Machines')).shows('their owner chose not to run it');

  // All of it survives a reload.
  await net.clock.advance(60_000);
  await net.kill([donor]);
  page = openPage(net, await net.join(donor.name, true), '/');
  await page.find('button', `Unfollow: ${name}`);
  await page.part('region', 'Donation history').shows('Triples');
  await page.click('Allow again: Triples');
  page = openPage(net, submitter, `/jobs/${job.id}`);
  await (await page.expand('Machines')).shows(/runs \d+ parts?/);
});

test('a reported job reaches the operator, and stops on that donor', async () => {
  const { net, donor, job, operator } = await donorAtWork('report');
  const page = openPage(net, donor, '/');
  await page.click('View Triples');
  const dialog = page.part('dialog');
  await dialog.click('Report this job');
  await dialog.click('It makes money with my machine', 'radio');
  await dialog.fill('In your own words, if you like', 'It looks for coins.');
  await dialog.click('Send report');
  await dialog.shows('The operator of this site has your report.');
  expect(operator.reports).toMatchObject([{ job: job.id, reason: 'mines' }]);
  expect(Object.values(operator.reports[0]!)).toContain('It looks for coins.');
  await dialog.click('Close');
  await page.find('button', 'Allow again: Triples');
  await page.shows('Your settings exclude all waiting jobs');
});

test('on a site without a relay, a visitor is told why nobody is here, and can connect', async () => {
  const net = await TestNetwork.open('no relay', { groups: 1, size: 1, viewers: 0 });
  const takePart = vi.fn<() => void>();
  const page = openPage(net, net.tabs[0]!, '/network', { takePart });
  pageSnapshots().setState({
    relay: { offered: false, only: false, isVisitor: true, isCutOff: true },
  });
  await page.shows('This site has no relay, so this tab sees no other machines');
  await page.shows('Connect to see who is here');
  await page.click('Show my address and connect');
  expect(takePart).toHaveBeenCalledOnce();
});

test.each(['job', 'app'])(
  'a visitor who is not connected is not told that the %s is missing',
  async (kind) => {
    const net = await TestNetwork.open('no relay', { groups: 1, size: 1, viewers: 0 });
    const page = openPage(net, net.tabs[0]!, `/${kind}s/${'a'.repeat(64)}`);
    pageSnapshots().setState({
      relay: { offered: false, only: false, isVisitor: true, isCutOff: true },
    });
    await page.shows(`Connect to see this ${kind}`);
  },
);

test('a donor in Safari is told to keep the window visible', async () => {
  const net = await TestNetwork.open('safari', { groups: 1, size: 1, viewers: 0 });
  const wasm = {
    isAllowed: () => false,
    allow: () => undefined,
    stopMethod: async () => undefined,
    knownStopMethod: () => 'polls' as const,
    subscribe: () => () => undefined,
  };
  await openPage(net, net.tabs[0]!, '/', { wasm }).shows('Safari suspends a hidden tab');
});

test('each limit reaches the kernel, and shows the value that the kernel has', async () => {
  const net = await TestNetwork.open('limits', { groups: 1, size: 1, viewers: 0 });
  const chooseRelayOnly = vi.fn<(on: boolean) => void>();
  const page = openPage(net, net.tabs[0]!, '/', { chooseRelayOnly });
  const card = page.part('region', 'Limits');
  await card.toggle('Even while I use this machine');
  await card.toggle('Also on battery');
  await page.eventually(() =>
    expect(limits()).toMatchObject({ whenBusy: 'yield', onBattery: true, onMetered: false }),
  );
  await card.toggle('Also on a metered connection');
  await card.toggle('Stay awake only while there is work');
  expect(limits()?.keepAwake).toBe('working');
  const sliders = [
    ['Maximum cores', 2, { cores: 2 }, '2 of 2'],
    ['Cores while in use', 1, { coresInUse: 1 }, '1 of 2'],
    // The test network's 0 s is a step of its own.
    ['Wait after I leave', 6, { idleAfterSeconds: 30 }, '30 s'],
    ['Maximum storage', 1, { storageMiB: 256 }, '256 M'],
    ['Share of the time', 2, { shareOfTime: 50 }, '50 %'],
    ['Maximum memory', 5, { memoryMiB: 4_096 }, '4'],
    ['Upload per day', 1, { uploadMiBPerDay: 128 }, '128 M'],
    ['Download per day', 3, { downloadMiBPerDay: 512 }, '512 M'],
  ] as const;
  for (const [label, step, limit, shown] of sliders) {
    await card.fill(new RegExp(`^${label}`), String(step));
    await page.eventually(() => expect(limits()).toMatchObject(limit));
    await card.shows(label + shown);
  }

  await card.toggle('Only in these hours');
  await card.fillAll({ From: '20:30', Until: '06:00' });
  await card.toggle('Sunday');
  const schedule = [{ days: [1, 2, 3, 4, 5, 6], from: 1_230, until: 360 }];
  await page.eventually(() => expect(limits()).toMatchObject({ onMetered: true, schedule }));
  await card.toggle('Only in these hours');
  await page.eventually(() => expect(limits()?.schedule).toEqual([]));
  await card.toggle('Only in these hours');
  await card.holds({ From: '20:30', Sunday: false });
  await card.toggle('Only in these hours');

  // The test network has no relay.
  pageSnapshots().setState({
    relay: { offered: true, only: false, isVisitor: false, isCutOff: false },
  });
  await card.click('Hide my address: relay only', 'checkbox');
  expect(chooseRelayOnly.mock.calls).toEqual([[true]]);

  await page.click('Pause for an hour');
  await page.find('button', 'Resume now');
  expect(pageSnapshots().getState().resources!.value.resumesInMs! / 3_600_000).toBeCloseTo(1);
  await page.click('Resume now');
  await page.find('button', 'Pause for an hour');
});

test('a donor can exclude strangers, and block a submitter from the history or a report', async () => {
  const { net, submitter, donor, job } = await donorAtWork('filter');
  const { name, identity } = submitter.lull.self;
  const page = openPage(net, donor, '/');
  const [history, dialog] = [page.part('region', 'Donation history'), page.part('dialog')];
  await page.toggle('Only my own and those of people I follow');
  await page.eventually(() => expect(limits()?.jobs).toBe('followed'));
  await history.shows(`Triples${name}`);
  await history.click('View Triples');
  await dialog.click(`Follow ${name}`);
  await dialog.click('Never run their jobs or apps');
  await page.eventually(() =>
    expect(limits()).toMatchObject({ follow: [identity], never: [identity] }),
  );
  await history.click('View Triples');
  await dialog.find('button', 'Allow their jobs or apps again');
  await dialog.click('Close');
  await page.click(`Unfollow: ${name}`);
  await page.click(`Allow again: ${name}`);
  await page.toggle('Everybody’s jobs');
  await page.eventually(() =>
    expect(limits()).toMatchObject({ jobs: 'all', follow: [], never: [] }),
  );
  expect((await page.field('Everybody’s jobs')).closest('details')!.open).toBe(true);

  await history.click('View Triples');
  await dialog.click('Report this job');
  await dialog.toggle('Something else');
  await dialog.toggle(`Never run anything from ${name} here, either`);
  await dialog.click('Send report');
  await page.eventually(() =>
    expect(new Set(limits()?.never)).toEqual(new Set([job.id, identity])),
  );
});

test('the remedy beside a reason for waiting lets the work start', async () => {
  const net = await TestNetwork.open('remedy', { groups: 1, size: 1, viewers: 0 });
  await net.setLimits(net.tabs, { memoryMiB: 64 });
  const job = await net.map(5);
  const page = openPage(net, net.tabs[0]!, '/');
  await page.shows('Your memory limit is too low');
  await page.click('Allow 512 MB');
  await page.eventually(() => expect(job.state).toBe('done'));
});

test('a donor is told that the waiting jobs need more memory', async () => {
  const net = await TestNetwork.open('memory', { groups: 1, size: 1, viewers: 0 });
  await net.setLimits(net.tabs, { memoryMiB: 256 });
  await net.map(5, { limits: { memoryMiB: 1_024 } });
  await openPage(net, net.tabs[0]!, '/').shows('need more than your maximum memory');
});

test('a blocked job that was deleted is not listed as a person', async () => {
  const { net, donor, job } = await donorAtWork('deleted');
  await net.setLimits([donor], { never: [job.id, 'ab'.repeat(32)] });
  await net.settle(job.delete());
  await net.clock.advance(30_000);
  const page = openPage(net, donor, '/');
  await page.find('button', 'Allow again: Triples');
  await page.find('button', 'Allow again: abababab… (no longer here)');
});

test('a phone gets no advice about a desktop browser’s settings', async () => {
  using _agent = vi.spyOn(navigator, 'userAgent', 'get').mockReturnValue('Android Mobile');
  Object.assign(document, { wasDiscarded: true });
  onTestFinished(() => void Reflect.deleteProperty(document, 'wasDiscarded'));
  const net = await TestNetwork.open('phone', { groups: 1, size: 1, viewers: 0 });
  const page = openPage(net, net.tabs[0]!, '/');
  await page.shows(/The browser unloaded this tab.*Keep this page in front and the screen on/);
  expect(page.text).not.toContain('Always keep these sites active');
});

test('a slider shows a limit that a script has set between its steps', async () => {
  const net = await TestNetwork.open('steps', { groups: 1, size: 1 });
  await net.settle(net.tabs[0]!.lull.donate(true, { storageMiB: 12 }));
  const card = openPage(net, net.tabs[0]!, '/').part('region', 'Limits');
  await card.shows('Maximum storage12 MB');
  await card.fill(/^Maximum storage/, '1');
  await card.shows('Maximum storage128 MB');
  // Leaving at once loses nothing.
  await card.fill(/^Maximum storage/, '1');
  await openPage(net, net.tabs[0]!, '/jobs').eventually(() =>
    expect(limits()?.storageMiB).toBe(256),
  );
});

test('the history names a submitter as they have chosen', async () => {
  const net = await TestNetwork.open('chosen', { groups: 1, size: 2, script: tripleIn(200) });
  const [submitter, donor] = net.tabs as [Tab, Tab];
  await net.settle(submitter.kernel.bus.ask(namesContract.setOwnName, { name: '<i>Ada', at: 1 }));
  await net.settle((await net.map(2)).done);
  const page = openPage(net, donor, '/');
  await page.part('region', 'Donation history').shows('“<i>Ada”');
  await page.click(/^View ./);
  await page.part('dialog').shows(/Submitted by “<i>Ada”.*Follow “<i>Ada”/);
});
