// The globals that the sandbox has and lacks, for the editor's completion and diagnostics.
import { mayNeedPolyfills } from '../../../data/text/code/global-shims.ts';
import { hasImports } from '../../../data/text/code/has-imports.ts';
import type { ParsedModule } from '../../../data/text/code/parsed-module.ts';
import { allowedGlobals, existsOnDonors } from '../../../data/values/allowed-globals.ts';
import { spanOf, type CodeDiagnostic } from './diagnostics.ts';

export function globalDiagnostics(module: ParsedModule): CodeDiagnostic[] {
  // The bundler adds many globals, and knows better which are still missing.
  const isBundled = hasImports(module);
  return [...module.freeNames.values()].flat().flatMap((use): CodeDiagnostic | [] => {
    const [parent, member] = [module.parentOf(use), module.memberOf(use)];
    if (use.name === 'Date' && member === 'now') {
      const message =
        'Use task.now(): it returns the same values when the item is run again, so that results can be checked.';
      return { ...spanOf(parent!), severity: 'info', message };
    }
    const isFeatureTest = parent?.type === 'UnaryExpression' && parent.operator === 'typeof';
    // A bundle's `fetch` reads only the job's files, which is rarely what its author expects.
    const isSupplied = mayNeedPolyfills(use.name) && !/^(?:fetch|XMLHttpRequest)$/.test(use.name);
    if (existsOnDonors(use.name) || isFeatureTest || isBundled || isSupplied) return [];
    const message = `${use.name} is not defined in the sandbox, which has no network, page, storage or Workers.`;
    return { ...spanOf(use), severity: 'warning', message };
  });
}

/** Only inspected for completion. The page's global object would offer what the sandbox lacks. */
export const sandboxScope = (): Record<string, unknown> =>
  Object.fromEntries(
    [...allowedGlobals]
      .map((name): [PropertyKey, unknown] => [name, Reflect.get(globalThis, name)])
      .filter(([, value]) => value !== globalThis),
  );
