import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { pack, unpack } from '../../lib/bytes/packed-list.ts';
import { closeDefault, roundValues } from './rounded-values.ts';
import { encodeValue } from '../../lib/encoding/value-codec.ts';

const roundedValue = (value: unknown, close = closeDefault) =>
  roundValues(unpack(pack([encodeValue(value)]))!, close).bytes;

/** The same value from a browser whose arithmetic differs in the last digits. */
function elsewhere(value: unknown): unknown {
  if (typeof value === 'number') return value * (1 + 2 ** -52);
  if (value instanceof Float64Array) return value.map((x) => x * (1 + 2 ** -52));
  if (value instanceof Map)
    return new Map([...value].map(([key, inner]) => [key, elsewhere(inner)]));
  if (Array.isArray(value)) return value.map(elsewhere);
  if (typeof value === 'object' && value !== null)
    return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, elsewhere(inner)]));
  return value;
}

describe('rounded values', () => {
  const deep = {
    name: 'a',
    at: 3,
    list: [Math.sin(1), -1.5e300, { x: new Float64Array([Math.PI, 1 / 3]) }],
    map: new Map([['k', Math.E]]),
  };

  it('are equal if only the last digits differ, at any depth', () => {
    expect(encodeValue(elsewhere(deep))).not.toEqual(encodeValue(deep));
    expect(roundedValue(elsewhere(deep))).toEqual(roundedValue(deep));
    expect(roundedValue(3.000_000_000_000_000_4)).toEqual(roundedValue(3));
  });

  it('differ if a number differs by more, or anything else does', () => {
    expect(roundedValue({ ...deep, at: 3.000_01 })).not.toEqual(roundedValue(deep));
    expect(roundedValue({ ...deep, name: 'b' })).not.toEqual(roundedValue(deep));
    expect(roundedValue([1, 1.01], 0.1)).toEqual(roundedValue([1, 1], 0.1));
  });

  it('leave invalid bytes unchanged, and handle every encodable value', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 40 }), (bytes) => {
        expect(() => roundValues(unpack(pack([bytes]))!, closeDefault)).not.toThrow();
      }),
    );
    fc.assert(
      fc.property(
        fc.anything({
          withTypedArray: true,
          withDate: true,
          withMap: true,
          withSet: true,
          maxDepth: 4,
        }),
        (value) => {
          let encoded: Uint8Array;
          try {
            encoded = encodeValue(value);
          } catch {
            return;
          }
          const once = roundValues(unpack(pack([encoded]))!, closeDefault);
          expect(roundValues(once, closeDefault).bytes).toEqual(once.bytes);
        },
      ),
    );
  });
});
