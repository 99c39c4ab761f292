import { expect, test } from 'vitest';
import { pythonSyntaxError } from './python-syntax.ts';

test.each([
  'def run[T](item: T):\r\n\tyield\r\n  # a comment\r\n\r\n\treturn 1.\r\n',
  'match x:\n    case [1, *_] if (n := 2): pass\n    case {"a": b}:\n        pass',
  'a = f"{b["(":]!r:\'>{w}}" + t\'{c}\' \\\n      + """\nif (\n"""',
  'x = [\n  1,\n      2]\n\fy = lambda: 0',
])('%j is accepted', (code) => expect(pythonSyntaxError(code)).toBeUndefined());

test.each([
  ['def run(item)\n    return 1', "Line 1, column 14: Expected ':'."],
  ['def run(item):\nreturn 1', 'Line 2, column 1: Expected an indented block.'],
  ['def run(item):\n', 'Line 1, column 15: Expected an indented block.'],
  ['a = 1\n  b = 2', 'Line 2, column 3: Unexpected indent.'],
  ['if a:\n    b\n  c', 'Line 3, column 3: The indent matches no outer block.'],
  ['a = f(1\nb = 2', "Line 1, column 6: '(' is never closed."],
  ['a = [1)', "Line 1, column 7: Unmatched ')'."],
  ['a = "b\nc = 1', 'Line 1, column 5: The string is not closed.'],
])('%j is refused', (code, message) => expect(pythonSyntaxError(code)?.message).toBe(message));
