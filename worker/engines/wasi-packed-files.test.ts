// Compiled programs on packed files.
import { beforeAll, expect, test } from 'vitest';
import { concatBytes } from '../../web/lib/bytes/bytes.ts';
import { packBlockBytes } from '../../web/protocol/limits.ts';
import { rewrite } from '../rewriter/rewrite.ts';
import { pythonBytes } from '../machine/testing/programs.ts';
import type { EngineContext } from './engine.ts';
import { headProgram } from './testing/line-programs.ts';
import { openCommand } from './testing/open-command.ts';
import { packedContext, packOf } from './testing/packed-job.ts';

const task = { index: 0 };
const pack = packOf({
  ...Object.fromEntries([0, 1, 2, 3].map((n) => [`d/${n}`, `${n}\n`.padEnd(packBlockBytes)])),
  ...Object.fromEntries(Array.from({ length: 5_000 }, (_, n) => [`many/${n}`, ''])),
  'tmp/packed': 'merged',
});

let programs: Record<'program' | 'stoppable', Uint8Array>;
beforeAll(async () => {
  const program = await headProgram();
  programs = { program, stoppable: rewrite(program) };
});

async function open(
  role: keyof typeof programs,
  more: Partial<EngineContext> = {},
  bytes = programs[role],
) {
  const context = await packedContext([
    { role, path: 'tool', content: new Uint8Array(bytes) },
    ...pack,
  ]);
  const semantics = { version: 3, checked: true, elapsed: () => 0 } as const;
  return { ...context, tool: await openCommand(bytes, { ...context, ...semantics, ...more }) };
}

test.each(['program', 'stoppable'] as const)(
  'a %s that ignores errors gets its files, fetches no others, and logs once',
  async (role) => {
    const logs: string[] = [];
    const { tool, fetched } = await open(role, { log: (line) => void logs.push(line) });
    expect(await tool.run('d/3\nd/1', task)).toMatchObject({ stdout: '3\n1\n' });
    expect(fetched).toEqual([3 * packBlockBytes, packBlockBytes]);
    expect(logs).toEqual(['d/3', 'd/1']);
  },
);

test('a checkpoint omits unused files, and another donor resumes and verifies it', async () => {
  const item = 'd/3\nd/1\nd/2';
  const { tool, packed } = await open('stoppable');
  await packed.fetch(packed.find('d/3')!);
  await new Promise<void>((resolve) => {
    packed.fetch = () => new Promise(() => resolve());
    void tool.run(item, task);
  });
  const state = [concatBytes([...(await tool.save!(true))!.parts])];
  expect(state[0]!.length).toBeLessThan(30_000);

  const other = await open('stoppable');
  expect(await other.tool.run(item, task, state)).toMatchObject({ stdout: '3\n1\n2\n' });
  expect(other.fetched).toEqual([packBlockBytes, 2 * packBlockBytes]);
  expect(await other.tool.reaches!(item, task, [], state)).toBe(true);
});

test('packed folders can be listed and changed, and the next item finds them unchanged', async () => {
  const script = `import os
os.remove("d/0"); os.rename("d/1", "d/one"); os.rename("d", "e"); open("e/0", "w").write("new")
print(os.listdir("e"), len(os.listdir("many")), os.path.exists("d"), os.path.getsize("e/2"))
print(open("e/one").read(1), open("e/0").read(), open("tmp/packed").read())`;
  const { tool } = await open('program', { code: 'tool -' }, await pythonBytes());
  const stdout = "['2', '3', 'one', '0'] 5000 False 65536\n1 new merged\n";
  for (const index of [0, 1]) expect(await tool.run(script, { index })).toMatchObject({ stdout });
});
