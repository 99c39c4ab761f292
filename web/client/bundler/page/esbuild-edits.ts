// Edits what goes into esbuild and what comes out, so that a bundle behaves as rolldown's does.
import type { Program } from 'acorn';
import { freeReferencesOf } from '../assigned-globals.ts';
import type { EngineRun } from '../host.ts';
import { applyEdits, nameOf, nodesOf, parse, replace, stringOf } from '../syntax.ts';
import type { AnyNode, Edit } from '../syntax.ts';
import { parseSource } from './parse-source.ts';

type Globals = Pick<EngineRun, 'define' | 'inject'>;

const mayImportPattern = /\b(?:import|require)\s*\(\s*(?:`\.[^`]*\$\{|["'`]\.[^\n"'`]*["'`]\s*\+)/;
const quote = (text: string) => JSON.stringify(text);

/**
 * esbuild has no `inject` that resolves from each module, and no `define` for `typeof`. It also
 * searches the disk for the matches of a computed import. `file` picks the syntax. No line moves.
 */
export function editForEsbuild(code: string, file: string, globals: Globals): string {
  const names = Object.keys(globals.inject).map((name) => name.replaceAll(/[$.]/g, '\\$&'));
  const mayInject = new RegExp(`\\b(?:${names.join('|')})\\b`).test(code);
  const hasPattern = mayImportPattern.test(code);
  if (!mayInject && !hasPattern) return code;
  const program = parse(code, file);
  const isModule =
    /\.[cm]?tsx?$/.test(file) || program.body.some(({ type }) => /^(?:Import|Export)/.test(type));
  const { edits, uses } = mayInject ? usesOfGlobals(program, globals) : { edits: [], uses: [] };
  if (hasPattern) edits.push(...patternEdits(program));

  const declarations = new Set<string>();
  for (const { name, node, isShorthand } of uses) {
    const [module, exported] = globals.inject[name]!;
    const variable = `lull$${name.replace('.', '$')}`;
    if (isModule) {
      const local = node.type === 'Identifier' ? name : variable;
      declarations.add(`import { ${exported} as ${local} } from ${quote(module)};`);
      if (local !== name) edits.push(replace(node, local));
    } else {
      // An import would make esbuild read CommonJS in strict mode.
      declarations.add(`var ${variable} = require(${quote(module)});`);
      edits.push(replace(node, `${isShorthand ? `${name}: ` : ''}${variable}.${exported}`));
    }
  }
  const text = [...declarations].join('');
  if (text === '') return applyEdits(code, edits);
  // Imports are hoisted, and at the end they move no column.
  if (isModule) return `${applyEdits(code, edits)}\n${text}`;
  const { start } = program.body.find((node) => !Reflect.get(node, 'directive'))!;
  return applyEdits(code, [...edits, { start, end: start, text }]);
}

function usesOfGlobals(program: Program, { define, inject }: Globals) {
  const edits: Edit[] = [];
  const uses: { name: string; node: AnyNode; isShorthand: boolean }[] = [];
  const roots = new Set([...Object.keys(inject), ...Object.keys(define)].map(rootOf));
  const references = freeReferencesOf(program).filter((one) => roots.has(one.identifier.name));
  const parents = new Map(references.length > 0 ? nodesOf(program) : []);
  for (const reference of references) {
    // The global is followed by the longer and longer members that start with it.
    const chain = [reference.identifier as AnyNode];
    for (let up; isMemberOf((up = parents.get(chain.at(-1)!)!), chain.at(-1)!);) chain.push(up);
    if (chain.slice(1).some((node) => Object.hasOwn(define, nameOf(node)))) continue;
    const root = reference.identifier.name;
    const user = parents.get(chain[0]!)!;
    const type = define[`typeof ${root}`];
    if (type !== undefined && user.type === 'UnaryExpression' && user.operator === 'typeof') {
      edits.push(replace(user, ` ${type} `.padEnd(user.end - user.start)));
      continue;
    }
    const nameFor = (node: AnyNode) => (define[root] ?? root) + nameOf(node).slice(root.length);
    const node = chain.find((one) => Object.hasOwn(inject, nameFor(one)));
    if (node === undefined) continue;
    const parent = parents.get(node)!;
    if (parent.type === 'AssignmentExpression' && parent.left === node) continue;
    const isShorthand = parent.type === 'Property' && parent.shorthand;
    uses.push({ name: nameFor(node), node, isShorthand });
  }
  return { edits, uses };
}

const rootOf = (name: string) => name.split('.', 1)[0]!;

const isMemberOf = (member: AnyNode, object: AnyNode) =>
  member.type === 'MemberExpression' && member.object === object && !member.computed;

/** Hides each computed path in a call, so that it fails only if it is reached. */
function patternEdits(program: Program): Edit[] {
  return [...nodesOf(program)].flatMap(([node]) => {
    const isRequire = node.type === 'CallExpression' && nameOf(node.callee) === 'require';
    const path = node.type === 'ImportExpression' ? node.source : isRequire && node.arguments[0];
    if (!path || stringOf(path) !== undefined) return [];
    return [
      { start: path.start, end: path.start, text: '[' },
      { start: path.end, end: path.end, text: '].pop()' },
    ];
  });
}

/** esbuild keeps the comments inside expressions and classes, where donors would read them. */
export function withoutComments(code: string, extension: string): string {
  const edits = parseSource(code, extension).comments.flatMap(({ start, end }) => {
    const comment = code.slice(start, end);
    if (/^\/[/*]!|@(?:license|preserve)\b|^\/\*\s*[@#]__\w+__\s*\*\/$/.test(comment)) return [];
    // The last line keeps its length, so that no column moves.
    const lines = comment.split('\n');
    const spaces = ' '.repeat(lines.at(-1)!.length);
    return [
      { start, end: end - spaces.length, text: '' },
      { start: end - spaces.length, end, text: spaces },
    ];
  });
  return applyEdits(code, edits);
}

const renamedClass = /^ *(?:var )?([\w$]+) = class (_\1\d*)(?: extends [\w$.]+)? \{$/gm;

/** esbuild renames a class `A` that mentions itself to `_A`, which `constructor.name` would show. */
export const withClassNames = (bundle: string): string =>
  bundle.replaceAll(
    renamedClass,
    (line, name: string, renamed: string) =>
      `${line} static { if (this.name === '${renamed}') globalThis.Object.defineProperty(this, 'name', { value: '${name}' }); }`,
  );
