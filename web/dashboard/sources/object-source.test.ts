import { expect, it } from 'vitest';
import { testBus, testIdentity } from '../../client/sdk/testing/test-bus.ts';
import { objectSource } from './object-source.ts';

interface Query {
  readonly of: string;
  readonly after?: string;
  readonly max: number;
}

const idOf = (n: number) => n.toString(16).padStart(64, '0');

/** A fake kernel with `count` objects that returns at most `pageMax` at a time. */
const kernelWith = (count: number, pageMax: number, asked: Query[] = []) =>
  testBus({
    'blocks listObjects': (query: Query) => {
      asked.push(query);
      const first = query.after === undefined ? 0 : Number.parseInt(query.after, 16) + 1;
      const end = Math.min(count, first + Math.min(query.max, pageMax));
      const objects = Array.from({ length: end - first }, (_, i) => ({ id: idOf(first + i) }));
      return { objects, next: end < count ? idOf(end - 1) : null };
    },
  });

it('lists all objects, page by page', async () => {
  const asked: Query[] = [];
  const { objects, more } = await objectSource(() => kernelWith(25, 10, asked)).list('mine', 1_000);
  expect(objects.map(({ id }) => id)).toEqual(Array.from({ length: 25 }, (_, i) => idOf(i)));
  expect(more).toBe(false);
  expect(asked.map(({ of }) => of)).toEqual(['mine', 'mine', 'mine']);
});

it('stops at the maximum and reports that there are more', async () => {
  const { objects, more } = await objectSource(() => kernelWith(5_000, 1_000)).list('kept', 600);
  expect(objects).toHaveLength(600);
  expect(more).toBe(true);
});

it('uses a neighbouring group’s health for objects that this group cannot read', async () => {
  const asked: unknown[] = [];
  const here = { k: 1, n: 2, held: 2, online: 2 };
  const bus = testBus({
    'blocks listObjects': () => ({
      objects: [
        { id: idOf(0), ...here },
        { id: idOf(1), ...here, held: 0, online: 0 },
      ],
      next: null,
    }),
    'blocks getHealth': (request: unknown) => {
      asked.push(request);
      return { copies: 0, ...here };
    },
  });
  const { objects } = await objectSource(() => bus).list('mine', 10, true);
  expect(objects).toEqual([
    { id: idOf(0), ...here },
    { id: idOf(1), ...here },
  ]);
  expect(asked).toEqual([{ id: idOf(1), remote: true }]);
});

it('looks up an object’s manifest and health', async () => {
  const bus = testBus({
    'blocks getManifest': ({ id }: { id: string }) => ({
      manifest: {
        name: `name of ${id.at(-1)}`,
        type: 'text/plain',
        size: 9,
        expires: 5,
        by: testIdentity,
      },
    }),
    'blocks getHealth': () => ({
      copies: 1,
      k: 2,
      n: 6,
      held: 5,
      online: 4,
      lossEstimate: 0.01,
      heldHereBytes: 9,
      repairing: false,
    }),
  });
  expect(await objectSource(() => bus).look(idOf(3))).toEqual({
    id: idOf(3),
    name: 'name of 3',
    type: 'text/plain',
    size: 9,
    expires: 5,
    by: testIdentity,
    k: 2,
    n: 6,
    held: 5,
    online: 4,
    lossEstimate: 0.01,
    heldHereBytes: 9,
    repairing: false,
  });
});

it('rejects with a message for an unknown object or an invalid id', async () => {
  const source = objectSource(() => testBus({}));
  await expect(source.look(idOf(1))).rejects.toThrow('Nothing answers that here.');
  await expect(source.look('photo')).rejects.toThrow('Invalid object reference');
  await expect(source.list('mine', 10)).rejects.toThrow('Nothing answers that here.');
});
