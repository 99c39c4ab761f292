// Replaces `require.resolve()` and `import.meta.resolve()` of a constant name with the file's path
// in the job.
import { host } from './host.ts';
import { dirname, join, pathFrom } from './paths.ts';
import { isOwnAsset, jobPathOf, jobUrlOf } from './node-paths.ts';
import { isFile, isInNodeModules, packageOf } from './packages.ts';
import { cannotResolve } from './shims/node/module.ts';
import { nameOf, nodesOf, replace, stringOf, type AnyNode, type Edit } from './syntax.ts';

export const mayResolveNames = (code: string): boolean =>
  /\b(?:require|meta)\.resolve\b|\bcreateRequire\b/.test(code);

/** `files`: those to share. Reading another one fails with the advice to share it. */
export async function resolveNames(program: AnyNode, module: string, entry: string) {
  const [files, edits]: [string[], Edit[]] = [[], []];
  for (const { call, name, givesUrl } of resolveCallsIn(program)) {
    const file = name === undefined ? undefined : await fileNamed(name, module, givesUrl);
    if (file === undefined) {
      const error = `Object.assign(new Error(${JSON.stringify(cannotResolve(name))}), { code: 'MODULE_NOT_FOUND' })`;
      edits.push(replace(call, `Object(() => { throw ${error}; })()`));
    } else if (host.paths.isAbsolute(file)) {
      const path = jobPathOf(file, entry) + (file.endsWith(host.paths.sep) ? '/' : '');
      edits.push(replace(call, JSON.stringify(givesUrl ? jobUrlOf(path) : `/${path}`)));
      if (mayShare(file, module) && (await isFile(file))) files.push(file);
    }
  }
  return { files, edits };
}

function* resolveCallsIn(program: AnyNode) {
  const nodes = [...nodesOf(program)].map(([node]) => node);
  const resolvers = new Set(['import.meta']);
  if (!nodes.some(declaresRequire)) resolvers.add('require');
  for (const node of nodes)
    if (node.type === 'VariableDeclarator' && isModulesRequire(node.init))
      resolvers.add(nameOf(node.id));
  for (const call of nodes) {
    if (call.type !== 'CallExpression' || call.callee.type !== 'MemberExpression') continue;
    const { object, property } = call.callee;
    if (nameOf(property) !== 'resolve') continue;
    if (!resolvers.has(nameOf(object) || '?') && !isModulesRequire(object)) continue;
    const name = call.arguments.length === 1 ? stringOf(call.arguments[0]) : undefined;
    yield { call, name, givesUrl: nameOf(object) === 'import.meta' };
  }
}

/** A module that is itself a bundle has a `require` of its own. */
const declaresRequire = (node: AnyNode) =>
  [...('params' in node ? node.params : []), 'id' in node ? node.id : undefined].some(
    (declared) => nameOf(declared) === 'require',
  );

const isModulesRequire = (node: AnyNode | null | undefined) =>
  node?.type === 'CallExpression' &&
  nameOf(node.callee).endsWith('createRequire') &&
  /^(?:import\.meta\.(?:url|filename)|__filename)$/.test(nameOf(node.arguments[0]));

async function fileNamed(name: string, module: string, givesUrl: boolean) {
  if (givesUrl && name.startsWith('.')) return join(dirname(module), name);
  return host.files.resolveRequire(name, module);
}

/** An installed package's files are public, except for hidden ones. */
function mayShare(file: string, module: string): boolean {
  const owner = packageOf(file);
  if (owner === undefined) return !isInNodeModules(module) && isOwnAsset(file);
  return !/(?:^|\/)\./.test(pathFrom(dirname(owner.folder), file));
}
