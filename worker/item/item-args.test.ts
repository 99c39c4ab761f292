import { expect, test } from 'vitest';
import { decodeValue } from '../../web/data/values/decode-value.ts';
import { encodeValue, encodeWithFiles } from '../../web/lib/encoding/value-codec.ts';
import { JobArgs } from './item-args.ts';

const original = () => ({
  list: [9, [5], { at: new Date(7) }],
  rows: [{ n: 1 }, { n: 2 }],
  map: new Map([[{ key: 1 }, new Set([[2]])]]),
  bytes: [Uint8Array.of(1), Float64Array.of(2), new ArrayBuffer(3)],
  file: new File(['abc'], 'a.txt', { type: 'text/plain', lastModified: 4 }),
});

function objectsIn(value: unknown): unknown[] {
  if (typeof value !== 'object' || value === null) return [];
  if (ArrayBuffer.isView(value)) return [value, value.buffer];
  const parts = value instanceof Map || value instanceof Set ? [...value] : Object.values(value);
  return [value, ...parts.flatMap(objectsIn)];
}

test('items get equal args that have no object in common', async () => {
  const bytes = await encodeWithFiles(original(), 100);
  const args = new JobArgs(decodeValue(bytes));
  const [first, second] = [args.addTo({}).args, args.addTo({}).args];
  expect([encodeValue(first), encodeValue(second)]).toEqual([bytes, bytes]);
  expect(objectsIn(first).filter((one) => objectsIn(second).includes(one))).toEqual([]);
});

test("an item's args keep their identity, also when it reads them late or freezes its task", () => {
  const args = new JobArgs({ list: [9, 5] });
  const [late, next] = [Object.freeze(args.addTo({})), args.addTo({})];
  (late.args as { list: number[] }).list.pop();
  expect([late.args, { ...next }]).toEqual([{ list: [9] }, { args: { list: [9, 5] } }]);
  expect(next.args).toBe(next.args);
  expect(Object.assign(args.addTo({}), { args: 1 }).args).toBe(1);
});
