// `import()` fails in the sandbox, but in a later task, and syntax cannot be wrapped as globals are
// (gate-globals.ts). So the code calls a global function in its place.
import { parse } from 'acorn';
import { simple } from 'acorn-walk';

const importStandIn = 'lull$import';

/** Parsing is slow, and most code has nothing like a call of `import`. */
const mayImport = /\bimport\s*(?:[(/]|\.(?!meta))/;

/** @throws SyntaxError if the code may import, and cannot be parsed to find out */
export function replaceDynamicImports(code: string): string {
  if (!mayImport.test(code)) return code;
  const offsets: number[] = [];
  simple(parse(code, { ecmaVersion: 'latest', sourceType: 'module' }), {
    ImportExpression: ({ start }) => offsets.push(start),
  });
  return offsets
    .toSorted((a, b) => b - a)
    .reduce(
      (text, at) => text.slice(0, at) + importStandIn + text.slice(at + 'import'.length),
      code,
    );
}

/** Defines the function that replaced code calls. */
export function provideImportStandIn(scope: typeof globalThis): void {
  const { setTimeout } = scope;
  const fail = (specifier: unknown) =>
    new Promise((_, reject) =>
      setTimeout(reject, 0, new TypeError(`The sandbox cannot import "${String(specifier)}".`)),
    );
  Object.defineProperty(scope, importStandIn, { value: fail });
}
