import type { AnyNode } from 'acorn';
import type { ParsedModule } from './parsed-module.ts';

const isText = (node: AnyNode | null | undefined) => node?.type === 'Literal';

/** Whether the module names another one, by `import`, `export … from` or `require`. */
export const hasImports = (module: ParsedModule): boolean =>
  module.nodes.some((node) => 'source' in node && isText(node.source)) ||
  (module.freeNames.get('require') ?? []).some((use) => {
    const call = module.parentOf(use);
    return call?.type === 'CallExpression' && call.callee === use && isText(call.arguments[0]);
  });
