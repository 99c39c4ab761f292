// `npx lull` in a pipeline: streamed values on stdout, diagnostics on stderr, and meaningful exit
// codes.
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from '@playwright/test';
import {
  busyCode,
  waitForCommitted,
  waitingCode,
  openCluster,
  type Cluster,
} from '../../harness/cluster.ts';

const program = fileURLToPath(new URL('../../../web/terminal/lull.mjs', import.meta.url));
const site = (path: string) =>
  fileURLToPath(new URL(`../../../dist/site/${path}`, import.meta.url));
let cluster: Cluster;
let closeCluster: () => Promise<void>;
let folder: string;

test.beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lull-terminal-'));
  ({ cluster, close: closeCluster } = await openCluster());
  await cluster.donor();
});

test.afterAll(async () => {
  await closeCluster();
  await rm(folder, { recursive: true });
});

/** Writes a module to a file, and returns its path. */
async function module(name: string, code: string): Promise<string> {
  await writeFile(join(folder, name), code);
  return join(folder, name);
}

interface Running {
  readonly child: ChildProcessWithoutNullStreams;
  readonly out: () => string;
  readonly complaints: () => string;
  readonly exitCode: Promise<number | null>;
  /** Resolves once `count` lines have been written. */
  lines(count: number): Promise<void>;
}

function lull(...args: string[]): Running {
  const env = {
    ...process.env,
    LULL_URL: cluster.server.url,
    LULL_IDENTITY: join(folder, 'identity'),
  };
  // Its own process group, as when started from a terminal.
  const child = spawn(process.execPath, [program, ...args], { env, detached: true });
  let out = '';
  let complaints = '';
  child.stdout.on('data', (chunk: Buffer) => (out += chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => (complaints += chunk.toString()));
  return {
    child,
    out: () => out,
    complaints: () => complaints,
    exitCode: once(child, 'close').then(([code]) => code as number | null),
    lines: (count) =>
      expect
        .poll(() => out.split('\n').length - 1, { timeout: 60_000, intervals: [50] })
        .toBeGreaterThanOrEqual(count),
  };
}

test(
  'in a pipe, values stream out in order, one per line, while input arrives; failures are reported separately',
  { tag: '@quick' },
  async () => {
    await module(
      'three.ts',
      "export const three = (n: number) => {\n  if (n === 3) throw new RangeError('three is no good');\n};",
    );
    const code = `import { three } from './three.ts';
    export default (n, task) => {
      three(n);
      return { n, times: n * task.args.by };
    };`;
    const running = lull('map', await module('times.mjs', code), '--args', '{"by":7}');
    running.child.stdin.write('1\n2\n3\n');
    await running.lines(2);
    running.child.stdin.end('4\n\n5');
    expect(await running.exitCode).toBe(1);
    expect(running.out()).toBe(
      '{"n":1,"times":7}\n{"n":2,"times":14}\n{"error":"RangeError: three is no good"}\n{"n":4,"times":28}\n{"n":5,"times":35}\n',
    );
    expect(running.complaints()).toContain('Item 2: RangeError: three is no good (three.ts:2:');
    expect(running.complaints()).toContain('1 item failed.');
    // Not a terminal, so no progress bar is drawn.
    expect(running.complaints()).not.toContain('\u001B');
  },
);

test('a table keeps its columns, followed by the Python results', { tag: '@quick' }, async () => {
  const code =
    'import os\n\ndef run(row, task):\n    return {"r0": row["beta"] / row["gamma"], "people": int(open("town/people.txt").read())}\n';
  await mkdir(join(folder, 'town'));
  await module('town/people.txt', '1200');
  const running = lull(
    'map',
    await module('outbreak.py', code),
    '--table',
    '-',
    '--shared',
    join(folder, 'town'),
  );
  running.child.stdin.end('Stadt;beta;gamma\r\nKöln;0,5;0,25\r\nUlm;0,5;0\r\n');
  expect(await running.exitCode).toBe(1);
  expect(running.out()).toBe(
    'Stadt,beta,gamma,r0,people,error\nKöln,0.5,0.25,2,1200,\nUlm,0.5,0,,,division by zero\n',
  );
  expect(running.complaints()).toContain('decimal commas; numbers: beta, gamma; text: Stadt\n');
  expect(running.complaints()).toContain(
    'Item 1: ZeroDivisionError: division by zero (outbreak.py:4)\n',
  );
});

/**
 * Three sequences, two of them similar, and the tree that the site's sample program builds from
 * them.
 */
const alignment = (...[a, b, c]: string[]) =>
  `>${a}\nACGTACGTAC\n>${b}\nACGTACGTAA\n>${c}\nTTGTACCTAC\n`;

test(
  'a compiled program runs for each file after :::, with output in order',
  { tag: '@quick' },
  async () => {
    const files = ['дуб ü.fa', '漢字.fa', 'broken.fa'].map((name) => join(folder, name));
    await writeFile(files[0]!, alignment('oak', 'elm', 'ash'));
    await writeFile(files[1]!, alignment('cat', 'dog', 'cow'));
    await writeFile(files[2]!, 'no sequences');
    const running = lull('run', 'nj {}', '--program', site('samples/nj.wasm'), ':::', ...files);
    expect(await running.exitCode).toBe(1);
    expect(running.out()).toMatch(/^\(.*oak.*\);\n\(.*cat.*\);\n$/);
    expect(running.complaints()).toContain(`Item 2, ${files[2]}: Exit code 1: `);
  },
);

test('^C cancels the job', async () => {
  const running = lull('map', await module('busy.mjs', busyCode(100)), '--range', '0..100000');
  await running.lines(1);
  process.kill(-running.child.pid!, 'SIGINT');
  expect(await running.exitCode).toBe(130);
  const [, id] = /job ([0-9a-f]{64})/.exec(running.complaints())!;
  const status = lull('status', id!);
  expect(await status.exitCode).toBe(0);
  expect(JSON.parse(status.out())).toMatchObject({
    id,
    name: 'busy.mjs',
    state: 'cancelled',
    progress: { items: 100_000 },
  });
});

test('doctor finds and reaches the donor', async () => {
  const doctor = lull('doctor');
  expect(await doctor.exitCode).toBe(0);
  expect(doctor.out()).toMatch(/^donors +ok +1 donor .* Reached 1 of 1/m);
});

// In CI, job-runner.test.ts breaks the pipe, and commands.full.test.ts resumes a job.
test(
  'a broken pipe silently pauses the job, which resumes on request',
  { tag: '@soak-only' },
  async () => {
    const running = lull('map', await module('patient.mjs', waitingCode(20)), '--range', '0..500');
    await running.lines(1);
    running.child.stdout.destroy();
    expect(await running.exitCode).toBe(141);
    const [output, id] = /^lull: job ([0-9a-f]{64})\nlull: watch .*\n$/.exec(running.complaints())!;
    expect(running.complaints()).toBe(output);
    const status = lull('status', id!);
    await status.exitCode;
    expect(JSON.parse(status.out())).toMatchObject({ state: 'paused' });
    expect(await lull('resume', id!).exitCode).toBe(0);
    const results = lull('results', id!);
    expect(await results.exitCode).toBe(0);
    expect(results.out().trim().split('\n')).toHaveLength(500);
  },
);

// commands.full.test.ts has a short one, in virtual time.
test('streamed lines are checked with a comparison module', { tag: '@soak-only' }, async () => {
  for (let n = 0; n < 2; n++) await cluster.donor();
  const noisy = await module(
    'noisy.mjs',
    'const noise = Math.random() / 10; export default (n) => new Promise((done) => setTimeout(done, 600, n + noise));',
  );
  const same = await module(
    'same.ts',
    'export default (a: number, b: number) => Math.round(a) === Math.round(b);',
  );
  const run = lull('map', noisy, '--redundancy', 'adaptive', '--compare', same, '--full');
  // Donors are trusted only after many agreements.
  const numbers = Array.from({ length: 60 }, (_, n) => n);
  run.child.stdin.write(`${numbers.join('\n')}\n`);
  await expect
    .poll(() => run.out().split('\n').length - 1, { timeout: 200_000 })
    .toBe(numbers.length);
  run.child.stdin.end();
  expect(await run.exitCode).toBe(0);
  const results = run
    .out()
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as { value: number; checked: string });
  expect(results.map(({ value }) => Math.round(value))).toEqual(numbers);
  expect(new Set(results.map(({ checked }) => checked))).toEqual(new Set(['agreed', 'trusted']));
});

test('SIGTERM keeps the finished results and their warnings, and the seed repeats them', async () => {
  await cluster.donor();
  const code = await module(
    'straggler.mjs',
    `export default async (n, task) => {
      await new Promise((resolve) => n === task.args || setTimeout(resolve, 200));
      console.warn('did not converge:', n);
      return [n, task.random()];
    };`,
  );
  const args = ['map', code, '--range', '0..20', '--seed', '42'];
  const whole = lull(...args);
  expect(await whole.exitCode).toBe(0);
  expect(whole.complaints()).toContain('lull: Item 19: did not converge: 19\n');

  // Item 0 never finishes.
  const { page } = await cluster.join();
  const stopped = lull(...args, '--args', '0');
  await expect.poll(stopped.complaints, { timeout: 60_000 }).toMatch(/job [0-9a-f]{64}/);
  const [id] = /[0-9a-f]{64}/.exec(stopped.complaints())!;
  await waitForCommitted(page, id, 5);
  stopped.child.kill('SIGTERM');
  expect(await stopped.exitCode).toBe(143);
  expect(stopped.complaints()).toContain(`To continue, run "lull resume ${id}"`);

  const [later, logs] = [lull('results', id, '--partial'), lull('logs', id)];
  expect([await later.exitCode, await logs.exitCode]).toEqual([1, 0]);
  expect(logs.out()).toMatch(/^((\d+)\tdid not converge: \2\n){5,}$/);
  const expected = whole.out().split('\n');
  const gap = '{"error":"This item has no result."}';
  for (const { out } of [stopped, later]) {
    const lines = out().trim().split('\n');
    expect(lines).toEqual(
      lines.map((line, index) => (index === 0 || line === gap ? gap : expected[index])),
    );
    expect(lines.filter((line) => line !== gap).length).toBeGreaterThanOrEqual(5);
  }
});

test('a seed gives the reduce step the same numbers in the terminal as on the site', async () => {
  const [code, reduce] = [
    'export default () => Math.random()',
    'const atLoad = Math.random(); export default (all, task) => [...all, atLoad + Math.random(), task.random()]',
  ];
  const running = lull(
    'map',
    await module('draw.mjs', code),
    '--range',
    '0..2',
    '--seed',
    '7',
    '--reduce',
    await module('more.mjs', reduce),
  );
  const { page } = await cluster.join();
  const onSite = await page.evaluate(
    (job) => globalThis.lull.map(job.code, [0, 1], { seed: 7, reduce: job.reduce }).reduced(),
    {
      code,
      reduce,
    },
  );
  expect(await running.exitCode).toBe(0);
  expect(JSON.parse(running.out())).toEqual(onSite);
});
