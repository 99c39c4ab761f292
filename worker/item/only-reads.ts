// Recognises code that changes no object except those that it has just created. Its items can share
// one `args`. The test is by syntax, and any doubt counts against the code.
import { parse, type AnyNode, type Program } from 'acorn';
import { ancestor, fullAncestor } from 'acorn-walk';

/** Longer code hardly ever passes, and would delay the Worker's start. */
const charsMax = 32_000;

/** The built-ins that change an object, or call a function that the code need not name. */
const writers =
  /^(?:push|pop|shift|unshift|splice|sort|reverse|fill|copyWithin|set.*|add|delete|clear|getOrInsert.*|resize|transfer.*|assign|defineProp.*|__.*|freeze|seal|preventExtensions|encodeInto|getRandomValues|captureStackTrace|Reflect|Atomics|WebAssembly|call|apply|bind)$/;
/** The methods that return a new list, unless the code defines its own of that name. */
const copiers = /^(?:slice|map|filter|toSorted)$/;
const collections = ['Array', 'Map', 'Set'];

export function onlyReads(code: string): boolean {
  if (code.length > charsMax) return false;
  let program: Program;
  try {
    program = parse(code, { ecmaVersion: 'latest', sourceType: 'module' });
  } catch {
    return false;
  }
  const holdsNew = variablesOf(program);
  if (collections.some((name) => holdsNew.has(name))) return false;
  const isOwn = (node: AnyNode) =>
    isNew(node) || (node.type === 'Identifier' && holdsNew.get(node.name) === true);
  let isHarmless = true;
  fullAncestor(program, (node, _, ancestors) => {
    isHarmless &&= !mayWrite(node, ancestors.at(-2), isOwn);
  });
  return isHarmless;
}

function mayWrite(
  node: AnyNode,
  parent: AnyNode | undefined,
  isOwn: (node: AnyNode) => boolean,
): boolean {
  if (node.type === 'Identifier')
    return /^(?:Reflect|Atomics|WebAssembly|structuredClone)$/.test(node.name);
  if (node.type === 'Literal') return namesWriter(node);
  if (node.type === 'ChainExpression') return isTarget(node, parent!);
  // A base class can return any object, which then gets the fields.
  if ('superClass' in node) return Boolean(node.superClass);
  if ('key' in node && copiers.test(nameOf(node.key))) return true;
  if (node.type === 'ObjectPattern')
    return node.properties.some(
      (one) => one.type === 'Property' && (one.computed || namesWriter(one.key)),
    );
  if (node.type !== 'MemberExpression') return false;
  if (isTarget(node, parent!)) return !isOwn(node.object) || copiers.test(nameOf(node.property));
  const isCalled = parent?.type === 'CallExpression' && parent.callee === node;
  // `list[k]()` may call any method, and `Object[k]` may be any function.
  if (node.computed)
    return (
      isCalled ||
      (node.object.type === 'Identifier' && /^(?:Object|globalThis|self)$/.test(node.object.name))
    );
  return namesWriter(node.property) && !(isCalled && isOwn(node.object));
}

const nameOf = (key: AnyNode) =>
  key.type === 'Identifier' ? key.name : key.type === 'Literal' ? String(key.value) : '';
const namesWriter = (key: AnyNode) => writers.test(nameOf(key));

/** Whether the node is assigned to, updated or deleted. */
function isTarget(node: AnyNode, parent: AnyNode): boolean {
  if (/^(?:Assignment|ForIn|ForOf)/.test(parent.type))
    return 'left' in parent && parent.left === node;
  if (parent.type === 'UnaryExpression') return parent.operator === 'delete';
  return /^(?:UpdateExpression|ArrayPattern|ObjectPattern|RestElement)$/.test(parent.type);
}

/** For each name that the code declares or assigns to: whether it only ever holds something new. */
function variablesOf(program: Program): Map<string, boolean> {
  const holdsNew = new Map<string, boolean>();
  const note = (name: string, isNewValue: boolean) =>
    holdsNew.set(name, isNewValue && holdsNew.get(name) !== false);
  ancestor(program, {
    Pattern: (node, _, ancestors) => {
      const parent = ancestors.at(-2)!;
      if (node.type === 'Identifier')
        note(node.name, parent.type === 'VariableDeclarator' && isNew(parent.init));
    },
    Identifier: (node, _, ancestors) => isTarget(node, ancestors.at(-2)!) && note(node.name, false),
  });
  return holdsNew;
}

function isNew(node: AnyNode | null | undefined): boolean {
  if (node?.type === 'NewExpression')
    return node.callee.type === 'Identifier' && collections.includes(node.callee.name);
  if (node?.type !== 'CallExpression') return /^(?:Array|Object)Expression$/.test(node?.type ?? '');
  const { callee } = node;
  return callee.type === 'MemberExpression' && copiers.test(nameOf(callee.property));
}
