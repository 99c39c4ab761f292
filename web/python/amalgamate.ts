/// <reference types="node" />
// Joins a Python package into one module, as SQLite's amalgamation does: users download a single
// file and can still read it. Modules must import each other as `from lull.x import name`, without
// cycles, and their top-level names must be unique.
import { existsSync, readFileSync } from 'node:fs';

const docstring = /^"""([\s\S]*?)"""\n/;
const importStatement = /^(?:from ([\w.]+) import (\([^)]*\)|.*)|import .*)\n/gm;
const definition = /^(?:(?:def|class) (\w+)|(\w+)(?::.*)? = )/gm;

export function amalgamate(entry: 'lull' | 'lull_worker' | 'lull_terminal'): string {
  const sections = new Map<string, string>();
  const plainImports = new Set<string>();
  const fromImports = new Map<string, Set<string>>();
  const owners = new Map<string, string>();

  function include(module: string): void {
    if (sections.has(module)) return;
    const body = sourceOf(module)
      .replace(docstring, (_, text: string) => (module === entry ? '' : `${asComment(text)}\n`))
      .replaceAll(importStatement, (statement, from: string | undefined, names: string) => {
        if (from === undefined) plainImports.add(statement);
        else if (/^lull(?:_worker)?\b/.test(from)) include(from);
        else
          fromImports.set(
            from,
            new Set([...(fromImports.get(from) ?? []), ...names.match(/\w+/g)!]),
          );
        return '';
      });
    for (const [, declared, assigned] of body.matchAll(definition)) {
      const name = declared ?? assigned!;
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
  const path = `${import.meta.dirname}/${module.replaceAll('.', '/')}`;
  return readFileSync(
    existsSync(`${path}.py`) ? `${path}.py` : `${path}/__init__.py`,
    'utf8',
  ).replaceAll('\r\n', '\n');
}

const asComment = (text: string) =>
  text.trim().replaceAll(/^.*/gm, (line) => `# ${line}`.trimEnd());
