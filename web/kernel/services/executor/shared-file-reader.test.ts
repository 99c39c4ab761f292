import { expect, test } from 'vitest';
import { objectId } from '../../../lib/ids.ts';
import { FaultError } from '../../../lib/outcome.ts';
import { VirtualClock } from '../../testing/virtual-clock.ts';
import { createSharedFileReader, withProgress } from './shared-file-reader.ts';

const object = objectId('a'.repeat(64));
const segments = [Uint8Array.of(0, 1, 2), Uint8Array.of(3, 4, 5), Uint8Array.of(6)];

function reader(missing = -1) {
  const fetched: number[] = [];
  const read = createSharedFileReader([object, Uint8Array.of(9, 8, 7)], () => ({
    sizes: () => Promise.resolve(segments.map(({ length }) => length)),
    parts: (index) => {
      fetched.push(index);
      return index === missing
        ? Promise.reject(new FaultError('not-found', 'Nobody here has it.'))
        : Promise.resolve([segments[index]!.subarray(0, 1), segments[index]!.subarray(1)]);
    },
  }));
  return { fetched, read };
}

test('fetches only the segments that hold the range', async () => {
  const { fetched, read } = reader();
  expect(await read({ file: 0, from: 2, end: 5 })).toEqual({
    ok: true,
    value: [Uint8Array.of(2), Uint8Array.of(3), Uint8Array.of(4)],
  });
  expect(fetched).toEqual([0, 1]);
  expect(await read({ file: 0, from: 6, end: 7 })).toEqual({ ok: true, value: [Uint8Array.of(6)] });
  expect(await read({ file: 1, from: 1, end: 3 })).toEqual({
    ok: true,
    value: [Uint8Array.of(8, 7)],
  });
});

test('reports progress between the reads of a file, until they stop or it is whole', async () => {
  const [clock, MiB] = [new VirtualClock(), 2 ** 20];
  let doneBytes: number | undefined;
  const local = createSharedFileReader([new Uint8Array(2 * MiB)], () => expect.unreachable());
  const read = withProgress(
    clock,
    local,
    [{ bytes: 2 * MiB }],
    (now) => (doneBytes = now?.doneBytes),
  );
  const afterReading = async (from: number) => {
    await read({ file: 0, from, end: from + MiB });
    return doneBytes;
  };
  expect(await afterReading(0)).toBe(MiB);
  await clock.advance(1_000);
  expect([doneBytes, await afterReading(0), await afterReading(MiB)]).toEqual([
    undefined,
    undefined,
    undefined,
  ]);
});

test('returns a fault for an unavailable file instead of throwing', async () => {
  expect(await reader(1).read({ file: 0, from: 0, end: 7 })).toMatchObject({
    ok: false,
    fault: { code: 'not-found' },
  });
  expect(await reader().read({ file: 0, from: 0, end: 8 })).toMatchObject({
    ok: false,
    fault: { code: 'malformed' },
  });
  expect(await reader().read({ file: 2, from: 0, end: 1 })).toMatchObject({
    ok: false,
    fault: { code: 'not-found' },
  });
});
