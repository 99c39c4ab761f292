import { beforeAll, expect, test } from 'vitest';
import { compiledProgram } from '../../web/dev/build/sample-programs-plugin.ts';
import { runInNodeWasi } from '../machine/testing/node-run.ts';
import { pythonBytes } from '../machine/testing/programs.ts';
import { cappedModule, pagesOf } from '../sandbox/wasm-memory-limit.ts';
import type { Layer } from '../../web/protocol/jobs/syscall-layer-types.ts';
import type { Program, EngineContext } from './engine.ts';
import engine, { type CommandResult } from './wasi.ts';

const memoryMiB = 64;
const encoder = new TextEncoder();
/** As in the sandbox, programs cannot exceed the job's memory limit. */
const programs: Record<string, Uint8Array<ArrayBuffer>> = {};
beforeAll(async () => {
  for (const [name, bytes] of Object.entries({
    python: await pythonBytes(),
    nj: await compiledProgram('nj'),
  }))
    programs[name] = Uint8Array.from(cappedModule(bytes, pagesOf(memoryMiB)));
});

const logs: string[] = [];
const task = { index: 0 };

interface Around {
  readonly layers?: readonly Layer[];
  readonly seed?: string;
}
async function opened(
  code: string,
  data: Readonly<Record<string, string | Uint8Array>> = {},
  { layers = [], seed = '0'.repeat(64) }: Around = {},
): Promise<Program> {
  const files = [
    ...Object.entries(programs).map(([path, bytes]) => ({ role: 'program' as const, path, bytes })),
    ...Object.entries(data).map(([path, text]) => ({
      role: 'data' as const,
      path,
      bytes: typeof text === 'string' ? encoder.encode(text) : text,
    })),
  ];
  const around: EngineContext = {
    url: '',
    code,
    shared: files.map(({ role, path, bytes }) => ({ role, path, bytes: bytes.length })),
    read: async (file, from, end) => files[file]!.bytes.slice(from, end),
    asset: () => Promise.reject(new Error('none')),
    log: (line) => void logs.push(line),
    memoryMiB,
    epochMs: 0,
    app: false,
    seed,
    elapsed: () => performance.now(),
    nextTurn: async () => undefined,
  };
  const program = await engine.open(around);
  program.setLayers?.(layers);
  return program;
}
/** `script` is Python, with `sys` and `os` imported; `args` follow it. */
const command = (script: string, args = '') => `python -S -c 'import sys, os; ${script}' ${args}`;
const run = (program: Program, item: unknown) => program.run(item, task) as Promise<CommandResult>;

test('an item is an argument, a file in the working folder, or standard input', async () => {
  const echo = await opened(
    command('print(sys.argv[1:], sorted(os.listdir()), sys.stdin.read())', '{}'),
  );
  expect(await run(echo, 'a b; "c" -x')).toEqual({
    stdout: `['a b; "c" -x'] ['dev', 'out', 'tmp'] \n`,
    files: {},
    exitCode: 0,
  });
  expect((await run(echo, 2.5)).stdout).toContain("['2.5']");
  expect((await run(echo, { a: [1n, new Set([2])] })).stdout).toContain(`['{"a":["1",[2]]}']`);
  expect((await run(echo, new File(['x'], 'seqs.fa'))).stdout).toContain(
    "['seqs.fa'] ['dev', 'out', 'seqs.fa', 'tmp']",
  );
  expect((await run(echo, new File(['x'], '-rf'))).stdout).toContain("['./-rf']");
  expect((await run(echo, Uint8Array.of(1))).stdout).toContain(
    "['item'] ['dev', 'item', 'out', 'tmp']",
  );
  await expect(run(echo, new File(['x'], 'out'))).rejects.toThrow(
    '"out" has the same name as a shared file',
  );

  const read = await opened(command('print(repr(sys.stdin.buffer.read()))'));
  const inputs = [
    ['line', "b'line\\n'"],
    [{ a: 1 }, `b'{"a":1}\\n'`],
    [new File(['x'], 'y'), "b'x'"],
  ] as const;
  for (const [item, stdin] of inputs) expect((await run(read, item)).stdout).toBe(`${stdin}\n`);

  const row = await opened(
    `B={beta} ${command('print(sys.argv[1:], os.environ["B"])', '"--name={the name}" {beta}')}`,
  );
  expect((await run(row, { beta: 0.5, 'the name': 'x y', more: 1 })).stdout).toBe(
    "['--name=x y', '0.5'] 0.5\n",
  );
  await expect(run(row, { beta: 0.5 })).rejects.toThrow(
    'uses {the name}, but the columns are beta',
  );
  await expect(run(row, 5)).rejects.toThrow('not a table row');
});

test('replacement strings name the file that an item returns', async () => {
  const program = await opened(command('print(sys.argv[1:], input())', '{#} {.} < {} > {/.}.out'));
  const { files } = (await program.run(new File(['x'], 's1.tar.gz'), {
    index: 6,
  })) as CommandResult;
  expect(await files['s1.tar.out']!.text()).toBe("['7', 's1.tar'] x\n");
});

test.each([
  ['pass', [expect.stringContaining('did not read the item')]],
  ['input()', []],
  ['open("/dev/stdin").read()', []],
])('an item on standard input is reported if it is never read: %s', async (script, logged) => {
  await run(await opened(command(script)), 'a');
  expect(logs.splice(0)).toEqual(logged);
});

test('files in out are returned by path, and other files are named in the log', async () => {
  const program = await opened(
    command(
      'os.makedirs("out/a"); open("out/a/tree.nwk", "w").write(open("data/map.csv").read()); open("lost", "w"); sys.stdout.buffer.write(b"\\xff")',
    ),
    { 'data/map.csv': 'x,y' },
  );
  for (let again = 0; again < 2; again++) {
    const { stdout, files } = await run(program, 1);
    expect(stdout).toEqual(Uint8Array.of(0xff));
    expect(Object.keys(files)).toEqual(['a/tree.nwk']);
    const file = files['a/tree.nwk']!;
    expect([file.name, await file.text()]).toEqual(['tree.nwk', 'x,y']);
  }
  expect(logs.splice(0)).toEqual(
    Array(2).fill('Not in the result, because they are not in the folder out: lost'),
  );
});

test('a failing program fails its item with the tail of its output', async () => {
  const program = await opened('python -S -c {}');
  const fails = async (script: string) => {
    const error = (await run(program, `import sys, os; ${script}`).catch(
      (thrown: unknown) => thrown,
    )) as Error;
    return `${error.name}: ${error.message}`;
  };
  expect(
    await fails('[print("step", n, file=sys.stderr) for n in range(1000)]; sys.exit(3)'),
  ).toMatch(/^Exit code 3: step \d+\n[^]*step 999$/);
  expect(logs.splice(0)).toHaveLength(1000);
  expect(await fails('print("no such tree"); sys.exit(2)')).toBe('Exit code 2: no such tree');
  expect(await fails('sys.exit(2)')).toBe('Exit code 2: The program printed no error message.');
  expect(await fails('print("10%\\r20%\\rbad", file=sys.stderr); os.abort()')).toMatch(
    /^Stopped: bad\nThe program crashed/,
  );
  expect(await fails('open("out/x", "w").write("x" * 17_000_000)')).toContain(
    'total 16.3 MiB, but the limit for one item is 16 MiB. Raise limits.memoryMiB (--memory) to 68',
  );
  expect(await fails('a = ["x" * 1000 + str(n) for n in range(100_000)]')).toMatch(
    /MemoryError[^]*of the 64 MiB allowed by limits.memoryMiB/,
  );
});

test('a command that cannot run is refused before the first item', async () => {
  await expect(opened('pyton {}')).rejects.toThrow(
    'The command runs "pyton", but the only programs provided are: python, nj.',
  );
  await expect(opened('python {} | less')).rejects.toThrow('The command runs "less"');
});

const primates = '>cat\nAACCGG\n>dog\nAACCGT\n>ant\nAACTGC\n>owl\nAGCTGC\n';
const upTo =
  'import sys; names = sys.argv[1].split(","); [print(">" + r, end="") for r in open(sys.argv[2]).read().split(">") if r[:3] in names]';
const shout = 'import sys; print(sys.stdin.read().upper(), sys.stdin.seekable(), end="")';

test('a pipeline gives the same output as its programs run in sequence in Node', async () => {
  const program = await opened(
    `python -S -c '${upTo}' {names} {file} | nj | python -S -c '${shout}'`,
  );
  const { stdout, files } = await run(program, {
    names: 'cat,dog,ant',
    file: new File([primates], 'all.fa'),
  });

  const [python, nj] = await Promise.all(
    [programs['python']!, programs['nj']!].map((bytes) => WebAssembly.compile(bytes)),
  );
  const some = await runInNodeWasi(python!, ['python', '-S', '-c', upTo, 'cat,dog,ant', 'all.fa'], {
    files: { 'all.fa': primates },
  });
  const tree = await runInNodeWasi(nj!, ['nj'], { stdin: some.stdout });
  expect(tree.stdout).toMatch(/^\(.*cat:.*;/);
  expect([stdout, files]).toEqual([`${tree.stdout.toUpperCase()} False`, {}]);
});

test('files behind <, > and >> are read and written as by a shell', async () => {
  const copy = (more = '') => command(`sys.stdout.write(sys.stdin.read()${more})`);
  const text = async (line: string, item: unknown) => {
    const { stdout, files } = await run(await opened(line, { 'data/a.txt': 'shared' }), item);
    return [
      stdout,
      ...(await Promise.all(
        Object.entries(files).map(async ([path, file]) => `${path}: ${await file.text()}`),
      )),
    ];
  };
  expect(await text(`${copy()} > out/copy.txt`, 'x')).toEqual(['', 'copy.txt: x\n']);
  expect(
    await text(`${copy()} < {} | ${copy('.upper()')} > ./out/{}.txt`, new File(['abc'], 'b')),
  ).toEqual(['', 'b.txt: ABC']);
  expect(await text(`${copy()} < data/{name}.txt`, { name: 'a' })).toEqual(['shared']);
  // The output file is created, empty, before the first program starts.
  const first = command(
    'print(os.stat("out/log").st_size); open("out/log", "w").write("first ")',
    '{}',
  );
  expect(await text(`${first} | ${copy()} >> out/log`, 1)).toEqual(['', 'log: first 0\n']);
  await expect(text(`${copy()} < data/b.txt`, 1)).rejects.toThrow(
    '"data/b.txt" after "<" does not exist',
  );
  await expect(text(`${copy()} > {}`, 'data/a.txt')).rejects.toThrow(
    '"data/a.txt" after ">" is a shared file',
  );
  await expect(text(`${copy()} >> out`, 1)).rejects.toThrow('"out" after ">>" is a folder');
});

test('a pipeline fails with its first failed program, but not for unread or large intermediate output', async () => {
  const fails = async (line: string) => {
    const error = (await run(await opened(line), 1).catch((thrown: unknown) => thrown)) as Error;
    return `${error.name}: ${error.message}`;
  };
  const much = (mebibytes: number) =>
    command(`[print("x" * 1_048_575) for n in range(${mebibytes})]`);
  const bad = command('print("no such tree", file=sys.stderr); sys.exit(3)');
  expect(await fails(`${much(1)} | ${bad} | nj`)).toBe(
    'Exit code 3: python, program 2 of 3: no such tree',
  );
  expect(await fails(`${much(1)} | nj`)).toMatch(
    /^Exit code 1: nj, program 2 of 2: nj: this is no FASTA/,
  );
  expect(await fails(`${much(65)} | nj`)).toMatch(
    /^Stopped: python, program 1 of 2: The data in the pipe[^]* exceed 64 MiB/,
  );
  // Data that has been read frees its quota.
  const count = command('print(sum(map(len, sys.stdin)))');
  const pass = command('[sys.stdout.write(line) for line in sys.stdin]');
  expect((await run(await opened(`${much(30)} | ${pass} | ${pass} | ${count}`), 1)).stdout).toBe(
    `${30 * 2 ** 20}\n`,
  );
  expect((await run(await opened(`${much(30)} | ${command('print("done")')}`), 1)).stdout).toBe(
    'done\n',
  );
});

test('layers deny, map and meter the file access of an unmodified program', async () => {
  const script = `
def tried(do):
    try: return do()
    except OSError as error: return error.strerror
print(tried(lambda: open("/etc/table").read()), tried(lambda: open("secret/key").read()), tried(lambda: open("out/x", "w").write("abc")))`;
  const layers: Layer[] = [
    { kind: 'meter' },
    { kind: 'map', path: '/etc', to: '/data' },
    { kind: 'deny', path: 'secret' },
    { kind: 'deny', path: '/out', only: 'write' },
  ];
  const files = { 'data/table': 'rows', 'secret/key': 'key' };
  const line = `python -S -c '${script}'`;
  expect((await run(await opened(line, files, { layers }), '')).stdout).toBe(
    'rows Permission denied Permission denied\n',
  );
  expect(logs.at(-1)).toBe('/dev/stdout: 41 bytes written; /etc/table: 4 bytes read');
  expect((await run(await opened(line, files), '')).stdout).toBe(
    'No such file or directory key 3\n',
  );
});

test('a replayed program gets the recorded values and gives the same output', async () => {
  const line = command('import random; print(time.time(), random.random(), os.urandom(4))').replace(
    'import sys',
    'import time, sys',
  );
  const recorded = await run(
    await opened(line, {}, { layers: [{ kind: 'record' }], seed: '1'.repeat(64) }),
    '',
  );
  expect((await run(await opened(line, {}, { seed: '2'.repeat(64) }), '')).stdout).not.toBe(
    recorded.stdout,
  );
  const recording = new Uint8Array(await recorded.files['recording']!.arrayBuffer());
  const layers: Layer[] = [{ kind: 'replay', recording: 'before' }];
  expect(
    (await run(await opened(line, { before: recording }, { layers, seed: '2'.repeat(64) }), ''))
      .stdout,
  ).toBe(recorded.stdout);
  // A different program makes different calls.
  const other = await opened(
    command('print([os.urandom(2) for n in range(500)])'),
    { before: recording },
    { layers },
  );
  await expect(run(other, '')).rejects.toThrow('diverged from the recording');
});
