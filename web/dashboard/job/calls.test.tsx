import { encode } from '@msgpack/msgpack';
import { expect, test } from 'vitest';
import { encodedPythonValue } from '../../lib/encoding/encoded-python-value.ts';
import { TestNetwork, tripleIn } from '../../client/sdk/testing/test-network.ts';
import { openPage } from '../testing/test-page.ts';

// Virtual time does not wait for the SDK's dynamic import.
await import('../../client/sdk/runtimes/python-packages.ts');

const traceback = 'Traceback:\n  File "study.py", line 3\nValueError: bad sample';
const results = [
  { 'lull:effects': ['six squared', {}] },
  { 'lull:raised': [[[null, 'builtins', 'ValueError']], [], {}, null, traceback, false] },
];

test("a pool's page shows calls and tracebacks, and offers nothing that would be refused", async () => {
  const script = (index: number) => ({ ms: 100, value: results[index] });
  const net = await TestNetwork.open('pool', { groups: 1, size: 2, script });
  const items = [6, 7].map((n) => ['<function analyse>', [n], {}]);
  const job = await net.map(2, {
    runtime: 'python',
    open: true,
    transient: true,
    inputs: { items },
  });
  const page = openPage(net, net.tabs[0]!, `/jobs/${job.id}`);
  await page
    .part('table', 'Results')
    .shows(/analyse\(6\)six squared.*analyse\(7\)ValueError: bad sample/);
  await page.part('region', 'Failed items').shows(`analyse(7)${traceback}`);
  await page.shows('Download CSV');
  await net.settle(job.close());
  await net.settle(job.release([[0, 2]]));
  await page.shows('1 of 2 items failed');
  await page.shows('Delivered to a program');
  expect(page.text).not.toMatch(/Download|Retry|rerun|Clone|lull:/);

  const later = openPage(net, net.tabs[1]!, `/jobs/${job.id}`);
  await later.part('region', 'Failed items').shows(`analyse(7)${traceback}`);
});

test("a pool's table has no rows for results that were released before the page read them", async () => {
  const script = () => ({ ms: 100, value: results[0] });
  const net = await TestNetwork.open('released', { groups: 1, size: 2, script });
  const items = [6, 7].map((n) => ['<function analyse>', [n], {}]);
  const job = await net.map(2, {
    runtime: 'python',
    open: true,
    transient: true,
    inputs: { items },
  });
  await net.eventually(() => job.progress.committed === 2);
  await net.settle(job.release([[0, 1]]));
  await net.clock.advance(5_000);
  const card = openPage(net, net.tabs[0]!, `/jobs/${job.id}`).part('region', 'Results');
  await card.shows(/Took1analyse\(7\)six squared.*removed once their script has them/);
});

test("a sharded pool's page counts all its donors after their records are released", async () => {
  const net = await TestNetwork.open('sharded pool', {
    groups: 3,
    size: 2,
    script: tripleIn(2_000),
  });
  const job = await net.map(120, { open: true, transient: true });
  await net.eventually(() => job.progress.committed === 120);
  const { contributors } = await net.settle(job.overview());
  await net.settle(job.close());
  await net.settle(job.release([[0, 120]]));
  await net.clock.advance(240_000);

  const page = openPage(net, await net.join('viewer', false), `/jobs/${job.id}`);
  await page.expand('Details');
  await page.expand('Run details');
  const card = page.part('region', 'Throughput and peers');
  for (const { name, items } of contributors) await card.shows(new RegExp(`${name}\\D*${items}`));
  expect(card.text).not.toContain('not known');

  const timeline = page.part('region', 'Timeline');
  await timeline.fill('Timeline lanes', 'donor');
  await timeline.shows('they are removed with their results');
  await net.clock.advance(60_000);
  expect(timeline.text).not.toMatch(/computing \d/);
});

test("a job's page and the list count what the submitter has computed", async () => {
  const script = (index: number) => (index < 2 ? { ms: 100, value: 0 } : 'hang');
  const net = await TestNetwork.open('both sides', { groups: 1, size: 2, script });
  const job = await net.map(6, { open: true, transient: true });
  await net.settle(job.withdraw({ ranges: [[2, 6]], computedLocally: 1 }));
  const page = openPage(net, net.tabs[0]!, `/jobs/${job.id}`);
  const card = page.part('region', 'Progress');
  await card.shows(/3 of 6 items so far done.*2 by donors1 by the submitter/);
  await net.settle(job.withdraw({ ranges: [], computedLocally: 18 }));
  await net.settle(job.close());
  await card.shows(/20 of 20 items done.*2 by donors18 by the submitter/);
  expect((await net.settle(job.overview())).spans.at(-1)).toMatchObject({
    range: [2, 6],
    state: 'withdrawn',
  });
  await page.shows('the speed-up is unknown');
  await openPage(net, net.tabs[0]!, '/jobs').shows('2 by donors');
});

test("a resumed script's page adds up its runs, which link to each other", async () => {
  const net = await TestNetwork.open('resumed', { groups: 1, size: 2, script: tripleIn(100) });
  const first = await net.map(6, { open: true, transient: true });
  const second = await net.map(4, { open: true, transient: true });
  await net.settle(second.withdraw({ ranges: [], reused: 6, resumedFrom: first.id }));
  await net.settle(second.close());
  const page = openPage(net, net.tabs[1]!, `/jobs/${first.id}`);
  await page.click('a later run', 'link');
  await page.shows(/10 of 10 items done.*6 from earlier runs4 by donors/);
  expect((await page.find('link', 'an earlier run')).getAttribute('href')).toBe(
    `/jobs/${first.id}`,
  );
  await openPage(net, net.tabs[0]!, '/jobs').shows('6 from earlier runs');
});

test("a donor's View shows the functions that later calls bring, as they arrive", async () => {
  const net = await TestNetwork.open('view', { groups: 1, size: 2, script: () => 'hang' });
  const job = await net.map(1, { runtime: 'python', open: true, inputs: { items: [callWith()] } });
  const page = openPage(net, net.tabs[1]!, '/');
  await page.click('View');
  await page.shows('later callsNone.');
  await net.settle(job.append([callWith('def second(): pass')]));
  await page.shows('def second(): pass');
  await net.settle(job.append([callWith('def third(): pass')]));
  await page.shows(/import numpy\s+def second\(\): pass\s+def third\(\): pass/);
});

/** As lull/_protocol/increments.py writes it. */
function callWith(...sources: string[]) {
  const increments = [null, ...sources.map((one) => ['import numpy', [one], new Uint8Array(), []])];
  const context = encode([encode(increments), [], [], null]);
  const head = [0x93, ...encode('with-code'), 0xc6, 0, 0, 0, context.length];
  return encodedPythonValue(Uint8Array.of(...head, ...context, ...encode(null)));
}
