import { expect, test } from 'vitest';
import { encodedPythonValue, pythonBytesOf } from '../../lib/encoding/encoded-python-value.ts';
import { decodeUnconverted, encodePlain } from '../../lib/encoding/value-codec.ts';
import { carriedBy, joinedBytesOf, joinPieces, type PieceSource } from './item-pieces.ts';

const bytes = (...values: number[]) => Uint8Array.from(values);
const inPieces = (...pieces: unknown[]) =>
  encodePlain(encodedPythonValue(encodePlain(['pieces', pieces]).slice()));
const hash = new Uint8Array(32).fill(7);
const carrier = inPieces(bytes(1), [hash, bytes(2, 3)]);
const source: PieceSource = {
  readCarrier: async (index) => carriedBy(index === 0 ? carrier : encodePlain(index)),
  cached: (_, read) => read(),
};
const payloadOf = async (item: Uint8Array, bytesMax = 100) =>
  pythonBytesOf(decodeUnconverted(await joinPieces(item, bytesMax, source)));

test('an item is joined from its own pieces and those of a carrier', async () => {
  expect(await payloadOf(carrier)).toEqual(bytes(1, 2, 3));
  expect(await payloadOf(inPieces([hash, 0, 2], bytes(4), [hash, 0, 2]))).toEqual(
    bytes(2, 3, 4, 2, 3),
  );
});

test('any other item stays as it is', () => {
  for (const item of [bytes(), encodePlain(['pieces', []]), inPieces([hash, -1, 2])])
    expect(joinPieces(item, 100, source)).toBe(item);
});

test('a reference with the wrong carrier, hash or size gives no data', async () => {
  for (const piece of [
    [hash, 1, 2],
    [bytes(8), 0, 2],
    [hash, 0, 1],
  ])
    await expect(payloadOf(inPieces(piece))).rejects.toMatchObject({ code: 'malformed' });
});

test('references count towards the limit for one item', async () => {
  const item = inPieces([hash, 0, 2 ** 40]);
  expect(joinedBytesOf(item)).toBe(2 ** 40);
  await expect(payloadOf(item)).rejects.toMatchObject({ code: 'too-large' });
});
