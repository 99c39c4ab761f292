import { expect, test } from 'vitest';
import { encodeValue } from '../../lib/encoding/value-codec.ts';
import { errorFieldsBytesMax } from '../../protocol/limits.ts';
import { decodeErrorFields, encodeErrorFields } from './error-fields.ts';

const textsOf = (error: unknown) => ({
  name: (error as Error).name,
  message: (error as Error).message,
  stack: '',
});
const sent = (thrown: unknown) => decodeErrorFields(encodeErrorFields(thrown, textsOf));
const errorWith = (fields: object) => Object.assign(new Error('no'), fields);

test('plain fields arrive exactly, and errors among them as descriptions', () => {
  const plain = { code: 'E_EMPTY', at: new Date(1), big: 2n, seen: new Map([[1, [Number.NaN]]]) };
  const cause = new AggregateError([errorWith({ input: 1 }), 'text'], 'all', { cause: 0 });
  expect(sent(Object.assign(new Error('no', { cause }), plain))).toEqual({
    ...plain,
    cause: {
      ...textsOf(cause),
      cause: 0,
      errors: [{ ...textsOf(errorWith({})), input: 1 }, 'text'],
    },
  });
  expect(sent({ code: 42 })).toEqual({ code: 42 });
});

test.each([new RangeError('no'), new DOMException('no', 'AbortError'), 'text', null])(
  '%o has none',
  (thrown) => {
    expect(encodeErrorFields(thrown, textsOf)).toBeUndefined();
  },
);

test('a field that cannot be sent is dropped alone', () => {
  const error = errorWith({
    retry: () => 1,
    huge: 'é'.repeat(9_000),
    wait: Promise.resolve(),
    request: { url: 'a', abort: () => 1 },
  });
  Object.defineProperty(error, 'trap', { enumerable: true, get: () => JSON.parse('') as unknown });
  expect(sent(Object.assign(error, { cause: error, status: 404 }))).toEqual({
    request: { url: 'a' },
    status: 404,
  });
});

test('endless and wide errors keep their first parts, within the limit', () => {
  const endless = (): Error => Object.defineProperty(errorWith({}), 'cause', { get: endless });
  const wide = new AggregateError(Array.from({ length: 5_000 }, () => errorWith({ code: 1 })));
  for (const error of [endless(), wide])
    expect(encodeErrorFields(error, textsOf)!.length).toBeLessThanOrEqual(errorFieldsBytesMax);
  expect(sent(endless())).toMatchObject({ cause: { cause: { cause: { message: 'no' } } } });
  expect((sent(wide)['errors'] as unknown[]).length).toBeGreaterThan(50);
});

test("a donor's forged fields neither replace the failure's own nor change its behaviour", () => {
  const keys = [
    'name',
    'stack',
    'input',
    'then',
    'toJSON',
    'toString',
    'constructor',
    'lull:python',
  ];
  const forged = { ...Object.fromEntries(keys.map((key) => [key, 1])), cause: { valueOf: 1 } };
  expect(decodeErrorFields(encodeValue(forged))).toEqual({ cause: {} });
  const withProto = Uint8Array.of(0x81, 0xa9, ...new TextEncoder().encode('__proto__'), 0x80);
  for (const bytes of [withProto, Uint8Array.of(0xc1), encodeValue({ a: 'a'.repeat(20_000) })])
    expect(decodeErrorFields(bytes)).toStrictEqual({});
});
