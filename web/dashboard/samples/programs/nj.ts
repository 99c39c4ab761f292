// nj [--bootstrap SEED] [FILE]: a tree from aligned sequences (FASTA), by neighbour joining (Saitou
// and Nei 1987) on distances of Jukes and Cantor (1969). With a seed, from as many columns drawn at
// random with replacement (Felsenstein 1985). Written in AssemblyScript.
import { commandArguments, fail, print, readText } from './command';

const unknown: u8 = 4;

class Alignment {
  names: string[] = [];
  /** A, C, G, T as 0 to 3; `unknown` for gaps and for letters that stand for several. */
  bases: StaticArray<u8>[] = [];
}

function baseOf(letter: i32): u8 {
  // The bit that makes a letter small.
  switch (letter | 0x20) {
    case 0x61: // a
      return 0;
    case 0x63: // c
      return 1;
    case 0x67: // g
      return 2;
    case 0x74: // t, and u in RNA
    case 0x75:
      return 3;
    default:
      return unknown;
  }
}

function readFasta(text: string): Alignment {
  const read = new Alignment();
  const records = text.split('>');
  if (records.length < 4 || records[0].trim() !== '')
    fail('this is no FASTA of three sequences or more');
  for (let i = 1; i < records.length; i++) {
    const lines = records[i].split('\n');
    const letters = lines.slice(1).join('').replaceAll('\r', '').replaceAll(' ', '');
    // What has a meaning in Newick cannot be in a name.
    const name = lines[0]
      .trim()
      .split(' ')[0]
      .replaceAll('(', '_')
      .replaceAll(')', '_')
      .replaceAll(',', '_')
      .replaceAll(':', '_')
      .replaceAll(';', '_');
    const bases = new StaticArray<u8>(letters.length);
    for (let at = 0; at < letters.length; at++) bases[at] = baseOf(letters.charCodeAt(at));
    if (i > 1 && bases.length !== read.bases[0].length)
      fail(
        `not aligned: ${read.names[0]} has ${read.bases[0].length} columns, ${name} has ${bases.length}`,
      );
    read.names.push(name);
    read.bases.push(bases);
  }
  return read;
}

/** How often each column counts: once, or as often as it was drawn. */
function drawColumns(columns: i32, seed: string): StaticArray<u32> {
  const times = new StaticArray<u32>(columns);
  if (seed === '') {
    times.fill(1);
    return times;
  }
  let state = <u32>I32.parseInt(seed);
  for (let i = 0; i < columns; i++) {
    // Mulberry32.
    state += 0x6d2b79f5;
    let mixed = (state ^ (state >> 15)) * (state | 1);
    mixed ^= mixed + (mixed ^ (mixed >> 7)) * (mixed | 61);
    times[(mixed ^ (mixed >> 14)) % columns]++;
  }
  return times;
}

/** Substitutions a site, over the columns where both are known. */
function distance(alignment: Alignment, a: i32, b: i32, times: StaticArray<u32>): f64 {
  const one = alignment.bases[a];
  const other = alignment.bases[b];
  let known: u32 = 0;
  let different: u32 = 0;
  for (let i = 0; i < times.length; i++) {
    if (one[i] === unknown || other[i] === unknown) continue;
    known += times[i];
    if (one[i] !== other[i]) different += times[i];
  }
  const share = <f64>different / known;
  if (!(share < 0.75))
    fail(`${alignment.names[a]} and ${alignment.names[b]} are no more alike than chance`);
  return -0.75 * Math.log(1 - share / 0.75);
}

const branch = (tree: string, length: f64): string => `${tree}:${Math.round(length * 1e6) / 1e6}`;

/** Joins the two that are nearest to each other and far from the rest, until three are left. */
function neighbourJoining(trees: string[], distances: f64[][]): string {
  while (trees.length > 3) {
    const n = trees.length;
    const sums = distances.map<f64>((row) => row.reduce<f64>((sum, each) => sum + each, 0));
    let a = 0;
    let b = 1;
    let least = Infinity;
    for (let i = 0; i < n; i++) {
      for (let j = i + 1; j < n; j++) {
        const score = (n - 2) * distances[i][j] - sums[i] - sums[j];
        if (score >= least) continue;
        least = score;
        a = i;
        b = j;
      }
    }
    const between = distances[a][b];
    const toA = between / 2 + (sums[a] - sums[b]) / (2 * (n - 2));
    trees[a] = `(${branch(trees[a], toA)},${branch(trees[b], between - toA)})`;
    for (let i = 0; i < n; i++) {
      if (i === a || i === b) continue;
      distances[a][i] = (distances[a][i] + distances[b][i] - between) / 2;
      distances[i][a] = distances[a][i];
    }
    trees.splice(b, 1);
    distances.splice(b, 1);
    for (let i = 0; i < distances.length; i++) distances[i].splice(b, 1);
  }
  const ab = distances[0][1];
  const ac = distances[0][2];
  const bc = distances[1][2];
  return `(${branch(trees[0], (ab + ac - bc) / 2)},${branch(trees[1], (ab + bc - ac) / 2)},${branch(trees[2], (ac + bc - ab) / 2)});\n`;
}

let path = '';
let seed = '';
const given = commandArguments();
for (let i = 0; i < given.length; i++) {
  if (given[i] !== '--bootstrap') path = given[i];
  else if (++i < given.length) seed = given[i];
}
const alignment = readFasta(readText(path));
const times = drawColumns(alignment.bases[0].length, seed);
const distances: f64[][] = [];
for (let a = 0; a < alignment.names.length; a++) {
  distances.push(new Array<f64>(alignment.names.length));
  for (let b = 0; b < a; b++) {
    distances[a][b] = distance(alignment, a, b, times);
    distances[b][a] = distances[a][b];
  }
}
print(neighbourJoining(alignment.names, distances));
