import { useEffect, useReducer, useRef, useState } from 'react';
import type { Job, Span } from '../../../client/api/types.ts';
import { count } from '../../../data/text/format.ts';
import { fileNameOf } from '../../downloads/serialize-results.ts';
import { tileOf } from '../../charts/result-shapes.ts';
import { countItems, subtract, union } from '../../../lib/collections/range-list.ts';
import { save } from '../../downloads/save-blob.ts';

const tilesPerRead = 16;
/** Unavailable tiles are retried after this delay, even when the job is done. */
const retryMs = 3_000;

/** A failed item does not count as painted, because a retry may still bring its tile. */
const committedRanges = (spans: readonly Span[]) =>
  spans.filter(({ state }) => state === 'committed').map(({ range }) => range);

/** Paints tiles into one picture as they are decided. Each tile is fetched once. */
export function TiledPicture({
  job,
  spans,
  width,
  height,
}: {
  job: Job;
  spans: readonly Span[];
  width: number;
  height: number;
}) {
  const canvas = useRef<HTMLCanvasElement>(null);
  const painted = useRef({ ranges: union([]), busy: false, mounted: true, latest: spans });
  const [tiles, setTiles] = useState(0);
  const [attempt, paintAgain] = useReducer((n: number) => n + 1, 0);
  useEffect(() => {
    const state = painted.current;
    state.mounted = true;
    return () => {
      state.mounted = false;
    };
  }, []);
  useEffect(() => {
    const state = painted.current;
    state.latest = spans;
    if (state.busy) return;
    const paintRange = async (first: number, end: number) => {
      for (let at = first; at < end && state.mounted; at += tilesPerRead) {
        const stop = Math.min(end, at + tilesPerRead);
        const results = await job.peek(at, stop - at);
        const context = canvas.current?.getContext('2d');
        if (context === null || context === undefined) return;
        for (const result of results) {
          const tile = 'error' in result ? null : tileOf(result.value);
          // Copied, because ImageData needs a Uint8ClampedArray and a tile may be another view.
          if (tile !== null)
            context.putImageData(
              new ImageData(new Uint8ClampedArray(tile.rgba), tile.width, tile.height),
              tile.x,
              tile.y,
            );
        }
        // An incomplete range stays unseen, so it is retried.
        if (results.length === stop - at) state.ranges = union([...state.ranges, [at, stop]]);
        setTiles(countItems(state.ranges));
      }
    };
    const paint = async () => {
      state.busy = true;
      try {
        // Newer spans can arrive during a fetch; continue until the latest is painted.
        for (let done: readonly Span[] | null = null; done !== state.latest && state.mounted;) {
          const current: readonly Span[] = state.latest;
          for (const [first, end] of subtract(committedRanges(current), state.ranges))
            await paintRange(first, end);
          done = current;
        }
      } catch {
        // The holders are offline; the timer below retries.
      } finally {
        state.busy = false;
      }
    };
    let timer: ReturnType<typeof setTimeout> | undefined;
    void paint().then(() => {
      if (state.mounted && subtract(committedRanges(state.latest), state.ranges).length > 0)
        timer = setTimeout(paintAgain, retryMs);
    });
    return () => clearTimeout(timer);
  }, [job, spans, attempt]);
  return (
    <section className="card stack" aria-label="Picture">
      <div className="between">
        <h2>Picture</h2>
        <button
          type="button"
          className="btn ghost small"
          disabled={tiles === 0}
          onClick={() =>
            canvas.current?.toBlob(
              (blob) => blob !== null && save(blob, fileNameOf(job.name, 'png')),
            )
          }
        >
          Download picture
        </button>
      </div>
      <canvas
        ref={canvas}
        width={width}
        height={height}
        className="picture"
        role="img"
        aria-label={`Picture of ${width} by ${height} pixels, ${count(tiles)} of ${count(job.progress.items)} tiles painted`}
      />
    </section>
  );
}
