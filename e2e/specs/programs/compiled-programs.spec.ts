// Compiled programs produce the same output in real tabs as under node:wasi.
import { readFile } from 'node:fs/promises';
import type { Page } from '@playwright/test';
import { runInNodeWasi, type ProgramOutput } from '../../../worker/machine/testing/node-run.ts';
import { expect, sharedGroup, test } from '../../harness/cluster.ts';
import { builtProgram, fasta, dnaSequence } from '../../harness/compiled-programs.ts';
import { sized } from '../../harness/soak-size.ts';

const group = sharedGroup(sized({ ci: 1, soak: 3 }));

/** Prints the share of each letter, and writes the reversed sequence to a file. */
const script = `
import sys
name = sys.argv[1]
letters = "".join(line.strip() for line in open(name) if line[0] != ">")
print(name, {letter: letters.count(letter) / len(letters) for letter in "ACGT"}, hash(name))
open("out/" + name + ".reversed", "w").write(letters[::-1])
`;

interface Run {
  readonly program: string;
  /** With `tool` as the program's name. */
  readonly command: string;
  readonly files: Readonly<Record<string, string>>;
  readonly checkpoints?: false;
  readonly shared?: Readonly<Record<string, string>>;
}

/** Runs the command on the network, with one item per file. */
async function ranInTabs(page: Page, { program, ...run }: Run): Promise<ProgramOutput[]> {
  await page.evaluate(() =>
    document.body.append(
      Object.assign(document.createElement('input'), { type: 'file', id: 'program' }),
    ),
  );
  await page.locator('#program').setInputFiles(program);
  // With a limit above one minute the browser first rewrites the program for checkpoints, which
  // takes minutes for these.
  const limits = { itemMs: sized({ ci: 60_000, soak: 120_000 }) };
  return page.evaluate(
    async ({ command, files, shared = {}, ...options }) => {
      const input = document.querySelector<HTMLInputElement>('#program')!;
      const items = Object.entries(files).map(([name, text]) => new File([text], name));
      const job = globalThis.lull.run(command, {
        programs: { tool: input.files![0]! },
        inputs: items,
        shared,
        ...options,
      });
      input.remove();
      const values = (await job.values()) as {
        stdout: string;
        files: Record<string, File>;
        exitCode: 0;
      }[];
      return Promise.all(
        values.map(async ({ files: written, stdout, exitCode }) => {
          const texts = await Promise.all(
            Object.entries(written).map(async ([path, file]) => [path, await file.text()]),
          );
          return { stdout, exitCode, files: Object.fromEntries(texts) as Record<string, string> };
        }),
      );
    },
    { ...run, limits },
  );
}

// A larger variant of the next test.
test(
  'CPython runs over files in other tabs as under node:wasi',
  { tag: '@soak-only' },
  async () => {
    test.setTimeout(15 * 60_000);
    const python = await builtProgram('python');
    const count = 100;
    const files = Object.fromEntries(
      Array.from({ length: count }, (_, n) => [`s${n}.fa`, fasta([dnaSequence(n + 1, 2_000)])]),
    );
    const { submitter } = group;
    const there = await ranInTabs(submitter.page, {
      program: python,
      command: `PYTHONHASHSEED=0 tool -S -c '${script}' {}`,
      files,
      checkpoints: false,
    });
    const module = await WebAssembly.compile(await readFile(python));
    for (const [at, [name, text]] of Object.entries(files).entries()) {
      const here = await runInNodeWasi(module, ['tool', '-S', '-c', script, name], {
        files: { [name]: text },
        env: { PYTHONHASHSEED: '0' },
      });
      expect(there[at]).toEqual(here);
    }
  },
);

test(
  'FastTree, SQLite and minimap2, built from source, run as under node:wasi',
  { tag: '@soak' },
  async () => {
    test.setTimeout(15 * 60_000);
    const genome = dnaSequence(7, 60_000);
    const reads = fasta(
      Array.from({ length: 20 }, (_, n) => genome.slice(n * 2_500, n * 2_500 + 1_500)),
    );
    const relatives = fasta(
      Array.from({ length: 12 }, (_, n) =>
        Array.from(genome.slice(0, 400), (letter, at) =>
          (at * (n + 3)) % 7 === 0 ? 'G' : letter,
        ).join(''),
      ),
    );
    const sql =
      'create table t(x); insert into t select value from generate_series(1, 20000); select count(*), sum(x) from t;';
    const { submitter } = group;
    for (const [name, args, files, shared] of [
      ['fasttree', ['-nt', '-quiet', '{}'], { 'relatives.fa': relatives }, {}],
      ['sqlite3', ['out/table.db'], { 'table.sql': sql }, {}],
      [
        'minimap2',
        ['-t1', '-x', 'map-ont', 'genome.fa', '{}'],
        { 'reads.fa': reads },
        { 'genome.fa': fasta([genome]) },
      ],
    ] as const) {
      const program = await builtProgram(name);
      const there = await ranInTabs(submitter.page, {
        program,
        command: ['tool', ...args].join(' '),
        files,
        shared,
      });
      const [[file, text]] = Object.entries(files) as [[string, string]];
      const named = args.map((arg) => (arg === '{}' ? file : arg));
      const stdin = named.includes(file) ? '' : text;
      const here = await runInNodeWasi(
        await WebAssembly.compile(await readFile(program)),
        ['tool', ...named],
        {
          stdin,
          files: { ...files, ...shared },
        },
      );
      expect(here.stdout).not.toBe('');
      expect(there, name).toEqual([here]);
    }
  },
);
