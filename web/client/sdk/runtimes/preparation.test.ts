import { describe, expect, test } from 'vitest';
import type { JobSpec } from '../../api/types.ts';
import { preparationOf } from './preparation.ts';

async function hasCheckpoints(code: string, options: Partial<JobSpec> = {}) {
  const spec: JobSpec = { name: 'job', code, inputs: { items: [1] }, ...options };
  const read = () => Promise.reject(new Error('Nothing is stored.'));
  return (await preparationOf(spec).complete!(spec, { read })).checkpoints;
}

/** As lull.py sends a function. */
const shipped = (body: string) =>
  `run = __import__("lull_worker").load([\n"""\ndef f(x, t):\n    ${body}\n""",\n], data="")`;

describe('checkpoints are enabled', () => {
  test.each([
    ['t?.checkpoint(1)', true],
    ['const { checkpoint: save } = t', true],
    ['const save = t[`checkpoint`]', true],
    ['const name = "checkpoint"; t[name](1)', true],
    ['`${await t.checkpoint(1)}`', true],
    ['eval("t.checkpoint(1)")', true],
    ['1 |> t.checkpoint(%)', true],
    ['// t.checkpoint(1)', false],
    ['t.log("checkpoint", `t.checkpoint(1)`, /t.checkpoint/)', false],
    ['const checkpoint = { checkpoint: 1 }', false],
  ])('by the JavaScript %j: %s', async (code, expected) => {
    expect(await hasCheckpoints(code)).toBe(expected);
  });

  test.each([
    ['save = (t.\n  checkpoint)', true],
    ['getattr(t, "checkpoint")(1)', true],
    ['f"{t.checkpoint(1)}"', true],
    ['exec("t.checkpoint(1)")', true],
    [shipped('print("\\\\"#"); t.checkpoint(x)'), true],
    ['import saver', true],
    ['# t.checkpoint(1)', false],
    ['checkpoint = print("checkpoint", f"t.checkpoint({1})")', false],
    [shipped('\\"\\"\\"No\n t.checkpoint(x).\\"\\"\\"  # t.checkpoint'), false],
  ])('by the Python %j: %s', async (code, expected) => {
    const shared = { 'saver.py': 'def save(t): t.checkpoint(1)' };
    expect(await hasCheckpoints(code, { runtime: 'python', shared })).toBe(expected);
  });

  test.each(['js', 'python'] as const)(
    'as the option says, whatever the %s does',
    async (runtime) => {
      expect(await hasCheckpoints('t.checkpoint(1)', { runtime, checkpoints: false })).toBe(false);
      expect(await hasCheckpoints('1', { runtime, checkpoints: true })).toBe(true);
    },
  );
});
