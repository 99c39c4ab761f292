// Bootstrapping with a compiled program: a thousand phylogenetic trees of twelve primates, and the
// support for each branch.
import type { Sample } from './sample.ts';

const reduce = `import type { Task } from 'lull';

interface Branch {
  // Those beyond it. The root has none.
  species: string[];
  length: number;
  // The percentage of trees that have it.
  support?: number;
  children: Branch[];
}

// Given the trees of all items: keeps the branches that more than half of them have, and draws the tree they make.
export default function consensus(results: { stdout: string }[], { args: { outgroup } }: Task<{ outgroup: string }>) {
  // By the species beyond a branch, seen from the outgroup.
  const found = new Map<string, Branch & { trees: number }>();
  for (const { stdout } of results) for (const [species, length] of branchesOf(stdout, outgroup)) {
    const branch = found.get(species.join()) ?? { species, trees: 0, length: 0, children: [] };
    branch.trees++;
    branch.length += length;
    found.set(species.join(), branch);
  }
  const kept = [...found.values()].filter((branch) => branch.trees > results.length / 2).sort((a, b) => b.species.length - a.species.length);
  kept.forEach((branch, i) => {
    branch.length = Math.max(0, branch.length / branch.trees);
    branch.support = Math.round(100 * branch.trees / results.length);
    // It grows from the smallest one that has all of its species.
    kept.slice(0, i).findLast(({ species }) => branch.species.every((each) => species.includes(each)))?.children.push(branch);
  });
  // The first has every species but the outgroup; the root is put halfway between them.
  const [others] = kept;
  others.length /= 2;
  const root = { species: [], length: 0, children: [{ ...others, species: [outgroup], children: [] }, others] };
  return { trees: results.length, tree: draw(root), newick: newickOf(root) + ';' };
}

// Each branch of a tree in Newick form: what lies beyond it, and its length.
function branchesOf(newick: string, outgroup: string): [string[], number][] {
  const names: string[] = [], opened: number[] = [], branches: [string[], number][] = [];
  for (const [, opens, closes, name, length] of newick.matchAll(/(\\()|(\\)?)([^(),:;]*):([^(),;]+)/g)) {
    if (opens) { opened.push(names.length); continue; }
    if (!closes) names.push(name);
    branches.push([names.slice(closes ? opened.pop() : -1), Number(length)]);
  }
  const seen = (species: string[]) => species.includes(outgroup) ? names.filter((name) => !species.includes(name)) : species;
  return branches.map(([species, length]) => [seen(species).toSorted(), length]);
}

function newickOf({ species, support, length, children }: Branch): string {
  if (children.length === 0) return species[0] + ':' + length.toFixed(4);
  const inner = '(' + children.map(newickOf).join() + ')';
  return species.length === 0 ? inner : inner + support + ':' + length.toFixed(4);
}

function draw(root: Branch): string {
  const row = 28, left = 8, width = 600, room = 196;
  const depth = ({ length, children }: Branch): number => length + Math.max(0, ...children.map(depth));
  const scale = (width - left - room) / depth(root);
  const lines: string[] = [], words: string[] = [];
  let rows = 0;
  // Answers with how far down it is.
  const place = ({ species, support, length, children }: Branch, x: number): number => {
    const end = x + length * scale;
    const below = children.map((child) => place(child, end));
    const y = below.length === 0 ? row * ++rows : (below[0] + below.at(-1)!) / 2;
    lines.push(\`M\${x} \${y}H\${end}\`);
    if (below.length === 0) words.push(\`<text x="\${end + 8}" y="\${y + 5}">\${species[0].replaceAll('_', ' ').replaceAll('&', '&amp;').replaceAll('<', '&lt;')}</text>\`);
    else lines.push(\`M\${end} \${below[0]}V\${below.at(-1)}\`);
    if (below.length > 0 && species.length > 0 && species.length < root.children[1].species.length) words.push(\`<text x="\${end - 5}" y="\${y - 6}" class="support">\${support}</text>\`);
    return y;
  };
  place(root, left);
  const foot = row * (rows + 1);
  return \`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 \${width} \${foot + 30}" font-family="system-ui, sans-serif" font-size="16" fill="#1b2b33">
<title>The tree of \${rows} species, with the share of trees that have each branch, in percent</title>
<style>.support { font-size: 13px; fill: #0b6e62; text-anchor: end }</style>
<path d="\${lines.join('')}M\${left} \${foot}h\${0.05 * scale}" fill="none" stroke="#1b2b33" stroke-width="2" stroke-linecap="square"/>
\${words.join('\\n')}
<text x="\${left}" y="\${foot + 20}" font-size="13">0.05 substitutions a site</text>
</svg>\`;
}
`;

export const trees: Sample = {
  id: 'trees',
  name: 'Family tree',
  about: 'A compiled program builds 1 000 trees from the DNA of twelve primates',
  picture: 'The consensus tree, with the support for each branch',
  source: 'Mitochondrial DNA of twelve primates: Hayasaka, Gojobori and Horai 1988',
  runtime: 'wasi',
  code: 'nj --bootstrap {} primates.fasta',
  reduce,
  args: { outgroup: 'Lemur' },
  shared: { 'primates.fasta': '/samples/primates.fasta' },
  programs: { nj: '/samples/nj.wasm' },
  input: { kind: 'range', range: [1, 1001] },
};
