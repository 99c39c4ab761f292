import { expect, test } from 'vitest';
import { withoutComments, withoutUnused } from './unused-python.ts';

const vaultBeside = (job: string) =>
  withoutUnused([
    { path: '', text: job },
    { path: 'lib/vault.py', text: "KEY = 'k'\n" },
  ])[1];
const inClass = (header: string, method: string) =>
  `from lib import vault\n${header}:\n  def ${method}(self): return vault.KEY\ndef run(x): return C()`;

test.each([
  'from lib.vault import KEY\ndef run(x): return f"{KEY}"',
  'from lib.vault import KEY as k\ndef run(x): return k',
  'from lib.vault import *\ndef run(x): return x.query("a == @KEY")',
  'from lib import vault as v\ndef run(x): return library.configure(v)',
  'import lib.vault\ndef run(x): return library.configure(lib.vault)',
  'from lib import vault\ndef run(x): return globals()[x]()\ndef other(): return vault.KEY',
  'from lib import vault\n@register\ndef other(): return vault.KEY',
  'from lib import vault\nunused = connect(vault.KEY)',
  'import lib.vault\nlibrary.configure("lib.vault")',
  `import pickle\n${inClass('class Stored', '__setstate__')}`,
  inClass('class C', '__len__'),
  inClass('class C(BaseEstimator)', 'predict'),
  inClass('class B(ast.NodeVisitor): pass\nclass C(B)', 'visit_Name'),
  `${inClass('class C', 'step')} and getattr(C(), x)()`,
])('a constant that the code may read stays: %j', (job) => {
  expect(vaultBeside(job)).toBe("KEY = 'k'\n");
});

test.each([
  'from lib.vault import KEY\ndef run(x):\n  """Needs no KEY."""\n  return getattr(x, "a", 0)',
  inClass('class C(BaseEstimator)', 'upload'),
  inClass('@dataclass\nclass C', 'upload'),
  inClass('class Unused', '__init__'),
])('a constant that no running code names goes: %j', (job) => {
  expect(vaultBeside(job)).toBe('KEY = (None)\n');
});

test('the remaining code keeps its lines', () => {
  const text = `A = [\n'a']; B = 1\nclass C:\n  @property\n  def p(self):\n    return 'p'\nrun = C`;
  expect(withoutUnused([{ path: '', text }])[0]!.split('\n')).toEqual([
    'A = (',
    'None); B = 1',
    'class C:',
    '  @property',
    expect.stringMatching(/^ {2}def p\(\*_, \*\*__\): raise SystemExit\('p was not sent/),
    '',
    'run = C',
  ]);
  expect(withoutComments("# a\nif x:  # b\n  y = ['#',  # c\n  1]\n")).toBe(
    "\nif x:\n  y = ['#',\n  1]\n",
  );
});
