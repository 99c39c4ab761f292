import fc from 'fast-check';
import { expect, it } from 'vitest';
import { encodePlain, encodeValue, encodeWithFiles } from './value-codec.ts';
import { decodeValue } from '../../data/values/decode-value.ts';

const sent = (value: unknown) => decodeValue(encodeValue(value));

it('round-trips types that JSON lacks', () => {
  const value = {
    n: 2n ** 80n,
    none: [Number.NaN, -Infinity],
    map: new Map([[{ a: 1 }, new Set(['b'])]]),
    floats: new Float64Array([0.1, Number.NaN]),
  };
  expect(sent(value)).toEqual(value);
  expect(sent(undefined)).toBeUndefined();
});

it('keeps half of a surrogate pair, in a text of any length', () => {
  const unit = fc.constantFrom('a', 'é', '한', '\uD83D', '\uDE00', '\uFFFD', '\uFEFF');
  fc.assert(
    fc.property(fc.string({ unit, maxLength: 300, size: 'max' }), (text) => {
      expect(sent([text, { [text]: text }])).toEqual([text, { [text]: text }]);
    }),
  );
});

it("Lull's own records follow JSON's rules", () => {
  const row = { a: undefined, b: [undefined] };
  expect(encodePlain([row, new Map([[1, row]])])).toEqual(
    encodeValue([{ b: [null] }, new Map([[1, { b: [null] }]])]),
  );
});

it('round-trips dates, including invalid ones', () => {
  const dates = [
    new Date(0),
    new Date(-1),
    new Date(8.64e15),
    new Date('2026-12-18T15:42:06.123Z'),
  ];
  expect(sent(dates)).toEqual(dates);
  expect((sent(new Date('soon')) as Date).getTime()).toBeNaN();
});

it('round-trips edge cases of numbers and strings', () => {
  expect(Object.is(sent(-0), -0)).toBe(true);
  const long = 'x'.repeat(300);
  const texts = ['\uFEFFa', `\uFEFF${long}`, `\uFEFF\uFEFF${long}`, long, `${long}\uFEFF`];
  expect(sent(texts)).toEqual(texts);
});

it('round-trips files once they have been read', async () => {
  const file = new File(['ant\n'], 'insects.txt', { type: 'text/plain', lastModified: 12 });
  expect(() => encodeValue([file])).toThrow('a File or Blob (pass its bytes instead)');
  const [photo, rest] = decodeValue(
    await encodeWithFiles([file, new Map([['b', new Blob(['bee'])]])], 100),
  ) as [File, Map<string, Blob>];
  expect(photo).toBeInstanceOf(File);
  expect([photo.name, photo.type, photo.lastModified, await photo.text()]).toEqual([
    'insects.txt',
    'text/plain',
    12,
    'ant\n',
  ]);
  expect(await rest.get('b')!.text()).toBe('bee');
  expect(sent(photo)).toEqual(photo);
  await expect(encodeWithFiles(new Blob(['x'.repeat(101)]), 100)).rejects.toThrow(
    'files totalling 101 bytes',
  );
});

it('an instance of a class without methods goes as its properties', () => {
  class Point {
    constructor(readonly x: number) {}
  }
  expect(sent([new Point(3), Object.create(null), {}])).toEqual([{ x: 3 }, {}, {}]);
});

class Secret {
  readonly #kept = 1;
  get kept() {
    return this.#kept;
  }
}
const deep = (levels: number) => {
  let value: unknown = 1;
  for (let i = 0; i < levels; i++) value = i % 2 === 0 ? [value] : { value };
  return value;
};
class Counter extends Map {
  override get(key: unknown): unknown {
    return super.get(key) ?? 0;
  }
}
it.each([
  ['an iterator (make it a list, as in [...it])', 'a1'.matchAll(/\d/g)],
  ['an iterator (make it a list, as in [...it]) at .rows[1]', { rows: [0, [1].values()] }],
  ['a promise (await it) at ["not a name"]', { 'not a name': Promise.resolve() }],
  ['a function at .get("f")', new Map([['f', () => 1]])],
  ['a symbol at .values()', new Set([Symbol('s')])],
  ['an error (send its message)', new TypeError('t')],
  ['a URL (send its text, as in String(it))', new URL('http://localhost/')],
  ['a RegExp (send its source and flags) at .a', { a: /x/ }],
  [/class Secret that would lose its methods and getters .* at \[0\]$/, [new Secret()]],
  ['class Counter', new Counter()],
  ['an object that would lose', Object.assign(Object.create({ inherited: 1 }), { own: 2 })],
  ['a Number (make it a plain one', Object(1)],
  ['a DataView', new DataView(new ArrayBuffer(1))],
  ['a function at .extra', Object.assign([1], { extra: () => 1 })],
  ['an array with its own property map', Object.assign([1], { map: 1 })],
  ['an array of more than 16777216 elements', Array(2 ** 30)],
  ['an object with a key called __proto__', JSON.parse('{ "__proto__": 1 }')],
  ['something nested more than 100 levels deep', deep(101)],
  ['something nested more than 100 levels deep', deep(5_000)],
])('refuses %s', (reason, value) => {
  expect(() => encodeValue(value)).toThrow(reason);
});

it('refuses to encode a bigint that no reader would decode', () => {
  const bound = 10n ** 10_000n;
  expect(decodeValue(encodeValue(1n - bound))).toBe(1n - bound);
  for (const value of [bound, -bound])
    expect(() => encodeValue({ value })).toThrow(/over 10 000 digits.* at \.value/);
});
