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
  const past = `import { rows } from './all-cases.ts';
    const sizes = [1, 2];
    describe('all', () => {
      test.each(sizes)('first', () => {});
      test('second', () => rows);
    });`;
  const file = (source: string, text = '4') => ({
    source,
    shared: [{ names: ['all-cases.ts'], text }],
  });
  const remaining = (...today: Parameters<typeof file>) =>
    withOnlyChangedTests(file(past), file(...today))?.match(/first|second/g);
  expect(remaining(`${past} test('third', () => {});`)).toBeUndefined();
  expect(remaining('')).toEqual(['first', 'second']);
  expect(remaining(past.replace('[1, 2]', '[1]'))).toEqual(['first']);
  expect(remaining(past, '5')).toEqual(['second']);
});
