// The parser of the page's host. Acorn is the faster one, and Babel's also reads TypeScript and JSX.
import { parse as parseWithBabel, type ParserPlugin } from '@babel/parser';
import { parse, type Options, type Program } from 'acorn';

const lenient = { allowReturnOutsideFunction: true, ranges: true } as const;
const script: Options = { ecmaVersion: 'latest', sourceType: 'script' };

function parseAs(sourceType: 'module' | 'script', code: string, extension: string): Program {
  const plugins: ParserPlugin[] = [
    ...(extension.includes('ts') ? (['typescript', 'decorators'] as const) : []),
    ...(extension.endsWith('x') ? (['jsx'] as const) : []),
  ];
  if (plugins.length === 0) return parse(code, { ...script, ...lenient, sourceType });
  return parseWithBabel(code, {
    ...lenient,
    sourceType,
    attachComment: false,
    errorRecovery: true,
    plugins: [['estree', { classFeatures: true }], ...plugins],
  }).program as unknown as Program;
}

/** Several plugins in a row read the same module, which may be megabytes long. */
let last: { code: string; extension: string; program: WeakRef<Program> } | undefined;

/** Gives an empty program after a syntax error, which the engine then reports. */
export function parseSource(code: string, extension: string): Program {
  const known = last?.code === code && last.extension === extension && last.program.deref();
  if (known) return known;
  for (const sourceType of ['module', 'script'] as const) {
    try {
      const program = parseAs(sourceType, code, extension);
      last = { code, extension, program: new WeakRef(program) };
      return program;
    } catch {
      // CommonJS need not be valid in strict mode.
    }
  }
  return parse('', { ...script, ...lenient });
}

/** The page's security policy forbids `new Function`, so this only parses. */
export function isClassicScript(text: string): boolean {
  try {
    parse(`'use strict';${text}`, { ...script, ...lenient });
    return true;
  } catch {
    return false;
  }
}
