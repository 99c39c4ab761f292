// Explains what a function takes from its surroundings, and so lacks on donors.
import type { AnyNode, Identifier } from 'acorn';
import { existsOnDonors } from '../../../data/values/allowed-globals.ts';
import { isAlwaysEvaluated } from './always-evaluated.ts';
import type { AnalysisRequest, Problem } from './analysis-types.ts';
import type { ParsedModule } from '../../../data/text/code/parsed-module.ts';

const nodeGlobal = /^(?:Buffer|process|global|module|(?:set|clear)Immediate|__dirname|__filename)$/;
const pageGlobal =
  /^(?:window|document|navigator|location|fetch|XMLHttpRequest|WebSocket|Worker|importScripts|postMessage|(?:local|session)Storage|OffscreenCanvas|Response|\w+(?:able|ompression)Stream)$/;
/** The names that Vite, Vitest, webpack, esbuild and tsc give to imported modules. */
const importedModule = /^(?:__vi(?:te_ssr)?_\w*import|_*require$|import_\w)|__WEBPACK_|[a-z]_1$/;

const bundle =
  'Bundle the code with its imports: use `lull map`, or in Node pass the URL of its module.';
const raiseTarget = "set the transpiler's target to ES2022 or later, or pass the code as a string.";

const globalObjectUses = (module: ParsedModule) =>
  ['globalThis', 'self'].flatMap((name) => module.freeNames.get(name) ?? []);

/** Whether the code has `globalThis.name = ...`, which is a common way to cache. */
const definesGlobal = (module: ParsedModule, name: string) =>
  globalObjectUses(module).some(
    (use) => module.memberOf(use) === name && module.isAssigned(module.parentOf(use)!),
  );

const passIt = ({ role }: AnalysisRequest) =>
  role === 'app'
    ? "Define it inside the function, or keep it in the app's state."
    : 'Pass data in the option `args` and read it from `task.args`; define functions inside the function.';

export function freeNameProblem(
  module: ParsedModule,
  request: AnalysisRequest,
  name: string,
  uses: readonly Identifier[],
): Problem | undefined {
  const isOuter = request.outerNames.includes(name);
  if (existsOnDonors(name)) {
    const message = `The function uses your \`${name}\`, but on donors that name is the browser's global. ${passIt(request)}`;
    return isOuter ? { message, isFatal: false } : undefined;
  }
  if (!isOuter && definesGlobal(module, name)) return undefined;

  const fails = (use: Identifier) =>
    needsValue(module, use, isOuter) && isAlwaysEvaluated(module, use);
  const mayDefineGlobals = globalObjectUses(module).length > 0;
  return {
    message: explain(request, name, module.memberOf(uses[0]!)),
    missingName: name,
    // A program may well try out what the sandbox forbids, and expect its items to fail.
    isFatal: !mayDefineGlobals && !pageGlobal.test(name) && uses.some(fails),
  };
}

/**
 * `typeof` of a missing name is no error, and is how code detects features. It is certainly wrong
 * only as a type check of data that the caller has, as in `typeof offset === 'number'`.
 */
function needsValue(module: ParsedModule, use: Identifier, isOuter: boolean): boolean {
  const [parent, test] = module.ancestorsOf(use);
  if (parent?.type !== 'UnaryExpression' || parent.operator !== 'typeof') return true;
  const isDataType = (node: AnyNode) =>
    node.type === 'Literal' && /^(?:number|string|bigint)$/.test(String(node.value));
  return isOuter && test?.type === 'BinaryExpression' && [test.left, test.right].some(isDataType);
}

function explain(request: AnalysisRequest, name: string, member: string | undefined): string {
  const uses = `The function uses \`${name}\``;
  const path = member === undefined ? name : `${name}.${member}`;
  if (name === 'Buffer')
    return `${uses}, which only Node has. Donors are browsers: use Uint8Array, TextEncoder and TextDecoder.`;
  if (nodeGlobal.test(name))
    return `${uses}, which only Node has. Donors are browsers: send them the data that you need from it${request.role === 'app' ? '' : ', in `args`'}.`;
  if (pageGlobal.test(name) && !request.outerNames.includes(name))
    return `${uses}, which the donors' sandbox lacks: it has no network, DOM or storage. Pass data as an input or a \`shared\` file.`;
  if (/tslib|^(?:regeneratorRuntime|babelHelpers)$/.test(name))
    return `The function uses \`${path}\`, a transpiler's helper that is not sent: ${raiseTarget}`;
  if (importedModule.test(name))
    return `The function uses \`${path}\`, but imports are not sent to donors. ${bundle}`;
  const outer = `${uses}, which is not declared inside it, and only the function's source is sent. ${passIt(request)}`;
  const mayBeGenerated = name.startsWith('_') || name.length <= 2;
  return mayBeGenerated
    ? `${outer} If a transpiler added the name, ${raiseTarget}`
    : `${outer} Code with imports must be bundled: use \`lull map\`, or in Node pass the URL of its module.`;
}

/** Warnings about what is missing without being a free name: `this`, `import()`, `globalThis.x`. */
export function* contextWarnings(
  module: ParsedModule,
  request: AnalysisRequest,
): Generator<string> {
  if (module.nodes.some((node) => isOuterThis(module, node)))
    yield `The function uses \`this\`, but its object is not sent. ${passIt(request)}`;
  if (module.nodes.some(({ type }) => type === 'ImportExpression'))
    yield `The function uses \`import()\`, which fails on donors. ${bundle}`;
  if (module.nodes.some((node) => node.type === 'MetaProperty' && node.meta.name === 'import'))
    yield `The function uses \`import.meta\`, which differs on donors. ${passIt(request)}`;
  for (const use of globalObjectUses(module)) {
    const name = module.memberOf(use);
    if (name !== undefined && !existsOnDonors(name) && !definesGlobal(module, name))
      yield `The function uses \`${use.name}.${name}\`, which is undefined on donors. ${passIt(request)}`;
  }
}

function isOuterThis(module: ParsedModule, node: AnyNode): boolean {
  // A lowered async function passes `this` to its helper even if it has no use for it.
  const isLowered = (argument: AnyNode) =>
    /^__a(?:sync|waiter)/.test(module.calleeOf(argument) ?? '');
  const bindsThis = (ancestor: AnyNode) =>
    /^(?:Function|ClassBody)/.test(ancestor.type) &&
    module.depthOf(ancestor) > 0 &&
    !isLowered(ancestor);
  return (
    node.type === 'ThisExpression' && !isLowered(node) && !module.ancestorsOf(node).some(bindsThis)
  );
}
