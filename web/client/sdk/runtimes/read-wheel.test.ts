import { expect, test } from 'vitest';
import { fakeWheel } from '../testing/fake-wheel.ts';
import { readWheel } from './read-wheel.ts';

const read = (requirement: string) =>
  readWheel(
    fakeWheel('a-1-py3-none-any.whl', { 'données.py': '' }, `Requires-Dist: ${requirement}`),
    { python: '3.14.2', abi_version: '2026_0' },
  );

test.each([
  ['b; (os_name == "posix" or os_name == "nt") and extra == "d"', false],
  ['b; extra == "d" and (os_name == "nt" or (os_name == "posix"))', false],
  ['b; os_name == "posix" or os_name == "nt" and extra == "d"', true],
  ['b; extra == "this or that"', false],
  ['b; "3.9" < python_version', true],
  ['b; "linux" not in sys_platform', true],
  ['b; python_version == "3.*"', true],
  ['b; python_version != "3.14.0"', false],
  ['b; python_full_version ~= "3.13.1"', false],
  ['b; python_full_version < "3.14.2rc1"', false],
  ['b[c] (>=1) ;\n  extra == "d"', false],
  ['b @ https://example.org/b;1.whl', true],
  ['b @ https://example.org/b;1.whl ; os.name == "nt"', false],
  ['b; (os_name == "posix"', false],
])('%j is required: %s', async (requirement, isRequired) => {
  expect((await read(requirement)).requires).toEqual(isRequired ? ['b'] : []);
});

test('a module may have any name that Python allows', async () => {
  expect((await read('b')).modules).toEqual(['données']);
});
