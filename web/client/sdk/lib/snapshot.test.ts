import fc from 'fast-check';
import { expect, test } from 'vitest';
import { encodeValue } from '../../../lib/encoding/value-codec.ts';
import { unsendable } from '../../../lib/encoding/inspect-value.ts';
import { snapshot } from './snapshot.ts';

/** Changes every container in the value. */
function scramble(value: unknown): void {
  if (typeof value !== 'object' || value === null) return;
  if (value instanceof Date) value.setTime(7);
  else if (ArrayBuffer.isView(value)) new Uint8Array(value.buffer).fill(7);
  else if (value instanceof Map || value instanceof Set) {
    scramble([...value]);
    value.clear();
  } else {
    Object.values(value).forEach(scramble);
    Reflect.set(value, 0, 'changed');
  }
}

test('a snapshot is sent as the value was, whatever happens to the value', () => {
  const values = fc.anything({
    withBigInt: true,
    withDate: true,
    withMap: true,
    withSet: true,
    withTypedArray: true,
    withNullPrototype: true,
    withSparseArray: true,
  });
  fc.assert(
    fc.property(values, (value) => {
      fc.pre(unsendable(value) === undefined);
      // The padding makes the value large enough for its copy to be remembered.
      const padded = [value, new Uint8Array(2_000)];
      const [sent, first] = [encodeValue(padded), snapshot(padded)];
      scramble(value);
      expect(encodeValue(snapshot(padded))).toEqual(encodeValue(padded));
      expect(encodeValue(first)).toEqual(sent);
    }),
  );
});

test('calls that pass one large value share a copy of it, until it changes', () => {
  const model = { weights: new Float64Array(1_000), rows: [{ id: 1 }] };
  const [first, second] = [snapshot([1, model] as const), snapshot([2, model] as const)];
  model.rows[0]!.id = 2;
  const third = snapshot([3, model] as const);
  expect(first[1]).not.toBe(model);
  expect(second[1]).toBe(first[1]);
  expect(third[1].weights).toBe(first[1].weights);
  expect([first[1].rows, third[1].rows]).toEqual([[{ id: 1 }], [{ id: 2 }]]);
});

test('a view is copied without the rest of its buffer', () => {
  const copy = snapshot(new Float32Array(new ArrayBuffer(4_000), 40, 2).fill(1.5));
  expect([[...copy], copy.buffer.byteLength]).toEqual([[1.5, 1.5], 8]);
});

test('instances without methods and Buffers are copied', () => {
  class Point {
    x = 1;
  }
  const value = [new Point(), Buffer.from('a')] as const;
  const copy = snapshot(value);
  [value[0].x, value[1][0]] = [2, 0];
  expect([copy[0].x, String(copy[1])]).toEqual([1, 'a']);
});

test('files, and what cannot be sent, are left as they are', () => {
  const parts = [new File(['a'], 'a.txt'), () => 1, new WeakMap()];
  for (const [at, part] of snapshot(parts).entries()) expect(part).toBe(parts[at]);
});

test('two equal objects stay two, although an earlier call had one in both places', () => {
  const row = Array.from({ length: 200 }, () => 0);
  const rows = [row, row];
  const first = snapshot(rows);
  rows[1] = [...row];
  const second = snapshot(rows);
  expect([first[0] === first[1], second[0] === second[1]]).toEqual([true, false]);
});
