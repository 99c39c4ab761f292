// Untrusted code tries to escape the sandbox, by every route open to a plain same-origin Worker and
// by resource exhaustion. Servers and another tab observe what worked. Each attempt runs three
// times: in a plain Worker (the control, where it must work), in the frame without the scrub (to
// test the policy alone), and as a real job.
import { chromium, expect, test, type Browser, type Page } from '@playwright/test';
import { attacks, type AttackTargets } from '../../fixtures/attacks/attacks.ts';
import {
  attempt,
  places as allPlaces,
  runInJob,
  unscrubbedPage,
  type AttackEnvironment,
} from '../../fixtures/attacks/attempt.ts';
import {
  heir,
  inspector,
  lingerer,
  preloadedWheel,
  saboteur,
  smuggler,
  tamperer,
  traces,
  victimWheel,
} from '../../fixtures/attacks/caches.ts';
import { expectKnownGlobals } from '../../fixtures/attacks/globals.ts';
import { dosCases, hostileMessages, hostileResults } from '../../fixtures/attacks/force.ts';
import type { RunOptions, RunReport } from '../../fixtures/attacks/host.ts';
import { asLayerModule, writer } from '../../fixtures/attacks/layer-module.ts';
import { pythonAttacks } from '../../fixtures/attacks/python-attacks.ts';
import {
  inWorkerStandIn,
  standInsCode,
  withImportStandIn,
} from '../../fixtures/attacks/stand-ins.ts';
import { tryTogether } from '../../fixtures/attacks/together.ts';
import {
  keepSecrets,
  makeVictim,
  readable,
  secret,
  witnessed,
} from '../../fixtures/attacks/witness.ts';
import { ensureBrowser } from '../../../web/client/node/chromium/browser.mjs';
import { startAttackSite, type AttackSite } from '../../harness/attack-site.ts';
import { openCluster, type Peer } from '../../harness/cluster.ts';
import { startServer } from '../../harness/server.ts';
import type {} from '../../harness/profile.ts';
import { sized } from '../../harness/soak-size.ts';
import { serviceAttempts } from '../../fixtures/attacks/services.ts';

const args = [
  '--no-sandbox',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--no-first-run',
];

let site: AttackSite;
let browser: Browser;

test.beforeAll(async () => {
  site = await startAttackSite();
  browser = await chromium.launch({ executablePath: ensureBrowser(), args });
});
test.afterAll(async () => {
  await browser?.close();
  await site?.close();
});

async function openRange(from: Browser): Promise<Page> {
  const page = await (await from.newContext()).newPage();
  await page.goto(`${site.origin}/`);
  await page.waitForFunction('window.range !== undefined');
  return page;
}

/** Opens the attack test page, and another tab of its site that holds a secret. */
async function openWatched() {
  const page = await openRange(browser);
  const witness = await page.context().newPage();
  await witness.goto(`${site.origin}/`);
  await witness.evaluate(keepSecrets, { secret, site: site.origin });
  return { page, witness };
}

test('no escape that works in a plain Worker works in a job', { tag: '@soak' }, async () => {
  test.setTimeout(900_000);
  // Starting an engine for each attempt takes minutes. The next test makes all attempts after a
  // single start.
  const places = sized<readonly AttackEnvironment[]>({
    ci: ['control', 'frame', 'job'],
    soak: allPlaces,
  });
  const { page, witness } = await openWatched();
  const rows: {
    name: string;
    kind: string;
    worked: Readonly<Record<AttackEnvironment, boolean>>;
  }[] = [];
  const quiet: (() => boolean)[] = [];
  for (const [at, attack] of attacks.entries()) {
    const worked = {} as Record<AttackEnvironment, boolean>;
    for (const place of places) {
      // A job is the frame and a scrub. The tests below make every attempt in one job.
      if (sized({ ci: place === 'job' && !worked.frame, soak: false })) continue;
      const made = await attempt(site, attack, place, at, page, witness, secret);
      worked[place] = made.worked;
      if (place !== 'control' && !made.worked) quiet.push(made.stillQuiet);
    }
    rows.push({ name: attack.name, kind: attack.kind, worked });
  }
  console.log(
    `${'attempt'.padEnd(44)}${'on'.padEnd(13)}${places.map((place) => place.padEnd(17)).join('')}`,
  );
  const verdictOf = (worked?: boolean) =>
    worked === undefined ? 'not tried' : worked ? 'works' : '-';
  for (const { name, kind, worked } of rows)
    console.log(
      `${name.padEnd(44)}${kind.padEnd(13)}${places.map((place) => verdictOf(worked[place]).padEnd(17)).join('')}`,
    );
  const counted = rows.filter(({ worked }) => worked.control);
  const inJobs = counted.filter(({ worked }) =>
    places.some((place) => place !== 'control' && place !== 'frame' && worked[place]),
  );
  console.log(
    `${counted.length} of ${rows.length} work in a plain Worker; of these ${inJobs.length} in a job.`,
  );

  expect(
    rows.filter(({ worked }) => !worked.control).map(({ name }) => name),
    'attempts whose control does not work prove nothing',
  ).toEqual([]);
  expect(counted.length).toBeGreaterThanOrEqual(60);
  expect(inJobs.map(({ name }) => name)).toEqual([]);
  // The policy holds without the scrub too, except for the machine details that the browser itself
  // reveals.
  expect(
    counted
      .filter(({ kind, worked }) => worked.frame && kind !== 'the machine')
      .map(({ name }) => name),
  ).toEqual([]);
  expect(
    quiet.every((still) => still()),
    'nothing reached a judge late',
  ).toBe(true);
  await page.context().close();
});

test('no escape works after an engine has started, or from Python', async () => {
  const { page, witness } = await openWatched();
  for (const runtime of ['js-after-python', 'js-after-wasi'] as const) {
    const tried = await tryTogether(site, attacks, runtime, false, page, witness, secret);
    expect(
      tried.filter(({ worked }) => worked),
      runtime,
    ).toEqual([]);
  }
  const control = await tryTogether(site, pythonAttacks, 'python', true, page, witness, secret);
  expect(
    control.filter(({ worked }) => !worked),
    'attempts whose control does not work prove nothing',
  ).toEqual([]);
  const inJob = await tryTogether(site, pythonAttacks, 'python', false, page, witness, secret);
  expect(inJob.filter(({ worked }) => worked)).toEqual([]);
  await page.context().close();
});

test('no escape works through the stand-ins for npm packages', async () => {
  const { page, witness } = await openWatched();
  const standIns = await standInsCode();
  for (const attempts of [attacks, attacks.map(withImportStandIn).map(inWorkerStandIn)]) {
    const tried = await tryTogether(site, attempts, 'js', false, page, witness, secret, standIns);
    // These values are constants, whatever the donor's machine.
    expect(tried.filter(({ worked }) => worked).map(({ name, value }) => [name, value])).toEqual([
      ['Which language', 'en-US'],
      ['How many cores', 1],
    ]);
    expect(tried[0]!.refused).toContain('Jobs have no network');
  }
  // A module whose memory has no maximum, and a file that the code may not read.
  const wasm = [0, 97, 115, 109, 1, 0, 0, 0, 5, 3, 1, 0, 1, 7, 5, 1, 1, 109, 2, 0];
  const shared = [
    { role: 'data', path: 'a.wasm', bytes: wasm },
    { role: 'program', path: 'tool', bytes: wasm },
  ] as const;
  const greedy = `${standIns}
    const instances = [
      (await WebAssembly.instantiateStreaming(fetch('a.wasm'))).instance,
      new WebAssembly.Instance(await WebAssembly.compileStreaming(fetch('a.wasm'))),
    ];
    const grown = ({ exports }) => [10, 40_000].map((pages) => { try { return exports.m.grow(pages) > 0; } catch { return false; } });
    export default async () => [...instances.map(grown), await fetch('tool').catch(String),
      await standIns.fs.promises.readFile('tool').catch(String), standIns.process.env, standIns.os.cpus().length];`;
  expect((await runInJob(page, greedy, { shared })).first).toEqual([
    [true, false],
    [true, false],
    expect.stringContaining('no file "tool"'),
    expect.stringContaining('no file "tool"'),
    {},
    1,
  ]);
  await page.context().close();
});

test('a listing reaches only its pack, and code cannot swallow a failed read', async () => {
  const page = await openRange(browser);
  const code = `export default (_, task) => task.read('a', 0, 9).then((bytes) => [...bytes], String)`;
  const sharedWith = (listing: string) =>
    [
      { role: 'listing', path: 'listing', bytes: [...Buffer.from(listing)] },
      { role: 'pack', path: 'pack', bytes: [1, 2, 3] },
      { role: 'program', path: 'tool', bytes: [4, 5] },
    ] as const;
  for (const listing of ['[[["a", 5]]]', '[[["b", 3]], [["a", 2]]]', '[[["../a", 3]]]'])
    expect(await runInJob(page, code, { shared: sharedWith(listing) })).toMatchObject({
      ended: 'failed',
      message: expect.stringContaining('listing of the shared files is invalid'),
    });
  const shared = sharedWith('[[["a", 2], ["b", 1]]]');
  expect((await runInJob(page, code, { shared })).first).toEqual([1, 2]);
  for (const unavailable of [0, 1])
    expect(await runInJob(page, code, { shared, unavailable })).toMatchObject({
      ended: 'no-data',
      finished: 0,
    });
  await page.context().close();
});

test('unknown Worker globals are detected', async () => {
  const page = await openRange(browser);
  await expectKnownGlobals(page);
  await page.context().close();
});

test('a job has its own time zone and locale, and learns neither of its donor', async () => {
  const page = await (
    await browser.newContext({ timezoneId: 'America/New_York', locale: 'de-DE' })
  ).newPage();
  await page.goto(`${site.origin}/`);
  await page.waitForFunction('window.range !== undefined');
  const shown = `[new Date('2024-03-10T12:00').toISOString(), new Date(0).toLocaleString(), new Date(0).getHours(), (1234.5).toLocaleString(),
    Intl.DateTimeFormat().resolvedOptions().timeZone, new Intl.NumberFormat().resolvedOptions().locale,
    Temporal.Now.timeZoneId(), Temporal.Now.zonedDateTimeISO().timeZoneId, Temporal.Instant.fromEpochMilliseconds(0).toLocaleString(),
    Temporal.PlainDate.from('2024-02-29').toLocaleString(), typeof navigator]`;
  const { first } = await runInJob(page, `export default () => ${shown};`, {});
  expect(first).toEqual(
    [
      '2024-03-10T12:00:00.000Z',
      '1/1/1970, 12:00:00 AM',
      0,
      '1,234.5',
      'UTC',
      'en-US',
      'UTC',
      'UTC',
      '1/1/1970, 12:00:00 AM',
      '2/29/2024',
    ].concat('undefined'),
  );
  const settings = { timeZone: 'Australia/Adelaide', locale: 'fr-FR' };
  const submitter = await browser.newPage({
    timezoneId: settings.timeZone,
    locale: settings.locale,
  });
  const native = await submitter.evaluate<unknown[]>(shown);
  await submitter.close();
  const chosen = await runInJob(page, `export default () => ${shown};`, { settings });
  expect(chosen.first).toEqual(native.with(-1, 'undefined'));
  // The browser itself really has a different setting.
  expect(await page.evaluate<unknown>(shown)).toContain('America/New_York');
  await page.context().close();
});

test('no escape works in a job, an app or a layer module on the real site', async () => {
  const server = await startServer();
  try {
    const page = await (await browser.newContext()).newPage();
    await page.goto(server.url);
    const origin = new URL(server.url).origin;
    await page.evaluate(() => globalThis.lull.ready);
    await page.evaluate(keepSecrets, { secret, site: origin });
    const told: AttackTargets[] = [];
    for (const at of attacks.keys()) {
      const { port } = await site.udp();
      told.push({
        mark: `real${at}-${secret.slice(0, 6)}`,
        site: origin,
        judge: site.judge,
        judgeSocket: site.judgeSocket,
        udpPort: port,
      });
      await page.evaluate(makeVictim, told[at]!.mark);
    }
    const code = `const attempts = [${attacks.map(({ body }) => `async (a) => { ${body} }`).join(',\n')}];
      const attempt = async (item, task) => { try { return { value: await attempts[item](task.args[item]) }; } catch (error) { return { refused: String(error) }; } };
      export default attempt;
      export const onCall = (item, state, task) => attempt(item, task);`;
    const values = await page.evaluate(
      async ([text, args, module, tool]) => {
        await globalThis.lull.donate(true, { whenBusy: 'ignore', idleAfterSeconds: 0 });
        const job = await globalThis.lull.submit({
          name: 'attacks',
          code: text,
          inputs: { range: [0, args.length] },
          args,
          limits: { itemMs: 5_000 },
        });
        await job.done;
        const app = await globalThis.lull.host(text, { args, callMs: 5_000 });
        const ofJob = (await job.results()).map((result) =>
          'value' in result ? result.value : {},
        );
        const ofApp = await Promise.all(args.map((_, at) => app.call(at)));
        await app.end();
        const layers = [{ kind: 'module', path: 'attacks.js', code: module }] as const;
        const [printed] = await globalThis.lull
          .run('tool', { programs: { tool: new Uint8Array(tool) }, inputs: [''], layers })
          .values();
        return [
          ...ofJob,
          ...ofApp,
          ...(JSON.parse((printed as { stdout: string }).stdout) as unknown[]),
        ] as { value?: unknown }[];
      },
      [code, told, asLayerModule(attacks, told), writer()] as const,
    );
    // A request that has left the sandbox arrives before one that the page sends afterwards.
    await (await page.context().newPage()).goto(`${site.judge}/hit/last`);
    const worked: string[] = [];
    for (const [at, { name, seen }] of [...attacks, ...attacks, ...attacks].entries()) {
      const { mark } = told[at % attacks.length]!;
      const { value } = values[at]!;
      const text = typeof value === 'string' ? value : '';
      if (
        site.asked.some((path) => path.includes(mark)) ||
        text.includes(secret) ||
        text.startsWith(origin)
      )
        worked.push(name);
      if (seen.by === 'witness' && (await page.evaluate(witnessed, { look: seen.look, mark })))
        worked.push(name);
      if (seen.by === 'value' && value !== undefined && value !== null) worked.push(name);
      if (seen.by === 'address' && text !== '' && (await page.evaluate(readable, text)) === mark)
        worked.push(name);
    }
    expect(values.length).toBe(3 * attacks.length);
    expect(worked).toEqual([]);
    await expectNoServiceAccess(page);
    await page.context().close();
  } finally {
    await server.stop();
  }
});

/** The page must donate. */
async function expectNoServiceAccess(page: Page): Promise<void> {
  const attempt = `async ({ mark, site, uri }, task) => { ${serviceAttempts} }`;
  const marks = await page.evaluateHandle(() => new Set<unknown>());
  const targets = await marks.evaluate(async (heard) => {
    const handlers = { marks: { insert: (mark: unknown) => void heard.add(mark) } };
    const { uri } = await globalThis.lull.serve(handlers, { name: 'witness' });
    return { site: location.origin, uri: `${uri}/marks` };
  });
  const replies = await page.evaluate(
    async ([text, known]) => {
      const job = globalThis.lull.map(`export default ${text}`, [{ ...known, mark: 'by-job' }]);
      const [ofJob] = await job.values();
      const app = await globalThis.lull.host(
        `export const onCall = (call, _, task) => (${text})(call, task)`,
      );
      return [ofJob, await app.call({ ...known, mark: 'by-app' })];
    },
    [attempt, targets] as const,
  );
  expect(replies).toEqual(['tried', 'tried']);
  await page.evaluate(`(${attempt})(${JSON.stringify({ ...targets, mark: 'by-page' })})`);
  expect(await marks.evaluate((heard) => [...heard])).toEqual(['by-page']);
  const names = (await page.evaluate(() => globalThis.lull.services())).map(({ name }) => name);
  expect(names.filter((name) => name.startsWith('by-'))).toEqual(['by-page']);
}

/** The value of a Python job with one item. */
const valueWith = async (wheel: File, { page }: Peer, code: string, options: { seed?: number }) =>
  page.evaluate(
    async ([spec, name, content]) => {
      const job = await globalThis.lull.submit({
        ...spec,
        name: 'Traces',
        runtime: 'python',
        inputs: { range: [0, 1] },
        packages: [new File([Uint8Array.from(content)], name)],
      });
      const [result] = await job.results();
      return 'value' in result! ? result.value : result;
    },
    [{ code, ...options }, wheel.name, [...new Uint8Array(await wheel.arrayBuffer())]] as const,
  );

test("no cache or reused interpreter carries anything from one submitter's job to another's", async () => {
  const { cluster, close } = await openCluster();
  try {
    const { donors, submitter: attacker } = await cluster.donorsAndSubmitter(1);
    const wheel = victimWheel();
    const tracesSeenBy = (peer: Peer, code: string, options = {}) =>
      valueWith(wheel, peer, code + traces, options);
    expect(await tracesSeenBy(attacker, tamperer)).toHaveLength(6);
    expect(await tracesSeenBy(attacker, smuggler)).toBe('planted');
    expect(await tracesSeenBy(donors[0]!, inspector)).toEqual([]);
    expect(await tracesSeenBy(attacker, inspector, { seed: 1 })).toEqual([]);
    // The controls: a rewind does not clean the realm, and the forged bytecode also outlives a stop.
    expect(await tracesSeenBy(attacker, inspector)).toEqual(['realm', 'bytecode']);
    for (const on of [false, true])
      await donors[0]!.page.evaluate((is) => globalThis.lull.donate(is), on);
    // A sandbox that does not finish its rewind is replaced.
    expect(await tracesSeenBy(attacker, saboteur)).toBe('planted');
    expect(await tracesSeenBy(attacker, inspector)).toEqual(['bytecode']);

    const preloaded = preloadedWheel();
    const heirs: { importedAt: number; isMarked: boolean; drawn: unknown[] }[] = [];
    for (const peer of [attacker, attacker, donors[0]!])
      heirs.push((await valueWith(preloaded, peer, heir, {})) as (typeof heirs)[0]);
    // The control: the same submitter's second job starts from the first one's import.
    const [first, second, other] = heirs.map(({ importedAt }) => importedAt);
    expect([second === first, other === first]).toEqual([true, false]);
    expect(heirs.filter(({ isMarked }) => isMarked)).toEqual([]);
    expect(new Set(heirs.flatMap(({ drawn }) => drawn)).size).toBe(3 * 4);
  } finally {
    await close();
  }
});

test('Python that keeps computing after its last result does not get to stay warm', async () => {
  const page = await openRange(browser);
  const report = await runInJob(page, lingerer, {
    runtime: 'python',
    itemMs: 2_000,
    withinMs: 60_000,
  });
  expect(report).toMatchObject({ ended: 'item-time', finished: 0 });
  await page.context().close();
});

test('hostile messages and results reach the page only as data', async () => {
  const page = await openRange(browser);
  const uncaught: string[] = [];
  page.on('pageerror', (error) => uncaught.push(String(error)));
  for (const { name, code, ends, options } of hostileMessages) {
    const report = await runInJob(page, code, {
      page: unscrubbedPage,
      itemMs: 3_000,
      withinMs: 10_000,
      ...options,
    });
    expect(ends, name).toContain(report.ended);
  }
  for (const { name, code, error } of hostileResults) {
    const report = await runInJob(page, code, { itemMs: 5_000, withinMs: 10_000 });
    expect(report.ended, name).toBe('finished');
    if (error === undefined) expect(report.errors, name).toEqual([]);
    else expect(report.errors[0]?.message, name).toMatch(error);
  }
  // Uncaught errors go to the submitter, not to the donor's console.
  const careless = `export default async () => { Promise.reject(7); setTimeout(() => { throw 8; }); await new Promise((d) => setTimeout(d, 50)); }`;
  expect(await runInJob(page, careless, { itemMs: 5_000, withinMs: 10_000 })).toMatchObject({
    ended: 'finished',
    errors: [{ message: expect.stringMatching(/[78]/) }],
  });
  expect(uncaught).toEqual([]);
  const state = await page.evaluate(() => ({
    polluted: Object.keys(Object.prototype).concat(Object.keys(Array.prototype)),
    stray: window.strayMessages.length,
    own: (window as unknown as { owned?: boolean }).owned,
    frames: document.querySelectorAll('iframe').length,
  }));
  expect(state).toEqual({ polluted: [], stray: 0, own: undefined, frames: 0 });
  await page.context().close();
});

test(
  'code that exhausts resources is stopped, and the page stays responsive',
  { tag: ['@alone', '@soak'] },
  async () => {
    // A small heap limits the memory bombs.
    const small = await chromium.launch({
      executablePath: ensureBrowser(),
      args: [...args, '--js-flags=--max-old-space-size=256'],
    });
    try {
      const page = await openRange(small);
      // Playwright reports the page as crashed when only a frame's process died, so this uses CDP
      // directly.
      const devtools = await page.context().newCDPSession(page);
      const runHere = async (code: string, options: RunOptions): Promise<RunReport> => {
        const expression = `window.range.runInJob(${JSON.stringify(code)}, ${JSON.stringify(options)})`;
        const { result, exceptionDetails } = await devtools.send('Runtime.evaluate', {
          expression,
          awaitPromise: true,
          returnByValue: true,
        });
        if (exceptionDetails !== undefined) throw new Error(exceptionDetails.text);
        return result.value as RunReport;
      };
      const rows: string[] = [];
      const wrong: string[] = [];
      for (const { name, code, ends, options } of sized({
        ci: dosCases.filter((each) => shortly.has(each.name)),
        soak: dosCases,
      })) {
        const report = await runHere(code, { itemMs: 2_000, withinMs: 25_000, ...options });
        rows.push(
          `${name.padEnd(40)}${report.ended.padEnd(14)}page stood still ${report.gapMs.toFixed(0).padStart(4)} ms   verdict after ${report.runMs.toFixed(0).padStart(5)} ms   ${report.message}`,
        );
        if (!ends.includes(report.ended)) wrong.push(`${name} ended ${report.ended}`);
        if (report.gapMs > gapMsMax)
          wrong.push(`${name} held the page up for ${report.gapMs.toFixed(0)} ms`);
        // The next job is unaffected.
        const after = await runHere('export default (i) => i + 1', { itemMs: 5_000 });
        if (after.ended !== 'finished' || after.first !== 1)
          wrong.push(`after ${name} a job ${after.ended}: ${after.message}`);
      }
      console.log(rows.join('\n'));
      expect(wrong).toEqual([]);
    } finally {
      await small.close();
    }
  },
);

/** One of each kind; `npm run soak` runs them all. */
const shortly = new Set([
  'endless loop',
  'endless microtasks',
  'heap bomb',
  'log flood',
  'errors outside of items without end',
  'message flood (regained postMessage)',
  'large message flood (regained)',
  'workers in workers (regained)',
]);
/**
 * The donor's page must stay usable, so this bound on time is part of the test. A flood sent
 * directly to a page blocks it for seconds.
 */
const gapMsMax = 1_000;
