// Empties the methods of the user's classes that no code names. Tree shaking keeps a class whole,
// and with it all the data that its methods read.
import type { MethodDefinition, PropertyDefinition } from 'acorn';
import { applyEdits, childrenOf, isSourceFile, nameOf, nodesOf, parse } from './syntax.ts';
import { replace, stringOf, type AnyNode, type Edit } from './syntax.ts';

type Member = MethodDefinition | PropertyDefinition;

/** The language and the platform call these, on iterators, proxies, streams and collections. */
const implicitName =
  /^(?:constructor|to(?:Locale|ISO)?String|toJSON|valueOf|then|next|return|throw|length|size|name|message|stack|cause|code|lastIndex|exec|keys|handleEvent|start|pull|cancel|transform|flush|write|close|abort|get|set|has|ownKeys|[gs]etPrototypeOf|(?:define|delete)Property|getOwnPropertyDescriptor|apply|construct)$/;

/** Returns the new text of those of the user's files that change. `bundle` has all the job's code. */
export function withoutUncalledMethods(
  texts: ReadonlyMap<string, string>,
  bundle: string,
): [file: string, text: string][] {
  const sources = [...texts].filter(([file]) => isSourceFile(file));
  if (!sources.some(([, text]) => /\bclass\b/.test(text))) return [];
  const nodes = sources.map(([file, text]) => [...nodesOf(parse(text, file))]);
  if (nodes.flat().some(([node, parent]) => computesMethod(node, parent))) return [];
  const classes = nodes.map((all) =>
    all.flatMap(([node]) =>
      node.type === 'ClassDeclaration' || node.type === 'ClassExpression' ? [node] : [],
    ),
  );
  // A package's base class may call any method by a computed name.
  const own = new Set(['']);
  for (const _ of classes.flat())
    for (const { id, superClass } of classes.flat())
      if (own.has(baseOf(superClass))) own.add(nameOf(id));
  const members = classes.map((all) =>
    all.flatMap(({ superClass, body }) =>
      own.has(baseOf(superClass)) ? body.body.filter(isOptional) : [],
    ),
  );
  const uncalled = unnamedIn(parse(bundle), new Set(members.flat().map(keyName)));
  return sources.flatMap(([file, text], at) => {
    const edits = members[at]!.filter((one) => uncalled.has(keyName(one))).map(refusal);
    return edits.length > 0 ? [[file, applyEdits(text, edits)]] : [];
  });
}

const baseOf = (superClass: AnyNode | null | undefined) =>
  superClass ? nameOf(superClass) || '?' : '';
const keyName = ({ key }: Member) => ('name' in key ? key.name : '');

/** An instance's fields stay, because code may copy or list them. */
function isOptional(node: AnyNode): node is Member {
  if (node.type !== 'MethodDefinition' && node.type !== 'PropertyDefinition') return false;
  const isDecorated = childrenOf(node).some(({ type }) => (type as string) === 'Decorator');
  if (node.computed || isDecorated || !keyName(node) || implicitName.test(keyName(node)))
    return false;
  if (node.type === 'MethodDefinition') return node.value.type === 'FunctionExpression';
  return node.static && Boolean(stringOf(node.value) ?? nameOf(node.value));
}

function computesMethod(node: AnyNode, parent: AnyNode): boolean {
  if (node.type !== 'MemberExpression') return false;
  if (!node.computed) return /^Reflect\.|\.getOwnProperty(?:Names|Descriptors)$/.test(nameOf(node));
  const isCalled = parent.type === 'CallExpression' && parent.callee === node;
  const mayBeInstance = /^(?:This|New)Expression$/.test(node.object.type);
  const buildsName =
    node.property.type === 'TemplateLiteral' || childrenOf(node.property).some(stringOf);
  return node.property.type !== 'Literal' && (isCalled || mayBeInstance || buildsName);
}

/** Returns the `names` that no code reads, except members that are themselves never read. */
function unnamedIn(program: AnyNode, names: Set<string>): Set<string> {
  const waiting = new Map<string, AnyNode[]>();
  const pending = [program];
  for (const node of pending) {
    if (isOptional(node) && names.has(keyName(node))) {
      waiting.set(keyName(node), [...(waiting.get(keyName(node)) ?? []), node]);
      continue;
    }
    for (const name of namesReadBy(node))
      if (names.delete(name)) pending.push(...(waiting.get(name) ?? []));
    for (const child of childrenOf(node)) pending.push(child);
  }
  return names;
}

/** The key of an object literal reads nothing, unlike that of a pattern. */
function namesReadBy(node: AnyNode): string[] {
  const textOf = (key: AnyNode) => stringOf(key) ?? ('name' in key ? key.name : '');
  if (node.type === 'MemberExpression') return [textOf(node.property)];
  if (node.type !== 'ObjectPattern') return [stringOf(node) ?? ''];
  return node.properties.flatMap((one) => (one.type === 'Property' ? [textOf(one.key)] : []));
}

function refusal(member: Member): Edit {
  const name = keyName(member);
  const message = `${name} was not sent to donors, because no code names it. Call it by its name.`;
  const body = `{ throw new Error(${JSON.stringify(message)}); }`;
  if (member.type === 'MethodDefinition')
    return replace(member.value, `(${member.kind === 'set' ? '_' : ''}) ${body}`);
  return replace(
    member,
    `static get ${member.key.type === 'PrivateIdentifier' ? '#' : ''}${name}() ${body}`,
  );
}
