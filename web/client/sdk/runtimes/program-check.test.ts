import { expect, test } from 'vitest';
import { TestGroup } from '../../../kernel/testing/test-group.ts';
import { emptyProgram } from '../../../terminal/testing/empty-program.ts';
import { lullOf } from '../testing/lull-of.ts';
import type { Inputs } from '../../api/types.ts';

async function submit(command: string, inputs: Inputs, open = false): Promise<void> {
  const group = new TestGroup({ seed: 'commands', script: (index) => ({ ms: 1, value: index }) });
  const lull = lullOf(group, await group.start('only'));
  await group.clock.finish(
    lull.run(command, { programs: { args: emptyProgram }, inputs, open }).ready,
  );
}

test.each<[string, Inputs]>([
  ['{%}', { items: ['a'] }],
  ['{name}', { range: [0, 3] }],
  ['{2/}', { files: [new File(['x'], 'a.b')] }],
  ['{.}', { items: [{ path: 'a.b' }] }],
  ['{dose}', { table: 'name,size\na,1\n' }],
])('%s is refused if it fits no item', async (name, inputs) => {
  await expect(submit(`args ${name}`, inputs)).rejects.toMatchObject({
    code: 'bad-input',
    message: expect.stringContaining(name),
  });
});

test.each<[string, Inputs, boolean?]>([
  ['{/.} {#}', { items: ['a.b'] }],
  ['{name}', { items: [1, { name: 'a' }] }],
  ['{%} {#}', { table: 'name,%\na,1\n' }],
  ['{name}', { range: [0, 0] }, true],
])('%s is accepted if it may fit an item', async (names, inputs, open) => {
  await expect(submit(`args ${names}`, inputs, open)).resolves.toBeUndefined();
});
