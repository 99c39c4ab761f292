import { expect, test } from 'vitest';
import { emptyBoard, applyBoardResponse } from './whiteboard-state.ts';

const stroke = (number: number) => ({ number, pen: 'Ink', points: [1, 2] });

test('draws each stroke once, skips malformed ones and removes wiped ones', () => {
  const first = applyBoardResponse(emptyBoard, { strokes: [stroke(1)], wiped: 0 });
  const second = applyBoardResponse(first, {
    strokes: [stroke(1), stroke(2), { number: 3, points: 'none' }],
    wiped: 0,
  });
  expect(second).toEqual({ seen: 3, strokes: [stroke(1), stroke(2)] });
  expect(applyBoardResponse(second, { strokes: [], wiped: 3 })).toEqual({ seen: 3, strokes: [] });
  expect(() => applyBoardResponse(second, 'hello')).toThrow('whiteboard');
});
