// The parser of the page's host. Acorn is the faster one, and Babel's also reads TypeScript and JSX.
import { parse as parseWithBabel, type ParserPlugin } from '@babel/parser';
import { parse, type Comment, type Options, type Program } from 'acorn';

const lenient = { allowReturnOutsideFunction: true, ranges: true } as const;
const script: Options = { ecmaVersion: 'latest', sourceType: 'script' };

interface Parsed {
  readonly program: Program;
  readonly comments: readonly { readonly start: number; readonly end: number }[];
}

function parseAs(sourceType: 'module' | 'script', code: string, extension: string): Parsed {
  const plugins: ParserPlugin[] = [
    ...(extension.includes('ts') ? (['typescript', 'decorators'] as const) : []),
    ...(extension.endsWith('x') ? (['jsx'] as const) : []),
  ];
  if (plugins.length === 0) {
    const comments: Comment[] = [];
    const program = parse(code, { ...script, ...lenient, sourceType, onComment: comments });
    return { program, comments };
  }
  return parseWithBabel(code, {
    ...lenient,
    sourceType,
    attachComment: false,
    errorRecovery: true,
    plugins: [['estree', { classFeatures: true }], ...plugins],
  }) as unknown as Parsed;
}

/** Several plugins in a row read the same module, which may be megabytes long. */
let last: { code: string; extension: string; parsed: Parsed } | undefined;

/** Gives an empty program after a syntax error, which the engine then reports. */
export function parseSource(code: string, extension: string): Parsed {
  if (last?.code === code && last.extension === extension) return last.parsed;
  for (const sourceType of ['module', 'script'] as const) {
    try {
      last = { code, extension, parsed: parseAs(sourceType, code, extension) };
      return last.parsed;
    } catch {
      // CommonJS need not be valid in strict mode.
    }
  }
  return parseAs('script', '', '.js');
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
