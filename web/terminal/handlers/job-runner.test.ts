// Tests what the command line submits, and what happens to a job when its results cannot be
// written.
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Result } from '../../client/api/types.ts';
import { parseArguments } from '../parse-arguments.ts';
import { OutputError } from '../output/stdout-writer.ts';
import { runJobCommand } from './job-runner.ts';
import { exitCodes, type CommandContext } from '../command-context.ts';
import { emptyProgram } from '../testing/empty-program.ts';
import { fakeNet, jobId as id, valueAt, type FakeNet } from '../testing/fake-net.ts';

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lull-run-'));
  await writeFile(join(folder, 'job.mjs'), 'export default (n) => n;');
});
afterAll(() => rm(folder, { recursive: true }));

/** Runs a command on a connection; `write` receives each chunk of its output. */
async function ran(
  argv: readonly string[],
  { net, calls }: FakeNet,
  write: (text: string | Uint8Array) => void = () => undefined,
  signal = new AbortController().signal,
) {
  let complaints = '';
  const context = {
    stdin: Readable.from([]),
    stdout: {
      isTerminal: false,
      write: async (text: string) => write(text),
      isDelivered: async () => true,
    },
    stderr: { write: (text: string) => (complaints += text) },
    env: { PATH: folder },
    signal,
    connect: async () => net,
  } as unknown as CommandContext;
  const command = parseArguments(['--identity', join(folder, 'identity'), '--quiet', ...argv], {});
  return {
    exitCode: await runJobCommand(command as Parameters<typeof runJobCommand>[0], context),
    calls: calls.map(([method]) => method),
    complaints,
  };
}

async function* trickle(): AsyncGenerator<Result> {
  for (let index = 0; index < 3; index++, await nextTurn()) yield valueAt(index, 1);
}

const peek = async (from: number, max: number) =>
  [0, 1, 2].slice(from, from + max).map((index) => valueAt(index, 1));

/** Runs `lull map` with an output that accepts `takes` writes and then fails. */
async function mapped(
  takes: number,
  failure: OutputError,
  more: readonly string[] = [],
  fake = fakeNet(trickle, { state: 'running' }),
) {
  let written = 0;
  return ran(['map', join(folder, 'job.mjs'), '--range', '0..10', ...more], fake, () => {
    if (written++ >= takes) throw failure;
  });
}

test.each([
  [Infinity, true],
  [0, false],
])(
  'with an output that takes %d writes, the results are acknowledged: %s',
  async (takes, expected) => {
    let isAcknowledged = false;
    const fake = fakeNet(trickle, { acknowledge: async () => void (isAcknowledged = true) });
    await mapped(takes, new OutputError('The disk is full.', false), [], fake);
    expect(isAcknowledged).toBe(expected);
  },
);

test.each([
  [
    '--name x --priority=-3 --failures-max 2 --seed 007',
    { name: 'x', priority: -3, failuresMax: 2, seed: '007' },
  ],
  [
    '--item-seconds 5 --memory 64 --total-seconds 0.5',
    { limits: { itemMs: 5_000, memoryMiB: 64, totalMs: 500 } },
  ],
  ['--redundancy 3 --close 1e-9', { redundancy: 3, compare: { close: 1e-9 } }],
  [
    '--redundancy adaptive --same-engine',
    { redundancy: 'adaptive', compare: { sameEngine: true } },
  ],
  ['--args {"by":2} --no-checkpoints', { args: { by: 2 }, checkpoints: false }],
  [
    '--purpose Trees --purpose-link https://example.org',
    { purpose: { text: 'Trees', link: 'https://example.org' } },
  ],
  ['--expires 2030-01-31 --checkpoints', { expiresAt: new Date('2030-01-31'), checkpoints: true }],
])('lull map %s submits these options', async (flags, options) => {
  const fake = fakeNet(trickle);
  await ran(['map', join(folder, 'job.mjs'), '--range', '0..3', ...flags.split(' ')], fake);
  expect(fake.submitted).toEqual([
    {
      name: 'job.mjs',
      runtime: 'js',
      code: 'export default (n) => n;\n',
      inputs: { range: [0, 3] },
      ...options,
    },
  ]);
});

test('conflicting options are rejected before the site is contacted', async () => {
  const fake = fakeNet(trickle);
  await expect(
    ran(
      ['map', join(folder, 'job.mjs'), '--range', '0..3', '--redundancy', '1', '--close', '1e-9'],
      fake,
    ),
  ).rejects.toThrow('only if several donors');
  expect(fake.submitted).toEqual([]);
});

test('a signal during an upload that precedes the job says at once that nothing was submitted', async () => {
  const ready = new Promise<void>(() => {});
  const sent = { doneBytes: 1, totalBytes: 5, bytesPerSecond: 1, isBehind: false };
  const activity = { kind: 'uploading', ...sent } as const;
  const fake = fakeNet(trickle, { id: '', state: 'uploading', activity, ready });
  const interrupt = new AbortController();
  const argv = ['map', join(folder, 'job.mjs'), '--range', '0..3'];
  const running = ran(argv, fake, undefined, interrupt.signal);
  while (fake.submitted.length === 0) await nextTurn();
  interrupt.abort(exitCodes.interrupted);
  expect(await Promise.race([running, nextTurn('still waiting')])).toMatchObject({
    complaints: 'lull: The job was not submitted.\n',
  });
});

test('--detach prints no id if the job expires before another peer has it', async () => {
  const reason = 'The job has expired.';
  const activity = { kind: 'removed', message: reason } as const;
  const fake = fakeNet(trickle, { closable: false, state: 'cancelled', activity, reason });
  const argv = ['map', join(folder, 'job.mjs'), '--range', '0..3', '--detach'];
  await expect(ran(argv, fake)).rejects.toThrow(reason);
});

test('lull retry forwards its items', async () => {
  const fake = fakeNet(trickle);
  await ran(['retry', id, '0', '17'], fake);
  await ran(['retry', id], fake);
  expect(fake.calls).toEqual([
    ['retry', [0, 17]],
    ['retry', undefined],
  ]);
});

test('results are written during the upload, so Ctrl-C does not lose them', async () => {
  const progress = {
    items: 9,
    committed: 3,
    failed: 0,
    running: 0,
    ratePerSecond: 1,
    etaSeconds: 6,
  };
  const fake = fakeNet(trickle, {
    state: 'uploading',
    progress,
    peek,
    ready: new Promise(() => {}),
  });
  const interrupt = new AbortController();
  let output = '';
  const write = (text: string | Uint8Array) => {
    output += String(text);
    if (output === '1\n1\n1\n') interrupt.abort(exitCodes.interrupted);
  };
  const argv = ['map', join(folder, 'job.mjs'), '--range', '0..9'];
  const { exitCode, calls } = await ran(argv, fake, write, interrupt.signal);
  expect(exitCode).toBe(exitCodes.interrupted);
  expect(calls).toContain('cancel');
});

test('Ctrl-C warns if the cancellation reached no donor', async () => {
  const interrupt = new AbortController();
  const fake = fakeNet(trickle, { state: 'running', peek });
  const argv = ['map', join(folder, 'job.mjs'), '--range', '0..3'];
  const { exitCode, calls, complaints } = await ran(
    argv,
    fake,
    () => interrupt.abort(exitCodes.interrupted),
    interrupt.signal,
  );
  expect([exitCode, calls]).toEqual([exitCodes.interrupted, ['pause', 'cancel']]);
  expect(complaints).toContain(`Try again later with "lull cancel ${id}".`);
});

test.each([
  ['are offline', async () => [], false],
  ['fail to arrive', () => Promise.reject(new Error('Timed out.')), false],
  ['were only to be reduced', peek, true],
])('Ctrl-C leaves the job paused if finished results %s', async (_, rest, reduces) => {
  const interrupt = new AbortController();
  async function* interrupted() {
    yield valueAt(0, 1);
    interrupt.abort(exitCodes.interrupted);
    await new Promise(() => {});
  }
  const code = join(folder, 'job.mjs');
  const argv = ['map', code, '--range', '0..3', ...(reduces ? ['--reduce', code] : [])];
  const fake = fakeNet(interrupted, { state: 'running', peek: rest });
  const { exitCode, calls, complaints } = await ran(argv, fake, undefined, interrupt.signal);
  expect([exitCode, calls]).toEqual([exitCodes.interrupted, ['pause']]);
  expect(complaints).toContain(`run "lull resume ${id}"`);
});

const full = new OutputError('Standard output cannot be written: no space left on device.', false);
const gone = new OutputError('Standard output cannot be written: broken pipe.', true);

test('on a full disk, waits until other peers store the job, and prints the command that fetches its results', async () => {
  let isStored = false;
  const subscribe = (listener: () => void) => {
    void nextTurn()
      .then(() => (isStored = true))
      .then(listener);
    return () => undefined;
  };
  const fake = fakeNet(trickle, { state: 'running', subscribe });
  Object.defineProperty(fake.net.job(id), 'closable', { get: () => isStored });
  const { exitCode, calls, complaints } = await mapped(1, full, [], fake);
  expect(exitCode).toBe(exitCodes.outputFailed);
  expect(complaints).toBe(
    `lull: ${full.message} The job is kept: "lull results ${id} --json" prints its results.\n`,
  );
  expect(isStored).toBe(true);
  expect(calls).not.toContain('cancel');
});

test('the command that collects a kept job saves its files too', async () => {
  const { complaints } = await mapped(0, full, ['--out', join(folder, 'kept')]);
  expect(complaints).toContain(`"lull results ${id} --json --out <new folder>"`);
});

test('reports the job id on standard error if standard output fails', async () => {
  expect((await mapped(0, full, ['--detach'])).complaints).toContain(`"lull results ${id} --json"`);
});

test('a broken pipe after some output pauses the job silently', async () => {
  const { exitCode, calls, complaints } = await mapped(1, gone);
  expect({ exitCode, complaints }).toEqual({ exitCode: exitCodes.brokenPipe, complaints: '' });
  expect(calls.at(-1)).toBe('pause');
});

test('a broken pipe before any output is reported, and the job continues', async () => {
  const { exitCode, calls, complaints } = await mapped(0, gone);
  expect(exitCode).toBe(exitCodes.outputFailed);
  expect(complaints).toContain(`broken pipe. The job is kept: "lull results ${id} --json"`);
  expect(calls).not.toContain('pause');
});

test('a Python reduce step is refused before any result is awaited, unless the job is detached', async () => {
  const code = join(folder, 'job.py');
  await writeFile(code, 'def run(item): return item');
  const argv = ['map', code, '--range', '0..3', '--reduce', code];
  await expect(ran(argv, fakeNet(trickle))).rejects.toThrow('add --detach');
  await expect(
    ran(
      ['results', id, '--reduced'],
      fakeNet(trickle, {
        hasReduce: true,
        source: async () => ({ runtime: 'python', code: '', reduce: '' }),
      }),
    ),
  ).rejects.toThrow('Leave out --reduced');
  expect((await ran([...argv, '--detach'], fakeNet(trickle))).exitCode).toBe(exitCodes.success);
});

describe('program output', () => {
  const printed = (index: number, stdout: string | Uint8Array, files: Record<string, string>) =>
    valueAt(index, {
      stdout,
      exitCode: 0,
      files: Object.fromEntries(
        Object.entries(files).map(([path, text]) => [path, new File([text], path)]),
      ),
    });
  const wrote = (first: string, second = 'other') =>
    fakeNet(() => [
      printed(0, '(a,b);\n', { [first]: first }),
      printed(1, new Uint8Array([0xff, 0]), { [second]: second }),
      {
        index: 2,
        error: { name: 'Error', message: 'no\u001B[2J tree', stack: '', input: 2 },
        by: [],
        tookMs: 1,
      },
    ]);
  const argv = () => [
    'run',
    'tree {}',
    '--out',
    join(folder, 'trees'),
    ':::',
    'data/a.fa',
    'other/a.fa',
    'c.fa',
  ];
  beforeAll(() => writeFile(join(folder, 'tree.wasm'), emptyProgram));

  test('goes to standard output byte for byte, and into a folder for each item', async () => {
    const out: Buffer[] = [];
    const { exitCode, complaints } = await ran(argv(), wrote('tree.nwk', 'more/tree.nwk'), (text) =>
      out.push(Buffer.from(text)),
    );
    expect(Buffer.concat(out)).toEqual(Buffer.from('(a,b);\n\xff\0', 'latin1'));
    expect(exitCode).toBe(exitCodes.failed);
    expect(complaints).toContain(
      `Item 1, other/a.fa: its files are in ${join(folder, 'trees', '1')}`,
    );
    // A terminal would execute escape sequences from untrusted donors.
    expect(complaints).toContain(
      'lull: Item 2, c.fa: Error: no\uFFFD[2J tree\nlull: 1 item failed.\n',
    );
    expect((await readdir(join(folder, 'trees'), { recursive: true })).toSorted()).toEqual(
      ['1', '1/more', '1/more/tree.nwk', 'a.fa', 'a.fa/tree.nwk'].map((path) => join(path)),
    );
  });

  test('files of earlier runs are kept and reported, unless they are identical', async () => {
    const out = join(folder, 'again');
    const runWith = async (content: string) => {
      const fake = fakeNet(() => [
        printed(0, '', { tree: content }),
        printed(1, '', {}),
        printed(2, '', {}),
      ]);
      return (await ran(['run', 'tree {}', '--out', out, ':::', `${content}/x`], fake)).complaints;
    };
    expect([await runWith('A'), await runWith('A')]).toEqual(['', '']);
    expect(await runWith('B')).toContain(`kept as ${join(out, 'x', 'tree.~1~')}`);
    await runWith('C');
    const contents = ['tree.~1~', 'tree.~2~', 'tree'].map((name) =>
      readFile(join(out, 'x', name), 'utf8'),
    );
    expect(await Promise.all(contents)).toEqual(['A', 'B', 'C']);
  });

  test('a refused or quarantined file costs no other file', async () => {
    const out = join(folder, 'mixed');
    const fake = fakeNet(() => [
      printed(0, '', { '../up': '', 'lull.cmd': '', tree: '' }),
      printed(1, '', { tree: '', 'tree/below': '' }),
      printed(2, '', { tree: '' }),
    ]);
    const { exitCode, complaints } = await ran(
      ['run', 'tree {}', '--out', out, ':::', 'x', 'y', 'z'],
      fake,
    );
    for (const item of 'xyz') expect(await readdir(join(out, item))).toEqual(['tree']);
    expect(complaints).toContain('lull.cmd could be run or loaded here');
    expect(complaints).toContain('2 of the files could not be written. The job is kept');
    expect(exitCode).toBe(exitCodes.outputFailed);
  });

  test('a path that escapes the folder is rejected', async () => {
    const { exitCode, complaints } = await ran(argv(), wrote('../../profile'));
    expect(exitCode).toBe(exitCodes.outputFailed);
    expect(complaints).toContain('"../../profile"');
  });
});
