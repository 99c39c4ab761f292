import { fireEvent } from '@testing-library/dom';
import { expect, test } from 'vitest';
import { soakTest } from '../../../e2e/harness/soak-test.ts';
import { jobId } from '../../lib/ids.ts';
import { FakeOperatorClient, signedList } from '../../kernel/testing/fake-operator.ts';
import { scriptedSandbox } from '../../kernel/testing/scripted-sandbox.ts';
import { TestNetwork, tripled, tripleIn } from '../../client/sdk/testing/test-network.ts';
import { copiedBy, rowsOf, showsRows } from '../testing/page-content.ts';
import { openPage } from '../testing/test-page.ts';

const openGroup = (seed: string, options: Parameters<typeof TestNetwork.open>[1] = {}) =>
  TestNetwork.open(seed, { groups: 1, size: 2, script: tripleIn(500), ...options });

test('the progress bar advances, and the results are then shown and saved in order', async () => {
  const net = await openGroup('progress');
  const job = await net.map(20);
  const page = openPage(net, net.tabs[0]!, `/jobs/${job.id}`);
  const bar = await page.find('progressbar', 'Items done');
  const positions = new Set<number>();
  await page.eventually(() => {
    positions.add(Number(bar.getAttribute('aria-valuenow')));
    expect(job.state).toBe('done');
  });
  expect(positions.size).toBeGreaterThan(3);
  expect([...positions]).toEqual([...positions].toSorted((a, b) => a - b));
  await page.part('status').shows('done');
  await page.shows(net.tabs[1]!.lull.self.name);
  await page.part('table', 'Results').find('cell', '21');
  const rows = (await page.download('Download CSV')).trimEnd().split('\r\n').slice(1);
  expect(rows.map((row) => row.split(',', 2).map(Number))).toEqual([...tripled(20).entries()]);
});

test('one donor of one core shows as one busy core, however late it stores its results', async () => {
  const net = await openGroup('one core', { groups: 0 });
  await net.join('submitter', false);
  await net.join('slow disk', true, {
    storage: (disk) => ({
      ...disk,
      write: async (ops) => {
        if (ops.some(({ table }) => table === 'slices'))
          await net.clock.sleep(4_000 - (net.clock.now() % 4_000));
        return disk.write(ops);
      },
    }),
  });
  const job = await net.map(60);
  await net.eventually(() => job.state === 'done');
  const page = openPage(net, net.tabs[0]!, `/jobs/${job.id}`);
  await page.part('region', 'Timeline').shows(/busy cores\s*up to 1/);
});

test('the time left of slow items is steady between their results', async () => {
  const net = await openGroup('slow items', { script: tripleIn(40_000) });
  const job = await net.map(12);
  await net.eventually(() => job.progress.committed === 2);
  const page = openPage(net, net.tabs[0]!, `/jobs/${job.id}`);
  while (job.progress.committed === 2) {
    expect(job.progress.etaSeconds).toBeCloseTo(400, -2);
    await page.part('region', 'Progress').shows('about 7 min left');
    await net.clock.advance(3_000);
  }
});

test('a job is paused, resumed and given a priority', async () => {
  const net = await openGroup('controls');
  const job = await net.map(1_000);
  const page = openPage(net, net.tabs[0]!, `/jobs/${job.id}`);
  const pause = await page.find('button', 'Pause');
  await page.click('Pause');
  await page.part('status').shows('paused');
  // Another element would not have the focus.
  expect(await page.find('button', 'Resume')).toBe(pause);
  expect(job.state).toBe('paused');
  await page.click('Resume');
  await page.part('status').shows('running');
  const priority = await page.find('combobox', /^Run/);
  fireEvent.change(priority, { target: { value: '10' } });
  expect(priority).toHaveProperty('value', '10');
  await net.clock.advance(2_000);
  expect(await net.summary(net.tabs[1]!, jobId(job.id))).toMatchObject({ priority: 10 });
});

test('the buttons stay as they are under the pointer when the job ends', async () => {
  const net = await openGroup('steady');
  const job = await net.map(20);
  const page = openPage(net, net.tabs[0]!, `/jobs/${job.id}`);
  await page.part('status').shows('running');
  const cancel = await page.find('button', 'Cancel');
  const buttons = cancel.parentElement!;
  const before = buttons.textContent;
  fireEvent.pointerMove(cancel);
  await page.part('status').shows('done');
  expect(buttons.textContent).toBe(before);
  expect(cancel).toHaveProperty('disabled', true);
  fireEvent.pointerLeave(buttons);
  await page.find('button', 'Use as input');
  expect(buttons.textContent).not.toMatch(/Pause|Cancel|partial/);
});

test('a cancelled job’s results can be downloaded, also after a reload', async () => {
  const net = await openGroup('cancel');
  const submitter = net.tabs[0]!;
  const job = await net.map(1_000);
  const page = openPage(net, submitter, `/jobs/${job.id}`);
  await page.eventually(() => expect(job.progress.committed).toBeGreaterThan(5));
  await page.click('Cancel');
  await page.click('Keep job');
  await page.stopsShowing('Cancel this job?');
  await page.click('Cancel');
  await page.click('Cancel job');
  await page.shows('The job is cancelled');
  await net.clock.advance(120_000);

  await net.kill([submitter]);
  const reloaded = openPage(net, await net.join(submitter.name, false), `/jobs/${job.id}`);
  const rows = (await reloaded.download('Download CSV (partial)')).trimEnd().split('\r\n').slice(1);
  expect(rows).toHaveLength(job.progress.committed);
  await reloaded.shows(`The file has only ${rows.length} of`);
});

test('a job stays after its default date, and one click extends it', async () => {
  const net = await openGroup('expiry');
  const job = await net.map(2);
  await net.settle(job.done);
  net.clock.skip(16 * 86_400_000);
  const card = openPage(net, net.tabs[0]!, `/jobs/${job.id}`).part('region', 'Result storage');
  await card.shows('Stored while there is room');
  await card.click('Keep two weeks longer');
  await card.shows('Stored at least until');
  expect(job.expiresAt).toBeGreaterThan(net.clock.wall() + 13 * 86_400_000);
});

test('a job that is likely to outlast its date gets a warning instead of a promise', async () => {
  const net = await openGroup('months');
  const job = await net.map(2_000, { expiresAt: new Date(net.clock.wall() + 120_000) });
  const card = openPage(net, net.tabs[0]!, `/jobs/${job.id}`).part('region', 'Progress');
  await card.shows('before its likely end. Keep it longer');
  await card.stopsShowing('The job continues');
});

test('an open job accepts input on its page, and finishes when it is closed there', async () => {
  const net = await openGroup('open');
  const job = await net.map(0, { inputs: { items: ['a', 'b'] }, open: true });
  const page = openPage(net, net.tabs[0]!, `/jobs/${job.id}`);
  await page.shows('waiting for more input');
  await page.fill('Input', 'c\nd\ne');
  await page.click('Append');
  await page.shows('3 items appended.');
  await page.shows('5 of 5 items so far done');
  await page.part('status').shows('waiting');
  await page.click('Close job');
  await page.click('Close for good');
  await page.part('status').shows('done');
  await page.stopsShowing('Append');
  expect(await net.settle(job.inputs(0, 5))).toEqual(['a', 'b', 'c', 'd', 'e']);
});

soakTest(
  "an audit is pending until the submitter's machine computes, and keeps its findings",
  async () => {
    const net = await openGroup('audit', {
      size: 3,
      script: (index, tab) =>
        index === 7
          ? { ms: 200, error: 'Bad input.' }
          : { ms: 200, value: tab === 'tab 2' ? -1 : index },
    });
    const submitter = net.tabs[0]!;
    const job = await net.map(100, { redundancy: 'audited', wrongMax: 0.1 });
    const page = openPage(net, submitter, `/jobs/${job.id}`);
    await page.part('region', 'Audit').shows('Pending: 100');
    await page.part('region', 'Progress').shows('the job ends only once you are back');
    await page.click('Compute it here');
    await page.part('region', 'Audit').shows('Passed: 99 results');
    await page.part('region', 'Audit').shows('Recomputed: 81 items');
    await page.part('region', 'Audit').shows('different results, from');
  },
);

test('a slow donor is named', async () => {
  const net = await openGroup('slow', {
    size: 3,
    script: (index, tab) => ({ ms: tab === 'tab 2' ? 2_700 : 300, value: index }),
  });
  const job = await net.map(400);
  await openPage(net, net.tabs[0]!, `/jobs/${job.id}`)
    .part('region', 'Anomalies')
    .shows(`items with ${net.tabs[2]!.lull.self.name} take nine times as long as elsewhere`);
});

test("a denied job fails with the operator's reason, which donors and newcomers see too", async () => {
  const operator = new FakeOperatorClient();
  const net = await openGroup('denied', { start: () => ({ operator }) });
  const job = await net.map(1_000);
  operator.list = await signedList(1, [{ what: 'job', id: job.id, reason: 'It mines coins.' }]);
  // A newcomer fetches the list in its first seconds, and passes it on.
  const newcomer = await net.join('newcomer', false, { operator });
  const reason = 'The operator of this site has denied this job: It mines coins.';
  const page = openPage(net, net.tabs[0]!, `/jobs/${job.id}`);
  await page.shows(reason);
  await page.part('status').shows('failed');
  await openPage(net, newcomer, `/jobs/${job.id}`).shows(reason);
  await openPage(net, net.tabs[1]!, '/').shows(
    'has denied 1 job: none of it runs or is stored here',
  );
});

test('results are sorted, inspected, paged through and plotted', async () => {
  const net = await openGroup('results', {
    script: (index) => ({ ms: 20, value: { square: index ** 2, mixed: (7 * index) % 60 } }),
  });
  const job = await net.map(0, { inputs: { range: [100, 160] } });
  await net.settle(job.done);
  const card = openPage(net, net.tabs[0]!, `/jobs/${job.id}`).part('region', 'Results');
  const table = await card.find('table');
  const startsWith = (...cells: string[]) =>
    card.eventually(() => expect(rowsOf(table)[0]?.slice(0, cells.length)).toEqual(cells));
  await card.click('mixed');
  await startsWith('17', '117', '289', '59', net.tabs[1]!.lull.self.name, '20 ms');
  await card.click('mixed');
  await startsWith('0', '100');
  await card.click('#');
  await card.click('#');
  await startsWith('59', '159');
  await card.click('58');
  await card.part('region', 'Item 58').shows(/Input158Result\{\s+"square": 3364,/);
  await card.click('Close');
  await card.stopsShowing('Item 58');

  await card.click('JSON', 'tab');
  await card.shows(/Clear\{"index":59,.*\{"index":10,[^\n]*1 – 50 of 60/s);
  await card.click('Next');
  await card.shows(/Clear\{"index":9,.*\{"index":0,[^\n]*51 – 60 of 60/s);
  expect(await card.find('button', 'Next')).toHaveProperty('disabled', true);
  await card.click('Back');
  await card.shows('1 – 50 of 60');

  fireEvent.keyDown(await card.find('tablist'), { key: 'ArrowLeft' });
  await card.shows(/min 0 · median 870.5 · mean ≈1\s170.17 · max 3\s481/);
  await card.fill(/^Number to draw/, 'value mixed');
  await card.shows('max 59');
  await card.click('Plot', 'tab');
  await card.field('square by item: 60 points');
  await card.click('mixed', 'checkbox');
  await card.click('square', 'checkbox');
  await card.fill(/^over/, 'value square');
  await card.field('mixed by square: 60 points');
  expect(await card.download('Save triple plot as SVG')).toContain('>mixed<');
});

test('a sweep’s parameters are beside its results in the table, the download and the plot', async () => {
  const net = await openGroup('sweep', { script: (index) => ({ ms: 20, value: { r0: index } }) });
  const items = [3, 1, 2].map((beta) => ({ beta, gamma: 4 }));
  const job = await net.map(0, { inputs: { items } });
  await net.settle(job.done);
  const page = openPage(net, net.tabs[0]!, `/jobs/${job.id}`);
  const card = page.part('region', 'Results');
  await card.click('beta');
  const table = await card.find('table');
  await card.eventually(() => expect(rowsOf(table).map((row) => row[1])).toEqual(['3', '2', '1']));
  expect(await page.download('Download CSV')).toMatch(
    /^index,beta,gamma,r0,error,by,took_ms\r\n0,3,4,0,,/,
  );
  await card.click('Plot', 'tab');
  await card.click('gamma', 'checkbox');
  await card.field('r0, gamma by item: 3 points');
});

test('a finished job shows how it was run, and is saved, shared and cloned', async () => {
  // The submitter's sandbox runs only the reduce step.
  const net = await openGroup('finished', {
    script: (index, tab) => ({
      ms: 500,
      value: tab === 'tab 0' ? { sum: 9, share: 1 / 3 } : index,
    }),
  });
  const [submitter, donor] = [net.tabs[0]!, net.tabs[1]!];
  const reduce = 'export default summarize';
  const expiresAt = new Date(net.clock.wall() + 5 * 86_400_000);
  const job = await net.map(4, { reduce, expiresAt, args: 'high tide', seed: 'moon' });
  await net.settle(job.done);
  const page = openPage(net, submitter, `/jobs/${job.id}`);
  await page.shows(/took [\d.]+ s4 itemsseed moon/);
  await page.part('region', 'Reduced result').shows(/sum9share≈0.333333/i);
  await page.part('region', 'Result storage').shows('The results expire in 5 days.');
  await page.expand('Run details');
  await showsRows(page, 'Throughput and peers', [[`${donor.lull.self.name}idle`, '4', '2.0 s']]);
  const source = await page.expand('Code and arguments');
  await source.shows(`export default (n) => 3 * nReduce step${reduce}Argumentshigh tide`);
  await (await page.expand('Resource usage')).shows(`${donor.lull.self.name}42.0 s`);

  const results = [0, 1, 2, 3].map((index) => ({ index, value: index }));
  const json: unknown = JSON.parse(await page.download('Download JSON'));
  expect(json).toMatchObject({ job: { id: job.id, items: 4 }, results, reduced: { sum: 9 } });
  const menu = await page.expand('More');
  const lines = (await menu.download('Download NDJSON')).trimEnd().split('\n');
  expect(lines.map((line): unknown => JSON.parse(line))).toMatchObject(results);
  expect(await menu.download('Download XLSX')).toContain('xl/workbook.xml');
  expect(await menu.download('Download ZIP')).toMatch(/^PK/);
  await menu.click('Share this job');
  const dialog = page.part('dialog', 'Share “triple”');
  expect(await copiedBy(dialog, 'Copy link')).toBe(`${location.origin}/jobs/${job.id}`);
  await dialog.shows('Only this machine can open this link');
  await dialog.click('Close');
  await page.stopsShowing('Share “triple”');
  await menu.click('Show on your website');
  const paste = page.part('dialog', 'Show the progress on your website');
  expect(await copiedBy(paste, 'Copy lines')).toContain(
    `<lull-progress><a href="${location.origin}/jobs/${job.id}">triple</a>`,
  );
  await paste.click('Close');
  await menu.click('Clone and edit');
  expect(location.pathname + location.search).toBe(`/jobs/new?from=${job.id}`);

  // Somebody else's reduce step runs only on request.
  const visit = openPage(net, donor, `/jobs/${job.id}`);
  await visit.shows(`submitted by ${submitter.lull.self.name}`);
  const reduced = visit.part('region', 'Reduced result');
  await reduced.click('Run the reduce step here');
  await reduced.shows(/^Reduced result0$/);
});

test('failed items are grouped by cause, and retried by group or all at once', async () => {
  const errors = new Map([2, 5, 7].map((index) => [index, index < 7 ? 'No tide' : 'No moon']));
  const net = await openGroup('failures', {
    script: (index) =>
      errors.has(index) ? { ms: 20, error: errors.get(index)! } : { ms: 20, value: index },
  });
  const job = await net.map(0, { inputs: { range: [100, 140] } });
  await net.settle(job.done);
  const page = openPage(net, net.tabs[0]!, `/jobs/${job.id}`);
  const card = page.part('region', 'Failed items');
  await card.shows('3 items failed, for 2 reasons');
  await card.shows('2 items Error: No tideInputs#2 102#5 105');
  await page.part('region', 'Results').shows('7107Error: No moon');
  errors.clear();
  await card.click('Retry these items');
  await card.shows(/^1 item failed.*No moon/);
  await page.eventually(() => expect(job.progress).toMatchObject({ committed: 39, failed: 1 }));
  await card.click('Retry failed items');
  await page.eventually(() => expect(job.progress).toMatchObject({ committed: 40, failed: 0 }));
});

test('logs are filtered by words or by item, follow the job, and are saved', async () => {
  const net = await openGroup('logs', { groups: 0 });
  const quiet = scriptedSandbox(net.clock, () => ({ ms: 20, value: 0 }));
  await net.join('submitter', false);
  await net.join('talker', true, {
    sandbox: {
      ...quiet,
      open: (job, host) =>
        quiet.open(job, {
          ...host,
          event(event) {
            if (event.type === 'results') {
              const { first, ends } = event.results;
              const lines = Array.from(ends, (_, i) => first + i).map((index) => ({
                index,
                text: index % 2 === 0 ? 'High tide' : 'Low tide',
              }));
              host.event({ type: 'log', lines });
            }
            host.event(event);
          },
        }),
    },
  });
  const job = await net.map(2, { open: true });
  const page = openPage(net, net.tabs[0]!, `/jobs/${job.id}`);
  await page.shows('Item 0 wrote High tide');
  await page.shows('2 of 2 items so far done');
  const logs = await page.expand('Logs');
  await logs.shows('2 lines#0 High tide#1 Low tide');
  await net.settle(job.append({ range: [2, 3] }));
  await page.part('table', 'Results').find('button', '2');
  await logs.fill('Filter', 'tide HIGH');
  await logs.shows('2 of 3 lines#0 High tide#2 High tide');
  await logs.fill('Filter', '#1');
  await logs.shows('1 of 3 lines#1 Low tide');
  expect(await logs.download('Download all logs')).toBe(
    '0\tHigh tide\n1\tLow tide\n2\tHigh tide\n',
  );
});

test('a running job shows who works on it, and only its submitter has the controls', async () => {
  const net = await openGroup('members', {
    script: (index) => (index === 0 ? { ms: 20, value: 0 } : { ms: 3_000_000, value: index }),
  });
  const [submitter, donor] = [net.tabs[0]!, net.tabs[1]!];
  const job = await net.map(1, { open: true, priority: 3, limits: { itemMs: 3_600_000 } });
  await net.eventually(() => job.progress.committed === 1);
  await net.settle(job.append({ range: [1, 4] }));
  const page = openPage(net, submitter, `/jobs/${job.id}`);
  await page.part('region', 'Progress').shows(/25.0\s% · 1 of 4 items so far done · \d handed out/);
  await page.part('region', 'Progress').shows('You can close this tab. The job continues');
  const machines = await (await page.expand('Machines')).find('table');
  await page.eventually(() =>
    expect(rowsOf(machines)).toEqual([
      [`${submitter.lull.self.name} (you)`, expect.stringMatching(/^nothing/), expect.anything()],
      [donor.lull.self.name, expect.stringMatching(/^runs 1 part/), 'yes'],
    ]),
  );
  const menu = await page.expand('More');
  expect((await menu.field(/^Run/)).value).toBe('3');
  const later = (await menu.find('option', 'after my other jobs')).getAttribute('value')!;
  await menu.fill(/^Run/, later);
  await menu.stopsShowing('with priority 3');
  expect(await net.summary(submitter, jobId(job.id))).toMatchObject({ priority: -10 });
  fireEvent.keyDown(document, { key: 'Escape' });
  expect((await menu.field(/^Run/)).closest('details')).toHaveProperty('open', false);

  const visit = openPage(net, donor, `/jobs/${job.id}`);
  await visit.shows('open: accepts more input');
  expect(visit.text).not.toMatch(/Pause|Cancel|Close job|my other jobs|close this tab/);
});

test('a submitter has the tab compute a job while the machine is in use, and takes that back', async () => {
  const net = await openGroup('anyway', { size: 1, viewers: 0 });
  await net.setLimits(net.tabs, { whenBusy: 'yield', idleAfterSeconds: 600 });
  const { lull } = net.tabs[0]!;
  const job = await net.map(1_000);
  const page = openPage(net, net.tabs[0]!, `/jobs/${job.id}`);
  await page.click('Compute it here');
  await page.shows('Your machine is computing this job, even while you use it.');
  expect(lull.metrics().resources.anyway).toMatchObject({ job: job.id });
  await page.click('Only while I am away');
  await page.eventually(() => expect(lull.metrics().resources.anyway).toBeNull());
});

test('a checked job says how it was checked, and which donors agreed on an item', async () => {
  const net = await openGroup('checked', { size: 3 });
  const job = await net.map(2, { redundancy: 2 });
  await net.settle(job.done);
  const page = openPage(net, net.tabs[0]!, `/jobs/${job.id}`);
  await page.shows('2 donors must agree on every result. Each item was computed 2.00 times');
  await page.part('table', 'Results').click('1');
  const item = page.part('region', 'Item 1');
  await item.shows('These donors got the same result.');
  for (const { lull } of net.tabs.slice(1)) expect(item.text).toContain(lull.self.name);
});

test('a donor that lies is caught and named, and the submitter reads only correct results', async () => {
  const net = await openGroup('liar', {
    size: 4,
    script: (index, tab) => ({ ms: 500, value: tab === 'tab 3' ? -1 : 3 * index }),
  });
  const liar = net.tabs[3]!.lull.self;
  let items = 10;
  const job = await net.map(items, { redundancy: 'adaptive', open: true });
  // However the parts fall, the liar eventually loses enough votes.
  while (items < 500 && (await net.settle(job.overview())).caught === undefined) {
    await net.settle(job.append({ range: [items, (items += 10)] }));
    await net.eventually(() => job.progress.committed === items);
  }
  await net.settle(job.close());
  expect(await net.settle(job.values())).toEqual(tripled(items));
  expect((await net.settle(job.overview())).caught).toMatchObject([{ identity: liar.identity }]);
  await openPage(net, net.tabs[0]!, `/jobs/${job.id}`)
    .part('region', 'Checks')
    .shows(`${liar.name} returned results that other donors contradicted`);
});

test('a long item is moved to another donor', async () => {
  const net = await openGroup('move', {
    size: 3,
    script: () => ({ steps: 100, stepMs: 5_000, seed: 1 }),
  });
  const job = await net.map(1, { checkpoints: true, limits: { itemMs: 3_600_000 } });
  await net.eventually(async () => (await net.settle(job.status())).histories !== undefined);
  const [busy, free] = [1, 0].map(
    (runs) => net.tabs.slice(1).find(({ started }) => started.length === runs)!.lull.self.name,
  );
  const card = openPage(net, net.tabs[0]!, `/jobs/${job.id}`).part('region', 'Long items');
  await card.shows(`Now with ${busy}`);
  await card.click('Move item 0');
  await card.shows(`Now with ${free}`);
});

test('the timeline gives the speed-up, and leads by keyboard from a group to its donors', async () => {
  // The job's own group has no donors, so even a short job is sharded.
  const net = await openGroup('timeline', { groups: 2, viewers: 2, script: tripleIn(2_000) });
  const job = await net.map(6);
  await net.settle(job.done);
  const card = openPage(net, net.tabs[0]!, `/jobs/${job.id}`).part('region', 'Timeline');
  await card.shows(/× speed-up 12 s of work for one core/);
  const { textContent } = (await card.find('heading')).closest('section')!.querySelector('p')!;
  const [factor, work, elapsed] = textContent.match(/[\d.]+/g)!.map(Number);
  // The figures are rounded.
  expect(Math.abs(factor! - work! / elapsed!)).toBeLessThan(0.1);
  const press = async (lanes: RegExp, key: string) =>
    fireEvent.keyDown(await card.field(lanes), { key });
  await press(/1 group/, 'ArrowRight');
  await card.shows(/items? from item 0 · /);
  await press(/1 group/, 'Enter');
  await press(/2 donors/, 'ArrowDown');
  const [upper, lower] = net.tabs
    .slice(2)
    .map(({ lull }) => lull.self.name)
    .toSorted((a, b) => card.text.indexOf(a) - card.text.indexOf(b));
  await card.shows(`${lower} (idle`);
  await press(/2 donors/, 'ArrowUp');
  await card.shows(`${upper} (idle`);
  expect((await card.field('Timeline lanes')).value).toBe(net.tabs[2]!.kernel.self.group());
  await card.fill('Timeline lanes', 'group');
  await card.field(/1 group/);
});

test('the timeline divides the time of a job, and names its largest loss', async () => {
  const net = await openGroup('advice', {
    size: 3,
    script: (index) => ({ ms: index === 0 ? 1_000 : 20_000, value: 0 }),
  });
  const job = await net.map(2);
  await net.settle(job.done);
  const card = openPage(net, net.tabs[0]!, `/jobs/${job.id}`).part('region', 'Timeline');
  await card.shows(/Waiting for or copying the last items took 4\d % of the donors' time/);
  await card.shows(/computing 5\d\.\d\s%.*waiting for or copying the last items 4\d\.\d\s%/);
  await card.shows(/≤\s9\d(\.\d)?\s%/);
});

test('a cancelled job offers to compute its missing items', async () => {
  const net = await TestNetwork.open('missing', { groups: 1, size: 1 });
  const job = await net.map(5);
  await net.settle(job.cancel());
  const page = openPage(net, net.tabs[0]!, `/jobs/${job.id}`);
  await page.click('Edit and rerun the missing items');
  await page.shows('5 items of triple');
  expect(page.text).not.toContain('Keep open');
});
