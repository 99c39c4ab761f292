import { expect, test } from 'vitest';
import { changedPythonTests, withOnlyChangedTests } from './changed-tests.ts';

const python = `import lull

SCRIPT = """
def test_in_a_string(): return 1
"""


def run():
    return SCRIPT


@pytest.mark.parametrize(
    "size", [2, 3]
)
def test_sizes(size):
    assert run() == size


def test_other():
    assert read("all-cases.json") == 4
`;

test.each([
  ['import lull', 'import lull, os', []],
  ['[2, 3]', '[2]', ['test_sizes']],
  ['return 1', 'return 5', ['test_sizes']],
  [/def test_other[^]*/, '', ['test_other']],
])('after %s has become %j, the changed Python tests are %j', (from, to, changed) => {
  const today = { source: python.replace(from, to), shared: [] };
  expect(changedPythonTests({ source: python, shared: [] }, today)).toEqual(changed);
});

test('a Python test has changed if a file that it names has', () => {
  const withTable = (text: string) => ({
    source: python,
    shared: [{ names: ['all-cases.json'], text }],
  });
  expect(changedPythonTests(withTable('4'), withTable('5'))).toEqual(['test_other']);
});

test('only the changed tests remain of a TypeScript file', () => {
  const past = `const sizes = [1, 2];
    describe('all', () => {
      test.each(sizes)('first', () => {});
      test('second', () => {});
    });`;
  expect(withOnlyChangedTests(past, `${past} test('third', () => {});`)).toBeUndefined();
  expect(withOnlyChangedTests(past, '')).toBe(past);
  const remaining = withOnlyChangedTests(past, past.replace('[1, 2]', '[1]'));
  expect(remaining?.match(/first|second/g)).toEqual(['first']);
});
