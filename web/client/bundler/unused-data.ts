// Keeps the data in the user's modules that no code reads out of a bundle, because donors can read
// it. Tree shaking alone keeps an object whole, and all exports of CommonJS or of a namespace that
// is taken apart.
import { basename } from './paths.ts';
import type { Plugin } from './plugin.ts';
import { importsIn, keyOf, type Import, type Path } from './imported-paths.ts';
import { isInNodeModules } from './packages.ts';
import { applyEdits, isSourceFile, nameOf, nodesOf, parse, replace, stringOf } from './syntax.ts';
import type { AnyNode, Edit } from './syntax.ts';
import { withoutUncalledMethods } from './uncalled-methods.ts';

const mayImport = /\b(?:import|from|require)\b/;

/** Bundle once with `plugin`, call `finalize`, and bundle again if it says so. */
export class UnusedData {
  readonly #texts = new Map<string, string>();
  /** The file that each import leads to, by the importing file and the specifier. */
  readonly #files = new Map<string, string>();
  readonly #pruned = new Map<string, string>();
  /** Why the module cannot be sent, once `finalize` has run. */
  refusal: string | undefined;

  constructor(private readonly entry: string) {}

  get plugin(): Plugin {
    const [texts, files, pruned] = [this.#texts, this.#files, this.#pruned];
    return {
      name: 'lull:unused-data',
      // An import of types is never resolved, and so installs no package in a page.
      async resolveId(source, importer, options) {
        const key = `${importer}\0${source}`;
        if (importer === undefined || !texts.has(importer) || files.has(key)) return undefined;
        files.set(key, (await this.resolve(source, importer, options))?.id ?? '');
        return undefined;
      },
      transform(code, id) {
        if (id.startsWith('\0') || isInNodeModules(id)) return undefined;
        if (pruned.has(id)) return { code: pruned.get(id)!, map: null };
        if (!texts.has(id)) texts.set(id, code);
        return undefined;
      },
    };
  }

  /**
   * Returns whether the next bundle will lack something. `jobCode` is the first bundle of a job.
   * Other code keeps its methods, since callers choose an app's by name.
   */
  finalize(jobCode: string | undefined): boolean {
    const stripped = jobCode === undefined ? [] : withoutUncalledMethods(this.#texts, jobCode);
    for (const [file, text] of stripped) this.#pruned.set(file, text);
    const texts = new Map([...this.#texts, ...stripped]);
    const importers = new Map<string | undefined, Import[]>();
    for (const [importer, text] of texts)
      for (const one of importsOf(importer, text)) {
        const file = this.#files.get(`${importer}\0${one.source}`);
        importers.set(file, [...(importers.get(file) ?? []), one]);
      }
    for (const [file, text] of texts) {
      const imports = importers.get(file);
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

const importsOf = (file: string, text: string): Import[] =>
  isSourceFile(file) && mayImport.test(text) ? importsIn(parse(text, file)) : [];
const isWhole = (path: Path) => path.length === 0;
const below = (paths: readonly Path[], key: string): Path[] =>
  paths.filter((path) => isWhole(path) || path[0] === key).map((path) => path.slice(1));
/** JSON and CommonJS are their own default export. */
const ofValue = (paths: readonly Path[]): Path[] => [...paths, ...below(paths, 'default')];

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
    if (node.type === 'LogicalExpression' && used.length === 0) return prune(node.right, []);
    if (node.type === 'ArrayExpression' && used.length === 0)
      return node.elements.flatMap((one) => (one ? prune(one, []) : []));
    if (node.type !== 'ObjectExpression' || readsAll(used)) return [];
    // A getter or a method, also one from another module, may read the other properties.
    const isData = (one: AnyNode) =>
      one.type === 'Property' &&
      /Literal$|^(?:Object|Array|Unary|Binary|Logical|Member|(?:Arrow)?Function)Expression$/.test(
        one.value.type,
      );
    const mayBeMethod = (one: AnyNode) =>
      one.type === 'Property' &&
      /^(?:Function|Member|Logical)Expression$/.test(one.value.type) &&
      !text.startsWith('process.env.', one.value.start);
    const readsItself = hasThis && node.properties.some(mayBeMethod);
    if (used.length > 0 && (readsItself || !node.properties.every(isData))) return [];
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
