/// <reference types="node" />
// Joins a Python package into one module, as SQLite's amalgamation does: users download a single
// file and can still read it. Modules must import each other as `from lull.x import name`, without
// cycles, and their top-level names must be unique.
import { existsSync, readFileSync } from 'node:fs';
import { importsIn, namesBoundBy, parsePython } from '../../data/text/code/python-statements.ts';

const docstring = /^"""([\s\S]*?)"""\n/;
/** In one module, `lull.map` would hide the built-in function from all other code. */
const builtinMap = /(?<![\w.`]|def )map\(/g;

export function amalgamate(entry: 'lull' | 'lull_worker' | 'lull_terminal'): string {
  const sections = new Map<string, string>();
  const plainImports = new Set<string>();
  const fromImports = new Map<string, Set<string>>();
  const owners = new Map<string, string>();

  function include(module: string): void {
    if (sections.has(module)) return;
    const source = sourceOf(module).replace(docstring, (_, text: string) =>
      module === entry ? '' : `${asComment(text)}\n`,
    );
    const defined: string[] = [];
    let [body, copied] = ['', 0];
    for (const statement of parsePython(source).filter(({ parents }) => parents.length === 0)) {
      const [imported] = importsIn(statement);
      if (imported === undefined) {
        defined.push(...namesBoundBy(statement));
        continue;
      }
      const { module: from, names } = imported;
      const start = statement.tokens[0]!.from;
      body += source.slice(copied, start);
      copied = source.indexOf('\n', statement.tokens.at(-1)!.to) + 1;
      if (statement.keyword === 'import') plainImports.add(source.slice(start, copied));
      else if (/^lull(?:_worker)?\b/.test(from)) include(from);
      else fromImports.set(from, new Set([...(fromImports.get(from) ?? []), ...names]));
    }
    body += source.slice(copied);
    if (entry === 'lull' && module !== entry && body.search(builtinMap) >= 0) {
      body = body.replaceAll(builtinMap, 'builtins.$&');
      plainImports.add('import builtins\n');
    }
    for (const name of defined) {
      if ((owners.get(name) ?? module) !== module)
        throw new Error(`${module} and ${owners.get(name)} both define ${name}.`);
      owners.set(name, module);
    }
    sections.set(
      module,
      `# ${`${module} `.padEnd(98, '-')}\n${body.replaceAll(/\n{4,}/g, '\n\n\n').trim()}\n`,
    );
  }

  include(entry);
  const [future, ...others] = [...fromImports]
    .map(([from, names]) => `from ${from} import ${[...names].sort().join(', ')}\n`)
    .sort();
  const imports = [...[...plainImports].sort(), ...others].join('');
  return [
    `${docstring.exec(sourceOf(entry))![0]}\n${future}\n${imports}`,
    ...sections.values(),
  ].join('\n\n');
}

function sourceOf(module: string): string {
  const path = `${import.meta.dirname}/../../python/${module.replaceAll('.', '/')}`;
  return readFileSync(
    existsSync(`${path}.py`) ? `${path}.py` : `${path}/__init__.py`,
    'utf8',
  ).replaceAll('\r\n', '\n');
}

const asComment = (text: string) =>
  text.trim().replaceAll(/^.*/gm, (line) => `# ${line}`.trimEnd());
