// The UI of the whiteboard sample.
import { memo, useCallback, useRef, useState, type PointerEvent } from 'react';
import type { App } from '../../client/api/app-types.ts';
import { useStayOnline } from '../shell/use-stay-online.ts';
import { usePolled } from '../shell/use-polled.ts';
import { ConfirmButton } from '../components/confirm-button.tsx';
import { ErrorMessage } from '../components/form-fields.tsx';
import { useCommand } from '../shell/deps.ts';
import { plural } from '../../data/text/format.ts';
import {
  coordinatesMax,
  emptyBoard,
  pens,
  applyBoardResponse,
  type Stroke,
} from './whiteboard-state.ts';

const pollEveryMs = 400;

export function Whiteboard({ app }: { app: App }) {
  const latest = useRef(emptyBoard);
  const [board, setBoard] = useState(emptyBoard);
  const [pen, setPen] = useState<Stroke['pen']>('Green');
  const [points, setPoints] = useState<number[]>([]);
  /** Strokes shown optimistically until the app confirms them. */
  const [sent, setSent] = useState<readonly Stroke[]>([]);
  const { run, error } = useCommand();
  const call = useCallback(
    async (change?: { stroke: Stroke } | { wipe: true }) => {
      const response = await app.call({ ...change, seen: latest.current.seen });
      setBoard((latest.current = applyBoardResponse(latest.current, response)));
    },
    [app],
  );
  useStayOnline();
  const polled = usePolled(call, pollEveryMs);

  const begin = (event: PointerEvent<SVGSVGElement>) => {
    if (event.button !== 0 || !event.isPrimary) return;
    event.currentTarget.setPointerCapture(event.pointerId);
    // Twice, so that a tap leaves a dot.
    setPoints([...pointOf(event), ...pointOf(event)]);
  };
  const end = () => {
    if (points.length === 0) return;
    const stroke = { pen, points: points.slice(0, coordinatesMax) };
    setPoints([]);
    setSent((before) => [...before, stroke]);
    run(() =>
      call({ stroke }).finally(() => setSent((before) => before.filter((each) => each !== stroke))),
    );
  };
  const extend = (event: PointerEvent<SVGSVGElement>) => {
    if (points.length === 0 || !event.isPrimary) return;
    const isFull = points.length >= coordinatesMax;
    if (isFull) end();
    setPoints([...(isFull ? points.slice(-2) : points), ...pointOf(event)]);
  };

  return (
    <section className="card stack" aria-label="Whiteboard">
      <div className="between">
        <div className="pens" role="radiogroup" aria-label="Pen">
          {pens.map((each) => (
            <input
              key={each}
              type="radio"
              name="pen"
              data-pen={each}
              aria-label={each}
              checked={each === pen}
              onChange={() => setPen(each)}
            />
          ))}
        </div>
        <ConfirmButton
          question="Wipe the board?"
          consequence="The drawing is erased for everyone."
          action="Wipe board"
          yes={() => call({ wipe: true })}
        >
          Wipe
        </ConfirmButton>
      </div>
      <svg
        className="board"
        viewBox="0 0 1500 1000"
        role="img"
        aria-label={`A board with ${plural(board.strokes.length, 'stroke')}`}
        onPointerDown={begin}
        onPointerMove={extend}
        onPointerUp={end}
        onPointerCancel={end}
      >
        {[...board.strokes, ...sent, { pen, points }].map((stroke, at) => (
          <Line key={at} stroke={stroke} />
        ))}
      </svg>
      <ErrorMessage>{error || polled.error}</ErrorMessage>
    </section>
  );
}

const Line = memo(function Line({ stroke }: { stroke: Stroke }) {
  return <polyline data-pen={stroke.pen} points={stroke.points.join(' ')} />;
});

function pointOf({ currentTarget, clientX, clientY }: PointerEvent<SVGSVGElement>): number[] {
  const { x, y } = new DOMPoint(clientX, clientY).matrixTransform(
    currentTarget.getScreenCTM()!.inverse(),
  );
  return [Math.round(x), Math.round(y)];
}
