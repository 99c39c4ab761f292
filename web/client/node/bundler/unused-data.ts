// Keeps the data in the user's modules that no code reads out of a bundle, because donors can read
// it. Tree shaking alone keeps an object whole, and all exports of CommonJS or of a namespace that
// is taken apart.
import { basename } from 'node:path';
import type { Plugin } from 'rolldown';
import { isInNodeModules } from './packages.ts';
import {
  applyEdits,
  isSourceFile,
  nameOf,
  nodesOf,
  parse,
  replace,
  stringOf,
  type AnyNode,
  type Edit,
} from './syntax.ts';

/** The keys that lead from a module's exports to a value of which code may read everything. */
type Path = readonly string[];

interface Import {
  readonly source: string;
  readonly paths: readonly Path[];
  /** The name under which the code has the module's namespace. */
  readonly namespace?: string;
}

const mayImport = /\b(?:import|from|require)\b/;

/** Bundle once with `plugin`, call `finalize`, and bundle again if it says so. */
export class UnusedData {
  readonly #texts = new Map<string, string>();
  readonly #imports = new Map<string, Import[]>();
  readonly #pruned = new Map<string, string>();
  /** Why the module cannot be sent, once `finalize` has run. */
  refusal: string | undefined;

  constructor(private readonly entry: string) {}

  get plugin(): Plugin {
    const [texts, imports, pruned] = [this.#texts, this.#imports, this.#pruned];
    return {
      name: 'lull:unused-data',
      async transform(code, id) {
        if (id.startsWith('\0') || isInNodeModules(id)) return undefined;
        if (pruned.has(id)) return { code: pruned.get(id)!, map: null };
        if (texts.has(id)) return undefined;
        texts.set(id, code);
        for (const one of isSourceFile(id) && mayImport.test(code)
          ? importsIn(parse(code, id))
          : []) {
          const file = (await this.resolve(one.source, id))?.id ?? '';
          imports.set(file, [...(imports.get(file) ?? []), one]);
        }
        return undefined;
      },
    };
  }

  /** Returns whether the next bundle will lack something. */
  finalize(): boolean {
    for (const [file, text] of this.#texts) {
      const imports = this.#imports.get(file);
      if (file === this.entry || imports === undefined) continue;
      const paths = imports.flatMap((one) => one.paths);
      const prune = file.endsWith('.json') ? pruneJson : isSourceFile(file) && pruneModule;
      if (prune === false) continue;
      const pruned = prune(text, paths, file);
      if (pruned !== text) this.#pruned.set(file, pruned);
      const open = imports.find((one) => one.namespace && one.paths.some(isWhole));
      if (open === undefined || prune === pruneJson) continue;
      const named = paths.filter((path) => !isWhole(path));
      if (prune(text, named, file) !== text)
        this.refusal ??= `The code may use any export of ${basename(file)} through "${open.namespace}", so donors would get all its text. Import what it needs by name, as in: import { a, b } from '${open.source}'; const ${open.namespace} = { a, b };`;
    }
    return this.#pruned.size > 0;
  }
}

const isWhole = (path: Path) => path.length === 0;
const below = (paths: readonly Path[], key: string): Path[] =>
  paths.filter((path) => isWhole(path) || path[0] === key).map((path) => path.slice(1));
/** JSON and CommonJS are their own default export. */
const ofValue = (paths: readonly Path[]): Path[] => [...paths, ...below(paths, 'default')];
const keyOf = (key: AnyNode, isComputed: boolean) =>
  !isComputed && key.type === 'Identifier' ? key.name : stringOf(key);

function importsIn(program: AnyNode): Import[] {
  const parents = new Map(nodesOf(program));
  const variables = [...parents.keys()].filter(({ type }) => type.endsWith('Identifier'));
  // A variable of the same name in another scope only adds paths.
  const readsOf = (variable: AnyNode): Path[] =>
    variables
      .filter((use) => 'name' in use && use.name === nameOf(variable) && !isName(use))
      .flatMap((use) => pathsFrom(use));
  const isName = (node: AnyNode) => {
    const parent = parents.get(node)!;
    if (parent.type === 'MemberExpression') return parent.property === node && !parent.computed;
    if (parent.type === 'VariableDeclarator') return parent.id === node;
    return /^(?:Import\w*Specifier|TSTypeQuery)$/.test(parent.type);
  };
  const pathsFrom = (node: AnyNode, isModule = false): Path[] => {
    const parent = parents.get(node)!;
    if (parent.type === 'MemberExpression' && parent.object === node) {
      const key = keyOf(parent.property, parent.computed);
      return key === undefined ? [[]] : pathsFrom(parent).map((path) => [key, ...path]);
    }
    if (parent.type !== 'VariableDeclarator') return [[]];
    const isExported = parents.get(parents.get(parent)!)!.type === 'ExportNamedDeclaration';
    if (isModule && !isExported && parent.id.type === 'Identifier') return readsOf(parent.id);
    return pathsInto(parent.id);
  };
  return [...parents].flatMap(([node, parent]): Import[] => {
    const isRequire = node.type === 'CallExpression' && nameOf(node.callee).endsWith('require');
    const source = stringOf(isRequire ? node.arguments[0] : 'source' in node ? node.source : null);
    if (source === undefined) return [];
    if (isRequire) return [{ source, paths: pathsFrom(node, true) }];
    if (parent.type === 'AwaitExpression') return [{ source, paths: pathsFrom(parent, true) }];
    if (node.type !== 'ImportDeclaration') return [{ source, paths: [[]] }];
    return node.specifiers.map((one) => {
      const paths = readsOf(one.local);
      if (one.type === 'ImportNamespaceSpecifier')
        return { source, paths, namespace: one.local.name };
      const name = one.type === 'ImportSpecifier' ? keyOf(one.imported, false)! : 'default';
      return { source, paths: paths.map((path) => [name, ...path]) };
    });
  });
}

function pathsInto(pattern: AnyNode): Path[] {
  if (pattern.type !== 'ObjectPattern') return [[]];
  return pattern.properties.flatMap((one) => {
    const key = one.type === 'Property' ? keyOf(one.key, one.computed) : undefined;
    return one.type === 'Property' && key !== undefined
      ? pathsInto(one.value).map((path) => [key, ...path])
      : [[]];
  });
}

/** An inherited method, such as `valueOf`, gives access to the whole object. */
const readsAll = (paths: readonly Path[]) =>
  paths.some(([key]) => key === undefined || key in Object.prototype);

function pruneJson(text: string, paths: readonly Path[]): string {
  let isChanged = false;
  const prune = (value: unknown, used: readonly Path[]): unknown => {
    isChanged ||= used.length === 0;
    if (used.length === 0) return null;
    if (readsAll(used) || typeof value !== 'object' || !value || Array.isArray(value)) return value;
    const entries = Object.entries(value);
    return Object.fromEntries(entries.map(([key, one]) => [key, prune(one, below(used, key))]));
  };
  if (readsAll(ofValue(paths))) return text;
  const pruned = prune(JSON.parse(text.replace(/^\uFEFF/, '')), ofValue(paths));
  if (!isChanged) return text;
  return JSON.stringify(pruned, markLostNumber).replaceAll(/"\\u0000(-0|-?1e999)"/g, '$1');
}

/** `JSON.parse` can give these, but `JSON.stringify` would change them. */
function markLostNumber(_key: string, value: unknown): unknown {
  if (Object.is(value, -0)) return '\0-0';
  return value === Infinity || value === -Infinity ? `\0${Math.sign(value)}e999` : value;
}

/** Empties the strings that only the module's exports hold, and that no importer reads. */
function pruneModule(text: string, paths: readonly Path[], file: string): string {
  const program = parse(text, file);
  const counts = new Map<unknown, number>();
  for (const [node] of nodesOf(program)) {
    const name = 'name' in node ? node.name : node.type;
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  const hasThis = counts.has('ThisExpression');
  const prune = (node: AnyNode, used: readonly Path[]): Edit[] => {
    if (/^TS(?:As|Satisfies)Expression$/.test(node.type) && 'expression' in node)
      return prune(node.expression as AnyNode, used);
    if (stringOf(node)) return used.length === 0 ? [replace(node, "''")] : [];
    if (node.type === 'ArrayExpression' && used.length === 0)
      return node.elements.flatMap((one) => (one ? prune(one, []) : []));
    if (node.type !== 'ObjectExpression' || readsAll(used)) return [];
    // A getter or a method, also one from another module, may read the other properties.
    const isData = (one: AnyNode) =>
      one.type === 'Property' &&
      /Literal$|^(?:Object|Array|Unary|Binary|Logical|Member|(?:Arrow)?Function)Expression$/.test(
        one.value.type,
      );
    if (used.length > 0 && (hasThis || !node.properties.every(isData))) return [];
    return node.properties.flatMap((one) => {
      const key = one.type === 'Property' ? keyOf(one.key, one.computed) : undefined;
      return one.type === 'Property' && key !== undefined ? prune(one.value, below(used, key)) : [];
    });
  };
  const edits = program.body.flatMap((statement): Edit[] => {
    if (statement.type === 'ExportDefaultDeclaration')
      return prune(statement.declaration, below(paths, 'default'));
    if (statement.type === 'ExportNamedDeclaration')
      return statement.declaration?.type === 'VariableDeclaration'
        ? statement.declaration.declarations.flatMap(({ id, init }) =>
            init && counts.get(nameOf(id)) === 1 ? prune(init, below(paths, nameOf(id))) : [],
          )
        : [];
    const node = statement.type === 'ExpressionStatement' ? statement.expression : statement;
    const isOnlyExport =
      node.type === 'AssignmentExpression' &&
      nameOf(node.left) === 'module.exports' &&
      counts.get('exports') === 1;
    return isOnlyExport ? prune(node.right, ofValue(paths)) : [];
  });
  return applyEdits(text, edits);
}
