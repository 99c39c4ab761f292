import { expect, test } from 'vitest';
import type { LocalPython, PackageIndex } from './local-python.ts';
import { localPackages } from './python-job-dependencies.ts';

test('an installed package is not sent if the script names another version of it', async () => {
  const wheels = ['a_b-2.0', 'c-2.0', 'd-2.0'].map(
    (name) => new File([], `${name}-py3-none-any.whl`),
  );
  const python = { packages: async () => ({ wheels, shared: {} }) } as unknown as LocalPython;
  const code = '# /// script\n# dependencies = ["A.B<2", "c>1"]\n# ///\n';
  const program = { code, packages: [], libraries: ['a_b', 'c', 'd'] };
  const sent = await localPackages(python, program, {} as PackageIndex);
  expect(sent.wheels.map(({ name }) => name[0])).toEqual(['c', 'd']);
});
