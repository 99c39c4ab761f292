import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { compiledProgram } from '../../dev/build/sample-programs-plugin.ts';
import { load } from './testing/load.ts';
import { runWasi } from './testing/run-wasi.ts';
import { trees } from './trees.ts';

/** The output of dnadist (Jukes-Cantor) and neighbor of PHYLIP 3.697 for the same alignment. */
const ofPhylip =
  '(Lemur:0.13584,(Squirrel_monkey:0.17104,((((Japanese_macaque:0.01703,Rhesus_macaque:0.01957):0.01990,Crab-eating_macaque:0.05562):0.02203,Barbary_macaque:0.06447):0.08704,(Gibbon:0.10316,(Orangutan:0.09330,((Human:0.04420,Chimpanzee:0.05086):0.00959,Gorilla:0.05589):0.03777):0.01738):0.03808):0.02767):0.06351,Tarsier:0.17121);';
/** Support in percent over a thousand seqboot replicates; branches not listed have 100. */
const supportOfPhylip = [
  [/\(Human:[\d.]+,Chimpanzee:[\d.]+\)(\d+)/, 84.1],
  [/Orangutan:[\d.]+\)(\d+)/, 96.7],
  [/Crab-eating_macaque:[\d.]+\)(\d+)/, 99.3],
] as const;

const shipped = fileURLToPath(new URL('../../../public/samples/', import.meta.url));
const own = mkdtempSync(join(tmpdir(), 'lull-trees-'));
let program: WebAssembly.Module;
beforeAll(async () => {
  program = await WebAssembly.compile(await compiledProgram('nj'));
});
afterAll(() => rmSync(own, { recursive: true }));

/** The command line of the sample, for one item. */
const replicate = (seed: number) =>
  runWasi(program, trees.code.replace('{}', String(seed)).split(' '), shipped);

/** For each branch, the names on the side without `Human`, and its length. */
function branchesOf(newick: string): Record<string, number> {
  const names = [...newick.matchAll(/[(,]([^(),:]+):/g)].map(([, name]) => name!);
  const branches: Record<string, number> = {};
  const opened: number[] = [];
  let seen = 0;
  for (const [, open, inner, length] of newick.matchAll(/(\()|(?:(\))|[^(),:]+):([\d.]+)/g)) {
    if (open !== undefined) {
      opened.push(seen);
      continue;
    }
    if (inner === undefined) seen++;
    const below = names.slice(inner === undefined ? seen - 1 : opened.pop(), seen);
    const side = below.includes('Human') ? names.filter((name) => !below.includes(name)) : below;
    branches[side.toSorted().join(' ')] = Number(length);
  }
  return branches;
}

describe('the neighbour-joining program', () => {
  it('makes the tree that PHYLIP makes, branch by branch', async () => {
    const { exitCode, stdout } = await runWasi(program, ['nj', 'primates.fasta'], shipped);
    expect(exitCode).toBe(0);
    const [made, expected] = [branchesOf(stdout), branchesOf(ofPhylip)];
    // An unrooted tree of n species has 2n - 3 branches.
    expect(Object.keys(expected)).toHaveLength(21);
    expect(Object.keys(made).toSorted()).toEqual(Object.keys(expected).toSorted());
    for (const [side, length] of Object.entries(expected))
      expect(made[side]).toBeCloseTo(length, 4);
  });

  it('resamples columns deterministically by seed', async () => {
    const [first, again, second] = [await replicate(1), await replicate(1), await replicate(2)];
    expect(again).toEqual(first);
    expect(second.stdout).not.toBe(first.stdout);
  });

  it.each([
    ['no FASTA', 'Human ACGT', 'nj: this is no FASTA of three sequences or more\n'],
    [
      'sequences of several lengths',
      '>a\nACGT\n>b\nACG\n>c\nACGT',
      'nj: not aligned: a has 4 columns, b has 3\n',
    ],
    [
      'sequences that have nothing in common',
      '>a\nAAAA\n>b\nCCCC\n>c\nACGT',
      'nj: b and a are no more alike than chance\n',
    ],
  ])('reports what is wrong with %s', async (_, text, stderr) => {
    writeFileSync(join(own, 'wrong.fasta'), text);
    expect(await runWasi(program, ['nj', 'wrong.fasta'], own)).toEqual({
      exitCode: 1,
      stdout: '',
      stderr,
    });
  });

  it('reads Windows line endings, lower case and RNA', async () => {
    writeFileSync(join(own, 'dna.fasta'), '>a\nACGTACGTAC\n>b\nACGTACGTAA\n>c\nACGTACCTTC\n');
    writeFileSync(
      join(own, 'rna.fasta'),
      '>a first\r\nacguacg\r\nuac\r\n>b\r\nacguacguaa\r\n>c\r\nacguaccuuc\r\n',
    );
    const [dna, rna] = [
      await runWasi(program, ['nj', 'dna.fasta'], own),
      await runWasi(program, ['nj', '/rna.fasta'], own),
    ];
    expect(dna.exitCode).toBe(0);
    expect(rna).toEqual(dna);
  });
});

describe('the tree of the primates', () => {
  it('has as much support as PHYLIP finds, within the error of 100 replicates', async () => {
    const results = [];
    for (let seed = 1; seed <= 100; seed++) results.push(await replicate(seed));
    const reduce = await load<
      (results: unknown[], task: object) => { trees: number; newick: string; tree: string }
    >(trees.reduce!);
    const { newick, tree } = reduce(results, { args: trees.args });
    for (const [branch, percent] of supportOfPhylip)
      expect(Math.abs(Number(branch.exec(newick)![1]) - percent)).toBeLessThan(10);
    expect(branchesOf(newick.replaceAll(/\)\d+/g, ')'))).toMatchObject({
      'Lemur Tarsier': expect.any(Number) as number,
    });
    for (const name of ['Human', 'Crab-eating macaque', 'Lemur'])
      expect(tree).toContain(`>${name}</text>`);
  });
});
