// What becomes of a job when nobody can have its results, with a stand-in for the page that has it.
import { Readable, Writable } from 'node:stream';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { commandOf } from './arguments.ts';
import type { PageCalls } from './in-page.ts';
import { OutputError } from './output.ts';
import { exitCodes, run, type Surroundings } from './run.ts';
import { emptyProgram } from './testing/empty-program.ts';

const id = 'f'.repeat(64);
let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lull-run-'));
  await writeFile(join(folder, 'job.mjs'), 'export default (n) => n;');
});
afterAll(() => rm(folder, { recursive: true }));

/** Runs a command with what the page answers, and what happens to each text that is written. */
async function ran(
  argv: readonly string[],
  answers: Partial<Record<keyof PageCalls, unknown>>,
  write: (text: string | Uint8Array) => void,
) {
  const calls: string[] = [];
  let complaints = '';
  const all: typeof answers = { begin: id, status: { state: 'running', progress: { items: 10 } }, ...answers };
  const around = {
    stdin: Readable.from([]),
    stdout: { isTerminal: false, write: async (text: string) => write(text) },
    stderr: new Writable({
      write(chunk, _encoding, done) {
        complaints += String(chunk);
        done();
      },
    }) as NodeJS.WriteStream,
    env: { PATH: folder },
    signal: new AbortController().signal,
    connect: async () => ({
      call: async (name: keyof PageCalls) => {
        calls.push(name);
        return all[name];
      },
      give: async () => undefined,
      close: async () => undefined,
    }),
  } as unknown as Surroundings;
  const exitCode = await run(
    commandOf(['--identity', join(folder, 'identity'), '--quiet', ...argv], {}) as Parameters<typeof run>[0],
    around,
  );
  return { exitCode, calls, complaints };
}

/** Runs `lull map`, whose output takes so many texts and then fails. */
async function mapped(takes: number, failure: OutputError, more: readonly string[] = []) {
  let written = 0;
  const next = { pieces: ['1\n'], failures: [], files: [], logs: [], ranges: [], over: false };
  return ran(['map', join(folder, 'job.mjs'), '--range', '0..10', ...more], { next }, () => {
    if (written++ >= takes) throw failure;
  });
}

const full = new OutputError('Standard output cannot be written: no space left on device.', false);
const gone = new OutputError('Standard output cannot be written: broken pipe.', true);

test('a full disk: the job is kept until others have it, and its id is said with the command that gives the results', async () => {
  const { exitCode, calls, complaints } = await mapped(1, full);
  expect(exitCode).toBe(exitCodes.unwritten);
  expect(complaints).toBe(`lull: ${full.message} The job is kept: "lull results ${id}" gives its results.\n`);
  expect(calls.at(-1)).toBe('untilClosable');
  expect(calls).not.toContain('cancel');
});

test('an id that cannot be printed is said all the same', async () => {
  expect((await mapped(0, full, ['--detach'])).complaints).toContain(`"lull results ${id}"`);
});

test('a reader that had enough, as head has: the job is paused, without a word', async () => {
  const { exitCode, calls, complaints } = await mapped(1, gone);
  expect({ exitCode, complaints }).toEqual({ exitCode: exitCodes.nobodyReads, complaints: '' });
  expect(calls.at(-1)).toBe('pause');
});

test('a reader that was never there is told of, and the job goes on', async () => {
  const { exitCode, calls, complaints } = await mapped(0, gone);
  expect(exitCode).toBe(exitCodes.unwritten);
  expect(complaints).toContain(`broken pipe. The job is kept: "lull results ${id}"`);
  expect(calls).not.toContain('pause');
});

test('a Python reduce step is refused before any result is awaited, unless the job is detached', async () => {
  const code = join(folder, 'job.py');
  await writeFile(code, 'def run(item): return item');
  const argv = ['map', code, '--range', '0..3', '--reduce', code];
  await expect(ran(argv, {}, () => undefined)).rejects.toThrow('add --detach');
  await expect(ran(['results', id, '--reduced'], { reducesInPython: true }, () => undefined)).rejects.toThrow('Leave out --reduced');
  expect((await ran([...argv, '--detach'], {}, () => undefined)).exitCode).toBe(exitCodes.fine);
});

describe('what programs print and write', () => {
  const wrote = (...paths: string[]) => ({
    pieces: ['(a,b);\n', { base64: Buffer.from([0xff, 0]).toString('base64') }],
    failures: [{ index: 2, message: 'Error: no\u001B[2J tree', stack: '' }],
    files: paths.map((path, index) => ({ index, path, base64: Buffer.from(path).toString('base64') })),
    logs: [],
    ranges: [[0, 3]],
    over: true,
  });
  const argv = () => ['run', 'tree {}', '--out', join(folder, 'trees'), ':::', 'data/a.fa', 'other/a.fa', 'c.fa'];
  beforeAll(() => writeFile(join(folder, 'tree.wasm'), emptyProgram));

  test('goes to standard output byte for byte, and into a folder for each item', async () => {
    const out: Buffer[] = [];
    const { exitCode, complaints } = await ran(
      argv(),
      { next: wrote('tree.nwk', 'more/tree.nwk'), status: { state: 'done', progress: { items: 3 } } },
      (text) => out.push(Buffer.from(text)),
    );
    expect(Buffer.concat(out)).toEqual(Buffer.from('(a,b);\n\xff\0', 'latin1'));
    expect(exitCode).toBe(exitCodes.failed);
    expect(complaints).toContain(`Item 1, other/a.fa: its files are in ${join(folder, 'trees', '1')}`);
    // A window would obey what strangers write.
    expect(complaints).toContain('lull: Item 2, c.fa: Error: no\uFFFD[2J tree\nlull: 1 item failed.\n');
    expect((await readdir(join(folder, 'trees'), { recursive: true })).toSorted()).toEqual([
      '1',
      '1/more',
      '1/more/tree.nwk',
      'a.fa',
      'a.fa/tree.nwk',
    ]);
  });

  test('files of earlier runs are kept and reported, unless they are identical', async () => {
    const out = join(folder, 'again');
    const runWith = async (content: string) => {
      const next = { ...wrote(), failures: [], files: [{ index: 0, path: 'tree', base64: btoa(content) }] };
      const status = { state: 'done', progress: { items: 3 } };
      return (await ran(['run', 'tree {}', '--out', out, ':::', `${content}/x`], { next, status }, () => undefined)).complaints;
    };
    expect([await runWith('A'), await runWith('A')]).toEqual(['', '']);
    expect(await runWith('B')).toContain(`kept as ${join(out, 'x', 'tree.~1~')}`);
    await runWith('C');
    const contents = ['tree.~1~', 'tree.~2~', 'tree'].map((name) => readFile(join(out, 'x', name), 'utf8'));
    expect(await Promise.all(contents)).toEqual(['A', 'B', 'C']);
  });

  test('a path that leads out of the folder is none', async () => {
    const { exitCode, complaints } = await ran(argv(), { next: wrote('../../profile') }, () => undefined);
    expect(exitCode).toBe(exitCodes.unwritten);
    expect(complaints).toContain('"../../profile"');
  });
});
