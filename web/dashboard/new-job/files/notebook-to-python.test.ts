import { expect, test } from 'vitest';
import { codeOfNotebook } from './notebook-to-python.ts';

const convert = (source: string) =>
  codeOfNotebook(JSON.stringify({ cells: [{ cell_type: 'code', source }] }));

test.each([
  'x = (5 * 1000\n     % 7)',
  'x = 5 \\\n  % 7',
  'x = [1.\n  != 2]',
  'x = """\n%d items\n!\nwhy?\n"""',
  'x = 1  # why?',
])('the Python %j is unchanged', (cell) =>
  expect(convert(cell)).toEqual({ code: `${cell}\n`, omitted: [] }),
);

test.each([
  ['\n%%time\nx = 1\n!ls', '# %%time\nx = 1\n# !ls', ['!ls']],
  ['%%capture out\n%%time\n  x = 1', '# %%capture out\n# %%time\nx = 1', []],
  ['%time x = f()\ny = %time g(x)', 'x = f()\ny = g(x)', []],
  ['%%timeit\nx = 1', '# %%timeit\n# x = 1', ['%%timeit']],
  [
    'if x:\n    !pip install a \\\n b\ny = 1',
    'if x:\n    pass  # !pip install a \\\n#  b\ny = 1',
    ['!pip'],
  ],
  ['!echo ( """\n%run a.py\nx = 1', '# !echo ( """\n# %run a.py\nx = 1', ['!echo', '%run']],
  ['files = !ls', 'files = # !ls', ['!ls']],
  ['%matplotlib inline\nlen?\n??len', '# %matplotlib inline\n# len?\n# ??len', []],
])('%j becomes %j', (cell, code, omitted) =>
  expect(convert(cell)).toEqual({ code: `${code}\n`, omitted }),
);
