import { expect, test } from 'vitest';
import { parseCommandLine } from '../../web/data/values/wasi/command-line-parser.ts';
import { commandInputOf } from './command-input.ts';

test('an item may have one file twice, but not two files of one name', async () => {
  const given = (second: string) =>
    commandInputOf(
      parseCommandLine('cmp {1} {2}'),
      { 1: new File(['a'], 'x'), 2: new File([second], 'x') },
      3,
    );
  expect((await given('a')).commands[0]!.args).toEqual(['cmp', 'x', 'x']);
  await expect(given('b')).rejects.toThrow('Two files of the item are named "x".');
});
