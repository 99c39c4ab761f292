// A bundler plugin that lets code assign to globals. Node's globals are imports in a bundle, which
// are read-only. And a bundle is strict, whereas CommonJS may create a global by assigning to it.
import { analyze, type Reference } from 'eslint-scope';
import type { Program } from 'acorn';
import type { Plugin } from './plugin.ts';
import { nodeGlobals } from '../../data/text/code/global-shims.ts';
import { shimPrefix } from './polyfills.ts';
import {
  applyEdits,
  isSourceFile,
  nameOf,
  nodesOf,
  parse,
  replace,
  type AnyNode,
  type Edit,
} from './syntax.ts';

const importPrefix = 'lull:global:';
const bindingPrefix = '\0lull:global:';
const shim = `${shimPrefix}supplied-globals.ts`;
const targetName = 'lull$globals';

/** The bundler's option `inject` turns these globals into imports. */
export const injectedGlobals: Record<string, [module: string, name: string]> = {
  ...Object.fromEntries(
    Object.keys(nodeGlobals).map((name) => [name, [importPrefix + name, 'value']]),
  ),
  // Only `Buffer` is supplied in this form. Code tests for the other globals this way, and must
  // then take its path for browsers.
  'globalThis.Buffer': [`${importPrefix}Buffer`, 'value'],
  [targetName]: [shim, 'suppliedGlobals'],
};

const isSupplied = (name: string) => Object.hasOwn(nodeGlobals, name);
const mentionsSupplied = new RegExp(
  `\\b(?:global|${Object.keys(nodeGlobals).join('|')})\\s*(?:[|&?]*=(?!=)|[,}\\]])`,
);
const seemsStrict = /^(?:import|export)\b|^["']use strict["']/m;
const commonJsNames = new Set(['exports', 'module', 'require']);

export function assignedGlobalsPlugin(): Plugin {
  // The edits are cached, because a job is bundled more than once.
  const cache = new Map<string, readonly Edit[]>();
  return {
    name: 'lull:assigned-globals',
    async resolveId(source, importer) {
      if (!source.startsWith(importPrefix)) return undefined;
      const name = source.slice(importPrefix.length);
      const supplier = await this.resolve(nodeGlobals[name]![0], importer);
      // Like Node's own modules, the shims do not see what the code assigns.
      const kind = importer?.startsWith('\0') ? 'fixed' : 'assignable';
      return bindingPrefix + JSON.stringify([name, supplier!.id, kind]);
    },
    load(id) {
      if (!id.startsWith(bindingPrefix)) return undefined;
      const [name, supplier, kind] = JSON.parse(id.slice(bindingPrefix.length)) as [
        string,
        string,
        string,
      ];
      const exported = `{ ${nodeGlobals[name]![1]} as value } from ${JSON.stringify(supplier)};`;
      if (kind === 'fixed') return `export ${exported}`;
      return `import ${exported}
import { follow } from ${JSON.stringify(shim)};
let ${name} = value;
follow('${name}', (assigned) => (${name} = assigned));
export { ${name} as value };`;
    },
    transform(code, id) {
      const file = id.replace(/\?.*/, '');
      if (id.startsWith('\0') || !isSourceFile(file)) return undefined;
      if (seemsStrict.test(code) && !mentionsSupplied.test(code)) return undefined;
      const key = `${id}\0${code}`;
      if (!cache.has(key)) cache.set(key, editsOf(parse(code, file)));
      const edits = cache.get(key)!;
      return edits.length > 0 ? { code: applyEdits(code, edits), map: null } : undefined;
    },
  };
}

/** The uses of names that the file does not declare. */
export function freeReferencesOf(program: Program): readonly Reference[] {
  const isModule = program.body.some(({ type }) => /^(?:Import|Export)/.test(type));
  const body = program.body.filter((node) => !Reflect.get(node, 'declare'));
  try {
    return analyze({ ...program, body } as never, {
      ecmaVersion: 2022,
      sourceType: isModule ? 'module' : 'commonjs',
      ignoreEval: true,
      fallback: 'iteration',
    }).globalScope!.through;
  } catch {
    // Generated code can be nested too deeply for the analysis, and may well need no edits.
    return [];
  }
}

function editsOf(program: Program): Edit[] {
  const parents = new Map(nodesOf(program));
  const targets: { node: AnyNode; name: string }[] = [];
  /** Where the file first tests for one of the globals that such a test does not find. */
  const testedAt = new Map<string, number>();
  const noteTest = (name: string, { start }: AnyNode) => {
    const [module] = nodeGlobals[name]!;
    if (name !== 'Buffer') testedAt.set(module, Math.min(start, testedAt.get(module) ?? start));
  };
  for (const reference of freeReferencesOf(program)) {
    const node = reference.identifier as AnyNode & { name: string };
    const { name } = node;
    let parent = parents.get(node)!;
    if (reference.isWrite()) {
      const createsGlobal = !reference.from.isStrict && !commonJsNames.has(name);
      if (isSupplied(name) || name === 'global' || createsGlobal) targets.push({ node, name });
    } else if (isSupplied(name)) {
      if (parent.type === 'UnaryExpression' && parent.operator === 'typeof') noteTest(name, node);
    } else if (/^(?:globalThis|global|self)$/.test(name)) {
      while (parent.type.startsWith('TS')) parent = parents.get(parent)!;
      const member =
        parent.type === 'MemberExpression' && !parent.computed ? nameOf(parent.property) : '';
      if (!isSupplied(member)) continue;
      const user = parents.get(parent)!;
      if (user.type === 'AssignmentExpression' && user.left === parent)
        targets.push({ node: parent, name: member });
      else noteTest(member, parent);
    }
  }

  return targets.map(({ node, name }) => {
    const parent = parents.get(node)!;
    // Node would never reach a fallback for a missing global, so Lull's version stays in force.
    const replacesSupplied =
      isSupplied(name) &&
      !(parent.type === 'AssignmentExpression' && /^(?:\|\||\?\?)=$/.test(parent.operator)) &&
      (testedAt.get(nodeGlobals[name]![0]) ?? Infinity) > parent.end;
    const owner = parent.type === 'AssignmentPattern' ? parents.get(parent)! : parent;
    const key = owner.type === 'Property' && owner.shorthand ? `${name}: ` : '';
    return replace(node, `${key}${replacesSupplied ? targetName : 'globalThis'}.${name}`);
  });
}
