// Compiles the text of a module, which may be JavaScript or TypeScript. The parsers are large, so
// pages reach this file through lazy-compiler.ts.
import { parse } from 'acorn';
import { CodeError, positionAt } from './code-error.ts';
import { mayNeedPolyfills } from './global-shims.ts';
import { hasImports } from './has-imports.ts';
import { ParsedModule } from './parsed-module.ts';
import { stripTypes } from './typescript/strip-types.ts';

/**
 * Returns JavaScript with the lines and columns of the source. A source in JavaScript is returned
 * unchanged.
 * @throws CodeError
 */
export function toJavaScript(source: string): string {
  if (syntaxErrorIn(source) === undefined && !hasTypeArguments(source)) return source;
  const javascript = stripTypes(source);
  // TypeScript's parser leaves some errors to the type checker, such as a bad regular expression.
  const error = syntaxErrorIn(javascript);
  if (error !== undefined) throw error;
  return javascript;
}

/** Whether the module has imports, or uses a global that only a bundle supplies. */
export function needsBundler(javascript: string): boolean {
  // These patterns save parsing most modules.
  const mayImport = /\b(?:import|from|require)\s*(?:\(\s*)?['"/]/.test(javascript);
  if (!mayImport && !mayNeedPolyfills(javascript)) return false;
  const module = new ParsedModule(javascript);
  return hasImports(module) || [...module.freeNames.keys()].some(mayNeedPolyfills);
}

function syntaxErrorIn(code: string): CodeError | undefined {
  try {
    parse(code, { ecmaVersion: 'latest', sourceType: 'module' });
    return undefined;
  } catch (error) {
    if (!(error instanceof SyntaxError && 'pos' in error)) throw error;
    const reason = error.message.replace(/ \(\d+:\d+\)$/, '.');
    return new CodeError(reason, positionAt(code, Number(error.pos)));
  }
}

const typeName = /(?:any|bigint|boolean|number|object|string|symbol|unknown|[A-Z]\w*)\b/;
const typeArgument = new RegExp(String.raw`\w<${typeName.source}[\w\s|&,<>]{0,80}>\(`);

/**
 * Whether code that parses as JavaScript has type arguments. `new Set<number>(list)` is valid
 * JavaScript too: it compares twice. That cannot be meant if the right side of `<` is a type or a
 * class.
 */
function hasTypeArguments(javascript: string): boolean {
  if (!typeArgument.test(javascript)) return false;
  const { nodes, freeNames } = new ParsedModule(javascript);
  const types = new Set([
    ...[...freeNames.keys()].filter((name) => name.search(typeName) === 0),
    ...nodes.flatMap((node) => (node.type === 'ClassDeclaration' && node.id ? [node.id.name] : [])),
  ]);
  for (const number of ['Infinity', 'NaN']) types.delete(number);
  return nodes.some(
    (node) =>
      node.type === 'BinaryExpression' &&
      node.operator === '<' &&
      node.right.type === 'Identifier' &&
      types.has(node.right.name),
  );
}
