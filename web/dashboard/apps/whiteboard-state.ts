// The whiteboard page's copy of the board. Strokes are untrusted, so each is validated.
import * as v from 'valibot';

export const pens = ['Ink', 'Green', 'Orange', 'Red', 'Blue'] as const;
export const coordinatesMax = 1_000;
const strokesMax = 2_000;

const strokeSchema = v.object({
  pen: v.picklist(pens),
  /** Alternating x and y. */
  points: v.pipe(v.array(v.pipe(v.number(), v.integer())), v.maxLength(coordinatesMax)),
});
export type Stroke = v.InferOutput<typeof strokeSchema>;

const responseSchema = v.object({
  strokes: v.array(v.looseObject({ number: v.number() })),
  wiped: v.number(),
});

export interface WhiteboardState {
  /** The number of the last stroke received. */
  readonly seen: number;
  readonly strokes: readonly (Stroke & { readonly number: number })[];
}
export const emptyBoard: WhiteboardState = { seen: 0, strokes: [] };

/** @throws Error if the response is not a whiteboard's */
export function applyBoardResponse(board: WhiteboardState, response: unknown): WhiteboardState {
  if (!v.is(responseSchema, response))
    throw new Error('This app did not send a valid whiteboard response.');
  const fresh = response.strokes.filter(({ number }) => number > board.seen);
  const remaining = board.strokes.filter(({ number }) => number > response.wiped);
  if (fresh.length === 0 && remaining.length === board.strokes.length) return board;
  const drawn = fresh.flatMap((stroke) => (v.is(strokeSchema, stroke) ? [stroke] : []));
  return {
    seen: fresh.at(-1)?.number ?? board.seen,
    strokes: [...remaining, ...drawn].slice(-strokesMax),
  };
}
