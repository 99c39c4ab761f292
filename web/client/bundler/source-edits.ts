// A bundler plugin that edits what cannot work on donors as it is written. What must fail there
// fails with a message that names its package, at the same moment, so that fallbacks still work.
import { basename } from './paths.ts';
import type { Plugin } from './plugin.ts';
import { generatedCodeRefusal } from '../../data/values/allowed-globals.ts';
import { environmentEdits, readsSetVariable } from './environment-edits.ts';
import { packageOf } from './packages.ts';
import { featureTestEdits, refusedNamesIn } from './refused-uses.ts';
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

const mayNeedEdits =
  /\bFunction(?:\.apply|\.call)?\s*\(|\bconstruct\(\s*Function\b|\beval\s*[()]|\bcreateRequire\b|\.wasm["']/;

const thrower = (type: string, message: string) =>
  `function () { throw new ${type}(${JSON.stringify(message)}); }`;

export function sourceEditsPlugin(): Plugin {
  // A job is bundled more than once.
  const cache = new Map<string, readonly Edit[]>();
  return {
    name: 'lull:edits',
    transform(code, id) {
      const file = id.replace(/\?.*/, '');
      if (id.startsWith('\0') || !isSourceFile(file)) return undefined;
      const isOwn = packageOf(file) === undefined;
      const refused = refusedNamesIn(code, isOwn);
      if (refused.size === 0 && !mayNeedEdits.test(code) && !(isOwn && readsSetVariable(code)))
        return undefined;
      const key = `${id}\0${code}`;
      if (!cache.has(key)) cache.set(key, editsOf(code, file, refused));
      return { code: applyEdits(code, cache.get(key)!), map: null };
    },
  };
}

function editsOf(code: string, file: string, refused: ReadonlySet<string>): Edit[] {
  const owner = packageOf(file);
  const subject = owner === undefined ? basename(file) : `The package "${owner.name}"`;
  const program = parse(code, file);
  const edits = refused.size > 0 ? featureTestEdits(program, code.length, refused) : [];
  if (owner === undefined && readsSetVariable(code)) edits.push(...environmentEdits(program, code));
  for (const [node] of nodesOf(program)) {
    const edit = generatedCodeEdit(node, subject) ?? requireEdit(node) ?? wasmImportEdit(node);
    if (edit !== undefined) edits.push(edit);
  }
  return edits;
}

/** For other spellings, such as an alias, the sandbox gives the remedy without the package. */
function generatedCodeEdit(node: AnyNode, subject: string): Edit | undefined {
  if (node.type !== 'CallExpression' && node.type !== 'NewExpression') return undefined;
  const { callee, arguments: args } = node;
  const target = calledBy(callee, args);
  const name = nameOf(target.type === 'SequenceExpression' ? target.expressions.at(-1) : target);
  const [, global] = /^(?:globalThis\.)?(Function|eval)$/.exec(name) ?? [];
  if (global === undefined) return undefined;
  // The traditional way to find the global object.
  if (global === 'Function' && args.length === 1 && /^return this;?$/.test(stringOf(args[0]) ?? ''))
    return replace(node, 'Object(() => globalThis)');
  const refuse = thrower('EvalError', `${subject} generates code. ${generatedCodeRefusal}`);
  // The name may be the module's own. A leading parenthesis could continue the previous line.
  const guarded = `Object(${name} === globalThis.${global} ? ${refuse} : ${name})`;
  return replace(target, node.type === 'NewExpression' ? `(${guarded})` : guarded);
}

/** The function that a call runs, also through `apply`, `call` or `Reflect.construct`. */
function calledBy(callee: AnyNode, [first]: readonly AnyNode[]): AnyNode {
  if (nameOf(callee) === 'Reflect.construct') return first ?? callee;
  const isIndirect = callee.type === 'MemberExpression' && /\.(?:apply|call)$/.test(nameOf(callee));
  return isIndirect ? callee.object : callee;
}

/** The bundler follows only calls of a `require` that the module does not declare. */
function requireEdit(node: AnyNode): Edit | undefined {
  if (node.type !== 'VariableDeclarator' || nameOf(node.id) !== 'require') return undefined;
  return node.init?.type === 'CallExpression' && nameOf(node.init.callee).endsWith('createRequire')
    ? replace(node.id, 'lull$require')
    : undefined;
}

/** A default import of a .wasm file is its URL. Other imports are those of its instance. */
function wasmImportEdit(node: AnyNode): Edit | undefined {
  const isReexport = node.type === 'ExportAllDeclaration' || node.type === 'ExportNamedDeclaration';
  if (!isReexport && node.type !== 'ImportDeclaration') return undefined;
  const source = stringOf(node.source);
  const isDefault = (one: AnyNode) =>
    one.type === 'ImportDefaultSpecifier' ||
    (one.type === 'ExportSpecifier' && nameOf(one.local) === 'default');
  return source?.endsWith('.wasm') && !('specifiers' in node && node.specifiers.every(isDefault))
    ? replace(node.source!, JSON.stringify(`${source}?instance`))
    : undefined;
}
