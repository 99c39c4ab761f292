import { expect, test } from 'vitest';
import {
  columnsIn,
  expandWord,
  parseCommandLine,
  withProgramNames,
  type ShellWord,
} from './command-line-parser.ts';

const text = (word: ShellWord) =>
  expandWord(word, (column) => [column === null ? 'ITEM' : `<${column}>`]).join(' ');
/** The programs' arguments, with ITEM for the item and <a> for a column `a`. */
function given(line: string): string[] {
  const { commands, from, to } = parseCommandLine(line);
  const words = commands.flatMap(({ environment, program, args }, place) => [
    ...(place > 0 ? ['then'] : []),
    ...environment.map((word) => `env ${text(word)}`),
    program,
    ...args.map(text),
  ]);
  return [
    ...words,
    ...(from ? [`from ${text(from)}`] : []),
    ...(to ? [`${to.append ? 'append' : 'write'} ${text(to.file)}`] : []),
  ];
}

test.each([
  ['fasttree -nt {}', ['fasttree', '-nt', 'ITEM']],
  [
    '  sim   --beta={beta}\t-o "out/{name} 1.csv" ',
    ['sim', '--beta=<beta>', '-o', 'out/<name> 1.csv'],
  ],
  ['sim {Sepal length (cm)}', ['sim', '<Sepal length (cm)>']],
  [
    `python -c 'd = {}; print("a b", {1: 2})' {}`,
    ['python', '-c', 'd = {}; print("a b", {1: 2})', 'ITEM'],
  ],
  [
    String.raw`a b\ c "d \"e\" \n" '\n' f\{}`,
    ['a', 'b c', String.raw`d "e" \n`, String.raw`\n`, 'f{}'],
  ],
  [`a '' ""  x'y'"z"`, ['a', '', '', 'xyz']],
  ['LANG=C N={} a b=c', ['env LANG=C', 'env N=ITEM', 'a', 'b=c']],
  ['a \\\n  b \\\r\n c\n', ['a', 'b', 'c']],
  ['a "(x|y)*; <b> & [c]?"', ['a', '(x|y)*; <b> & [c]?']],
  ['grep x$ a{b', ['grep', 'x$', 'a{b']],
  [
    'a {} | B=1 b -x|c > out/{name}.txt',
    ['a', 'ITEM', 'then', 'env B=1', 'b', '-x', 'then', 'c', 'write out/<name>.txt'],
  ],
  ['>>"my log" a<{} b 2', ['a', 'b', '2', 'from ITEM', 'append my log']],
  ['a \'|\' \\> "<" x2>y', ['a', '|', '>', '<', 'x2', 'write y']],
])('%s', (line, words) => {
  expect(given(line)).toEqual(words);
});

test.each([
  ['a || b', 'Only "|" joins programs'],
  ['a && b', 'Only "|" joins programs'],
  ['a |& b', 'Only "|" joins programs'],
  ['a; b', 'Only "|" joins programs'],
  ['a | | b', 'a program on each side'],
  ['a |', 'a program on each side'],
  ['a 2>&1', 'A number before'],
  ['a 2> b', 'A number before'],
  ['a >&2', 'the name of a file'],
  ['a << b', 'the name of a file'],
  ['a <(b)', 'the name of a file'],
  ['a > | b', 'the name of a file'],
  ['a >', 'the name of a file'],
  ['a > b | c', 'once, with the last'],
  ['a | b < c', 'once, with the first'],
  ['a > b > c', 'once, with the last'],
  ['a > *.txt', 'Wildcards'],
  ['a "$(b)"', 'Command substitution'],
  ['a `b`', 'Command substitution'],
  ['a "$HOME"', 'variables'],
  ['a *.fa', 'Wildcards'],
  ['a\nb', 'must be on one line'],
  ['a “b”', 'curly quotes'],
  ['a –nt', 'long dash'],
  [`a 'b`, 'never closed'],
  ['a "b', 'never closed'],
  ['', 'names no program'],
  ['A=1', 'names no program'],
  ['{} a', 'The first word must be a program name'],
])('rejects %s with a specific message', (line, reason) => {
  expect(() => parseCommandLine(line)).toThrow(reason);
});

test('detects the placeholders that a command uses', () => {
  expect(parseCommandLine('a b').takesItem).toBe(false);
  expect(parseCommandLine("a '{}'").takesItem).toBe(false);
  expect(parseCommandLine('a b{}').takesItem).toBe(true);
  expect(parseCommandLine('a | b > {}').takesItem).toBe(true);
  expect(columnsIn(parseCommandLine('X={x} a {} {b c} | b {d} > {e}'))).toEqual([
    'x',
    'b c',
    'd',
    'e',
  ]);
});

test('renames programs without changing anything else', () => {
  const named = (line: string) => withProgramNames(line, (program) => program.replace('x/', ''));
  expect(named(' x/a x/a |\tA=1 "x/b" \'x/b\' > x/c\r\n')).toBe("a x/a |\tA=1 b 'x/b' > x/c");
  expect(named("< d x/it\\'s\\ a")).toBe(String.raw`< d 'it'\''s a'`);
});
