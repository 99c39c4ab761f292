import type { AppSample } from './app-sample.ts';

const code = `type Call = { stroke?: object; wipe?: boolean; seen?: number };
type Board = { strokes?: { number: number }[]; count?: number };

// A call may add a stroke or wipe the board.
// It is answered with the strokes that the caller has not seen.
export function onCall({ stroke, wipe, seen = 0 }: Call, board: Board) {
  board.strokes ??= [];
  board.count ??= 0;
  if (wipe) board.strokes = [];
  if (stroke) board.strokes.push({ ...stroke, number: ++board.count });
  if (board.strokes.length > 2000) board.strokes.shift();
  const strokes = board.strokes.filter(({ number }) => number > seen).slice(0, 100);
  return { strokes, wiped: board.count - board.strokes.length };
}
`;

export const whiteboard: AppSample = {
  id: 'whiteboard',
  name: 'Whiteboard',
  about: 'You and your guests draw on the same board. The app is one function of nine lines',
  code,
};
