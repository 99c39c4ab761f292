import { spawnSync } from 'node:child_process';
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
  `${inClass('class C', 'on_a')}\nclass D(C):\n  def __call__(self, x): getattr(self, x)()\nD()`,
  'from lib import vault\ndef run(x): return getattr(vault, x)',
  'from lib import vault\ndef run(x): return vault.__dict__[x]',
  'import lib.vault, sys\ndef run(x): return getattr(sys.modules[x], x)',
  'from lib.vault import KEY\ndef run(x): return eval(x)',
  'from lib.vault import *\nfrom ply import lex\nlex.lex()',
  inClass('class C(TransformerMixin)', 'get_feature_names_out'),
])('a constant that the code may read stays: %j', (job) => {
  expect(vaultBeside(job)).toBe("KEY = 'k'\n");
});

test.each([
  'from lib.vault import KEY\ndef run(x):\n  """Needs no KEY."""\n  return getattr(x, "a", 0)',
  inClass('class C(BaseEstimator)', 'upload'),
  inClass('@dataclass\nclass C', 'upload'),
  inClass('class Unused', '__init__'),
  'from lib import vault\ndef run(x): return globals()[x](), eval(x), vault.SIZE',
  'from lib import vault\ndef run(x): return getattr(x.model, x.name), vars(x), vault.SIZE',
  'from lib import vault\nclass C:\n  def visit(self, x): getattr(self, "visit_" + x)()\nC().visit',
])('a constant that no running code names goes: %j', (job) => {
  expect(vaultBeside(job)).toMatch(/^KEY = .*KEY was not sent.*\n$/);
});

const pruned = (text: string) => withoutUnused([{ path: '', text }])[0]!;

test.each([
  'KEY = os.environ.get("KEY", "secret")',
  'if a:\n  key = "secret"\nelse:\n  key = "secret"',
  'try:\n  import a\nexcept ImportError:\n  KEY = "secret"',
  'def run(x): return globals()[x]\nif __name__ == "__main__":\n  log_in("secret")',
])('a secret that no running code reads goes: %j', (text) => {
  expect(pruned(text)).not.toContain('secret');
});

test('an assignment stays if its error may choose a branch', () => {
  const text = 'try:\n  KEY = table["a"]\nexcept KeyError:\n  fall_back()';
  expect(pruned(text)).toBe(text);
});

test.each(['"{0.%s}".format(C)', 'eval("C.%s == 1")', 'eval("not C.%s")'])(
  'a removed constant that only the input names is an error: %s',
  (use) => {
    const code = `${pruned('type = 1\nclass C:\n  UNIT = "kg"\nrun = C')}\n${use.replace('%s', 'UNIT')}`;
    const { stderr } = spawnSync('python3', ['-c', code], { encoding: 'utf8' });
    expect(stderr).toMatch(/^UNIT was not sent to donors/);
  },
);

test('the remaining code keeps its lines', () => {
  const text = `A = [\n'a']; B = 1\nclass C:\n  @property\n  def p(self):\n    return 'p'\nrun = C`;
  expect(pruned(text).split('\n')).toEqual([
    'A = (',
    expect.stringMatching(/A was not sent.*; B = 1$/),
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
