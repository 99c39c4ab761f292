// Static checks of a job's code. Each returns a message, or null if the code passes.
import { namesBoundBy, parsePython } from '../../../data/text/code/python-statements.ts';
import { pythonSyntaxError } from '../../../data/text/code/python-syntax.ts';
import { codeBytesMax } from '../../../protocol/limits.ts';

const tooLong = `The code exceeds ${codeBytesMax / 2 ** 20} MiB. Move large data into a shared file.`;

/** Parsing more at each edit would freeze the page. Longer code is a library or a bundle. */
export const parsedCharsMax = 200_000;

const withoutComments = (code: string) => code.replace(/\/\*[\s\S]*?\*\/|^\s*\/\/.*$/gm, '');

export function moduleError(code: string, shape: string): string | null {
  if (code.trim() === '') return `There is no code. Write an ES module: export default ${shape}`;
  if (code.length > codeBytesMax) return tooLong;
  // In a bundle, "/*" within a string can seem to comment out the export.
  if (!hasDefaultExport(withoutComments(code)) && !/^export \{[^}]* as default\b/m.test(code))
    return `The code exports no default function. Write: export default ${shape}`;
  return null;
}

export const hasDefaultExport = (code: string): boolean =>
  /\bexport\s+default\b|\bexport\s*\{[^}]*\bdefault\s*[,}]/.test(code);

/** The language that the code is evidently written in; null if that is unclear. */
export function evidentLanguageOf(code: string): 'js' | 'python' | null {
  const isJs = /^(export|function|const|let) +[\w{[]/m.test(code);
  const isPython = /^(async +)?def +\w+ *\(/m.test(code);
  if (isJs === isPython) return null;
  return isJs ? 'js' : 'python';
}

/** `name`: the function that the code must define. */
export function pythonError(code: string, name: 'run' | 'reduce' = 'run'): string | null {
  const shape = name === 'run' ? 'def run(item, task):' : 'def reduce(values, task):';
  if (code.trim() === '') return `There is no code. Write: ${shape}`;
  if (code.length > codeBytesMax) return tooLong;
  const syntaxError = pythonSyntaxError(code);
  if (syntaxError !== undefined) return syntaxError.message;
  // Whether it is callable and global only shows at run time.
  const names = parsePython(code)
    .filter(
      ({ keyword, parents }) =>
        keyword === 'def' || parents.every((parent) => parent.keyword !== 'def'),
    )
    .flatMap(namesBoundBy);
  if (names.includes(name) || names.includes('*')) return null;
  return name === 'run'
    ? `There is no function run. Define it to process one item: ${shape}`
    : `There is no function reduce. Write: ${shape}`;
}
