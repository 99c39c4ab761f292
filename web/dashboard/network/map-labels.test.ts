import { expect, test } from 'vitest';
import { lineBoxes, placeLabels, type NamedDot } from './map-labels.ts';
import { homePositionsOf, homeRadius, mapLayout } from './map-layout.ts';

const { box } = mapLayout(0);
const dotOf = (name: string, x = 0, y = 0): NamedDot => ({ name, x, y, radius: 12, side: 'right' });

test('a long name is shortened within its quotation marks, and between its emoji', () => {
  const textOf = (name: string) => placeLabels([dotOf(name)], box, [], 20)[0]!.text;
  expect(textOf('“Ann”')).toBe('“Ann”');
  expect(textOf(`“${'W'.repeat(24)}”`)).toMatch(/^“W{5,12}…”$/);
  expect(textOf(`“${'👩\u200D🔬'.repeat(12)}”`)).toMatch(/^“(👩\u200D🔬)+…”$/u);
});

test('a name moves to a side with room, and is left out if there is none', () => {
  expect(placeLabels([dotOf('quiet-otter', 310)], box, [], 20)).toMatchObject([{ anchor: 'end' }]);
  expect(placeLabels([dotOf('quiet-otter')], box, [box], 20)).toEqual([null]);
});

test('a name avoids a line', () => {
  const line = lineBoxes({ x: 0, y: 0 }, { x: 300, y: 0 });
  const [label] = placeLabels([{ ...dotOf('quiet-otter'), side: 'right' }], box, line, 20);
  expect(label!.y).toBeGreaterThan(10);
});

test('most of 21 machines have their names', () => {
  const dots = homePositionsOf(21, homeRadius).map(({ x, y }) => dotOf('quiet-otter', x, y));
  expect(placeLabels(dots, box, [], 14).filter(Boolean).length).toBeGreaterThan(14);
});
